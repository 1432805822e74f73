"""node: a dlogd of one's own, for one test.

    with Node(program, settings={"shards": 4}) as node:
        ... node.bootstrap, node.port, node.rss_bytes() ...
        node.kill(); node.start()        # same data, same port

Every node has a fresh folder and a free loopback port; leaving the block stops the process and
removes the folder, or keeps it and says where when the block raised. Nothing else is touched.
"""
import os, random, shutil, signal, socket, subprocess, time

from . import folder, wire

PORT_FIRST, PORT_END = 20000, 32000     # below what the kernel hands out by itself
START_TIMEOUT_S = 20
STOP_TIMEOUT_S = 20

class NodeError(AssertionError):
    """The process did not do what a node has to do."""

GIVEN = set()       # ports are not bound at once: who asks twice must not get the same

def port_free(count=1):
    """The first of COUNT consecutive ports that nobody has bound on either loopback address."""
    for _ in range(1000):
        first = random.SystemRandom().randrange(PORT_FIRST, PORT_END - count)
        ports = range(first, first + count)
        if GIVEN.isdisjoint(ports) and all(port_is_free(port) for port in ports):
            GIVEN.update(ports)
            return first
    raise NodeError("no free port between 20000 and 31999")

def port_is_free(port):
    for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
        with socket.socket(family, socket.SOCK_STREAM) as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((host, port))
            except OSError as error:
                if error.errno == 98:       # EADDRINUSE; no IPv6 at all is fine
                    return False
    return True

def rss_bytes(pid):
    with open(f"/proc/{pid}/status") as status:
        for line in status:
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
    raise NodeError("process has ended")

class Started:
    """What is started on the way into a with statement, and cleaned up if that fails."""
    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__(True)
            raise
        return self

class Node(Started):
    def __init__(self, program, settings=None, directory=None, port=None, host="127.0.0.1", before=()):
        """BEFORE is put before the command: what makes it run somewhere else (lib/wires.py)."""
        self.program = os.path.abspath(program)
        self.owns_directory = directory is None
        self.directory = directory or folder.make("dlogd")
        self.port = port or port_free()
        self.host, self.before = host, list(before)
        self.settings = {"listeners": f"PLAINTEXT://127.0.0.1:{self.port},PLAINTEXT://[::1]:{self.port}",
                         "http.listeners": "", "grpc.listeners": "",
                         "log.dirs": os.path.join(self.directory, "data"), **(settings or {})}
        self.process = None
        self.started_s = None
        self.output_path = os.path.join(self.directory, "output")
        self.file = os.path.join(self.directory, "dlogd.properties")
        with open(self.file, "a", encoding="utf-8"):
            pass

    @property
    def bootstrap(self):
        return f"{self.host}:{self.port}"

    @property
    def data(self):
        return self.settings["log.dirs"]

    @property
    def pid(self):
        return self.process.pid

    def command(self):
        command = [*self.before, self.program]
        for name, value in self.settings.items():
            command += ["--set", f"{name}={value}"]
        return command + [self.file]

    def reload(self, settings):
        """Writes the settings file, which --set wins over, and has a node that runs read it again."""
        with open(self.file, "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in settings.items())
        if self.alive():
            self.process.send_signal(signal.SIGHUP)

    def spawn(self):
        """Starts the process and waits for nothing."""
        with open(self.output_path, "ab") as output:
            self.process = subprocess.Popen(self.command(), cwd=self.directory, stdout=output,
                                            stderr=output, stdin=subprocess.DEVNULL)

    def start(self):
        """Returns the seconds until the first answered ApiVersions."""
        began = time.monotonic()
        self.spawn()
        return self.wait(began)

    def connect(self, timeout_s=10):
        return wire.Connection(self.port, self.host, timeout_s)

    def greet(self):
        """OSError while it does not serve."""
        with self.connect(timeout_s=5) as connection:
            connection.api_versions()

    def wait(self, began):
        """For a process that was spawned at BEGAN; returns what start() does."""
        while True:
            if self.process.poll() is not None:
                raise NodeError(f"dlogd ended with {self.process.returncode} instead of starting\n"
                                + self.output())
            try:
                self.greet()
                self.started_s = time.monotonic() - began
                return self.started_s
            except OSError:
                pass
            if time.monotonic() - began > START_TIMEOUT_S:
                raise NodeError(f"no answer within {START_TIMEOUT_S} s of starting\n" + self.output())
            time.sleep(0.005)

    def stop(self):
        """SIGTERM, which must end in exit code 0. Returns the seconds it took."""
        began = time.monotonic()
        self.process.send_signal(signal.SIGTERM)
        try:
            code = self.process.wait(STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            self.kill()
            raise NodeError(f"still running {STOP_TIMEOUT_S} s after SIGTERM\n" + self.output()) from None
        if code != 0:
            raise NodeError(f"exit code {code} after SIGTERM\n" + self.output())
        return time.monotonic() - began

    def kill(self):
        self.process.kill()
        self.process.wait()

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def rss_bytes(self):
        return rss_bytes(self.pid)

    def output(self, size_max=4000):
        with open(self.output_path, "rb") as file:
            text = file.read()[-size_max:].decode(errors="replace")
        return f"--- its output ---\n{text}------------------"

    def __exit__(self, kind, *rest):
        if self.alive():
            self.kill()
        if kind:
            print(f"# node kept for inspection in {self.directory}", flush=True)
        elif self.owns_directory:
            shutil.rmtree(self.directory, ignore_errors=True)
