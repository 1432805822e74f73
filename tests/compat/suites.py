#!/usr/bin/python3
"""suites: clients' own tests of themselves with a broker, against ours.

    tests/compat/suites.py [SUITE...] (--dlogd PATH | --oracle)

A suite comes from its registry with the package and runs as its authors say. Each has a network of its own
where only loopback is: there the port that it expects is free, and whatever it tries reaches nobody. Only root
can make one. What fails for a reason that is not ours stands in KNOWN; --oracle shows what Apache Kafka does.
"""
import argparse, fnmatch, json, multiprocessing, os, re, subprocess, sys, time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from compat import cache, oracle           # noqa: E402
from lib import node, tap, wires           # noqa: E402

PORT = 9092
LISTENERS = f"PLAINTEXT://localhost:{PORT},SASL_PLAINTEXT://localhost:{PORT + 1}"
LINES_SHOWN = 12                # of each test that failed
PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
Results = dict[str, tuple[str, str]]        # test: how it went, what it said

@dataclass
class Suite:
    name: str
    fetch: Callable[[], tuple[str, dict[str, str]]]     # the folder to run in, and the environment
    command: list[str]
    read: Callable[[str], Results]
    least: int                                          # fewer tests that pass: something else went wrong
    limit_s: int
    settings: dict[str, Any] = field(default_factory=dict)

def kafka_go() -> tuple[str, dict[str, str]]:
    folder = cache.go_suite("github.com/segmentio/kafka-go", "v0.4.51", GO_PACKAGES)
    return folder, {**cache.go_env(), "KAFKA_VERSION": "4.0.0", "KAFKA_SKIP_NETTEST": "1"}

def go_results(output: str) -> Results:
    """Of `go test -json`. A test with parts counts as its parts; a package that breaks off counts as a test that failed."""
    how = {"pass": PASSED, "fail": FAILED, "skip": SKIPPED}
    ends: dict[str, str] = {}
    said: dict[str, str] = {}
    explained = set()           # what failed because a part of it did
    for event in (json.loads(line) for line in output.splitlines() if line.startswith("{")):
        package = event.get("Package", "")
        name = event.get("Test", package)
        if event["Action"] == "output":
            said[name] = said.get(name, "") + event["Output"]
        elif event["Action"] in how and (name != package or event["Action"] == "fail"):
            ends[name] = how[event["Action"]]
            if event["Action"] == "fail" and name != package:
                explained |= {package, name.rpartition("/")[0]}
    whole = {name.rpartition("/")[0] for name in ends if name.startswith("Test")}
    return {name: (end, said.get(name, "")) for name, end in ends.items()
            if name not in explained and (name not in whole or end == FAILED)}

def rskafka() -> tuple[str, dict[str, str]]:
    # The version of rsasl that it names is refused by compilers of today.
    folder, env = cache.cargo_suite("rskafka", "0.6.0", {"rsasl": "2.3.1"})
    return folder, {**env, "TEST_INTEGRATION": "1", "TEST_BROKER_IMPL": "kafka", "KAFKA_CONNECT": f"localhost:{PORT}"}

def cargo_results(output: str) -> Results:
    how = {"ok": PASSED, "FAILED": FAILED, "ignored": SKIPPED}
    said = dict(re.findall(r"^---- (\S+) stdout ----\n(.*?)(?=^----|^failures:|\Z)", output, re.M | re.S))
    return {name: (how[end], said.get(name, ""))
            for name, end in re.findall(r"^test (\S+).* \.\.\. (ok|FAILED|ignored)", output, re.M)}

GO_PACKAGES = [".", "./sasl", "./topics"]       # the others are about its codecs
# As the broker in its docker-compose.yml has them.
GO_PLAIN = {"adminplain": "admin-secret"}
GO_SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
               "allow.everyone.if.no.acl.found": "true",
               "sasl.first.users": "SCRAM-SHA-256=[name=adminscram256,password=admin-secret-256];"
                                   "SCRAM-SHA-512=[name=adminscram512,password=admin-secret-512];"
                                   "SCRAM-SHA-256=[name=adminplain,password=admin-secret]"}
# They forget to connect, which ends the whole program.
GO_SKIP = "TestReaderConsumerGroup/(verify_offset_committed|consumer_group_commits_on_close)"

SUITES = [
    Suite("kafka-go", kafka_go, ["go", "test", "-json", "-count=1", "-timeout=500s", "-skip", GO_SKIP, *GO_PACKAGES], go_results,
          least=500, limit_s=600, settings=GO_SETTINGS),
    Suite("rskafka", rskafka, ["cargo", "test", "--locked", "--offline", "--tests", "--no-fail-fast"], cargo_results,
          least=150, limit_s=600, settings={"auto.create.topics.enable": "false"}),
]

# (suite, test, why): patterns of fnmatch. They fail on Apache Kafka, too.
KNOWN = [
    ("kafka-go", "TestConn/test_delete_topics*", "asks for a topic that it deleted, which makes it again"),
    ("kafka-go", "TestReaderConsumerGroup/consumer_group_rebalance", "two readers have to get 12 each of three times 8 records: by chance"),
    ("kafka-go", "TestReaderReadCompactedMessage", "wants segments of 200 bytes"),
]

def reason(suite: str, test: str) -> str | None:
    return next((why for name, pattern, why in KNOWN if name == suite and fnmatch.fnmatchcase(test, pattern)), None)

def broker_of(program: str | None, settings: dict[str, Any]) -> node.Started:
    if program is None:
        return oracle.Oracle(PORT, {**oracle.with_logins(PORT, GO_PLAIN), **settings})
    return node.Node(program, port=PORT, settings={"listeners": LISTENERS, **settings})

def alone(suite: str, program: str | None, folder: str, env: dict[str, str]) -> str:
    """What the suite writes, in a process with a network of its own."""
    [chosen] = [s for s in SUITES if s.name == suite]
    if not wires.enter():
        raise tap.Skip("only root can have a network of its own")
    wires.run("ip", "link", "set", "lo", "up")
    with broker_of(program, chosen.settings):
        done = subprocess.run(["timeout", "-k", "10", str(chosen.limit_s), *chosen.command], cwd=folder, env={**os.environ, **env},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    output = done.stdout.decode(errors="replace")
    with open(os.path.join(folder, "output"), "w", encoding="utf-8") as file:
        file.write(output)
    return output

def suite_run(points: tap.Tap, suite: Suite, program: str | None) -> None:
    try:
        folder, env = suite.fetch()
    except cache.Unavailable as why:
        raise tap.Skip(why) from None
    began = time.monotonic()
    with multiprocessing.get_context("fork").Pool(1) as pool:
        results = suite.read(pool.apply(alone, (suite.name, program, folder, env)))
    tests = {end: [name for name, (how, _) in results.items() if how == end] for end in (PASSED, FAILED, SKIPPED)}
    wrong = [name for name in tests[FAILED] if reason(suite.name, name) is None]
    points.note(f"{suite.name}: {len(tests[PASSED])} passed, {len(wrong)} failed, {len(tests[SKIPPED])} skipped, "
                f"{len(tests[FAILED]) - len(wrong)} for reasons that are known, in {time.monotonic() - began:.0f} s")
    for name in tests[FAILED]:
        if name not in wrong:
            points.note(f"  {name}: {reason(suite.name, name)}")
    assert not wrong, "\n".join(line for name in wrong for line in [name + ":", *results[name][1].splitlines()[-LINES_SHOWN:]])
    assert len(tests[PASSED]) >= suite.least, f"{len(tests[PASSED])} tests instead of {suite.least}: see {folder}/output"

def run(points: tap.Tap, options: Any) -> None:
    if options.full:
        for suite in SUITES:
            points.run(f"{suite.name}'s own tests", suite_run, points, suite, os.path.abspath(options.dlogd))

def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suites", nargs="*")
    where = parser.add_mutually_exclusive_group(required=True)
    where.add_argument("--dlogd")
    where.add_argument("--oracle", action="store_true")
    options = parser.parse_args()
    unknown = set(options.suites) - {suite.name for suite in SUITES}
    if unknown:
        parser.error(f"no suite {', '.join(unknown)}; there are {', '.join(suite.name for suite in SUITES)}")
    os.makedirs(cache.FOLDER, exist_ok=True)
    points = tap.Tap()
    if options.oracle:
        oracle.jars()       # while there is a network
    for suite in SUITES:
        if not options.suites or suite.name in options.suites:
            points.run(f"{suite.name}'s own tests", suite_run, points, suite, options.dlogd and os.path.abspath(options.dlogd))
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
