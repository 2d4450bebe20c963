"""Real members of the store on loopback, for the scripts beside this file.

The program is $KEELSON, or .build/release/keelson. What is asked of the members is asked by etcdctl.
"""

import json
import os
import pathlib
import random
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")
KEELSON = os.path.abspath(os.environ.get("KEELSON", f"{ROOT}/.build/release/keelson"))
ENVIRONMENT = {"PATH": os.environ["PATH"], "ETCDCTL_API": "3"}
# A build of `storemember` that runs instead of `keelson store serve`.
SANITIZED = os.environ.get("SANITIZED_MEMBER")
# Below the range that outgoing connections take.
PORTS = iter(random.sample(range(20000, 32000), 2000))

for program, package in [("etcd", "etcd-server"), ("etcdctl", "etcd-client")]:
    assert shutil.which(program), f"{program} is missing (Debian package {package}): run `Tests/run download`"


def free_url():
    for port in PORTS:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)):
                return f"http://127.0.0.1:{port}"


def until(holds, what, seconds=40, pause=0.05):
    """Returns the first true value of `holds()`."""
    deadline = time.monotonic() + seconds
    while not (value := holds()):
        assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
        time.sleep(pause)
    return value


def run(*command, check=True):
    done = subprocess.run(command, input="", capture_output=True, text=True, env=ENVIRONMENT, timeout=60)
    assert not check or done.returncode == 0, f"{' '.join(command)}: {done.stdout}{done.stderr}"
    return done


def endpoints(members):
    return "--endpoints=" + ",".join(member.client for member in members)


def etcdctl(members, *arguments, check=True):
    return run("etcdctl", endpoints(members), *arguments, check=check)


def store(members, *arguments, check=True):
    return run(KEELSON, "store", endpoints(members), *arguments, check=check)


def ask(members, *arguments):
    return json.loads(etcdctl(members, "-w", "json", *arguments).stdout)


def listed(members):
    return ",".join(f"{member.name}={member.peer}" for member in members)


class Member:
    def __init__(self, name, folder, program=(KEELSON, "store", "serve")):
        self.name, self.program = name, program
        self.client, self.peer = free_url(), free_url()
        self.directory, self.log_path = f"{folder}/{name}", f"{folder}/{name}.log"
        self.process = None

    def identity(self, cluster):
        """Returns the flags that a start and a restore share."""
        return ["--name", self.name, "--data-dir", self.directory,
                "--initial-advertise-peer-urls", self.peer, "--initial-cluster", listed(cluster)]

    def start(self, cluster, *flags, log=None):
        program = list(self.program)
        if SANITIZED and program[:3] == [KEELSON, "store", "serve"]:
            options = f"log_path={self.log_path}.sanitizer"
            # AddressSanitizer would report Swift's crash handler instead of the crash.
            program[:3] = ["env", "SWIFT_BACKTRACE=enable=no", f"ASAN_OPTIONS=detect_leaks=0:{options}",
                           f"TSAN_OPTIONS={options}", f"{ROOT}/{SANITIZED}"]
        with open(self.log_path, "a") as file:
            self.process = subprocess.Popen(
                [*program, *self.identity(cluster), "--listen-peer-urls", self.peer,
                 "--listen-client-urls", self.client, "--advertise-client-urls", self.client, *flags],
                stdout=file, stderr=log or file, env=ENVIRONMENT)

    def await_health(self):
        def is_healthy():
            assert self.process.poll() is None, f"{self.name} has ended: {self.log()}"
            return etcdctl([self], "--command-timeout=1s", "get", "health", check=False).returncode == 0
        until(is_healthy, f"{self.name} to serve")

    def files(self):
        """Returns the content of all files of the data directory."""
        def read():
            try:
                return [path.read_bytes() for path in pathlib.Path(self.directory).rglob("*") if path.is_file()]
            except FileNotFoundError:
                return None
        return b"".join(until(read, f"the files of {self.name}"))

    def promises(self):
        path = pathlib.Path(self.directory, "promises")
        return path.read_bytes() if path.exists() else b""

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.directory)

    def log(self):
        with open(self.log_path) as file:
            return file.read()


class Writer(threading.Thread):
    """Puts one key after another at the members of a list, which may change meanwhile."""

    def __init__(self, members):
        super().__init__(daemon=True)
        self.members, self.acknowledged, self.is_wanted = members, [], True
        self.start()

    def run(self):
        number = 0
        while self.is_wanted:
            number += 1
            put = etcdctl(list(self.members), "--command-timeout=1s", "put", f"w/{number}", "v", check=False)
            if put.returncode == 0:
                self.acknowledged.append(f"w/{number}")

    def goes_on(self):
        count = len(self.acknowledged)
        until(lambda: len(self.acknowledged) >= count + 3, "writes to go on")

    def stop(self):
        self.is_wanted = False
        self.join()


class Import:
    """Runs `keelson store import` until it follows etcd."""

    def __init__(self, source, target):
        self.process = subprocess.Popen(
            [KEELSON, "store", endpoints(target), "import", "--from", ",".join(member.client for member in source)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=ENVIRONMENT)
        self.said = ""
        while "press Enter" not in self.said:
            line = self.process.stdout.readline()
            assert line, f"the import has ended: {self.said}"
            self.said += line

    def cut_over(self):
        """Returns all that the import has said."""
        self.said += self.process.communicate("\n", timeout=60)[0]
        assert self.process.returncode == 0, self.said
        return self.said


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="keelson-store-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(self.assert_no_sanitizer_report)

    def assert_no_sanitizer_report(self):
        for report in pathlib.Path(self.folder).glob("*.sanitizer.*"):
            self.fail(report.read_text())

    def member(self, name, **options):
        member = Member(name, self.folder, **options)
        self.addCleanup(member.kill)
        return member

    def serving(self, *names, **options):
        return self.start([self.member(name, **options) for name in names])

    def start(self, cluster):
        for member in cluster:
            member.start(cluster)
        for member in cluster:
            member.await_health()
        for member in cluster:
            until(lambda: all("name" in entry for entry in ask([member], "member", "list")["members"]), "all names")
        return cluster

    def writer(self, members):
        writer = Writer(members)
        self.addCleanup(writer.stop)
        writer.goes_on()
        return writer

    def assert_nothing_lost(self, writer, members):
        writer.goes_on()
        writer.stop()
        self.assert_keys(writer.acknowledged, members)

    def assert_keys(self, keys, members):
        for member in members:
            found = etcdctl([member], "get", "w/", "--prefix", "--keys-only").stdout.split()
            self.assertEqual(set(keys) - set(found), set(), member.name)
