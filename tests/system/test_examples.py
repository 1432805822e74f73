#!/usr/bin/env python3
"""The examples that people copy, killed while they work.

    tests/system/test_examples.py WAL SENSOR QUEUE
"""
import glob, os, select, shutil, subprocess, sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from lib import folder as folders  # noqa: E402
from lib.tap import Tap  # noqa: E402

TIMEOUT_S = 120


class Running:
    """A program that is fed lines and read line by line, and killed at the end."""
    def __init__(self, *words):
        self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def send(self, lines):
        with open(self.process.stdin.fileno(), "wb", closefd=False) as pipe:
            pipe.write("".join(f"{line}\n" for line in lines).encode())

    def line(self):
        assert select.select([self.process.stdout], [], [], TIMEOUT_S)[0], "no answer"
        words = self.process.stdout.readline().decode().split()
        assert words, f"it ended with {self.process.wait()}"
        return words

    def kill(self):
        """The lines that it had printed and that were not read."""
        self.process.kill()
        return [line.split() for line in self.process.communicate()[0].decode().splitlines()]

    def __enter__(self):
        return self

    def __exit__(self, *rest):
        if self.process.returncode is None:
            self.kill()


def size(folder):
    return sum(os.path.getsize(path) for path in glob.glob(folder + "/*.log"))


def wal(program, folder):
    """Kills fall before, into and after snapshots; the client sends again what was not answered, and some more."""
    answered = 0
    for until in (30, 99, 100, 199, 250, 299, 420):
        with Running(program, folder) as account:
            account.send(f"{i} {i}" for i in range(max(1, answered - 5), until + 20))
            while (answered := int((answer := account.line())[0])) < until:
                pass
            assert int(answer[1]) >= until * (until + 1) // 2, answer
    with Running(program, folder) as account:
        account.send(f"{i} {i}" for i in range(answered, 451))
        while (answer := account.line())[0] != "450":
            pass
    assert answer == ["450", str(450 * 451 // 2)], answer
    assert "start 400\n" in open(folder + "/dlog.checkpoint", encoding="ascii").read().replace("_offset", "")


def sensor(program, folder):
    """The pipe holds 64 KiB, so most of a round has been recorded when the kill comes."""
    kib, first = 256, 0
    for _ in range(4):
        with Running(program, "record", folder, str(kib)) as device:
            device.send(f"{i} degrees or so" for i in range(first, first + 20000))
        last = subprocess.run([program, "last", folder, "3000"], capture_output=True, text=True, check=True, timeout=TIMEOUT_S)
        readings = [int(line.split()[1]) for line in last.stdout.splitlines()]
        assert readings == list(range(readings[-1] - 2999, readings[-1] + 1)) and readings[0] > first, readings[::500]
        assert kib * 1024 <= size(folder) <= (kib + 2 * 64) * 1024, size(folder)
        first = readings[-1] + 1


def queue(program, folder):
    """Each side is killed in turn while the other runs on."""
    accepted, done, text = {}, [], "x" * 900

    def produce(producer, jobs):
        producer.send(f"{job} {text}" for job in jobs)
        accepted.update((int(producer.line()[0]), job) for job in jobs[:-5])  # the rest may be accepted or not

    def work_until(worker, offset):
        while not done or done[-1][0] < offset:
            done.append(tuple(map(int, worker.line()[:2])))

    with Running(program, "put", folder) as producer:   # before there is a worker
        produce(producer, range(50))
    kills = 4
    for turn in range(1, kills + 1):
        with Running(program, "take", folder) as worker:
            for first in (turn * 1000, turn * 1000 + 500):
                with Running(program, "put", folder) as producer:
                    produce(producer, range(first, first + 50))
                    work_until(worker, max(accepted) - (20 if turn < kills else 0))
            done += [tuple(map(int, words[:2])) for words in worker.kill()]
    offsets = [offset for offset, _ in done]
    assert sorted(set(offsets)) == list(range(offsets[-1] + 1)) and offsets == sorted(offsets), offsets
    assert len(offsets) - len(set(offsets)) <= kills, "more than one job was repeated for a kill"
    assert accepted.items() <= dict(done).items(), "an accepted job was not done"
    assert not os.path.exists(folder + "/" + "0" * 20 + ".log"), "jobs that are done are still there"


def main(programs):
    folder = folders.make("examples")
    tap = Tap()
    try:
        for check, program in zip((wal, sensor, queue), programs):
            tap.run(f"{check.__name__}, killed", check, os.path.abspath(program), os.path.join(folder, check.__name__))
    finally:
        shutil.rmtree(folder)
    return tap.done()


sys.exit(main(sys.argv[1:]))
