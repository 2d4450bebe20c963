"""Several machines on one link, each with a network, mounts, processes and a host name of its own.

    python3 machines.py [test_x[.Class[.test]] ...]    runs these tests, or those of every test_*.py
    python3 machines.py --run N COMMAND...             runs a command beside N empty machines m1, m2, ...

It needs root. The program is $KEELSON, or .build/release/keelson. The machines share one root file system, on
which each writes a layer of its own: with $KEELSON_WHOLE a Debian 12 from debootstrap, else this host's. Each
has a real folder at /var/lib/keelson. The link has no way out. Under --run, `on m1 LINE` runs a shell's line on
a machine and `power m1 off|on` switches it; `ssh -F $SSH_CONFIG 10.50.0.1` reaches m1 if the root is Debian's.
"""

import contextlib
import http.client
import json
import os
import re
import select
import shutil
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "containers"), str(HERE.parent / "package")]
import bootstrap
import isolation
import lab
import supplies

OWN_ADDRESS, API_ADDRESS = "10.50.0.254", "10.50.0.100"
REGISTRIES = json.dumps({"mirrors": {"docker.io": {"endpoint": [f"http://{OWN_ADDRESS}:5000"]}},
                         "disable-default-registry-endpoint": True})
ROOT = "/"
FIREWALLS = None  # The directory of the firewalls' Debian packages.
# A pod's script gets the address of a Service by this. The test image's C library cannot look names up.
FIND = "find() { nslookup -type=a $1.default.svc.cluster.local | sed -n 's/^Address: //p'; }; "

# runc cannot work below a chroot, so the root is that of a mount namespace. A machine's first process has
# to reap its orphans.
BOOT = """
mount -t overlay root -o lowerdir=${BINARY_LAYER:+$BINARY_LAYER:}$LOWER,upperdir=layer/files,workdir=layer/work root
mkdir -p root/var/lib/keelson
mount --bind disk root/var/lib/keelson
for folder in /sys /dev $LIBRARIES; do mkdir -p root$folder; mount --rbind $folder root$folder; done
mount -t proc proc root/proc
mount --bind boot_id root/proc/sys/kernel/random/boot_id
mount -t tmpfs run root/run
ip link set lo up
echo $NAME > /proc/sys/kernel/hostname
cd root; pivot_root . mnt; umount --lazy /mnt
echo; read cable
ip address add $ADDRESS/24 dev eth0; ip link set eth0 up; ip route add default via $GATEWAY
if [ -e /root/.ssh/authorized_keys ] && [ "$LOWER" != / ]; then mkdir /run/sshd; /usr/sbin/sshd; fi
echo; exec > /dev/null
while :; do sleep 3600 & wait; done
"""


class Machine:
    """It is on from the start of a `with` block to its end, and has the program unless it is `bare`."""

    def __init__(self, name, number, bare=False):
        self.name, self.number, self.address = name, number, f"10.50.0.{number}"
        self.folder = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=lab.SCRATCH))
        self.disk, self.environment, self.holder, self.bare = self.folder / "disk", {}, None, bare

    def __enter__(self):
        for name in "layer", "root", "disk":
            (self.folder / name).mkdir()
        lab.run("mount", "-t", "tmpfs", "layer", str(self.folder / "layer"))
        (self.folder / "layer/work").mkdir()
        self.put("etc/resolv.conf", b"nameserver 127.0.0.1\n")
        self.put("root/.ssh/authorized_keys", Path(lab.SCRATCH, "key.pub").read_bytes() if ROOT != "/" else b"")
        if not self.bare:
            (self.disk / "registries.yaml").write_text(REGISTRIES)
        self.power_on()
        return self

    def __exit__(self, *_):
        self.power_off()
        lab.run("umount", str(self.folder / "layer"))
        shutil.rmtree(self.folder)

    def put(self, path, content):
        target = self.folder / "layer/files" / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)
        return target

    def power_on(self):
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "--net", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec", BOOT],
            cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, env={
                "PATH": "/usr/sbin:/usr/bin", "LOWER": ROOT, "NAME": self.name, "ADDRESS": self.address,
                "BINARY_LAYER": "" if self.bare else f"{lab.SCRATCH}/binary",
                "GATEWAY": OWN_ADDRESS, "LIBRARIES": supplies.PROGRAMS if ROOT == "/" else " ".join(swift_libraries())})
        assert self.holder.stdout.readline() == b"\n", f"{self.name} does not boot"
        self.pid = int(Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text())
        lab.run(*f"ip link add to-{self.name} up master switch type veth peer eth0 netns {self.pid}".split(),
                "address", f"02:00:00:00:00:{self.number:02x}")
        self.holder.stdin.write(b"\n")
        assert self.holder.stdout.readline() == b"\n", f"{self.name} has no network"

    def power_off(self):
        """Pulls the cable first, so that no connection is told of its end."""
        if not self.holder:
            return
        lab.run("ip", "link", "set", f"to-{self.name}", "down")
        lab.run("ip", "link", "delete", f"to-{self.name}")
        isolation.report_cpu_time(self.pid)
        pods = [pod.name for pod in self.disk.glob("nodes/*/pods/*")]
        with self.holder, open(os.pidfd_open(self.pid)) as first:
            self.holder.kill()
            # The first process ends last.
            while not select.select([first], [], [], 0.5)[0]:
                # SIGKILL does not end a process that a backup has frozen with cgroup v1.
                for state in (Path(group, "freezer.state") for group in isolation.cgroups(pods)):
                    with contextlib.suppress(FileNotFoundError, PermissionError):
                        state.write_text("THAWED")
        self.holder = None
        for group in isolation.cgroups([pod.name for pod in self.disk.glob("nodes/*/pods/*")]):
            os.rmdir(group)

    def command(self, line):
        variables = {"PATH": f"/usr/local/bin:/usr/sbin:/usr/bin:{supplies.PROGRAMS}", "HOME": "/root"} | self.environment
        return ["nsenter", f"--target={self.pid}", "--mount", "--net", "--uts", "--pid", "env", "-i",
                *map("=".join, variables.items()), "sh", "-ec", line]

    def run(self, line, **options):
        """Runs a shell's line, and returns what it printed."""
        try:
            return lab.run(*self.command(line), **options).stdout
        except AssertionError as error:
            error.add_note(self.logs())
            raise

    def fails(self, line):
        """Runs a line that has to fail, and returns its complaint."""
        done = lab.run(*self.command(line), check=False)
        assert done.returncode != 0, f"{line} passed on {self.name}: {done.stdout}"
        return done.stderr

    def is_sound(self):
        """Checks only this host."""
        return lab.run(*self.command("keelson status --local"), check=False).returncode == 0

    def logs(self):
        return lab.run("tail", "-n", "12", "/dev/null", *map(str, self.disk.glob("logs/*.log"))).stdout

    def join(self, other, roles="node"):
        return self.run(other.run(f"keelson token create --roles {roles}"))

    def kubectl(self, *words, **options):
        """Runs kubectl with this machine's kubeconfig: beside the machines, or in the network of a single-host cluster."""
        is_single_host = "https://127.0.0.1:" in (self.disk / "kubeconfig").read_text() and not (self.disk / "servers.json").exists()
        network = ["nsenter", f"--target={self.pid}", "--net"] if is_single_host else []
        return lab.run(*network, lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={self.disk}/kubeconfig", *words, **options).stdout

    @contextlib.contextmanager
    def partitioned(self, others, directions=("input", "output")):
        """Drops the IP packets from or to `others`. Clients beside the machines still reach this one."""
        addresses = ", ".join(other.address for other in others)
        chains = "".join(f"chain {hook} {{ type filter hook {hook} priority -10; "
                         f"ip {'saddr' if hook == 'input' else 'daddr'} {{ {addresses} }} drop; }}; " for hook in directions)
        self.run(f"nft 'table ip partition {{ {chains}}}'")
        try:
            yield
        finally:
            self.run("nft delete table ip partition")

    def pid_of(self, process):
        """Returns the PID of a component in the machine's PID namespace."""
        name = "supervise.lock" if process == "supervise" else f"{process}.pid"
        return (self.disk / "run" / name).read_text().split(" ")[0]

    def traces(self):
        """Returns a line for each thing that a cluster may leave on a machine."""
        return set(self.run(
            "ls -A /var/lib/keelson /run; ip -o -4 address | cut -d' ' -f2-7; ip -o link | cut -d: -f2; ip rule; nft list tables"
            "; ip -4 route show table all; cut -d' ' -f5 /proc/self/mountinfo"
            "; cat /proc/[0-9]*/comm 2> /dev/null | grep -E 'keelson|runc' || true").splitlines())


def faketime_library():
    lab.need("faketime", "faketime")
    return next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))


def with_clock(offset):
    """Returns a command prefix. The faketime program fails if a killed process with the same PID has left its semaphore."""
    return "env", f"LD_PRELOAD={faketime_library()}", f"FAKETIME={offset}"


def swift_libraries():
    """Returns the folders that a debug build needs beside Debian's."""
    found = re.findall(r"=> (\S+)/libswift", lab.run("ldd", lab.KEELSON, check=False).stdout)
    return set(found)


class Writer:
    """Makes ConfigMaps through the API's address, one after the other, from the start of a `with` block."""

    def __init__(self, control, timeout=0.5):
        self.timeout = timeout
        self.tls = ssl.create_default_context(cafile=control.disk / "pki/api-ca.crt")
        self.tls.load_cert_chain(*(control.disk / f"pki/api/kubernetes-admin.{kind}" for kind in ("crt", "key")))
        self.acknowledged, self.failures, self.is_over = {}, [], False
        self.thread = threading.Thread(target=self.write)

    def __enter__(self):
        self.thread.start()
        self.goes_on()
        return self

    def __exit__(self, *_):
        self.is_over = True
        self.thread.join()

    def write(self):
        connection = http.client.HTTPSConnection(API_ADDRESS, 6443, context=self.tls, timeout=self.timeout)
        while not self.is_over:
            name = f"w-{uuid.uuid4()}"
            try:
                connection.request("POST", "/api/v1/namespaces/default/configmaps",
                                   json.dumps({"metadata": {"name": name}}), {"Content-Type": "application/json"})
                answer = connection.getresponse()
                answer.read()
                if answer.status == 201:
                    self.acknowledged[name] = time.monotonic()
                else:
                    self.failures.append(answer.status)
            except (OSError, http.client.HTTPException) as error:
                self.failures.append(error)
                connection.close()
            # This is the pace of the load.
            time.sleep(0.02)
        connection.close()

    def goes_on(self, writes=30):
        goal = len(self.acknowledged) + writes
        lab.until(lambda: len(self.acknowledged) >= goal, "further writes")

    def longest_pause(self):
        times = list(self.acknowledged.values())
        return max(later - earlier for earlier, later in zip(times, times[1:]))


class Case(unittest.TestCase):
    maxDiff = None

    def await_ready(self, control, hosts):
        names = [f"node/{host.name}" for host in hosts]
        lab.until(lambda: control.kubectl("get", *names, r"-ojsonpath={..conditions[?(@.type=='Ready')].status}",
                                          check=False).split() == ["True"] * len(names), f"{names} to be ready")

    def check_loss(self, victim, hosts):
        """Switches a machine off under writes, and on again. Returns for how long the API was away."""
        witness = next(host for host in hosts if host is not victim)
        with Writer(witness) as writer:
            victim.power_off()
            writer.goes_on(60)
        stored = set(witness.kubectl("get", "configmaps", "-oname").replace("configmap/", "").split())
        self.assertEqual(set(writer.acknowledged) - stored, set())
        victim.power_on()
        victim.run("keelson up")
        for host in hosts:
            lab.until(host.is_sound, host.logs)
        lab.measured("host-loss", writer.longest_pause())
        return writer.longest_pause()


def serve_commands(count, command):
    """Runs a command that has `on` and `power` in its PATH."""
    machines = {f"m{number}": Machine(f"m{number}", number).__enter__() for number in range(1, count + 1)}
    tools = Path(lab.SCRATCH, "tools")
    tools.mkdir()

    def write_on(machine):
        words = " ".join(machine.command("")[:-1])
        (tools / f"on-{machine.name}").write_text(f'exec {words} "$*"\n')

    class Switch(socketserver.StreamRequestHandler):
        def handle(self):
            name, state = self.rfile.readline().decode().split()
            getattr(machines[name], f"power_{state}")()
            write_on(machines[name])

    for machine in machines.values():
        write_on(machine)
    scripts = {"on": f'name=$1; shift; exec sh {tools}/on-$name "$@"',
               "power": 'exec 3<> /dev/tcp/127.0.0.1/4000; echo "$1 $2" >&3; cat <&3'}
    for name, script in scripts.items():
        (tools / name).write_text(f"#!/bin/bash\n{script}\n")
        (tools / name).chmod(0o755)
    threading.Thread(target=socketserver.TCPServer(("127.0.0.1", 4000), Switch).serve_forever, daemon=True).start()
    folders = [str(tools), os.path.dirname(lab.KUBECTLS[max(lab.KUBECTLS)]), os.path.dirname(lab.KEELSON)]
    try:
        return subprocess.run(command, env=os.environ | {
            "PATH": ":".join([*folders, os.environ["PATH"]]), "SSH_CONFIG": f"{lab.SCRATCH}/ssh_config"}).returncode
    finally:
        for machine in machines.values():
            machine.__exit__()


def inside(body):
    os.environ["HOME"] = lab.SCRATCH
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    lab.run(*"ip link add switch up address 02:00:00:00:00:fe type bridge".split())
    lab.run(*f"ip address add {OWN_ADDRESS}/24 dev switch".split())
    # All machines share one copy of the binary. An overlay's layer cannot be inside another, hence the mount.
    lab.run("mount", "--mkdir", "-t", "tmpfs", "binary", f"{lab.SCRATCH}/binary")
    lab.run("install", "-D", lab.KEELSON, f"{lab.SCRATCH}/binary/usr/local/bin/keelson")
    if ROOT != "/":
        lab.run(lab.need("ssh-keygen", "openssh-client"), "-t", "ed25519", "-N", "", "-f", f"{lab.SCRATCH}/key")
        host_key = Path(ROOT, "etc/ssh/ssh_host_ed25519_key.pub").read_text()
        Path(lab.SCRATCH, "known_hosts").write_text(f"10.50.0.* {host_key}")
        Path(lab.SCRATCH, "ssh_config").write_text(
            f"IdentityFile {lab.SCRATCH}/key\nUserKnownHostsFile {lab.SCRATCH}/known_hosts\nStrictHostKeyChecking yes\n")
    with lab.registry(f"{OWN_ADDRESS}:5000"):
        return body()


def main(body):
    """Returns what `body` returns, having run it on the machines' link."""
    global ROOT, FIREWALLS
    FIREWALLS = supplies.firewalls()
    supplies.postgresql()
    if lab.WHOLE:
        ROOT = bootstrap.host_root()
    lab.KUBECTLS["1.37"], lab.IMAGES = supplies.kubectl("1.37"), supplies.images()
    with tempfile.TemporaryDirectory(prefix="keelson-hosts-") as lab.SCRATCH:
        return isolation.run(lambda: inside(body))


if __name__ == "__main__":
    # Tests import this file by its name, and must find the same globals.
    import machines
    if sys.argv[1:2] in (["-h"], ["--help"]):
        sys.exit(print(__doc__))
    if sys.argv[1:2] == ["--run"]:
        sys.exit(machines.main(lambda: machines.serve_commands(int(sys.argv[2]), sys.argv[3:])))
    sys.exit(machines.main(lambda: lab.run_tests(sys.argv[1:], str(HERE))))
