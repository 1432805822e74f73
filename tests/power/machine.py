"""machine: a Linux in a process (User Mode Linux) that runs dlogd on a disk of its own, until its power is cut."""
import contextlib
import functools
import os
import random
import shutil
import signal
import subprocess
import time

from lib import wires
from power.lost_writes import lose_writes

HERE = os.path.dirname(os.path.abspath(__file__))
HOST, GUEST, PORT = "10.26.0.1", "10.26.0.2", 9092
DISK_SIZE = 1 << 30
START_S = 150           # a machine boots in about a second, when the one around it has nothing else to do
FLUSH_S = 1             # how long a cut waits for the next flush of the disk

# Most of a kernel's boot is benchmarks, self-tests and terminals that nothing here needs.
QUICK_BOOT = ["lpj=10000000", "initcall_blacklist=raid6_select_algo", "cryptomgr.notests", "pty.legacy_count=0"]

# What to mount, and what makes it.
FILE_SYSTEMS = {"ext4": ("ext4", ["mkfs.ext4", "-q", "-F"]),
                "nojournal": ("ext4", ["mkfs.ext4", "-q", "-F", "-O", "^has_journal"]),
                "xfs": ("xfs", ["mkfs.xfs", "-q", "-f"]),
                "btrfs": ("btrfs", ["mkfs.btrfs", "-q", "-f"])}

# Small segments, snapshots and pauses: whatever dlogd does now and then has to happen between two cuts.
SETTINGS = {"listeners": f"PLAINTEXT://{GUEST}:{PORT}", "http.listeners": "", "grpc.listeners": "",
            "log.segment.bytes": 65536, "log.index.interval.bytes": 512, "log.cleaner.backoff.ms": 100,
            "log.segment.delete.delay.ms": 300, "log.retention.check.interval.ms": 500,
            "metadata.log.max.record.bytes.between.snapshots": 20000, "disk.reserve.bytes": 16 << 20,
            "auto.create.topics.enable": "false"}

class MachineError(AssertionError):
    """The machine, or dlogd in it, did not start."""

# A machine without power closes no connection. Clients notice by these, and not by time-outs of half a minute.
NETWORK = {"tcp_keepalive_time": 1, "tcp_keepalive_intvl": 1, "tcp_keepalive_probes": 3, "tcp_retries2": 3}

def connect() -> None:
    """The network between us and the machine, in a namespace of this process (lib/wires.py)."""
    for name, value in NETWORK.items():
        with open(f"/proc/sys/net/ipv4/{name}", "w", encoding="ascii") as file:
            file.write(str(value))
    wires.run("ip", "link", "set", "lo", "up")
    wires.run("ip", "tuntap", "add", "dev", "tap0", "mode", "tap")
    wires.run("ip", "addr", "add", f"{HOST}/24", "dev", "tap0")
    wires.run("ip", "link", "set", "tap0", "up")

@functools.cache
def loop_module() -> str:
    files = subprocess.run(["dpkg", "-L", "user-mode-linux"], capture_output=True, text=True, check=True).stdout
    return next(path for path in files.split() if path.endswith("/block/loop.ko"))

class Machine:
    """FOLDER gets the file of the disk, a copy as it was after the last cut, and what the machine said."""
    bootstrap, replicas = f"{GUEST}:{PORT}", 1

    def __init__(self, program: str, volatile: str, folder: str, file_system: str):
        self.program, self.volatile, self.folder = os.path.abspath(program), os.path.abspath(volatile), folder
        self.mounted_as, make = FILE_SYSTEMS[file_system]
        self.has_journal = file_system != "nojournal"
        self.tears_pages = file_system != "xfs"     # it does not mount when a block of a directory is half written
        self.disk, self.undo, self.switch = f"{folder}/disk", f"{folder}/undo", f"{folder}/switch"
        self.before, self.output_path = f"{folder}/disk.before", f"{folder}/output"
        self.process: subprocess.Popen | None = None
        self.mark = 0           # where the output of this start begins
        with open(self.disk, "wb") as file:
            file.truncate(DISK_SIZE)
        wires.run(*make, self.disk)
        with open(f"{folder}/dlogd.properties", "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in SETTINGS.items())

    def start(self) -> None:
        """Returns at once."""
        environment = {name: value for name, value in os.environ.items() if name not in ("TMPDIR", "TMP", "TEMP")}
        environment |= {"VOLATILE_DISK": self.disk, "VOLATILE_UNDO": self.undo, "VOLATILE_SWITCH": self.switch,
                        "LD_PRELOAD": self.volatile}
        command = ["linux.uml", "mem=512M", "root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro", "quiet",
                   "con=null", "con0=fd:0,fd:1", "vec0:transport=tap,ifname=tap0,depth=64", f"init={HERE}/init.sh",
                   f"WORK={self.folder}", f"KIND={self.mounted_as}", f"LOOP={loop_module()}",
                   f"PROGRAM={self.program}", f"ADDRESS={GUEST}/24", *QUICK_BOOT]
        with open(self.output_path, "ab") as output:
            self.mark = output.tell()
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            env=environment, start_new_session=True)

    def output(self) -> str:
        """Since the last start."""
        with open(self.output_path, "rb") as file:
            file.seek(self.mark)
            return file.read().decode(errors="replace")

    def wait_until_recovering(self) -> None:
        self.wait_for("machine mounted")

    def wait_until_ready(self) -> None:
        self.wait_for("is ready")

    def wait_for(self, text: str) -> None:
        until = time.monotonic() + START_S
        while text not in (output := self.output()):
            if time.monotonic() > until or "machine failed" in output or self.process.poll() is not None:
                raise MachineError(f"the machine did not say '{text}'; its last lines:\n"
                                   + "\n".join(output.splitlines()[-5:]))
            time.sleep(0.005)

    def close(self) -> None:
        """The session is the machine's own: nothing else is in it."""
        if self.process and self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def cut(self, rng: random.Random) -> str:
        """The power goes; returns what the disk lost. A flush takes no time here, so at a random moment the cache
        is mostly empty. Three cuts in four therefore come just before a flush, when it is fullest."""
        if rng.random() < 0.75:
            with open(self.switch, "wb"), contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(FLUSH_S)
            os.unlink(self.switch)
        self.close()
        lost = lose_writes(self.disk, self.undo, rng, self.tears_pages)
        os.unlink(self.undo)
        if not self.has_journal:        # as every system does before it mounts such a disk
            subprocess.run(["e2fsck", "-fy", self.disk], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
        wires.run("cp", "--sparse=always", self.disk, self.before)
        return lost

    def keep(self, path: str) -> None:
        """Copies the disk as it was after the last cut, and the output, to PATH and PATH.output."""
        if os.path.exists(self.before):
            wires.run("cp", "--sparse=always", self.before, path)
        shutil.copy(self.output_path, path + ".output")
