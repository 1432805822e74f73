#!/usr/bin/python3
"""Power cuts under load: after each, all that dlogd acknowledged has to be there. As root.

    cuts.py PROGRAM --volatile SO [--cuts N] [--on KIND,KIND...] [--seed S]      as `make power-cuts` runs it

KIND is the file system of one broker (ext4, nojournal, xfs, btrfs), or cluster: three brokers that are cut at once.
nojournal is ext4 without a journal, where fdatasync of the machine's kernel loses data (docs/reliability.md).
A disk goes through CUTS_PER_DISK cuts, some of them while it recovers from the last; then comes the next disk, with the
next kind and the next seed. A seed decides what is cut when and what gets lost; the clients' timing is their own.
"""
import argparse
import os
import random
import signal
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
try:
    from confluent_kafka import KafkaException
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    sys.exit("There is no confluent_kafka for this Python: `make power-cuts` installs it.")
from lib import folder, wires                                               # noqa: E402
from power import machine                                                   # noqa: E402
from power.clients import Compacted, Offsets, Records, Topics, working      # noqa: E402
from power.transactions import Transactions                                 # noqa: E402
from power.trio import Trio                                                 # noqa: E402

CUTS_PER_DISK = 25
CLIENTS = [Records, Transactions, Compacted, Topics, Offsets]
KINDS = [*machine.FILE_SYSTEMS, "cluster"]
TIMEOUT_S = 60

def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--volatile", required=True, help="volatile.so, built from volatile.c")
    parser.add_argument("--cuts", type=int, default=100)
    parser.add_argument("--on", default=",".join(kind for kind in KINDS if kind != "nojournal"), help="default: %(default)s")
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--keep", default="build/power", help="folder for the disks of a failure, default: %(default)s")
    args = parser.parse_args()
    args.on = args.on.split(",")
    if unknown := set(args.on) - set(KINDS):
        parser.error(f"--on: not one of {', '.join(KINDS)}: {', '.join(unknown)}")
    return args

def wait_for_records(clients: list) -> None:
    """Until one that was written from now on is acknowledged: a cut has to hit a broker that has work."""
    before = sum(client.count() for client in clients)
    until = time.monotonic() + TIMEOUT_S
    while sum(client.count() for client in clients) == before:
        if time.monotonic() > until:
            raise AssertionError(f"no record is acknowledged within {TIMEOUT_S} s, without a cut")
        time.sleep(0.01)

class Campaign:
    """Counts the cuts after which everything was there, and the records that were."""
    def __init__(self, args: argparse.Namespace):
        self.args = args
        self.cuts = self.records = 0
        self.last_cuts = ""     # what the disk lost in them

    def disk(self, kind: str, seed: int, cuts: int) -> str | None:
        """CUTS cuts of a new disk. Returns what is wrong after the last."""
        rng = random.Random(seed)
        path = folder.make("power")
        wires.run("mount", "-t", "tmpfs", "power-cuts", path)       # in our namespace: it goes when we do
        broker = (Trio(self.args.program, path, rng) if kind == "cluster" else
                  machine.Machine(self.args.program, self.args.volatile, path, kind))
        records = self.records
        try:
            broker.start()
            broker.wait_until_ready()
            clients = self.clients(broker, seed)
            done = 0
            while done < cuts:
                done += self.round(broker, clients, rng, cuts - done, f"{kind}, seed {seed}")
                self.records = records + sum(client.count() for client in clients)
        except (AssertionError, KafkaException) as error:
            os.makedirs(self.args.keep, exist_ok=True)
            broker.keep(f"{self.args.keep}/{kind}-{seed}")
            return str(error) or repr(error)
        finally:
            broker.close()
            wires.run("umount", "--lazy", path)      # helpers of a machine that was killed may still be dying
            os.rmdir(path)
        return None

    @staticmethod
    def clients(broker: machine.Machine | Trio, seed: int) -> list:
        admin = AdminClient({"bootstrap.servers": broker.bootstrap, "log_level": 0})
        topics = [NewTopic(name, partitions, broker.replicas, config=settings)
                  for name, partitions, settings in (kind.TOPICS for kind in CLIENTS if kind.TOPICS)]
        for created in admin.create_topics(topics).values():
            created.result(TIMEOUT_S)
        return [kind(broker.bootstrap, broker.replicas, random.Random(f"{seed} {kind.__name__}")) for kind in CLIENTS]

    def round(self, broker: machine.Machine | Trio, clients: list, rng: random.Random, cuts_max: int, name: str) -> int:
        """A cut, perhaps more of them while the broker recovers, and the check. Returns the number of cuts."""
        lost = []
        with working(clients):
            wait_for_records(clients)
            time.sleep(rng.uniform(0, 3.5))
            while True:
                lost.append(broker.cut(rng))
                self.last_cuts = "; ".join(lost)
                began = time.monotonic()
                broker.start()
                if len(lost) == cuts_max or rng.random() > 0.35:
                    break
                broker.wait_until_recovering()
                time.sleep(rng.uniform(0, 0.35))
            broker.wait_until_ready()
            ready_s = time.monotonic() - began
            time.sleep(rng.uniform(0, 0.5))
        for client in clients:
            client.check()
        self.cuts += len(lost)
        print(f"{name}: cut {self.cuts} ({self.last_cuts}), ready after {ready_s:.1f} s, "
              f"{sum(client.count() for client in clients)} records", flush=True)
        return len(lost)

    def run(self) -> int:
        """Until it is told to stop (Ctrl-C, SIGTERM), at most."""
        wrong = None
        try:
            wrong = self.disks()
        except KeyboardInterrupt:
            print("stopped")
        print(f"{self.cuts} cuts, {self.records} acknowledged records, "
              + ("then something wrong: see above" if wrong else "0 lost"), flush=True)
        return 1 if wrong else 0

    def disks(self) -> str | None:
        seed, wrong = self.args.seed, None
        while self.cuts < self.args.cuts and not wrong:
            kind = self.args.on[(seed - self.args.seed) % len(self.args.on)]
            wrong = self.disk(kind, seed, min(CUTS_PER_DISK, self.args.cuts - self.cuts))
            if wrong:
                print(f"WRONG: {wrong}\nthe last cuts: {self.last_cuts}\n"
                      f"the disk after them, and the output: {self.args.keep}/{kind}-{seed}*\n"
                      f"again: make power-cuts N={CUTS_PER_DISK} ARGS=\"--on {kind} --seed {seed}\"")
            seed += 1
        return wrong

def main() -> int:
    args = arguments()
    if not wires.enter():
        print("Power cuts need root: they mount disks and make a network of their own.", file=sys.stderr)
        return 2
    machine.connect()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    return Campaign(args).run()

if __name__ == "__main__":
    os._exit(main())        # clients of a broker that is gone would keep the process for minutes
