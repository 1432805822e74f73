"""container: as much of a container engine as the tests of an image need, made of Linux namespaces. Root only.

    def test():
        engine = Engine(Image(root, "kafka"), folder)
        with engine.run("broker", env={...}, ports={29092: 9092}) as broker:
            broker.wait_healthy()
            broker.execute("kafka-topics", "--list", ...)
    apart(test)

As with Docker, a container has its own root, processes, host name and network; its command is process 1; a bridge joins
the containers and is their gateway; a published port is a proxy on the host; a new volume starts as a copy of the folder
that it covers. The "host" is a network namespace too, so any port is free and the machine's own network is not touched.
"""
import concurrent.futures, contextlib, ctypes, json, os, re, shlex, shutil, signal, socket, subprocess, threading, time

from . import wires

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
WAIT_S = 120
NET, NET6 = "10.77.0.", "fd77::"
GATEWAY, GATEWAY6 = NET + "254", NET6 + "254"

def apart(function, *args):
    """Runs FUNCTION on a thread with a new network, which all that it starts inherits. False: we may not."""
    def body():
        if os.geteuid() != 0 or ctypes.CDLL(None).unshare(wires.CLONE_NEWNET) != 0:
            return False
        function(*args)
        return True
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(body).result()

def ip(*lines, pid=None):
    enter = ["nsenter", "-t", str(pid), "-n"] if pid else []
    subprocess.run([*enter, "ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)

class Image:
    """The files in ROOT, and what one stage of deploy/docker/Dockerfile says of them."""
    def __init__(self, root, stage):
        with open(os.path.join(ROOT, "deploy", "docker", "Dockerfile"), encoding="utf-8") as file:
            text = file.read().replace("\\\n", " ").split(f" AS {stage}\n")[1].split("\nFROM ")[0]
        said = dict(line.split(" ", 1) for line in text.splitlines() if line[:1].isupper())
        self.root, self.user, self.volumes = root, said["USER"], said["VOLUME"].split()
        self.env = dict(word.split("=", 1) for word in shlex.split(said["ENV"]))
        self.workdir = said.get("WORKDIR", "/")
        self.command = json.loads(said.get("ENTRYPOINT", "[]")) + json.loads(said.get("CMD", "[]"))
        self.health = json.loads(said["HEALTHCHECK"].split(" CMD ")[1])

class Proxy:
    """A published port."""
    def __init__(self, port, target):
        both = socket.has_dualstack_ipv6()
        self.server = socket.create_server(("", port), family=socket.AF_INET6 if both else socket.AF_INET, dualstack_ipv6=both)
        self.thread = threading.Thread(target=self.serve, args=(target,), daemon=True)
        self.thread.start()

    def serve(self, target):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.join, args=(self.server.accept()[0], target), daemon=True).start()

    def join(self, outer, target):
        with outer, contextlib.suppress(OSError), socket.create_connection(target) as inner:
            back = threading.Thread(target=self.copy, args=(inner, outer), daemon=True)
            back.start()
            self.copy(outer, inner)
            back.join()

    @staticmethod
    def copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.server.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.server.close()

class Engine:
    def __init__(self, image, folder):
        self.image, self.folder, self.count, self.numbers = image, folder, 0, {}
        self.has_ipv6 = socket.has_dualstack_ipv6()
        ip("link set lo up", "link add bridge0 address 02:00:00:00:00:fe type bridge", f"addr add {GATEWAY}/24 dev bridge0",
           "link set bridge0 up", *[f"addr add {GATEWAY6}/64 dev bridge0 nodad"] * self.has_ipv6)

    def declare(self, *names):
        """Host names that containers started from now on can look up."""
        for name in names:
            self.numbers.setdefault(name, len(self.numbers) + 1)

    def volume(self, name, covers):
        path = os.path.join(self.folder, "volume-" + name)
        if not os.path.exists(path):
            wires.run("cp", "-a", self.image.root + covers, path)
        return path

    def run(self, name, **how):
        self.declare(name)
        self.count += 1
        return Container(self, name, **how)

class Container:
    """VOLUMES: {path inside: folder}. PORTS: {on the host: inside}. Without IS_MARKED it looks like a machine."""
    def __init__(self, engine, name, env=None, command=None, user=None, ports=None, volumes=None, is_read_only=False,
                 is_marked=True):
        image, number = engine.image, engine.numbers[name]
        self.image, self.user, self.env = image, user or image.user, {**image.env, "HOSTNAME": name, **(env or {})}
        self.address, self.address6 = f"{NET}{number}", f"{NET6}{number}"
        self.root = os.path.join(engine.folder, f"root-{engine.count}")
        self.wire = f"wire{engine.count}"
        wires.run("cp", "-a", image.root, self.root)
        self.write("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{NET}{n} {host}\n" for host, n in engine.numbers.items()))
        if is_marked:
            self.write("/.dockerenv", "")
        mounts = {**{path: engine.volume(f"{engine.count}-{i}", path) for i, path in enumerate(image.volumes)}, **(volumes or {})}
        steps = "; ".join(map(shlex.join, [["hostname", name], *self.mount_steps(mounts, is_read_only)]))
        with open(self.root + ".log", "w") as log:
            self.process = subprocess.Popen(
                ["unshare", "--net", "--mount", "--uts", "--pid", "--kill-child", "sh", "-ec",
                 f'{steps}; echo; read _; exec "$@" >&2', "sh", *self.inside(command or image.command)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        assert self.process.stdout.readline(), self.logs()
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children") as file:
            self.pid = int(file.read())
        ip(f"link add {self.wire} type veth peer name eth0 address 02:00:00:00:00:{number:02x} netns {self.pid}",
           f"link set {self.wire} master bridge0 up")
        ip("link set lo up", f"addr add {self.address}/24 dev eth0", "link set eth0 up", f"route add default via {GATEWAY}",
           *[f"addr add {self.address6}/64 dev eth0 nodad", f"route add default via {GATEWAY6}"] * engine.has_ipv6, pid=self.pid)
        self.proxies = [Proxy(outer, (self.address, inner)) for outer, inner in (ports or {}).items()]
        self.process.stdin.write(b"\n")
        self.process.stdin.close()

    def mount_steps(self, mounts, is_read_only):
        devices = ("/dev/null", "/dev/urandom")
        for path in ("/proc", *mounts):
            os.makedirs(self.root + path, exist_ok=True)
        for path in devices:
            self.write(path, "")
        os.symlink("/proc/self/fd", self.root + "/dev/fd")
        return [["mount", "--bind", self.root, self.root], ["mount", "-t", "proc", "proc", self.root + "/proc"],
                *(["mount", "--bind", path, self.root + path] for path in devices),
                *(["mount", "--bind", folder, self.root + path] for path, folder in mounts.items()),
                *[["mount", "-o", "remount,bind,ro", self.root]] * is_read_only]

    def inside(self, command):
        return [shutil.which("chroot"), f"--userspec={self.user}", "--groups=", self.root, "/usr/bin/env", "-i", "-C",
                self.image.workdir, *(f"{name}={value}" for name, value in self.env.items()), *command]

    def write(self, path, text, mode=0o644):
        """As `docker cp`: by root, and whole at once."""
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        with open(self.root + ".part", "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(self.root + ".part", mode)
        os.rename(self.root + ".part", self.root + path)

    def attempt(self, *command, text=""):
        return subprocess.run(["nsenter", "-t", str(self.pid), "-m", "-n", "-u", "-p", *self.inside(command)], input=text,
                              text=True, capture_output=True, timeout=WAIT_S)

    def execute(self, *command, text=""):
        """As `docker exec`; what it printed."""
        done = self.attempt(*command, text=text)
        assert done.returncode == 0, f"{shlex.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def logs(self):
        with open(self.root + ".log", errors="replace") as file:
            return file.read()

    def wait(self, what, condition):
        end = time.monotonic() + WAIT_S
        while not condition():
            assert self.process.poll() is None and time.monotonic() < end, f"waited for {what}:\n{self.logs()[-3000:]}"
            time.sleep(0.05)

    def wait_line(self, pattern):
        self.wait(pattern, lambda: any(re.fullmatch(pattern, line) for line in self.logs().splitlines()))

    def wait_healthy(self):
        self.wait("the health check", lambda: self.attempt(*self.image.health).returncode == 0)

    def stop(self):
        """As `docker stop`; the exit code."""
        os.kill(self.pid, signal.SIGTERM)
        return self.process.wait(WAIT_S)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        # Its address must be free at once; a network without processes goes some time later.
        subprocess.run(["ip", "link", "del", self.wire], stderr=subprocess.DEVNULL)
        if self.process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGKILL)
        self.process.wait()
        self.process.stdout.close()
        for proxy in self.proxies:
            proxy.close()
        shutil.rmtree(self.root)
