#!/usr/bin/env python3
"""Measurements of dlogd, each as a ratio to what this machine can do.

    bench/run.py [--build build] [--pairs 5] [--mb 100] [--only NAME,...] [--json FILE]

Every throughput row runs dlogd (A) and the least that can do the same (B) on the same bytes,
alternating A B B A, and prints the median of the ratios A/B: absolute figures drift with the
machine, ratios of neighbours do not. docs/performance.md explains the rows and keeps the results.
"""
import argparse, glob, json, os, re, resource, shutil, signal, socket, statistics, struct
import subprocess, sys, tempfile, time

START_SECONDS_MAX = 20
START_SECONDS_MAX_WRAPPED = 120     # under valgrind
RUN_SECONDS_MAX = 60
ROW_SECONDS = 20            # a row that takes longer makes do with fewer pairs
PAIRS_MIN = 3
IN_FLIGHT = 5               # of librdkafka: requests of a connection
GRPC_BATCH = 16 << 10
GRPC_CALLS = 200_000
CORES = sorted(os.sched_getaffinity(0))
MEMORY = "/dev/shm" if os.path.isdir("/dev/shm") else None

# Against bench/speed_of_light.
# name: (kind of row, connections, depth, batch bytes, record bytes, partitions, durability)
ROWS = {
    "durable-16k": ("produce", 8, 5, 16 << 10, 100, 1, "always"),
    "durable-1k-records": ("produce", 8, 5, 64 << 10, 1024, 1, "always"),
    "durable-16-partitions": ("produce", 16, 5, 16 << 10, 100, 16, "always"),
    "durable-one-in-flight": ("produce", 1, 1, 170, 100, 1, "always"),
    "produce-16k": ("produce", 8, 5, 16 << 10, 100, 1, "os"),
    "produce-64k": ("produce", 8, 5, 64 << 10, 100, 1, "os"),
    "produce-1m": ("produce", 4, 2, 1000_000, 100, 1, "os"),
    "fetch-1m": ("fetch", 1, 1, 1 << 20, 100, 1, "os"),
    "fetch-64k": ("fetch", 4, 1, 64 << 10, 100, 1, "os"),
}
# The same rows with TLS on both sides.
ROWS.update({f"tls-{name}": ROWS[name] for name in ("durable-16k", "produce-16k", "produce-64k", "fetch-1m", "fetch-64k")})
STORM = 2000                # handshakes

# Durable, through librdkafka, against bench/file_sync: (record bytes, partitions).
CLIENT_ROWS = {
    "client-100b-1": (100, 1),
    "client-100b-16": (100, 16),
    "client-1k-1": (1024, 1),
    "client-1k-16": (1024, 16),
}

# name: (kind of load, its options), for instructions and system calls.
REQUESTS = {
    "api-versions": ("api-versions", {}),
    "metadata": ("metadata", {}),
    "produce, 1 record": ("produce", {"batch": 170}),
    "produce, 16 KiB": ("produce", {"batch": 16 << 10}),
    "fetch, 64 KiB": ("fetch", {"batch": 64 << 10}),
}


def port_free():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def api_versions(port, correlation=1):
    """One ApiVersions v0 request; raises OSError until the broker answers."""
    with socket.create_connection(("127.0.0.1", port), timeout=2) as s:
        s.sendall(struct.pack(">ihhih", 10, 18, 0, correlation, -1))
        head = s.recv(8, socket.MSG_WAITALL)
        if len(head) < 8 or struct.unpack(">ii", head)[1] != correlation:
            raise OSError("no answer")


def cpu_seconds(pid):
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory_mb(pid):
    """(resident, proportional) in MB."""
    text = open(f"/proc/{pid}/smaps_rollup").read()
    return tuple(int(re.search(rf"^{name}:\s+(\d+)", text, re.M).group(1)) / 1024
                 for name in ("Rss", "Pss"))


def pin(core):
    """For subprocess: run on that core alone; None: anywhere."""
    return None if core is None else lambda: os.sched_setaffinity(0, {core})


def wakeups(pid):
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)",
                             open(f"/proc/{pid}/task/{task}/status").read(), re.M).group(1))
               for task in os.listdir(f"/proc/{pid}/task"))


class Server:
    """A process that serves a port, and its folder; gone at the end of the with block."""

    def __init__(self, folder, keep=False):
        self.folder, self.process, self.port, self.keep = folder, None, None, keep

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process:
            # strace keeps signals from itself while it runs a program: tell that one.
            children = open(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read()
            os.kill(int((children.split() or [self.process.pid])[0]), signal.SIGTERM)
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        if not self.keep:
            shutil.rmtree(self.folder, ignore_errors=True)


class Dlogd(Server):
    def __init__(self, build, folder, durability="os", wrapper=(), settings=(), core=None,
                 keep=False, program="dlogd", pem=None):
        super().__init__(folder, keep)
        self.port = port_free()
        self.tls_port = port_free()
        if pem:
            settings = [*settings, f"ssl.keystore.location={pem}",
                        f"listeners=PLAINTEXT://127.0.0.1:{self.port},SSL://127.0.0.1:{self.tls_port}"]
        self.log = open(folder + ".log", "w")
        sets = [f"listeners=PLAINTEXT://127.0.0.1:{self.port}", f"log.dirs={folder}",
                "http.listeners=", f"log.durability={durability}", *settings]
        start = time.monotonic()
        self.process = subprocess.Popen(
            [*wrapper, f"{build}/{program}"] + [a for s in sets for a in ("--set", s)],
            stdout=self.log, stderr=subprocess.STDOUT, preexec_fn=pin(core))
        while True:
            try:
                api_versions(self.port)
                break
            except OSError:
                seconds_max = START_SECONDS_MAX_WRAPPED if wrapper else START_SECONDS_MAX
                if self.process.poll() is not None or time.monotonic() - start > seconds_max:
                    sys.exit(f"dlogd does not start, see {folder}.log")
                time.sleep(0.0005)
        self.start_ms = (time.monotonic() - start) * 1000


class Light(Server):
    def __init__(self, build, folder, *args, core=None, pem=None):
        super().__init__(folder)
        os.makedirs(folder, exist_ok=True)
        self.process = subprocess.Popen([f"{build}/bench/speed_of_light", *(["--tls", pem] if pem else []), *args],
                                        stdout=subprocess.PIPE, text=True, preexec_fn=pin(core))
        self.port = self.tls_port = int(self.process.stdout.readline())


def run_json(args, core=None):
    """Run a program that prints one line of JSON."""
    done = subprocess.run(args, capture_output=True, text=True, check=False, preexec_fn=pin(core))
    if done.returncode != 0:
        sys.exit(f"{' '.join(args)}: {done.stderr.strip()}")
    return json.loads(done.stdout)


def load(build, port, kind, core=None, tls=False, **options):
    args = [f"{build}/bench/load", "--port", str(port), "--kind", kind,
            "--seconds", str(RUN_SECONDS_MAX), *(["--tls"] if tls else [])]
    for name, value in options.items():
        args += ["--" + name.replace("_", "-"), str(value)]
    result = run_json(args, core)
    result["mb_s"] = result["bytes"] / result["seconds"] / 1e6     # not rounded
    return result


def with_cpu(server, run):
    before = cpu_seconds(server.process.pid)
    result = run()
    result["cpu_s_per_gb"] = ((cpu_seconds(server.process.pid) - before)
                              / max(result["bytes"], 1) * 1e9)
    return result


class Bench:
    def __init__(self, args):
        self.args, self.build = args, args.build
        self.root = tempfile.mkdtemp(prefix="bench-", dir=args.dir)
        self.count = 0
        self.results = {}

    def folder(self):
        self.count += 1
        return f"{self.root}/{self.count}"

    def size(self, row):
        _, connections, depth, batch, _, _, durability = row
        if connections * depth == 1 and durability == "always":
            return dict(requests=500)
        size = self.args.mb * 1_000_000
        return dict(requests=max(size // batch, 50))

    def shape(self, row):
        _, connections, depth, batch, record, partitions, _ = row
        return dict(connections=connections, depth=depth, batch=batch, record=record,
                    partitions=partitions)

    def rounds(self):
        """0, 1, ...: the first to warm up, then as many as asked or as time allows."""
        until = time.monotonic() + ROW_SECONDS
        for i in range(self.args.pairs + 1):
            if i <= PAIRS_MIN or time.monotonic() < until:
                yield i

    def cores(self, pair):
        """(server, client): each on its own, changing places; with one core anywhere."""
        if len(CORES) < 2:
            return None, None
        return (CORES[0], CORES[1]) if pair % 2 == 0 else (CORES[1], CORES[0])

    def pem(self):
        """A key on the curve P-256 and its certificate."""
        path = f"{self.root}/tls.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=localhost", "-keyout", path, "-out", path], check=True, capture_output=True)
        return path

    def produce(self, row, is_dlogd, pair, pem):
        durability = row[6]
        # Several dirty logs are synced by a pool: that must not be locked into one core.
        server_core, core = (None, None) if row[5] > 1 else self.cores(pair)
        if is_dlogd:
            server = Dlogd(self.build, self.folder(), durability, core=server_core,
                           settings=[f"num.partitions={row[5]}"], pem=pem)
        else:
            folder = self.folder()
            server = Light(self.build, folder, "produce", folder + "/log",
                           *(["--sync"] if durability == "always" else []), core=server_core, pem=pem)
        with server:
            kind = "produce" if is_dlogd else "raw-produce"
            port = server.tls_port if pem else server.port
            load(self.build, port, kind, core, pem, **{**self.shape(row), "requests": 200})
            return with_cpu(server, lambda: load(self.build, port, kind, core, pem,
                                                 **self.shape(row), **self.size(row)))

    def fetch_pairs(self, row, pem):
        """Both serve the very same file, a segment that dlogd wrote, from the page cache."""
        with Dlogd(self.build, self.folder(), "os", pem=pem) as dlogd:
            load(self.build, dlogd.port, "produce", connections=4, depth=4, batch=64 << 10,
                 requests=self.args.mb * 1_000_000 // (64 << 10) // 2)
            segment = f"{dlogd.folder}/bench-0/{0:020d}.log"
            with Light(self.build, self.folder(), "fetch", segment, pem=pem) as light:
                options = {**self.shape(row), **self.size(row)}
                options["requests"] *= 4
                size = os.path.getsize(segment)

                def one(is_dlogd, pair):
                    server_core, core = self.cores(pair)
                    server = dlogd if is_dlogd else light
                    if server_core is not None:
                        for task in os.listdir(f"/proc/{server.process.pid}/task"):
                            os.sched_setaffinity(int(task), {server_core})
                    port = server.tls_port if pem else server.port
                    if is_dlogd:
                        return with_cpu(dlogd, lambda: load(self.build, port, "fetch", core, pem, **options))
                    return with_cpu(light, lambda: load(self.build, port, "raw-fetch", core, pem,
                                                        file_size=size, **options))
                yield one

    def pairs(self, name, one):
        """A B B A ...: at least `pairs` of each; the first pair only warms up."""
        ratios, ours, lights = [], [], []
        for i in self.rounds():
            order = (True, False) if i % 2 == 0 else (False, True)
            got = {is_dlogd: one(is_dlogd, i // 2) for is_dlogd in order}
            if i == 0:
                continue
            ours.append(got[True])
            lights.append(got[False])
            ratios.append(got[True]["mb_s"] / got[False]["mb_s"])

        def median(results, key):
            return statistics.median(r[key] for r in results)
        row = {"ratio": statistics.median(ratios), "ratio_low": min(ratios),
               "ratio_high": max(ratios)}
        for prefix, results in (("dlogd", ours), ("light", lights)):
            for key in ("mb_s", "records_s", "p50_us", "p99_us", "cpu_s_per_gb"):
                row[f"{prefix}_{key}"] = median(results, key)
        self.results[name] = row
        print(f"| {name} | {row['ratio']:.2f} ({row['ratio_low']:.2f} to {row['ratio_high']:.2f})"
              f" | {row['dlogd_mb_s']:.4g} / {row['light_mb_s']:.4g}"
              f" | {row['dlogd_records_s'] / 1e6:.2f}"
              f" | {row['dlogd_p50_us']:.0f} / {row['light_p50_us']:.0f}"
              f" | {row['dlogd_p99_us']:.0f} / {row['light_p99_us']:.0f}"
              f" | {row['dlogd_cpu_s_per_gb']:.2f} / {row['light_cpu_s_per_gb']:.2f} |", flush=True)

    def throughput(self, name):
        row = ROWS[name]
        pem = self.pem() if name.startswith("tls-") else None
        if row[0] == "produce":
            self.pairs(name, lambda is_dlogd, pair: self.produce(row, is_dlogd, pair, pem))
        else:
            for one in self.fetch_pairs(row, pem):
                self.pairs(name, one)

    def note(self, name, text, **values):
        self.results[name] = values
        print(f"{name}: {text}", flush=True)

    def client_once(self, record, partitions, is_first_file):
        """librdkafka into dlogd; what that wrote into plain files; librdkafka into nothing."""
        records = self.args.mb * 1_000_000 // (record + 7)
        client = [f"{self.build}/bench/rdkafka_produce", "--record", str(record),
                  "--records", str(records), "--partitions", str(partitions)]
        folder = self.folder()
        with Dlogd(self.build, folder, "always", keep=True,
                   settings=[f"num.partitions={partitions}"]) as dlogd:
            ours = run_json([*client, "--port", str(dlogd.port)])
        segments = sorted(glob.glob(f"{folder}/bench-*/*.log"))
        os.makedirs(folder + "/files")

        def files(batches):
            return run_json([f"{self.build}/bench/file_sync", folder + "/files", str(batches),
                             *segments])
        order = (1, IN_FLIGHT) if is_first_file else (IN_FLIGHT, 1)
        file = {batches: files(batches) for batches in order}
        mock = run_json([*client, "--mock"])
        shutil.rmtree(folder, ignore_errors=True)
        return {"each": file[1]["seconds"] / ours["seconds"],
                "group": file[IN_FLIGHT]["seconds"] / ours["seconds"],
                "mock": mock["seconds"] / ours["seconds"],
                "records_s": records / ours["seconds"],
                "mb_s": file[1]["bytes"] / ours["seconds"] / 1e6,
                "batch_kb": file[1]["bytes"] / file[1]["batches"] / 1000}

    def client(self, name):
        runs = [self.client_once(*CLIENT_ROWS[name], i % 2 == 0)
                for i in self.rounds()][1:]
        row = {key: statistics.median(r[key] for r in runs) for key in runs[0]}

        def spread(key):
            low, high = min(r[key] for r in runs), max(r[key] for r in runs)
            return f"{row[key]:.2f} ({low:.2f} to {high:.2f})"
        self.results[name] = row
        print(f"| {name} | {spread('each')} | {spread('group')} | {spread('mock')}"
              f" | {row['records_s'] / 1e6:.2f} | {row['mb_s']:.0f} | {row['batch_kb']:.0f} |",
              flush=True)

    def start(self):
        """Next to the start of a program that does nothing."""
        def once(folder):
            with Dlogd(self.build, folder, keep=True) as d:
                return d.start_ms

        def nothing():
            begin = time.monotonic()
            subprocess.run(["true"], check=True)
            return (time.monotonic() - begin) * 1000
        took = {"empty": [], "again": [], "true": []}
        again = self.folder()
        with Dlogd(self.build, again, keep=True) as d:
            load(self.build, d.port, "produce", requests=100)
        for _ in range(4 * self.args.pairs + 1):
            folder = self.folder()
            took["empty"].append(once(folder))
            took["again"].append(once(again))
            took["true"].append(nothing())
            shutil.rmtree(folder, ignore_errors=True)
        shutil.rmtree(again, ignore_errors=True)

        def spread(key):
            t = took[key]
            return f"{statistics.median(t):.1f} ms ({min(t):.1f} to {max(t):.1f})"
        self.note("start", f"to the first answered ApiVersions {spread('again')}, with an empty "
                  f"folder {spread('empty')}; /bin/true alone {spread('true')}",
                  **{key + "_ms": statistics.median(t) for key, t in took.items()})

    def memory(self):
        with Dlogd(self.build, self.folder()) as d:
            time.sleep(0.2)
            idle = memory_mb(d.process.pid)
            before = wakeups(d.process.pid)
            time.sleep(2)
            woken = (wakeups(d.process.pid) - before) / 2
            load(self.build, d.port, "produce", connections=8, depth=5, batch=64 << 10,
                 requests=self.args.mb * 1_000_000 // (64 << 10))
            load(self.build, d.port, "fetch", connections=4, batch=64 << 10, requests=1000)
            loaded = memory_mb(d.process.pid)
        self.note("memory", f"idle {idle[0]:.1f} MB (proportional {idle[1]:.1f}), "
                  f"after the load {loaded[0]:.1f} ({loaded[1]:.1f}); "
                  f"{woken:.1f} wake-ups a second when idle",
                  idle_mb=idle[0], idle_pss_mb=idle[1], loaded_mb=loaded[0], wakeups=woken)

    def idle(self):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        count = min(10000, hard - 500)
        with Dlogd(self.build, self.folder()) as d:
            before = memory_mb(d.process.pid)[0]
            with subprocess.Popen([f"{self.build}/bench/load", "--port", str(d.port), "--kind",
                                   "api-versions", "--connections", str(count), "--idle"],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as p:
                p.stdout.readline()
                after = memory_mb(d.process.pid)[0]
                cpu = cpu_seconds(d.process.pid)
                time.sleep(2)
                cpu = cpu_seconds(d.process.pid) - cpu
                p.stdin.close()
                p.wait()
        self.note("idle", f"{count} connections: {after:.1f} MB, "
                  f"{(after - before) * 1024 / count:.2f} KB each, {cpu * 1000 / 2:.0f} ms CPU a second",
                  connections=count, mb=after, kb_each=(after - before) * 1024 / count)

    def storm(self):
        """The 99th percentile of a client with one request in flight: alone, and while others shake hands."""
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        for durability in "always", "os":
            runs = []
            for pair in self.rounds():
                server_core, core = self.cores(pair)
                with Dlogd(self.build, self.folder(), durability, pem=self.pem(), core=server_core) as d:
                    def client(seconds):
                        return load(self.build, d.tls_port, "produce", core, True, batch=170, requests=10 ** 9, seconds=seconds)
                    usual = client(1)
                    # The storm gets only the time that nobody else wants: its clients would have machines of their own.
                    with subprocess.Popen(["chrt", "--idle", "0", f"{self.build}/bench/storm", str(d.tls_port), str(STORM)],
                                          stdout=subprocess.PIPE, preexec_fn=pin(core)) as storm:
                        during = client(1)
                        took = json.loads(storm.stdout.read())["seconds"]
                runs.append({"ratio": during["p99_us"] / usual["p99_us"], "usual_us": usual["p99_us"],
                             "during_us": during["p99_us"], "seconds": took})
            row = {key: statistics.median(run[key] for run in runs[1:]) for key in runs[0]}
            self.note(f"storm, log.durability={durability}", f"{STORM} handshakes in {row['seconds']:.1f} s; 99th percentile of a producer "
                      f"{row['during_us']:.0f} us, usually {row['usual_us']:.0f} us: {row['ratio']:.1f} times", **row)

    def groups(self):
        """What bench/groups and bench/rdkafka_group print, and durable commits."""
        records, partitions = 20000 * self.args.mb, 200
        shared = ["--topic", "consumed", "--partitions", str(partitions), "--records", str(records)]
        with Dlogd(self.build, self.folder(), "always", settings=[f"num.partitions={partitions}"]) as d:
            many, lone = (load(self.build, d.port, "offset-commit", connections=connections, depth=depth, requests=n)
                          for connections, depth, n in ((8, 5, 20000), (1, 1, 300)))
            self.note("groups", f"{many['answers_s']:.0f} durable offset commits a second over 8 connections "
                      f"with 5 in flight, {lone['answers_s']:.0f} with one",
                      commits_s=many["answers_s"])
            run_json([f"{self.build}/bench/rdkafka_produce", "--port", str(d.port), *shared])
            subprocess.run([f"{self.build}/bench/rdkafka_group", "--port", str(d.port), *shared], check=True)
        subprocess.run([f"{self.build}/bench/groups"], check=True)

    def transactions(self):
        """What bench/rdkafka_txn and bench/txns print."""
        with Dlogd(self.build, self.folder(), "always") as d:
            subprocess.run([f"{self.build}/bench/rdkafka_txn", "--port", str(d.port)], check=True)
        subprocess.run([f"{self.build}/bench/txns"], check=True)

    def counted(self, wrapper, name, n, **dlogd):
        """
        Run dlogd under `wrapper` through n requests of a kind. In memory and without a ballast, because
        what is done by time would count the more, the longer it takes; nor does it tell that requests are slow.
        """
        kind, options = REQUESTS[name]
        settings = ["request.slow.ms=-1", "disk.ballast.bytes=0"]
        with tempfile.TemporaryDirectory(prefix="bench-", dir=MEMORY) as root, \
                Dlogd(self.build, f"{root}/data", wrapper=wrapper, settings=settings, **dlogd) as d:
            load(self.build, d.port, "produce", requests=100)
            load(self.build, d.port, kind, requests=n, **options)

    def instructions(self):
        """What n requests more cost: callgrind counts the same thing every time."""
        if shutil.which("valgrind") is None:
            print("instructions: no valgrind")
            return

        each = {name: self.instructions_each(name) for name in REQUESTS}
        self.note("instructions", ", ".join(f"{name} {n:.0f}" for name, n in each.items()), **each)

    def instructions_each(self, name, **dlogd):
        def count(n):
            out = self.folder() + ".callgrind"
            self.counted(["valgrind", "--tool=callgrind", f"--callgrind-out-file={out}"], name, n, **dlogd)
            return int(re.search(r"^(?:summary|totals): (\d+)", open(out).read(), re.M).group(1))
        return (count(900) - count(100)) / 800

    def metering(self):
        """The same of a dlogd that counts nothing: what metrics cost a request."""
        if shutil.which("valgrind") is None:
            print("metering: no valgrind")
            return
        for name in REQUESTS:
            counts, without = (self.instructions_each(name, durability="always", program=program)
                               for program in ("dlogd", "bench/dlogd-unmetered"))
            self.note("metering", f"{name} {counts:.0f} instructions, {without:.0f} without metrics: "
                      f"{100 * (counts / without - 1):.2f} %", **{name: counts / without - 1})

    def syscalls(self):
        if shutil.which("strace") is None:
            print("syscalls: no strace")
            return

        def count(name, n):
            out = self.folder() + ".strace"
            self.counted(["strace", "-f", "-c", "-o", out], name, n)
            return int(re.search(r"(\d+)\s+(?:\d+\s+)?total", open(out).read()).group(1))
        each = {name: (count(name, 900) - count(name, 100)) / 800 for name in REQUESTS}
        self.note("syscalls", ", ".join(f"{name} {n:.1f}" for name, n in each.items()), **each)

    def grpc_once(self, order):
        """CPU of the server in ns a record or call, and what a second brought, for each of ORDER."""
        port = port_free()
        records = GRPC_BATCH // 107             # as many as bench/load puts into a batch of that size
        requests = self.args.mb * 1_000_000 // GRPC_BATCH
        shape = {"depth": IN_FLIGHT, "requests": requests}

        def grpc(kind, **options):
            return run_json([f"{self.build}/bench/grpc", "--port", str(port), "--kind", kind, "--topic", "grpc",
                             *(a for name, value in options.items() for a in ("--" + name, str(value)))], CORES[-1])

        def kafka(kind, **options):
            return load(self.build, d.port, kind, CORES[-1], topic="kafka", batch=GRPC_BATCH, **options)
        runs = {"grpc-write": (lambda: grpc("stream", records=records, **shape), requests * records),
                "kafka-write": (lambda: kafka("produce", **shape), requests * records),
                "grpc-read": (lambda: grpc("consume"), requests * records),
                "kafka-read": (lambda: kafka("fetch", depth=1, requests=requests), requests * records),
                "unary": (lambda: grpc("unary", depth=100, requests=GRPC_CALLS), GRPC_CALLS)}
        found = {}
        with Dlogd(self.build, self.folder(), "os", core=CORES[0],
                   settings=[f"grpc.listeners=127.0.0.1:{port}", "num.partitions=1"]) as d:
            for name in order:
                run, count = runs[name]
                before = cpu_seconds(d.process.pid)
                seconds = run()["seconds"]
                found[name] = ((cpu_seconds(d.process.pid) - before) / count * 1e9, count / seconds)
        return found

    def grpc(self):
        """Records of 100 bytes through either door, and calls with one each; nothing is synced."""
        order = ["grpc-write", "kafka-write", "grpc-read", "kafka-read", "unary"]
        swapped = ["kafka-write", "grpc-write", "kafka-read", "grpc-read", "unary"]
        runs = [self.grpc_once(swapped if i % 2 else order) for i in self.rounds()][1:]
        row = {name: tuple(statistics.median(r[name][i] for r in runs) for i in (0, 1)) for name in order}
        for what in "write", "read":
            ours, theirs = row[f"grpc-{what}"], row[f"kafka-{what}"]
            ratios = [r[f"grpc-{what}"][0] / r[f"kafka-{what}"][0] for r in runs]
            self.note(f"grpc-{what}", f"a stream {ours[1] / 1e4:.0f} MB/s, {ours[0]:.0f} ns CPU a record; Kafka's door "
                      f"{theirs[1] / 1e4:.0f} MB/s, {theirs[0]:.0f} ns; CPU ratio {statistics.median(ratios):.2f} "
                      f"({min(ratios):.2f} to {max(ratios):.2f})", ours_ns=ours[0], kafka_ns=theirs[0],
                      ratio=statistics.median(ratios))
        cost, rate = row["unary"]
        self.note("grpc-unary", f"{rate:.0f} calls/s that write one record each, {cost / 1000:.1f} us CPU: "
                  f"{1e9 / cost:.0f} a second a core", calls_s=rate, ns=cost)

    def table(self, head, rows, function, names):
        wanted = [name for name in rows if names is None or name in names]
        if wanted:
            print(f"| {' | '.join(head)} |\n|{'---|' * len(head)}")
        for name in wanted:
            function(name)
        if wanted:
            print()

    def run(self):
        names = self.args.only.split(",") if self.args.only else None
        extra = {"start": self.start, "memory": self.memory, "idle": self.idle, "storm": self.storm, "groups": self.groups,
                 "transactions": self.transactions, "grpc": self.grpc, "instructions": self.instructions,
                 "metering": self.metering, "syscalls": self.syscalls}
        for name in names or []:
            if name not in ROWS and name not in CLIENT_ROWS and name not in extra:
                sys.exit(f"no row {name}; there are {', '.join([*CLIENT_ROWS, *ROWS, *extra])}")
        print(f"{len(CORES)} cores, load {os.getloadavg()[0]:.1f} before we start, "
              f"{self.args.pairs} pairs, {self.args.mb} MB each\n")
        self.table(["row", "dlogd / file, a sync each batch", "/ file, a sync each 5 batches",
                    "/ librdkafka into nothing", "million records/s", "MB/s", "KB a batch"],
                   CLIENT_ROWS, self.client, names)
        self.table(["row", "dlogd / speed of light (range)", "MB/s", "million records/s", "p50 us",
                    "p99 us", "CPU s/GB"], ROWS, self.throughput, names)
        for name, function in extra.items():
            if names is None or name in names:
                function()


def main():
    p = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    p.add_argument("--build", default="build")
    p.add_argument("--pairs", type=int, default=5)
    p.add_argument("--mb", type=int, default=100, help="megabytes per throughput run")
    p.add_argument("--only", help="rows, separated by commas")
    p.add_argument("--dir", help="where the logs go (default: the system's temporary folder)")
    p.add_argument("--json", help="also write the results to this file")
    args = p.parse_args()
    for program in ("dlogd", "bench/load", "bench/speed_of_light", "bench/file_sync",
                    "bench/rdkafka_produce", "bench/rdkafka_group", "bench/groups", "bench/rdkafka_txn", "bench/txns"):
        if not os.path.exists(f"{args.build}/{program}"):
            sys.exit(f"{args.build}/{program} is missing: run make")
    bench = Bench(args)
    try:
        bench.run()
    finally:
        shutil.rmtree(bench.root, ignore_errors=True)
    if args.json:
        with open(args.json, "w") as f:
            json.dump(bench.results, f, indent=1)


main()
