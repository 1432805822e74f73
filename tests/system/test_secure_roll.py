#!/usr/bin/python3
"""An open cluster becomes secure, one node at a time and under load, as docs/secure-a-cluster.md says.

    test_secure_roll.py PROGRAM --dlog DLOG

A producer writes all the time: at first to the open listeners, later with a login. Each partition takes records while
each node is down and after it is back, and in the end every acknowledged record is there once and in order.
"""
import os, ssl, sys, threading

from common import Cluster, Node, Tap, arguments, port_free, require, wire
from lib import folder, load
from lib.cli import FAILED
from lib.secure import Home, Login, admin_of

PARTITIONS = 3
CONTROLLER, NODES, CLIENTS, HTTP = 1, 2, 4, 5       # ports, from that of the open listener on
WAIT_S = 90

class Load:
    """A writer in the background."""
    def __init__(self, bootstrap, topic, login=None):
        # With restarts in such quick succession librdkafka would wait up to 10 s before it connects again.
        self.writer = load.Writer(bootstrap, topic, PARTITIONS, login=login, timeout_s=2 * WAIT_S,
                                  settings={"reconnect.backoff.max.ms": 200})
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self):
        while not self.is_over.is_set():
            self.writer.write_for(0.1)

    def end(self):
        self.is_over.set()
        self.thread.join()
        self.writer.finish()

class Roll(Cluster):
    """Each node has all its settings in a file, and room for more ports."""
    def __init__(self, args, directory):
        ports = {i: port_free(HTTP + 1) for i in (1, 2, 3)}
        self.nodes = {i: Node(args.program, port=port) for i, port in ports.items()}
        for i, node in self.nodes.items():
            node.settings = {"log.dirs": node.data}
            node.reload({"node.id": i, "listeners": f"PLAINTEXT://{node.bootstrap}", "grpc.listeners": "",
                         "http.listeners": f"127.0.0.1:{node.port + HTTP}",
                         "controller.quorum.voters": ",".join(f"{k}@127.0.0.1:{port + CONTROLLER}" for k, port in ports.items())})
        self.dlog, self.made = Home(args.dlog, directory), os.path.join(directory, "made")
        self.dlog.environment["DLOG_BROKER"] = self.bootstrap
        self.loads = {}

    def is_whole(self):
        """Every replica is in sync, and every voter has all the metadata."""
        return self.dlog.succeeds("cluster", "status")

    def leads(self, number):
        return self.dlog.succeeds("cluster", "elect") and any(
            partition["leader"] == number for partition in self.dlog.json("topic", "describe", "after")[0]["partitions"])

    def is_served(self):
        for each in self.loads.values():
            marks = list(each.writer.written)
            if each.thread.is_alive():
                self.wait_for("each partition takes a record", lambda: all(
                    done > mark for done, mark in zip(each.writer.acknowledged, marks)), WAIT_S)

    def begin(self):
        self.dlog.run("topic", "create", "before", "after", "--partitions", str(PARTITIONS), "--replication", "3",
                      "--set", "min.insync.replicas=2")
        self.wait_for("the cluster is whole", self.is_whole)
        self.loads["before"] = Load(self.bootstrap, "before")
        self.dlog.run("secure", "--running", "--dir", self.made)
        self.admin = admin_of(self.made)
        return True

    def step(self, number):
        for i, node in self.nodes.items():
            with open(os.path.join(self.made, f"node-{i}", f"step-{number}.properties")) as more, open(node.file, "a") as file:
                file.write(more.read())
            node.stop()
            self.is_served()
            if number == 3:
                node.greet = lambda port=node.port + CLIENTS: self.admin.is_accepted(port, "127.0.0.1")
            node.start()
            self.wait_for(f"node {i} is back", self.is_whole, WAIT_S)
            self.wait_for(f"node {i} leads again, so that the others connect to it", lambda: self.leads(i), WAIT_S)
            self.is_served()
        return True

    def move_clients(self):
        del self.dlog.environment["DLOG_BROKER"]
        self.dlog.run("profile", "use", "secure")
        self.dlog.run("acl", "add", "shop", "--producer", "--topic", "after")
        shop = Login(self.admin.ca, "shop", self.dlog.json("user", "add", "shop", "--generate")["password"])
        self.secure = ",".join(f"127.0.0.1:{node.port + CLIENTS}" for node in self.nodes.values())
        self.wait_for("all know the user", lambda: all(shop.is_accepted(node.port + CLIENTS, node.host) for node in self.nodes.values()))
        self.loads["after"] = Load(self.secure, "after", shop)
        self.is_served()
        said = self.dlog.run("secure", "--running", "--dir", self.made + "2", "--save", "again", "-b", self.bootstrap, code=FAILED)
        require("access rights already" in said, said)
        return True

    def close(self):
        self.loads["before"].end()
        return self.step(3)

    def nothing_is_lost(self):
        self.loads["after"].end()
        for topic, each in self.loads.items():
            load.check_all(self.secure, topic, each.writer.written, login=self.admin)
        self.dlog.run("cluster", "verify")
        return True

    def nothing_is_open(self):
        """Not without TLS, and with it not for a client that has no certificate."""
        for node in self.nodes.values():
            attempts = [lambda port=node.port + offset: wire.Connection(port) for offset in (0, CONTROLLER, NODES, CLIENTS)]
            attempts += [lambda port=node.port + offset: self.admin.encrypted(port, node.host) for offset in (CONTROLLER, NODES)]
            for number, connect in enumerate(attempts):
                try:
                    with connect() as connection:
                        connection.api_versions()
                except (ConnectionError, ssl.SSLError, wire.Closed):
                    continue
                raise AssertionError(f"attempt {number} at {node.bootstrap} is answered")
        return True

def main():
    args = arguments(__doc__, lambda parser: parser.add_argument("--dlog", required=True))
    tap = Tap()
    with folder.temporary("roll") as directory, Roll(args, directory) as roll:
        for name, *call in (("an open cluster under load", roll.begin), ("step 1: secure listeners", roll.step, 1),
                            ("a client moves", roll.move_clients), ("step 2: TLS between nodes", roll.step, 2),
                            ("step 3: the open listeners close", roll.close), ("nothing is lost", roll.nothing_is_lost),
                            ("nothing is open", roll.nothing_is_open)):
            if not tap.run(name, *call):
                break
        for topic, each in roll.loads.items():
            each.is_over.set()
            each.thread.join()
            tap.note(f"{topic}: {sum(each.writer.acknowledged)} records; the longest that a partition took none: {max(each.writer.gap_s):.2f} s")
    return tap.done()

if __name__ == "__main__":
    sys.exit(main())
