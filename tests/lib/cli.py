"""cli: dlog as a user starts it.

    cli = Cli(program, node.bootstrap)
    cli.run("topic", "create", "orders"); cli.json("topic", "list")
"""
import json, os, subprocess

DONE, FAILED, USAGE, DAMAGED = 0, 1, 2, 3
TIMEOUT_S = 60

class Cli:
    """dlog with the address of one broker."""
    def __init__(self, program, bootstrap):
        self.program = os.path.abspath(program)
        self.environment = {**os.environ, "DLOG_BROKER": bootstrap, "LC_ALL": "C.UTF-8"}

    def run(self, *words, code=DONE, data=None):
        """Standard output; with a code other than 0, standard error and output."""
        ended = subprocess.run([self.program, *words], env=self.environment, input=data or b"", capture_output=True,
                               timeout=TIMEOUT_S)
        assert ended.returncode == code, (f"dlog {' '.join(words)}: exit code {ended.returncode}, not {code}: "
                                          f"{ended.stdout[:500]!r} {ended.stderr.decode()[:500]}")
        return ended.stdout.decode() if code == DONE else ended.stderr.decode() + ended.stdout.decode()

    def succeeds(self, *words):
        return subprocess.run([self.program, *words], env=self.environment, capture_output=True, timeout=TIMEOUT_S).returncode == DONE

    def json(self, *words):
        return json.loads(self.run(*words, "--json"))
