#!/usr/bin/python3
"""A person secures a node with dlog: secure, user, acl and profile, and what dlog says when it is refused.

    test_people.py PROGRAM --dlog DLOG
"""
import json, os, pty, re, select, shutil, signal, socket, ssl, stat, subprocess, sys, termios, time

from common import Node, Tap, arguments, port_free, require
from lib import folder
from lib.certificates import openssl
from lib.cli import FAILED, TIMEOUT_S, USAGE
from lib.secure import MECHANISMS, Home, Login, SecureCluster

def has(said, *words):
    require(all(word in said for word in words), f"not all of {words} in: {said}")

def content(top):
    """{path below TOP: bytes}"""
    found = {}
    for path in (os.path.join(where, name) for where, _, names in os.walk(top) for name in names):
        with open(path, "rb") as file:
            found[os.path.relpath(path, top)] = file.read()
    return found

def mode(path):
    return stat.S_IMODE(os.stat(path).st_mode)

# ---- without a broker ----

def files(args, directory):
    home, made = Home(args.dlog, directory), os.path.join(directory, "made")
    said = home.run("secure", "--dir", made, "a.example.com", "10.0.0.2:19092", "7=[2001:db8::7]", "--alias", "shop.example.com")
    has(said, "a.example.com:9092,10.0.0.2:19092,[2001:db8::7]:9092", "/etc/dlog", "Java", "Python", "Go", "Node")
    found = content(made)
    password = found["admin.properties"].split(b'password="')[1].split(b'"')[0]
    require([name for name, data in found.items() if password in data] == ["admin.properties"] and password.decode() not in said,
            "the password is spread")
    for name in found:
        require(mode(os.path.join(made, name)) == (0o644 if name.endswith("ca.pem") else 0o600), f"the mode of {name}")
    require((mode(made), mode(home.profiles)) == (0o700, 0o600), "others can look")
    for number, check in (1, ["-verify_hostname", "a.example.com"]), (2, ["-verify_ip", "10.0.0.2"]), (7, ["-verify_ip", "2001:db8::7"]):
        node = os.path.join(made, f"node-{number}")
        for purpose, name in ("sslserver", check), ("sslclient", ["-verify_hostname", "shop.example.com"]):
            openssl("verify", "-x509_strict", "-CAfile", f"{made}/ca.pem", "-purpose", purpose, *name, f"{node}/node.pem")
        has(openssl("x509", "-in", f"{node}/node.pem", "-noout", "-text"), "P-256")
        done = subprocess.run([args.program, "--check", f"{node}/dlogd.properties", "--set", f"ssl.keystore.location={node}/node.pem",
                               "--set", f"ssl.truststore.location={node}/ca.pem"], capture_output=True, text=True, timeout=TIMEOUT_S)
        require(done.returncode == 0, done.stdout + done.stderr)

def nothing_is_replaced(args, directory):
    home, made = Home(args.dlog, directory), os.path.join(directory, "made")
    home.run("secure", "--dir", made, "a", "b")
    before = content(directory)
    for words, code, expected in (
            (["a", "b"], FAILED, "node 1 is at a:9092 already"), (["c", "2=d"], FAILED, "node 2 is at b:9092"),
            (["a:9094"], FAILED, "four ports"), (["--admin", "root", "c"], FAILED, "has a cluster already"),
            (["c", "--alias", "a b"], USAGE, "neither a host name"), (["0.0.0.0"], USAGE, "[ID=]HOST[:PORT]"),
            (["c:65535"], USAGE, "a port up to"), (["--renew", "a"], USAGE, "take no NODE"),
            (["--dir", made + "2"], FAILED, "profile secure exists"), (["--dir", made + "2", "--renew"], FAILED, "no cluster to renew")):
        has(home.run("secure", "--dir", made, *words, code=code), expected)
    has(home.run("secure", "--dir", made), "a:9092,b:9092")
    require(content(directory) == before, "something has changed")
    os.rename(f"{made}/cluster", f"{directory}/cluster")
    has(home.run("secure", "--dir", made, "--save", "other", code=FAILED), "ca.key exists already")
    os.rename(f"{directory}/cluster", f"{made}/cluster")
    os.rename(f"{made}/ca.key", f"{directory}/ca.key")
    has(home.run("secure", "--dir", made, "c", code=FAILED), "ca.key", "put it back")
    shutil.copy(f"{made}/node-1/node.pem", f"{made}/ca.key")
    has(home.run("secure", "--dir", made, "--renew", code=USAGE), "the CA cannot sign")
    os.rename(f"{directory}/ca.key", f"{made}/ca.key")
    require(content(directory) == before, "something has changed")
    require(home.json("secure", "--dir", made, "c")["node"] == 3, "the next id")
    home.run("secure", "--dir", made, "--renew")
    changed = {name for name, data in content(directory).items() if before.get(name, data) != data}
    require(changed == {"made/cluster", "made/node-1/node.pem", "made/node-2/node.pem"}, f"{changed}")

def not_ready(args, directory):
    """What would stop the rolling change half way is found before it."""
    home, made, port = Home(args.dlog, directory), os.path.join(directory, "made"), port_free(5)
    with Node(args.program, port=port) as node:
        running = "secure", "--running", "--dir", made, "-b", node.bootstrap
        with socket.create_server(("127.0.0.1", port + 4)):
            has(home.run(*running, code=FAILED), f":{port + 4} for its listener SASL_SSL")
        home.run("user", "add", "early", "--generate", "-b", node.bootstrap)
        has(home.run(*running, code=FAILED), "has users already")
    require(not os.path.exists(made), "something was written")

# ---- with a node ----

def as_user(cluster, login, name=None):
    """The options with which dlog logs in as that user."""
    cluster.dlog.run("profile", "add", name or login.user, "-b", cluster.bootstrap, "--user", login.user, "--ca", login.ca,
                     "-X", f"sasl.mechanisms={login.mechanism}", data=login.password.encode())
    return "--profile", name or login.user

def is_accepted(cluster, user, password):
    return Login(cluster.admin.ca, user, password).is_accepted(cluster.nodes[1].port, cluster.nodes[1].host)

def users(cluster):
    dlog = cluster.dlog
    odd = "p\\a=s,s #wört "
    dlog.run("user", "add", "a=b,c", data=b"\xff\xfe" + f"{odd}\r\n".encode("utf-16-le"))
    for mechanism in MECHANISMS:        # by a link, and by librdkafka
        own = as_user(cluster, Login(cluster.admin.ca, "a=b,c", odd, mechanism), mechanism)
        require(dlog.json("topic", "list", *own) == [], "topics")
    has(dlog.run("user", "add", "a=b,c", "--generate", code=FAILED), "exists already", "dlog user password")
    has(dlog.run("user", "password", "nobody", "--generate", code=FAILED), "there is no user nobody")
    for password, expected in (b"", "empty"), (b" x", "a blank"), (b"\xc3(", "UTF-8"), (b"x" * 2000, "at most"):
        has(dlog.run("user", "add", "bad", data=password, code=USAGE), expected)
    made = dlog.json("user", "password", "a=b,c", "--generate")["password"]
    require(is_accepted(cluster, "a=b,c", made) and not is_accepted(cluster, "a=b,c", odd), "the password has not changed")
    require(dlog.json("user", "list") == [{"name": name, "scram_sha_256": True, "scram_sha_512": True} for name in ("a=b,c", "admin")], "the list")
    require(dlog.run("completion", "users").split() in (["a=b,c", "admin"], ["admin", "a=b,c"]), "completion")
    has(dlog.run("user", "remove", "admin", code=FAILED), "logged in as admin")
    dlog.run("user", "remove", "a=b,c")
    require(not is_accepted(cluster, "a=b,c", made), "a removed user logs in")

def own_password(cluster):
    own = as_user(cluster, cluster.user("olga", "--admin"))
    cluster.dlog.run("user", "password", "olga", *own, data=b"second\n")
    require(is_accepted(cluster, "olga", "second"), "not changed")
    cluster.dlog.run("acl", "list", *own)

def typed(cluster, words, *lines):
    """(exit code, what the terminal showed); None in LINES is an interrupt."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen([cluster.dlog.program, *words], env=cluster.dlog.environment, stdin=theirs, stdout=theirs, stderr=theirs)
    shown, until = b"", time.monotonic() + TIMEOUT_S
    for count, line in enumerate(lines, 1):
        while shown.count(b": ") < count:
            require(select.select([ours], [], [], until - time.monotonic())[0], f"no prompt: {shown}")
            shown += os.read(ours, 1000)
        if line is None:
            process.send_signal(signal.SIGINT)
        else:
            os.write(ours, line + b"\n")
    process.wait(TIMEOUT_S)
    require(termios.tcgetattr(theirs)[3] & termios.ECHO, "the terminal is left without echo")
    os.write(theirs, b"\1")
    while not shown.endswith(b"\1"):
        shown += os.read(ours, 1000)
    os.close(ours)
    os.close(theirs)
    return process.returncode, shown.decode()

def terminal(cluster):
    add = ["user", "add", "tom"]
    require(typed(cluster, add, None)[0] == FAILED, "an interrupt")
    code, shown = typed(cluster, add, b"hidden", b"other")
    require(code == USAGE and "differ" in shown, shown)
    code, shown = typed(cluster, add, b"hidden", b"hidden")
    require(code == 0 and "Password of tom" in shown and "hidden" not in shown, shown)
    require(is_accepted(cluster, "tom", "hidden"), "not set")

def entries(dlog, *words):
    return {" ".join(entry.values()) for entry in dlog.json("acl", *words)}

def rights(cluster):
    dlog = cluster.dlog
    ann = as_user(cluster, cluster.user("ann"))
    dlog.run("topic", "create", "shop.orders", "shop.secret")
    for words, lacks in ((["produce", "shop.orders"], "topic"), (["consume", "shop.orders"], "topic"), (["topic", "create", "x"], "topic"),
                         (["topic", "describe", "shop.orders"], "topic"), (["topic", "delete", "shop.orders"], "topic"),
                         (["topic", "add-partitions", "shop.orders"], "topic"), (["config", "describe", "topic", "shop.orders"], "topic"),
                         (["group", "describe", "g"], "group"), (["txn", "describe", "t"], "transactional id"),
                         (["user", "list"], "cluster"), (["acl", "list"], "cluster"), (["acl", "add", "ann", "--admin"], "cluster"),
                         (["cluster", "quorum"], "cluster"), (["cluster", "status"], "cluster")):
        has(dlog.run(*words, *ann, code=FAILED, data=b"x\n"), f"lacks a right on the {lacks}", "dlog acl add")
    producer = ["ann", "--producer", "--topic", "shop.", "--prefix"]
    written = {f"User:ann allow {operation} topic shop. prefixed *" for operation in ("write", "create", "describe")}
    require(entries(dlog, "add", *producer) == written, "the role of a producer")
    dlog.run("produce", "shop.orders", *ann, data=b"tea\n")
    has(dlog.run("consume", "shop.orders", *ann, code=FAILED), "lacks a right on the topic")
    dlog.run("acl", "add", "User:ann", "--consumer", "--topic", "shop.orders", "--group", "billing", "--host", "127.0.0.0/8")
    has(dlog.run("consume", "shop.orders", "--group", "other", "--count", "1", *ann, code=FAILED), "lacks a right on the group")
    require(dlog.run("consume", "shop.orders", "--group", "billing", "--from", "start", "--count", "1", *ann) == "tea\n", "the record")
    denied = entries(dlog, "add", "*", "--deny", "-o", "WRITE,DescribeConfigs", "--topic", "shop.secret")
    has(dlog.run("produce", "shop.secret", *ann, code=FAILED, data=b"x\n"), "lacks a right on the topic")
    require(entries(dlog, "list", "ann", "--topic", "shop.secret") == written | denied and len(denied) == 2, "what applies to ann there")
    require(entries(dlog, "list", "--group", "billing") >= {"User:ann allow read group billing literal 127.0.0.0/8"}, "the group")
    require(entries(dlog, "remove", *producer) == written, "remove is not the reverse of add")
    has(dlog.run("acl", "remove", *producer, code=FAILED), "no such entry")
    require(len(entries(dlog, "remove", "ann", "--all")) == 3 and entries(dlog, "list", "ann") == denied, "all of ann, and no others")

def refusals(cluster, args):
    """Both of dlog's clients say the next step."""
    node, ca = cluster.nodes[1], cluster.admin.ca
    other = Home(args.dlog, os.path.join(cluster.directory, "other"))
    tls = ["-X", "security.protocol=ssl", "-X", f"ssl.ca.location={ca}"]
    login = [*tls, "-X", "security.protocol=sasl_ssl", "-X", "sasl.username=admin"]
    port = port_free(2)
    with Node(args.program, port=port, settings={
            "listeners": f"PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{port + 1}", "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "sasl.first.users": "SCRAM-SHA-256=[name=admin,password=x]"}) as plain:
        clear = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.username=admin", "-X", "sasl.password=x"]
        cases = [(node.bootstrap, [], "if it speaks TLS"), (node.bootstrap, tls, "if it wants a login"),
                 (node.bootstrap, tls[:2], "name the CA"), (node.bootstrap, [*login, "-X", "sasl.password=no"], "wrong user or password"),
                 (plain.bootstrap, tls, "if this listener has no TLS"), (plain.bootstrap, clear, "takes no logins"),
                 (f"127.0.0.1:{port + 1}", [], "if it wants a login"), (f"127.0.0.1:{port + 1}", clear, "sasl.mechanism=SCRAM-SHA-256")]
        started = [(subprocess.Popen([other.program, *command, "-b", broker, *options], env=other.environment, stderr=subprocess.PIPE, text=True), expected)
                   for broker, options, expected in cases for command in (["topic", "list"], ["acl", "list"])]
        for process, expected in started:
            has(process.communicate(timeout=TIMEOUT_S)[1], expected)
            require(process.returncode == FAILED, f"{process.args}: {process.returncode}")
        other.run("user", "list", "-b", f"127.0.0.1:{port + 1}", *clear, "-X", "sasl.mechanism=SCRAM-SHA-256")
    for command in "topic", "acl":
        has(other.run(command, "list", "-b", node.bootstrap, *login, code=USAGE), "DLOG_PASSWORD")
    said = other.run("profile", "add", "x", "-b", node.bootstrap, "--user", "admin", "--ca", ca, data=b"no\n", code=FAILED)
    require("not saved" in said and "remove profile" not in said, said)
    require(not os.path.exists(other.profiles), "it is saved")
    other.environment["DLOG_PASSWORD"] = cluster.admin.password
    for command in "topic", "acl":
        other.run(command, "list", "-b", node.bootstrap, *login)

def banner(cluster, args):
    """The lines that a secure node prints at its start work, and none has a password."""
    other = Home(args.dlog, os.path.join(cluster.directory, "banner"))
    filled = {"NAME": "mine", "USER": "admin", "CA.pem": cluster.admin.ca}
    lines = re.findall(r"^  .*dlog ((?:profile add|-b) .*)$", cluster.nodes[1].output(10 ** 6), re.M)[:3]
    require(len(lines) == 3 and "password" not in "".join(lines), f"{lines}")
    add, produce, consume = ([filled.get(word, word) for word in line.split()] for line in lines)
    other.run(*add, data=cluster.admin.password.encode())
    other.run(*produce, data=b"hello log\n")
    has(other.run(*consume), "hello log")

def every_command(cluster):
    cluster.dlog.run("topic", "create", "all")
    cluster.wait_for("cluster status, which gives a broker one second", lambda: cluster.dlog.succeeds("cluster", "status"))
    for words in ("cluster brokers", "cluster quorum", "cluster verify", "cluster elect", "cluster spread --dry-run",
                  "feature list", "group list", "txn list", "config describe broker 1", "topic describe all", "probe --count 1"):
        cluster.dlog.run(*words.split())

def renewal(cluster):
    node = cluster.nodes[1]
    cluster.dlog.run("secure", "--dir", cluster.made, "--renew", "--days", "10")
    def days_left():
        with node.connect() as connection:
            return (ssl.cert_time_to_seconds(connection.socket.getpeercert()["notAfter"]) - time.time()) / 86400
    cluster.wait_for("the node shows the new certificate", lambda: 9 < days_left() < 11)

def second_node(cluster):
    before = content(os.path.join(cluster.made, "node-1"))
    cluster.nodes |= cluster.make([2])
    cluster.nodes[2].start()
    require(content(os.path.join(cluster.made, "node-1")) == before, "the first node had to change")
    cluster.wait_for("two brokers", lambda: [b["state"] for b in cluster.dlog.json("cluster", "brokers")] == ["active"] * 2)
    cluster.dlog.run("topic", "create", "twice", "--replication", "2", "--set", "min.insync.replicas=2")
    cluster.dlog.run("produce", "twice", data=b"x\n")
    require(json.loads(cluster.dlog.run("consume", "twice", "--json"))["value"] == "x", "the record")

def main():
    args = arguments(__doc__, lambda parser: parser.add_argument("--dlog", required=True))
    tap = Tap()
    for name, function in (("the files of dlog secure", files), ("dlog secure replaces nothing by accident", nothing_is_replaced),
                           ("an open cluster that is not ready", not_ready)):
        with folder.temporary("people") as directory:
            tap.run(name, function, args, directory)
    with SecureCluster(args.program, args.dlog, 1, {"group.initial.rebalance.delay.ms": 0}) as cluster:
        tap.run("users", users, cluster)
        tap.run("a password at a terminal", terminal, cluster)
        tap.run("a profile follows its own password", own_password, cluster)
        tap.run("rights", rights, cluster)
        tap.run("refusals say the next step", refusals, cluster, args)
        tap.run("the lines of the start work", banner, cluster, args)
        tap.run("every kind of command logs in", every_command, cluster)
        tap.run("new certificates without a restart", renewal, cluster)
        tap.run("a second node joins", second_node, cluster)
    return tap.done()

if __name__ == "__main__":
    sys.exit(main())
