#!/usr/bin/python3
"""dlog consume --dir: the files of a running broker, alone and in a cluster.

    test_consume_dir.py PROGRAM --dlog DLOG
"""
import glob, os, select, signal, subprocess, sys

from common import Cluster, Tap, arguments, broker, require
from lib.cli import FAILED, TIMEOUT_S, USAGE, Cli


def lines(first, end):
    return "".join(f"{i}\n" for i in range(first, end))


class Follower:
    """dlog consume --follow in a process of its own."""
    def __init__(self, cli, *words):
        self.process = subprocess.Popen([cli.program, "consume", "--follow", *words], stdout=subprocess.PIPE, bufsize=0)

    def expect(self, text):
        got = b""
        while len(got) < len(text) and select.select([self.process.stdout], [], [], TIMEOUT_S)[0]:
            got += (more := self.process.stdout.read(len(text) - len(got)))
            require(more, f"it ended after {got!r}")
        require(got.decode() == text, f"{got!r}")

    def is_silent(self):
        return not select.select([self.process.stdout], [], [], 0.2)[0]

    def __enter__(self):
        return self

    def __exit__(self, *rest):
        self.process.kill()
        self.process.wait()


def places(node, cli):
    cli.run("topic", "create", "plain", "-p", "1")
    cli.run("produce", "plain", "--header", "h=v", data=lines(0, 100).encode())
    folder = os.path.join(node.data, "plain-0")
    require(cli.run("consume", "--dir", folder, "--json") == cli.run("consume", "plain", "--json"), "other records")
    for words, first, end in ((("--from", "-3"), 97, 100), (("--from", "10", "--until", "13"), 10, 13),
                              (("--from", "-1h", "--count", "2"), 0, 2), (("--from", "end"), 0, 0),
                              (("-g", "a", "-n", "40"), 0, 40), (("-g", "a"), 40, 100), (("-g", "a"), 0, 0)):
        got = cli.run("consume", "plain", "-p", "0", "--dir", node.data, *words)
        require(got == lines(first, end), f"{words}: {got!r}")
    require("no offset 101" in cli.run("consume", "--dir", folder, "--from", "101", code=FAILED), "an offset too far")
    require("not a log" in cli.run("consume", "--dir", node.data, code=FAILED), "a data directory")
    cli.run("consume", "plain", "--dir", node.data, code=USAGE)
    cli.run("consume", "plain", "--written", code=USAGE)
    require(not glob.glob(node.data + "/**/dlog.[rc][eo][am]*", recursive=True), "a lone broker publishes nothing")


def through_a_kill(node, cli):
    with Follower(cli, "--dir", os.path.join(node.data, "plain-0"), "--from", "99") as follower:
        follower.expect("99\n")
        node.kill()
        node.start()
        cli.run("produce", "plain", data=lines(100, 110).encode())
        follower.expect(lines(100, 110))


def only_what_is_committed(cluster, args):
    cli = Cli(args.dlog, cluster.bootstrap)
    cli.run("topic", "create", "both", "-p", "2", "-r", "3")
    cli.run("produce", "both", "-p", "0", data=lines(0, 5).encode())
    leader = cluster.nodes[cli.json("topic", "describe", "both")[0]["partitions"][0]["leader"]]
    stopped = next(node for node in cluster.nodes.values() if node is not leader)
    folder = os.path.join(leader.data, "both-0")
    require(not glob.glob(leader.data + "/*/dlog.committed"), "published without a reader")
    require(cli.run("consume", "--dir", folder) == lines(0, 5), "the first answer was not awaited")
    with Follower(cli, "--dir", folder) as follower:
        follower.expect(lines(0, 5))
        os.kill(stopped.pid, signal.SIGSTOP)
        try:
            Cli(args.dlog, leader.bootstrap).run("produce", "both", "-p", "0", "--acks", "1", data=b"5\n")
            require(cli.run("consume", "--dir", folder, "--written") == lines(0, 6), "what is written")
            require(follower.is_silent(), "a record that a replica in sync lacks")
        finally:
            os.kill(stopped.pid, signal.SIGCONT)
        follower.expect("5\n")
    require(glob.glob(leader.data + "/*/dlog.committed") == [folder + "/dlog.committed"], "only for the one that is read")
    cluster.wait_for("the broker closes dlog.committed", lambda: not any(
        os.path.realpath(fd).endswith("dlog.committed") for fd in glob.glob(f"/proc/{leader.pid}/fd/*")))


def main():
    sys.stdout.reconfigure(line_buffering=True)
    args = arguments(__doc__, lambda parser: parser.add_argument("--dlog", required=True))
    points = Tap()
    with broker(args) as node:
        cli = Cli(args.dlog, node.bootstrap)
        points.run("places and names", places, node, cli)
        points.run("through kill -9 of the broker", through_a_kill, node, cli)
    with Cluster(args.program, settings={"replica.lag.time.max.ms": 120000, "broker.session.timeout.ms": 120000}) as cluster:
        points.run("in a cluster only what is committed", only_what_is_committed, cluster, args)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
