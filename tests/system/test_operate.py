#!/usr/bin/python3
"""dlog as an operator uses it: groups, settings, the cluster at a glance, the canary, benchmarks, completion.

    test_operate.py PROGRAM --dlog DLOG
"""
import json, os, re, shutil, signal, subprocess, sys, tempfile, time

import confluent_kafka as ck

from common import Node, Tap, arguments, port_free, require
from lib.cli import DAMAGED, FAILED, USAGE, Cli

TIMEOUT_S = 60

def partitions(cli, node):
    cli.run("topic", "create", "orders", "-p", "2")
    require(cli.run("topic", "add-partitions", "orders", "--dry-run") == "orders would have 3 partitions\n", "dry")
    require(cli.run("topic", "add-partitions", "orders", "-n", "2") == "orders has 4 partitions\n", "add")
    require(cli.json("topic", "create", "dozens") == {"done": "created", "topic": "dozens"}, "as JSON")
    require(cli.json("topic", "delete", "dozens") == {"done": "deleted", "topic": "dozens"}, "as JSON")
    [topic] = cli.json("topic", "describe", "orders")
    require(len(topic["partitions"]) == 4, f"{topic}")
    require("topic no-such does not exist" in cli.run("topic", "add-partitions", "no-such", code=FAILED), "unknown")

def groups(cli, node):
    cli.run("topic", "create", "grouped", "-p", "3")
    for p in range(3):
        cli.run("produce", "grouped", "-p", str(p), data=b"".join(b"%d-%d\n" % (p, i) for i in range(100)))
    got = cli.run("consume", "grouped", "--group", "readers", "--from", "start").split()
    require(sorted(got) == sorted(f"{p}-{i}" for p in range(3) for i in range(100)), f"{len(got)} records")
    require(cli.run("consume", "grouped", "--group", "readers") == "", "read twice")
    cli.run("produce", "grouped", "-p", "1", data=b"more\n" * 7)
    require({g["group"]: g["state"] for g in cli.json("group", "list")}.get("readers") == "Empty", "list")
    parts = {p["partition"]: p for p in cli.json("group", "describe", "readers")}
    require([parts[p]["committed"] for p in range(3)] == [100] * 3, f"{parts}")
    require([parts[p]["lag"] for p in range(3)] == [0, 7, 0], f"{parts}")
    text = cli.run("group", "describe", "readers")
    require(text.startswith("readers: Empty, classic, 0 members, 7 behind\n") and "COMMITTED" in text, text)
    require(cli.run("consume", "grouped", "--group", "readers", "--json", "-n", "3").count("\n") == 3, "json")
    require("does not exist" in cli.run("group", "describe", "nobody", code=FAILED), "unknown group")

def group_members(cli, node):
    consumer = ck.Consumer({"bootstrap.servers": node.bootstrap, "group.id": "busy", "client.id": "worker-7",
                            "auto.offset.reset": "earliest", "session.timeout.ms": 6000})
    consumer.subscribe(["grouped"])
    end = time.monotonic() + TIMEOUT_S
    while len(consumer.assignment()) < 3:
        consumer.poll(0.1)
        require(time.monotonic() < end, "no assignment")
    parts = cli.json("group", "describe", "busy")
    require(len(parts) == 3 and {p["client"] for p in parts} == {"worker-7"}, f"{parts}")
    require("stop its consumers" in cli.run("group", "delete", "busy", code=FAILED), "deleted under its members")
    said = cli.run("group", "reset-offsets", "busy", "--to", "start", "--execute", code=FAILED)
    require("stop its consumers" in said, said)
    consumer.close()

def reset(cli, node):
    def committed():
        return {p["partition"]: p["committed"] for p in cli.json("group", "describe", "readers")}
    before = committed()
    plan = cli.json("group", "reset-offsets", "readers", "--to", "start")
    require([p["new"] for p in plan] == [0, 0, 0] and committed() == before, f"a dry run changes: {plan}")
    cli.run("group", "reset-offsets", "readers", "--to", "-10", "--topic", "grouped:0,2", "--execute")
    require(committed() == {**before, 0: before[0] - 10, 2: before[2] - 10}, f"{committed()}")
    cli.run("group", "reset-offsets", "readers", "--to", "1000000", "--execute")
    require(committed() == {0: 100, 1: 107, 2: 100}, f"past the end: {committed()}")
    plan = cli.json("group", "reset-offsets", "readers", "--to", f"+{2 ** 63 - 1}")
    require([p["new"] for p in plan] == [100, 107, 100], f"far past the end: {plan}")
    cli.run("group", "reset-offsets", "readers", "--to", "@2020-01-01", "--execute")
    require(committed() == {0: 0, 1: 0, 2: 0}, f"by time: {committed()}")
    cli.run("group", "reset-offsets", "fresh", "--to", "end", "--topic", "grouped", "--execute")
    require([p["committed"] for p in cli.json("group", "describe", "fresh")] == [100, 107, 100], "a new group")
    for words, said in ((["--to", "nowhere"], "--to nowhere"), ([], "--to PLACE is missing"),
                        (["--to", "end", "--topic", "grouped:9"], "partitions 0 to 2")):
        require(said in cli.run("group", "reset-offsets", "readers", *words, code=USAGE), said)
    cli.run("group", "delete", "readers", "fresh")
    require(not {"readers", "fresh"} & {g["group"] for g in cli.json("group", "list")}, "delete")
    require("GROUP" not in cli.run("group", "delete", "readers", code=FAILED), "deleted twice")

def transactions(cli, node):
    cli.run("topic", "create", "paid", "-p", "2")
    producer = ck.Producer({"bootstrap.servers": node.bootstrap, "transactional.id": "till-1", "log_level": 0})
    producer.init_transactions(TIMEOUT_S)
    producer.begin_transaction()
    for partition in range(2):
        producer.produce("paid", b"10", partition=partition)
    producer.flush(TIMEOUT_S)
    require([t["transactional_id"] for t in cli.json("txn", "list", "--state", "Ongoing")] == ["till-1"], "list")
    require(cli.json("txn", "list", "--longer-than", "3600") == [], "it began just now")
    [till] = cli.json("txn", "describe", "till-1")
    require(till["state"] == "Ongoing" and till["partitions"] == "paid:0,1" and till["began"], f"{till}")
    for isolation, end in (([], 0), (["-X", "isolation.level=read_uncommitted"], 1)):
        [paid] = cli.json("topic", "describe", "paid", *isolation)
        require([p["end_offset"] for p in paid["partitions"]] == [end, end], f"{isolation}: {paid}")
    require("is fenced" in cli.run("txn", "abort", "till-1"), "abort")
    require("no open transaction" in cli.run("txn", "abort", "till-1", code=FAILED), "aborted twice")
    require(cli.json("txn", "describe", "till-1")[0]["partitions"] is None, "still open")
    try:
        producer.commit_transaction(TIMEOUT_S)
        raise AssertionError("a fenced producer committed")
    except ck.KafkaException as error:
        require(error.args[0].fatal(), f"{error}")
    require("no producer has" in cli.run("txn", "describe", "till-2", code=FAILED), "an unknown id")
    require("PrepareCommit" in cli.run("txn", "list", "--state", "Open", code=USAGE), "an unknown state")

def settings(cli, node):
    shown = {s["name"]: s for s in cli.json("config", "describe", "broker", "1", "--all", "--doc")}
    require(shown["log.dirs"]["value"] == node.data and shown["log.dirs"]["source"] == "start", f"{shown['log.dirs']}")
    require(shown["num.partitions"]["source"] == "default" and shown["num.partitions"]["documentation"], "default")
    require("retention.ms" in cli.run("config", "describe", "topic", "orders", "--all"), "topic")
    for words, said in ((["describe", "planet", "x"], "has no settings"), (["describe", "topic"], "NAME is missing"),
                        (["alter", "topic", "orders"], "nothing to change"),
                        (["alter", "topic", "orders", "--set", "x"], "must be NAME=VALUE")):
        require(said in cli.run("config", *words, code=USAGE), said)
    require(cli.run("topic", "alter", "orders", "--set", "retention.ms=86400000") == "changed\n", "alter")
    require(cli.json("config", "describe", "topic", "orders") ==
            [{"name": "retention.ms", "value": "86400000", "source": "topic"}], "set")
    require("would be accepted" in cli.run("topic", "alter", "orders", "-u", "retention.ms", "--dry-run"), "dry")
    cli.run("config", "alter", "topic", "orders", "--unset", "retention.ms")
    require(cli.json("config", "describe", "topic", "orders") == [], "unset")
    require("no.such" in cli.run("topic", "alter", "orders", "--set", "no.such=1", code=FAILED), "unknown setting")
    for verb in (["describe"], ["alter", "--unset", "retention.ms"]):
        require("topic nowhere does not exist" in cli.run("config", *verb, "topic", "nowhere", code=FAILED), f"{verb}")
    cli.run("config", "alter", "broker", "1", "--set", "max.connections=1000")
    require({s["name"]: s["source"] for s in cli.json("config", "describe", "broker", "1")}["max.connections"] ==
            "broker", "of one broker")
    cli.run("config", "alter", "broker", "1", "--unset", "max.connections")

def cluster(cli, node):
    [broker] = cli.json("cluster", "brokers")
    require((broker["id"], broker["port"], broker["state"], broker["role"]) == (1, node.port, "active", "controller"),
            f"{broker}")
    status = cli.json("cluster", "status")
    require(status["well"] and status["brokers"] == 1 and status["partitions_without_leader"] == 0, f"{status}")
    require("All is well." in cli.run("cluster", "status"), "text")
    for verb in ("quorum", "elect", "reassign"):
        cli.run("cluster", verb)
    began = time.monotonic()
    count = len(cli.json("cluster", "verify"))
    require(count > 50 and time.monotonic() - began < count / 4, f"{count} partitions, most of them empty, were waited for")
    require("must run" not in cli.run("cluster", "elect", "--unclean", code=USAGE), "")

def features(cli, node):
    def level(name):
        return {f["feature"]: f["level"] for f in cli.json("feature", "list")}[name]
    most = {f["feature"]: f["most"] for f in cli.json("feature", "list")}
    require(most["metadata.version"] > level("metadata.version") and most["group.version"] == level("group.version"), f"{most}")
    require(cli.run("feature", "downgrade", "group.version=0", "--dry-run") == "would change group.version to 0\n", "dry")
    require(level("group.version") == 1, "a dry run has changed it")
    require(cli.json("feature", "downgrade", "group.version=0") ==
            {"done": "changed", "feature": "group.version", "level": 0}, "down")
    require(level("group.version") == 0, "it is on")
    require(cli.run("feature", "upgrade") ==
            f"changed metadata.version to {most['metadata.version']}\nchanged group.version to 1\n", "all that there is")
    require(all(f["level"] == f["most"] for f in cli.json("feature", "list")), "not all")
    require("not support" in cli.run("feature", "upgrade", "group.version=9", code=FAILED), "an unknown level")
    require("not support" in cli.run("feature", "upgrade", "warp.drive=1", code=FAILED), "an unknown feature")
    require("must be NAME=LEVEL" in cli.run("feature", "downgrade", "group.version", code=USAGE), "no level")

def client_metrics(cli, node):
    cli.run("config", "alter", "client-metrics", "all", "--set", "metrics=*", "--set", "interval.ms=60000")
    require({s["name"]: (s["value"], s["source"]) for s in cli.json("config", "describe", "client-metrics", "all")} ==
            {"metrics": ("*", "client-metrics"), "interval.ms": ("60000", "client-metrics")}, "describe")
    require("client_id" in cli.run("config", "alter", "client-metrics", "all", "--set", "match=till", code=FAILED), "match")
    cli.run("config", "alter", "client-metrics", "all", "--unset", "metrics", "--unset", "interval.ms")

def wrong_address(args):
    """An advertised address that leads nowhere is told, with what to do."""
    node = Node(args.program)
    node.settings["advertised.listeners"] = "PLAINTEXT://127.0.0.1:1"
    with node:
        cli = Cli(args.dlog, node.bootstrap)
        said = cli.run("cluster", "status", code=FAILED)
        require("cannot reach 127.0.0.1:1" in said and "advertised.listeners" in said, said)
        require(json.loads(cli.run("cluster", "status", "--json", code=FAILED).splitlines()[-1])["well"] is False, "json")

def log_not_opened(args):
    """A partition whose log cannot be opened is told, and comes back by itself once it can."""
    with Node(args.program) as node:
        cli = Cli(args.dlog, node.bootstrap)
        cli.run("topic", "create", "orders")
        cli.run("produce", "orders", data=b"tea\n")
        path = os.path.join(node.data, "orders-0", "dlog.checkpoint")
        node.stop()
        os.rename(path, path + ".kept")
        with open(path, "w", encoding="ascii") as file:
            file.write("dlog.checkpoint 99\n")     # of a version to come
        node.start()
        said = cli.run("cluster", "status", code=FAILED)
        require("cannot open the logs of 1 of its partitions" in said and "partition_offline" in said, said)
        os.replace(path + ".kept", path)
        end = time.monotonic() + TIMEOUT_S
        while subprocess.run([cli.program, "cluster", "status"], env=cli.environment, stdout=subprocess.DEVNULL).returncode:
            require(time.monotonic() < end, "it stays offline")
            time.sleep(0.2)
        require(cli.run("consume", "orders") == "tea\n", "its record")

def probe(cli, node):
    with tempfile.TemporaryDirectory(prefix="probe-") as folder:
        path = os.path.join(folder, "probe.prom")
        result = cli.json("probe", "-n", "20", "-i", "0", "-m", path)
        require((result["acknowledged"], result["failed"], result["late"], result["lost"]) == (20, 0, 0, 0), f"{result}")
        require(0 < result["ack_p50_us"] <= result["ack_max_us"] and result["ack_p50_us"] <= result["read_p50_us"], "times")
        with open(path, encoding="utf-8") as file:
            text = file.read()
        require("\ndlog_probe_records_total 20\n" in text and "\ndlog_probe_lost_total 0\n" in text, text)
        if shutil.which("promtool"):
            checked = subprocess.run(["promtool", "check", "metrics"], input=text, text=True, capture_output=True)
            require(checked.returncode == 0 and not checked.stderr, checked.stderr)
    require("20 acknowledged, 0 failed" in cli.run("probe", "-n", "20", "-i", "0"), "text")

def probe_survives(args):
    """A kill and a start under it: what was refused is told, nothing acknowledged is lost."""
    with Node(args.program) as node:
        cli = Cli(args.dlog, node.bootstrap)
        process = subprocess.Popen([cli.program, "probe", "-n", "0", "-i", "5", "--json"], env=cli.environment,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        time.sleep(1)
        node.kill()
        time.sleep(0.5)
        node.start()
        time.sleep(1)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=TIMEOUT_S)
        result = json.loads(out)
        # None is refused when the kill meets a read, which is tried again until the node is back.
        require(process.returncode == (FAILED if result["failed"] else 0), f"{process.returncode} {out} {err[:300]}")
        require(result["lost"] == 0 and result["acknowledged"] > 20, f"{result} {err[:300]}")

def probe_finds_loss(args):
    """The canary of the canary: a broker that comes back without its data has lost what it acknowledged."""
    with Node(args.program) as node:
        cli = Cli(args.dlog, node.bootstrap)
        process = subprocess.Popen([cli.program, "probe", "-n", "0", "-i", "5", "--json"], env=cli.environment,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        time.sleep(1)
        node.kill()
        shutil.rmtree(node.data)
        node.start()
        cli.run("topic", "create", "dlog-probe")
        time.sleep(0.5)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=TIMEOUT_S)
        require(process.returncode == DAMAGED and json.loads(out)["lost"] > 0, f"{process.returncode} {out} {err[:300]}")
        require(b"LOST: dlog-probe/0" in err, f"{err[:300]}")

def bench(cli, node):
    cli.run("topic", "create", "load", "-p", "2")
    result = cli.json("bench", "produce", "load", "-n", "20000", "-s", "50")
    require(result["records"] == 20000 and result["bytes"] == 1_000_000 and result["failed"] == 0, f"{result}")
    require(result["p50_us"] <= result["p99_us"] <= result["max_us"] and result["records_per_second"] > 0, f"{result}")
    require(cli.json("bench", "consume", "load")["records"] == 20000, "consume")
    require(cli.json("bench", "consume", "load", "-n", "1000")["records"] >= 1000, "consume some")
    result = cli.json("bench", "latency", "load", "-r", "200", "--seconds", "1")
    require(result["records"] == 200 and result["failed"] == 0 and result["p50_us"] > 0, f"{result}")
    began = time.monotonic()
    require("produced 100 records" in cli.run("bench", "produce", "load", "-n", "100", "-r", "100"), "text")
    require(time.monotonic() - began > 0.9, "the rate is not kept")

def completion(args):
    cli = Cli(args.dlog, "localhost:1")
    with tempfile.TemporaryDirectory(prefix="completion-") as folder:
        for shell, check in (("bash", ["bash", "-n"]), ("zsh", ["zsh", "-n"]), ("fish", ["fish", "--no-execute"])):
            path = os.path.join(folder, shell)
            with open(path, "w", encoding="utf-8") as file:
                file.write(cli.run("completion", shell))
            if shutil.which(shell):
                done = subprocess.run([*check, path], capture_output=True, text=True, timeout=TIMEOUT_S)
                require(done.returncode == 0, f"{shell}: {done.stderr}")

        def complete(*words):
            script = (f"source {folder}/bash; COMP_WORDS=({' '.join(repr(w) for w in words)}); "
                      f"COMP_CWORD={len(words) - 1}; _dlog; echo \"${{COMPREPLY[@]}}\"")
            return subprocess.run(["bash", "-c", script], capture_output=True, text=True, cwd=folder).stdout.split()
        require({"topic", "group", "produce", "backup"} <= set(complete("dlog", "")), f"{complete('dlog', '')}")
        require(complete("dlog", "gro") == ["group"], "a prefix")
        require(set(complete("dlog", "group", "")) == {"list", "describe", "reset-offsets", "delete"}, "verbs")
        require("--execute" in complete("dlog", "group", "reset-offsets", "x", "--"), "options")
        require("--partition" in complete("dlog", "produce", "x", "--"), "options of one word")
    require("none of bash" in cli.run("completion", "tcsh", code=USAGE), "an unknown shell")

def names(cli, node):
    """Completion knows topics and groups, and none of their names is run by the shell."""
    cli.run("topic", "create", "complete-me", "complete-me-too")
    evil = "$(touch ran); `touch ran` 'x"
    consumer = ck.Consumer({"bootstrap.servers": node.bootstrap, "group.id": evil})
    consumer.commit(offsets=[ck.TopicPartition("complete-me", 0, 0)], asynchronous=False)
    consumer.close()
    with tempfile.TemporaryDirectory(prefix="names-") as folder:
        with open(f"{folder}/dlog.bash", "w", encoding="utf-8") as file:
            file.write(cli.run("completion", "bash"))
        for words, found in ((["consume", "comp"], ["complete-me", "complete-me-too"]),
                             (["topic", "describe", "orders", "complete-me-"], ["complete-me-too"]),
                             (["config", "describe", "topic", "complete-me-"], ["complete-me-too"]),
                             (["consume", "orders", "--group", "$("], [evil]), (["group", "delete", "$"], [evil]),
                             (["-b", "localhost", ":", "1", "consume", "comp"], []), (["topic", "create", "comp"], [])):
            script = ('. ./dlog.bash; COMP_WORDS=(dlog "$@"); COMP_CWORD=$#; _dlog; printf "%s\\n" "${COMPREPLY[@]}"')
            ended = subprocess.run(["bash", "-c", script, "bash", *words], capture_output=True, text=True, cwd=folder,
                                   env={**cli.environment, "PATH": os.path.dirname(cli.program) + ":/usr/bin:/bin"})
            require(sorted(ended.stdout.splitlines()) == (found or [""]), f"{words}: {ended.stdout} {ended.stderr}")
        require(os.listdir(folder) == ["dlog.bash"], "a name was run")

def mistakes(cli, node):
    """A name with a wrong letter: the error knows the right one."""
    cli.run("topic", "create", "payments", "-p", "1")
    cli.run("produce", "payments", data=b"1\n")
    cli.run("consume", "payments", "--group", "billing")
    for words, code, said in ((["consume", "payment"], FAILED, "did you mean 'payments'?"),
                              (["topic", "delete", "paymnets"], FAILED, "did you mean 'payments'?"),
                              (["config", "describe", "topic", "pyments"], FAILED, "did you mean 'payments'?"),
                              (["group", "describe", "biling"], FAILED, "did you mean 'billing'?"),
                              (["group", "delete", "biling"], FAILED, "did you mean 'billing'?"),
                              (["group", "reset-offsets", "biling", "--to", "start"], USAGE, "did you mean 'billing'?"),
                              (["topic", "alter", "payments", "--set", "retention.mss=5"], FAILED, "'retention.ms'?"),
                              (["topic", "alter", "payments", "--set", "retention.ms=1M"], USAGE, "such as 7d"),
                              (["topic", "create", "x", "--set", "segment.bytes=1G"], USAGE, "GiB")):
        got = cli.run(*words, code=code)
        require(said in got, f"{words}: {got}")
    for setting, said in (("log.retention.hour", "did you mean 'log.retention.hours'?"),
                          ("num.io.threads", "does not use num.io.threads"), ("log.retention.ms", None)):
        done = subprocess.run([cli.program, "config", "alter", "broker", "--set", setting + "=86400", "--dry-run"],
                              env=cli.environment, capture_output=True, text=True, timeout=TIMEOUT_S)
        require(done.stdout == "would be accepted\n", f"{setting}: {done}")
        require(said in done.stderr if said else done.stderr == "", f"{setting}: {done.stderr}")

def units(cli, node):
    cli.run("topic", "create", "units", "--set", "retention.ms=7d", "-c", "segment.bytes=512MiB")
    [topic] = cli.json("topic", "describe", "units")
    require(topic["settings"] == {"retention.ms": "604800000", "segment.bytes": "536870912"}, f"{topic['settings']}")
    cli.run("config", "alter", "topic", "units", "--set", "retention.ms=2 weeks")
    require(cli.json("topic", "describe", "units")[0]["settings"]["retention.ms"] == "1209600000", "alter")

def other_ports(args):
    """What answers there is not for us: the error says where to go."""
    http = f"127.0.0.1:{port_free()}"
    with Node(args.program, settings={"http.listeners": http}):
        for words in (["topic", "list"], ["group", "list"], ["consume", "x"]):
            said = Cli(args.dlog, http).run(*words, code=FAILED)
            require("is a port for HTTP" in said and "--broker" in said, said)

def manual(args):
    """Each command and each option is in the page."""
    page = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs", "man", "dlog.1.scd")
    with open(page, encoding="utf-8") as file:
        text = file.read()
    cli = Cli(args.dlog, "localhost:1")
    missing = []
    for line in cli.run("--help").splitlines():
        command = re.match(r"  ((?:[a-z-]+ )?[a-z-]+)(?: |$)", line)
        if not command or line.startswith("  -"):
            continue
        words = command.group(1).split()
        ended = subprocess.run([cli.program, *words, "--help"], capture_output=True, text=True)
        if ended.returncode != 0 or "usage: dlog " + " ".join(words) not in ended.stdout:
            words = words[:1]
            ended = subprocess.run([cli.program, *words, "--help"], capture_output=True, text=True)
        if f"*{' '.join(words)}*" not in text and f"dlog {' '.join(words)}" not in text:
            missing.append(" ".join(words))
        missing += [option for option in re.findall(r"--([a-z-]+)", ended.stdout) if f"--{option}" not in text]
    require(not missing, f"not in dlog.1.scd: {sorted(set(missing))}")

def json_everywhere(args):
    """Each command that says something has --json."""
    cli = Cli(args.dlog, "localhost:1")
    commands = re.findall(r"^  ((?:topic|group|config|cluster|bench|backup|log) [a-z-]+|probe|consume) ", cli.run("--help"), re.M)
    require(len(commands) > 30, f"{commands}")
    lacking = [c for c in commands if "--json" not in cli.run(*c.split(), "--help")]
    require(not lacking, f"{lacking}")

def main():
    sys.stdout.reconfigure(line_buffering=True)
    args = arguments(__doc__, lambda parser: parser.add_argument("--dlog", required=True))
    points = Tap()
    with Node(args.program) as node:
        cli = Cli(args.dlog, node.bootstrap)
        for name, test in (("add partitions", partitions), ("groups, their offsets and lag", groups),
                           ("a group with members", group_members), ("reset offsets, dry run first", reset),
                           ("transactions", transactions), ("settings", settings), ("the cluster", cluster),
                           ("features", features), ("metrics of clients", client_metrics), ("the canary", probe),
                           ("benchmarks", bench), ("names in a shell", names), ("typing mistakes", mistakes),
                           ("7d and 512MiB", units)):
            points.run(name, test, cli, node)
    points.run("a wrong advertised address", wrong_address, args)
    points.run("a log that cannot be opened", log_not_opened, args)
    points.run("the canary through a kill", probe_survives, args)
    points.run("the canary finds a loss", probe_finds_loss, args)
    points.run("the port of something else", other_ports, args)
    points.run("completion of shells", completion, args)
    points.run("--json everywhere", json_everywhere, args)
    points.run("the manual has every command and option", manual, args)
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
