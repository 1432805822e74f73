#!/usr/bin/python3
"""A cluster through faults that need root: networks that are cut, disks that are full or fail; and all others.

    test_faults.py PROGRAM --dlog DLOG [--all] [--java] [--secure] [--rounds N] [--only TEXT]

While producers write, nodes are killed, frozen, cut off, wiped, and their disks filled. After each round every
record that was acknowledged is there once and in order, and all replicas are the same up to the high watermark.
The nodes are in networks of their own, whose lines can be cut; without root they are on loopback, and what needs
more says that it was skipped. --all is the campaign: every fault; --java has the Java client write as well.
With --secure the cluster is one of `dlog secure`: nodes have certificates, and the writers a login and only their rights.
"""
import contextlib, json, os, re, shutil, signal, subprocess, sys, threading, time, uuid

from confluent_kafka import Consumer
from confluent_kafka.admin import AdminClient, NewTopic

from common import Cluster, Node, Skip, Tap, arguments, port_free, require, wire
from compat import run
from lib import disk, load, secure, wires

TOPIC, JAVA_TOPIC, PARTITIONS = "orders", "payments", 3
TIMEOUT_S = 60
LONG_S = 4              # longer than a broker's session, and than its quorum waits
MIB = 1 << 20
DISK_NODE, DISK_MIB, RESERVE_MIB = 2, 512, 64

class Rig:
    """A cluster, what writes to it, and what can be done to it."""
    def __init__(self, args, cluster, net, thin_disk):
        self.args, self.cluster, self.net, self.disk = args, cluster, net, thin_disk
        self.nodes = cluster.nodes
        self.counts = {}        # of each topic: the records of its partitions
        self.writer = None
        self.admin_login = cluster.admin if args.secure else None
        self.writer_login = None
        self.passing = []       # nodes that came or went meanwhile

    # ---- what the cluster says of itself ----

    def client_settings(self):
        return {**load.cluster_at(self.cluster.bootstrap, self.admin_login), "log_level": 0}

    def admin(self):
        return AdminClient(self.client_settings())

    def partitions(self, topic=TOPIC):
        return self.admin().list_topics(topic, timeout=TIMEOUT_S).topics[topic].partitions

    def all_in_sync(self):
        return all(len(p.isrs) == len(self.nodes) for topic in self.counts for p in self.partitions(topic).values())

    def all_on(self, ids):
        """Are these the replicas of everything, and in sync?"""
        return all(set(p.replicas) == set(p.isrs) == ids for topic in self.counts for p in self.partitions(topic).values())

    def brokers(self):
        return self.admin().list_topics(timeout=TIMEOUT_S).brokers

    def voters(self):
        return {r["id"] for r in json.loads(self.dlog("cluster", "quorum", "--json").stdout) if r["role"] != "observer"}

    def do(self, *command):
        done = self.dlog("cluster", *command)
        require(done.returncode == 0, f"dlog cluster {' '.join(command)}: {done.returncode}\n{done.stdout}{done.stderr}")

    def dlog(self, *command):
        environment = {**self.cluster.dlog.environment, "DLOG_PROFILE": "secure"} if self.args.secure else None
        return subprocess.run([self.args.dlog, "-b", self.cluster.bootstrap, *command], capture_output=True, text=True,
                              timeout=TIMEOUT_S, check=False, env=environment)

    def controller(self):
        """The active one, as the node says that knows the latest epoch."""
        told = [(int(epoch), int(leader)) for node in self.nodes.values() for leader, epoch in re.findall(
            r"event=controller_changed leader_id=(\d+) .*?epoch=(\d+)", node.output(MIB))]
        return max(told)[1]

    def another_leader(self):
        """A node that leads a partition, and is not the active controller."""
        def leaders():
            return sorted({p.leader for p in self.partitions().values()} - {self.controller(), -1})
        if not leaders():       # the first that came back after a crash of all leads everything
            self.cluster.wait_for("leaders are spread again", lambda: self.dlog("cluster", "elect") and leaders())
        return leaders()[0]

    def led_by(self, node):
        """A partition of a new topic, which that node leads: (topic, partition)."""
        topic = f"probe-{uuid.uuid4()}"
        admin = self.admin()
        admin.create_topics([NewTopic(topic, len(self.nodes), 3)])[topic].result(TIMEOUT_S)
        self.cluster.wait_for("all of a new topic is in sync", lambda: all(
            len(p.isrs) == 3 for p in self.partitions(topic).values()))
        return topic, next(i for i, p in self.partitions(topic).items() if p.leader == node)

    def write_until_served(self):
        """Until every partition has acknowledged a record that was written after this began."""
        marks, until = list(self.writer.written), time.monotonic() + TIMEOUT_S
        while any(done <= mark for done, mark in zip(self.writer.acknowledged, marks)):
            require(time.monotonic() < until, f"partitions that take nothing: {marks}, {self.writer.acknowledged}")
            self.writer.write_for(0.2)

    @contextlib.contextmanager
    def writing(self):
        """Writes in the background meanwhile."""
        over = threading.Event()
        def write():
            while not over.is_set():
                self.writer.write_for(0.1)
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()

    # ---- a round ----

    def create(self):
        admin = self.admin()
        for topic in [TOPIC] + [JAVA_TOPIC] * bool(self.args.java):
            admin.create_topics([NewTopic(topic, PARTITIONS, 3, config={"min.insync.replicas": "2"})])[topic].result(TIMEOUT_S)
            self.counts[topic] = [0] * PARTITIONS
        self.cluster.wait_for("every replica is in sync", self.all_in_sync)
        if self.args.secure:
            self.writer_login = self.cluster.user("shop", "--producer", "--topic", TOPIC, "--topic", JAVA_TOPIC)

    def check(self):
        self.cluster.wait_for("every replica is in sync", self.all_in_sync, TIMEOUT_S)
        for topic, counts in self.counts.items():
            load.check_all(self.cluster.bootstrap, topic, counts, login=self.admin_login)
            done = self.dlog("cluster", "verify", "--topic", topic)
            require(done.returncode == 0, f"dlog cluster verify: exit code {done.returncode}\n{done.stdout}{done.stderr}")

    def round(self, tap, harm):
        """HARM happens while records are written, and must be healed when it returns."""
        java = None
        if self.args.java:
            java = load.JavaWriter(self.args.java, self.cluster.bootstrap, JAVA_TOPIC, self.counts[JAVA_TOPIC], self.writer_login)
        try:
            self.writer.write_for(1)
            self.writer.measure()
            harm(self)
            self.writer.write_for(1)
            self.writer.finish()
            self.counts[TOPIC] = list(self.writer.written)
            said = f"the longest that a partition took no record: {max(self.writer.gap_s):.2f} s"
            if java:
                self.counts[JAVA_TOPIC] = java.finish()
                said += f", of the Java client {java.gap_s:.2f} s"
            tap.note(said)
        finally:
            if java:
                java.process.kill()
        self.check()

# ---- what happens ----

def kill(rig, node):
    rig.nodes[node].kill()
    rig.writer.write_for(3)
    rig.nodes[node].start()

def kill_leader(rig):
    kill(rig, rig.another_leader())

def kill_controller(rig):
    kill(rig, rig.controller())

def kill_all(rig):
    for node in rig.nodes.values():
        node.kill()
    rig.cluster.start()
    rig.writer.write_for(1)

def freeze(rig, node):
    rig.nodes[node].process.send_signal(signal.SIGSTOP)
    rig.writer.write_for(LONG_S)
    rig.nodes[node].process.send_signal(signal.SIGCONT)

def freeze_leader(rig):
    freeze(rig, rig.another_leader())

def freeze_controller(rig):
    freeze(rig, rig.controller())

def restart_each(rig):
    for node in rig.nodes.values():
        node.stop()
        rig.writer.write_for(0.5)
        node.start()
        rig.cluster.wait_for("the node is in sync again", rig.all_in_sync)

def need_net(rig):
    if not rig.net:
        raise Skip("only root can make networks")

def cut(rig, lines):
    """Nothing that the first of each pair sends reaches the second."""
    need_net(rig)
    for sender, receiver in lines:
        rig.net.lose(sender, receiver)
    rig.writer.write_for(LONG_S)
    rig.net.heal()

def others(rig, node):
    return [other for other in rig.nodes if other != node]

def takes_record(node, topic, partition):
    """With acks=1, so that nobody else is waited for."""
    with node.connect() as connection:
        return connection.produce(topic, wire.batch([b"x"]), partition, acks=1)[0] == 0

def cut_off_node(rig, node):
    """From the other nodes, not from clients, which go on asking it."""
    topic, partition = rig.led_by(node)
    reader = Consumer({**rig.client_settings(), "group.id": topic, "auto.offset.reset": "earliest"})
    reader.subscribe([topic])
    def reads():
        message = reader.poll(0.1)
        return message is not None and message.error() is None
    rig.cluster.wait_for("a consumer has the partition", lambda: reads() or reader.assignment())
    for other in others(rig, node):
        rig.net.cut(node, other)
    with rig.writing():
        rig.cluster.wait_for("another node leads", lambda: any(takes_record(rig.nodes[other], topic, partition)
                                                               for other in others(rig, node)))
        require(not takes_record(rig.nodes[node], topic, partition), "who leads no more has taken a record")
        rig.cluster.wait_for("the consumer goes on at the next leader", reads)
    reader.close()
    rig.write_until_served()
    rig.net.heal()
    admin = rig.admin()
    admin.delete_topics([topic])[topic].result(TIMEOUT_S)

def cut_off(rig):
    need_net(rig)
    cut_off_node(rig, rig.another_leader())

def cut_off_controller(rig):
    need_net(rig)
    cut_off_node(rig, rig.controller())

def cut_off_wholly(rig):
    need_net(rig)
    node = rig.another_leader()
    cut(rig, [line for other in [0, *others(rig, node)] for line in ((node, other), (other, node))])

def cut_from_controller(rig):
    """Followers and clients reach the leader, which the controller takes for dead."""
    need_net(rig)
    controller, node = rig.controller(), rig.another_leader()
    cut(rig, [(controller, node), (node, controller)])

def cut_from_each_other(rig):
    """The controller hears both of them: only each other's partitions miss a follower, and go on without it."""
    need_net(rig)
    rig.net.cut(*others(rig, rig.controller()))
    rig.write_until_served()
    rig.net.heal()

def cut_sending(rig):
    need_net(rig)
    node = rig.another_leader()
    cut(rig, [(node, other) for other in others(rig, node)])

def cut_receiving(rig):
    need_net(rig)
    node = rig.another_leader()
    cut(rig, [(other, node) for other in others(rig, node)])

def need_disk(rig):
    if not rig.disk:
        raise Skip("only root can mount a disk of its own")

def fill_disk(rig):
    need_disk(rig)
    disk.fill(rig.disk.path, left=RESERVE_MIB * MIB // 2)
    rig.write_until_served()        # the others go on without it
    disk.empty(rig.disk.path)

def replace_disk(rig, node):
    """Starts a node that lost all it had."""
    shutil.rmtree(node.data)
    node.start()
    rig.cluster.wait_for("the node has everything again", rig.all_in_sync, TIMEOUT_S)

def fail_disk(rig):
    need_disk(rig)
    rig.disk.fail()
    rig.writer.write_for(LONG_S)
    rig.nodes[DISK_NODE].kill()
    rig.disk.heal()
    replace_disk(rig, rig.nodes[DISK_NODE])

def wipe_each(rig):
    """Each votes again with its new disk, else the second one would be the end of the quorum."""
    for number, node in rig.nodes.items():
        votes = lambda: node.output(MIB).count(f"kind=add voter={number} error=NONE")
        before = votes()
        node.kill()
        rig.writer.write_for(0.5)
        replace_disk(rig, node)
        rig.cluster.wait_for("it votes again", lambda: votes() > before)

def secure_joiner(rig, number):
    """`dlog secure` gives no number twice, so first it has to forget the node that had this one."""
    shutil.rmtree(os.path.join(rig.cluster.made, f"node-{number}"), ignore_errors=True)
    with open(os.path.join(rig.cluster.made, "cluster"), "r+", encoding="utf-8") as file:
        lines = [line for line in file if not line.startswith(f"{number}.")]
        file.seek(0)
        file.writelines(lines)
        file.truncate()
    return rig.cluster.make([number])[number]

def joiner(rig, number):
    """A node that is told its number, and where another one's controller is."""
    if rig.args.secure:
        return secure_joiner(rig, number)
    port, host = port_free(2), rig.net.host(number) if rig.net else "127.0.0.1"
    known = rig.nodes[1].settings["controller.quorum.voters"].split(",")[0].split("@")[1]
    return Node(rig.args.program, port=port, host=host, before=rig.net.command(number) if rig.net else (), settings={
        "node.id": number, "controller.quorum.bootstrap.servers": known,
        "listeners": f"PLAINTEXT://{host}:{port},CONTROLLER://{host}:{port + 1}"})

def take_place(rig, new, old):
    """The node NEW joins and gets all that OLD has, its vote too; then OLD goes."""
    node = joiner(rig, new)
    rig.passing += [node, rig.nodes[old]]
    node.start()
    rig.cluster.wait_for("the others know the new node", lambda: new in rig.brokers())
    for topic in rig.counts:
        rig.do("reassign", *(f"{topic}:{i}={','.join(str(new if r == old else r) for r in p.replicas)}"
                             for i, p in rig.partitions(topic).items()))
    rig.cluster.wait_for("the new node has all that the old one had", lambda: rig.all_on({*rig.nodes, new} - {old}), TIMEOUT_S)
    # Who has not caught up with the metadata yet is refused.
    rig.cluster.wait_for("the new node votes", lambda: new in rig.voters() or rig.dlog(
        "cluster", "add-voter", str(new), f"{node.host}:{node.port + 1}").returncode == 0)
    rig.do("remove-voter", str(old))
    rig.nodes[new] = node
    rig.nodes.pop(old).stop()

def change_nodes(rig):
    """A new node replaces one, which comes back with nothing and replaces it."""
    with rig.writing():
        take_place(rig, 4, 3)
        take_place(rig, 3, 4)

# Which of them belong to a commit; the others to the campaign.
ROUNDS = [
    ("a leader is killed", kill_leader, False),
    ("the active controller is killed", kill_controller, False),
    ("all are killed at once", kill_all, False),
    ("a leader is frozen for longer than its session", freeze_leader, False),
    ("the active controller is frozen", freeze_controller, False),
    ("each is restarted in turn", restart_each, False),
    ("a node is added, and another one goes", change_nodes, False),
    ("a leader is cut off from the other nodes", cut_off, True),
    ("the active controller is cut off from the other nodes", cut_off_controller, False),
    ("a leader is cut off from everything", cut_off_wholly, False),
    ("a leader is cut off from the controller only", cut_from_controller, False),
    ("two leaders are cut off from each other only", cut_from_each_other, False),
    ("nothing that a leader sends reaches the other nodes", cut_sending, False),
    ("nothing that the other nodes send reaches a leader", cut_receiving, False),
    ("the disk of a node gets full", fill_disk, False),
    ("the disk of a node fails, and is replaced", fail_disk, True),
    ("each starts again without what it had", wipe_each, False),
]

def options(parser):
    parser.add_argument("--dlog", required=True)
    parser.add_argument("--all", action="store_true", help="every fault")
    parser.add_argument("--java", action="store_true", help="the Java client writes as well")
    parser.add_argument("--secure", action="store_true", help="with TLS, logins and access rights")
    parser.add_argument("--rounds", type=int, default=1, help="how often each")
    parser.add_argument("--only", default="", help="faults with this text in their name")

def run_rounds(args, tap, rig):
    with rig.cluster as cluster:
        tap.run("topics with three replicas", rig.create)
        rig.writer = load.Writer(cluster.bootstrap, TOPIC, PARTITIONS, login=rig.writer_login)
        for _ in range(args.rounds):
            for name, harm, is_sample in ROUNDS:
                if args.only in name and (is_sample or args.all or args.only):
                    tap.run(name, rig.round, tap, harm)

def main():
    args = arguments(__doc__, options)
    tap = Tap()
    if args.java:       # while there is a network to fetch it from
        args.java = [*run.java_setup()[:-1], "Writer"]
    net = wires.Wires(4) if wires.enter() else None
    cluster = secure.SecureCluster(args.program, args.dlog, wires=net) if args.secure else Cluster(args.program, wires=net)
    with disk.ThinDisk(DISK_MIB) as thin:
        if thin.is_mounted:
            cluster.nodes[DISK_NODE].settings["log.dirs"] = os.path.join(thin.path, "data")
        rig = Rig(args, cluster, net, thin if thin.is_mounted else None)
        try:
            run_rounds(args, tap, rig)
        finally:
            for node in rig.passing:
                node.__exit__(None)
    return tap.done()

if __name__ == "__main__":
    sys.exit(main())
