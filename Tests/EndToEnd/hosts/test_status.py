"""`keelson status` names the cause of each injected fault first, and nothing after the repair."""

import contextlib
import glob
import json
import re
import socket
import time
from pathlib import Path

import lab
import machines
from machines import API_ADDRESS, Machine
from places import Place

DIRECTORY = "/var/lib/keelson"


def signal(host, process, name):
    host.run(f"kill -{name} $(cut -d' ' -f1 {DIRECTORY}/run/{process}.pid)")


@contextlib.contextmanager
def commands(host, inject, repair):
    host.run(inject)
    try:
        yield
    finally:
        host.run(repair)


def listener(host, port):
    """Returns a socket that occupies a TCP port of the host, as soon as that is free."""
    def create():
        with Place(f"/proc/{host.pid}/ns/net", None).entered(), contextlib.suppress(OSError):
            return socket.create_server(("", port))
    return lab.until(create, f"a free port {port}")


@contextlib.contextmanager
def hung(*processes):
    """The cluster supervisor may replace a hung process before the repair."""
    for host, process in processes:
        signal(host, process, "STOP")
    try:
        yield
    finally:
        for host, process in processes:
            with contextlib.suppress(AssertionError):
                signal(host, process, "CONT")


@contextlib.contextmanager
def failing(host, process):
    """Makes every start of a process fail, by an unknown flag in the supervisor's process list."""
    path = host.disk / "run/processes.json"
    original = path.read_text()
    table = json.loads(original)
    next(row for row in table["processes"] if row["name"] == process)["arguments"].append("--unknown")
    replace = f"cat > {DIRECTORY}/run/new; mv {DIRECTORY}/run/new {DIRECTORY}/run/processes.json"
    host.run(replace, input=json.dumps(table))
    signal(host, process, "KILL")
    try:
        yield
    finally:
        host.run(replace, input=original)


@contextlib.contextmanager
def powered_off(*hosts):
    for host in hosts:
        host.power_off()
    try:
        yield
    finally:
        for host in hosts:
            host.power_on()
            host.run("keelson up --no-wait")


def dropping(host, hook, match):
    return commands(host, f"nft 'table ip cut {{ chain c {{ type filter hook {hook} priority 0; {match} drop; }}; }}'",
                    "nft delete table ip cut")


class StatusCase(machines.Case):
    def machines(self, *names):
        return [self.enterContext(Machine(name, number)) for number, name in enumerate(names, 1)]

    def status(self, host, flags=""):
        start = time.monotonic()
        done = lab.run(*host.command(f"keelson status -o json {flags}"), check=False)
        lab.measured("status", time.monotonic() - start)
        self.assertTrue(done.stdout, done.stderr)
        self.last = json.loads(done.stdout)
        self.assertEqual(done.returncode, int(self.last["needsAction"]))
        return self.last

    def await_findings(self, host, *expected):
        """Waits until the findings are exactly the expected ones, each given as "ID HOST"."""
        def found():
            return tuple(f"{each['id']} {each['host']}".strip() for each in self.status(host)["findings"])
        lab.until(lambda: found() == expected, lambda: f"{expected}, not {json.dumps(self.last['findings'], indent=1)}", 90)
        self.assertEqual(self.last["needsAction"], any(each["severity"] != "info" for each in self.last["findings"]))
        return self.last["findings"]

    def check(self, name, fault, *expected, text=""):
        with self.subTest(name):
            with fault:
                first = self.await_findings(self.observer, *expected)[0]
                self.assertTrue(self.last["needsAction"])
                self.assertIn(text, first["message"])
            self.await_findings(self.observer)
            print(f"{name}, ", end="", flush=True)

    def follow(self, host, finding, command):
        """Runs the command of a fix that starts with `command`."""
        host.run(re.search(f"'({command}[^']*)'", finding["fix"])[1])


class ThreeControlHosts(StatusCase):
    def setUp(self):
        self.c1, self.c2, self.c3, self.n1 = self.machines("c1", "c2", "c3", "n1")
        self.c1.run(f"keelson init --api-address {API_ADDRESS}")
        for host, roles in (self.c2, "all"), (self.c3, "all"), (self.n1, "node"):
            host.join(self.c1, roles)
        self.observer = self.c1
        for host in self.c1, self.n1:
            self.await_findings(host)

    @lab.slow(150)
    def test_host_and_network_faults(self):
        c1, c2, c3, n1 = self.c1, self.c2, self.c3, self.n1
        self.assertRegex(c1.run("keelson status"), r"3 of 3 members healthy, leader c\d-store, tolerates 1 failure")
        with powered_off(c3):
            self.await_findings(n1, "HostUnreachable c3")
            self.assertIn("Warning: host c3", c1.run("keelson hosts 2>&1"))
            self.assertRegex(c1.fails("keelson doctor >&2"), "FAIL +cluster +host c3")
            self.assertFalse(self.status(c1, "--local")["needsAction"])
            self.await_findings(c1, "HostUnreachable c3")
            self.assertEqual(self.last["store"]["failureTolerance"], 0)
        self.await_findings(c1)
        with powered_off(n1):
            self.await_findings(c1, "HostUnreachable n1")
        self.await_findings(c1)
        self.check("no quorum", powered_off(c2, c3), "HostUnreachable c2", "HostUnreachable c3", "NoQuorum")
        self.check("host stopped", commands(n1, "keelson down", "keelson up"), "HostStopped n1")
        self.check("partition", dropping(c2, "input", "iif eth0"), "HostUnreachable c2")
        follower = c2 if self.last["store"]["leader"] != "c2-store" else c3
        self.check("one-way partition", dropping(follower, "output", "tcp dport 2380"), f"MemberIsolated {follower.name}")
        self.check("node without store", dropping(n1, "output", "tcp dport 2381"), "StoreUnreachable n1")
        self.check("virtual IP blocked", dropping(c1, "output", f"ip daddr {API_ADDRESS}"), "VirtualIPDown")
        other = next(host for host in (c2, c3) if API_ADDRESS not in host.run("ip address"))
        self.check("virtual IP twice", dropping(other, "prerouting", "udp dport 6444"), "VirtualIPConflict")
        move = "ip address del {}/24 dev eth0; ip address add {}/24 dev eth0; ip route replace default via 10.50.0.254"
        with commands(n1, move.format(n1.address, "10.50.0.44"), move.format("10.50.0.44", n1.address)):
            self.await_findings(c1, "HostUnreachable n1")
            self.assertEqual(self.status(n1)["findings"][0]["id"], "HostAddressChanged")
        self.await_findings(c1)

    @lab.slow(150)
    def test_component_faults(self):
        c1, c2, c3, n1 = self.c1, self.c2, self.c3, self.n1
        self.check("member hung", hung((c2, "c2-store")), "MemberDown c2", text="does not respond")
        self.check("member stopped", failing(c3, "c3-store"), "MemberDown c3")
        self.check("API server", failing(c2, "apiserver-1"), "APIServerDown c2")
        self.check("scheduler", hung((c3, "scheduler-1")), "SchedulerDown c3", text="does not respond")
        self.check("controller manager", failing(c2, "controller-manager-1"), "ControllerManagerDown c2")
        self.check("node agent", hung((n1, "n1")), "NodeAgentDown n1", text="no heartbeats")
        self.check("proxy", hung((n1, "n1-proxy")), "ProxyDown n1")
        self.check("host agent", hung((n1, "keeper")), "HostAgentDown n1")
        with failing(n1, "n1-dns"):
            lab.until(lambda: "crash looping" in self.await_findings(c1, "DNSDown n1")[0]["message"], "the crash loop")
        self.await_findings(c1)
        with hung(*((host, "apiserver-1") for host in (c1, c2, c3))):
            findings = self.await_findings(n1, *(f"APIServerDown c{number}" for number in (1, 2, 3)), "VirtualIPDown")
            self.assertEqual(findings[0]["severity"], "critical")
        self.await_findings(c1)


class OneControlHost(StatusCase):
    def start(self, flags=""):
        self.c1, self.n1 = self.machines("c1", "n1")
        self.observer = self.c1
        self.c1.run(f"keelson init --agent-flag eviction-pressure-transition-period=1s {flags}")
        self.n1.join(self.c1)
        self.await_findings(self.c1)

    @contextlib.contextmanager
    def restarted(self, host, flags="", **environment):
        host.environment = environment
        host.run(f"keelson down; keelson up {flags}")
        host.environment = {}
        try:
            yield
        finally:
            host.run("keelson down; keelson up" + (" --agent-flag 'eviction-hard='" if flags else ""))

    @lab.slow(70)
    def test_faults_of_a_node(self):
        self.start()
        c1, n1 = self.c1, self.n1
        lab.need("faketime", "faketime")
        for resource, condition in ("memory", "Memory"), ("pid", "PID"), ("nodefs", "Disk"):
            with self.restarted(n1, f"--agent-flag 'eviction-hard={resource}.available<99.9999%'"):
                self.assertIn(f"{condition}Pressure", self.await_findings(c1, "NodePressure n1")[0]["message"])
                lab.until(lambda name=condition: f"{name}Pressure" in c1.run("keelson why node/n1"), "why to name it")
            self.await_findings(c1)

        n1.run("cat > /faketime.so", text=False,
               input=Path(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]).read_bytes())
        self.check("clock", self.restarted(n1, LD_PRELOAD="/faketime.so", FAKETIME="+10m"), "ClockSkew n1", text="ahead")

        n1.run("cat > /newer; chmod +x /newer", text=False, input=lab.with_version(b"9"))
        self.check("version", commands(n1, "keelson down; /newer up", "keelson down; keelson up"), "VersionSkew n1")

        pki = n1.disk / "pki"
        request = lab.run("openssl", "req", "-new", "-key", f"{pki}/api/n1.key", "-subj", "/O=system:nodes/CN=system:node:n1")
        lab.run(*machines.with_clock("-8641h"), "openssl", "x509", "-req", "-days", "365", "-CA", f"{pki}/api-ca.crt",
                "-CAkey", f"{c1.disk}/pki/api-ca.key", "-out", f"{pki}/api/n1.crt", input=request.stdout)
        finding, = self.await_findings(c1, "CertificateExpiring n1")
        self.assertIn("api/n1 on n1 expires in 4d", finding["message"])
        self.follow(n1, finding, "keelson certs renew")
        self.await_findings(c1)
        (pki / "api/n1.crt").write_text("damaged")
        self.follow(n1, self.await_findings(c1, "CertificateInvalid n1")[0], "keelson certs renew")
        self.await_findings(c1)

    @lab.slow(10)
    def test_only_hosts_get_a_report(self):
        self.start("--runtime process")
        def get(*leaf):
            flags = [f"--{flag}={self.c1.disk}/pki/{name}.{kind}" for name in leaf for flag, kind in (("cert", "crt"), ("key", "key"))]
            flags = [word for flag in flags for word in flag.split("=")]
            return lab.run("curl", "-sk", *flags, f"https://{self.n1.address}:6444/v1/health").stdout
        self.assertIn("requires the certificate of a current host", get())
        self.assertIn("requires the certificate of a current host", get("nodes/c1"))
        self.assertIn("components", get("hosts/client"))
        self.assertIn("not a control plane host", lab.run("curl", "-sk", "-d{}", f"https://{self.n1.address}:6444/v1/discover").stdout)

    @lab.slow(10)
    def test_the_fix_for_a_hung_supervisor_works(self):
        self.start("--runtime process")
        c1, n1 = self.c1, self.n1
        n1.run(f"kill -STOP {n1.pid_of('supervise')}")
        finding, = self.await_findings(c1, "SupervisorHung n1")
        self.follow(n1, finding, "kill")
        self.follow(n1, finding, "keelson up")
        self.await_findings(c1)
        # The supervisor cannot write to a read-only file, so its heartbeat stays outdated.
        heartbeat = f"{DIRECTORY}/run/supervise.heartbeat"
        self.assertEqual(n1.run(f"cat {heartbeat}").split()[0], n1.pid_of("supervise"))
        outdated = f"echo {n1.pid_of('supervise')} -99 '' > /old; mount --bind /old {heartbeat}; mount -o remount,bind,ro {heartbeat}"
        self.check("no heartbeat", commands(n1, outdated, f"umount {heartbeat}"), "SupervisorHung n1")

    @lab.slow(25)
    def test_why_and_get_explain_where_they_work(self):
        self.start("--runtime process")
        laptop = self.enterContext(Machine("laptop", 3))
        for command in "keelson why node/n1", "keelson get pods":
            self.assertRegex(self.n1.fails(command), r"(?s)is a worker node.*--kubeconfig.*control plane host \(c1\)")
            self.assertRegex(laptop.fails(command), "(?s)there is no cluster.*--kubeconfig")
        for host in laptop, self.n1:
            host.run("mkdir -p /root/.kube; cat > /root/.kube/config", input=(self.c1.disk / "kubeconfig").read_text())
            self.assertIn("node/n1 is ready", host.run("keelson why node/n1"))
        self.c1.run("keelson down")
        self.assertIn("store is not responding", self.c1.fails("keelson get pods --command-timeout 1s"))

    def fill(self, until):
        body = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "data": {"k": "x" * 400_000},
                           "metadata": {"generateName": "filler-", "labels": {"filler": "yes"}}})
        while not any(each["id"] == until for each in self.status(self.c1)["findings"]):
            self.c1.kubectl("create", "-f-", input=body, check=False)

    def raise_alarm(self, name):
        pki, member = self.c1.disk / "pki", int(self.status(self.c1)["store"]["members"][0]["id"], 16)
        lab.run("curl", "-sf", "--cacert", f"{pki}/client-ca.crt", "--cert", f"{pki}/clients/root.crt",
                "--key", f"{pki}/clients/root.key", f"https://{self.c1.address}:2379/v3/maintenance/alarm",
                "-d", json.dumps({"action": "ACTIVATE", "memberID": str(member), "alarm": name}))

    @lab.slow(50)
    def test_the_fixes_for_a_full_or_corrupt_store_work(self):
        self.start(f"--quota-backend-bytes {8 << 20}")
        c1 = self.c1
        c1.kubectl("apply", "-f-", input=json.dumps(lab.pod("running", nodeName="n1")))
        c1.kubectl("wait", "--for=condition=Ready", "pod/running")
        c1.kubectl("create", "namespace", "unused")
        self.fill(until="StoreAlmostFull")
        self.await_findings(c1, "StoreAlmostFull")
        self.fill(until="StoreNoSpace")
        finding, = self.await_findings(self.n1, "StoreNoSpace")
        with self.assertRaisesRegex(AssertionError, "space exceeded"):
            c1.kubectl("delete", "namespace", "unused", "--wait=false")
        c1.kubectl(*re.search("'kubectl (delete pod [^']*)'", finding["fix"])[1].replace("NAME", "running").split())
        c1.kubectl("delete", "configmaps", "-lfiller")
        # The store may already have compacted by itself.
        for finding in self.status(c1)["findings"][:1]:
            self.follow(c1, finding, "keelson store compact")
        self.await_findings(c1)

        self.fill(until="StoreNoSpace")
        self.follow(c1, self.last["findings"][0], "keelson up --quota")
        self.await_findings(c1)

        self.raise_alarm("CORRUPT")
        self.follow(c1, self.await_findings(c1, "StoreCorrupt c1")[0], "keelson store alarm disarm")
        self.await_findings(c1)


class Backups(StatusCase):
    @lab.slow(20)
    def test_a_backup_that_is_too_old_or_has_failed(self):
        self.observer, = self.machines("c1")
        self.observer.run("keelson init --runtime process")
        record = json.dumps({"host": "c1", "intervalSeconds": 3600, "since": "2020-01-01T00:00:00Z"})
        self.observer.run("keelson store put /cluster/backups/c1", input=record)
        # A host that has just started has time to take a backup.
        self.await_findings(self.observer)
        later = commands(self.observer, "echo 99999999.0 > /uptime; mount --bind /uptime /proc/uptime", "umount /proc/uptime")
        self.check("too old", later, "BackupTooOld")
        failed = json.loads(record) | {"lastFailure": {"time": "2020-01-02T00:00:00Z", "message": "no space left"}}
        self.observer.run("keelson store put /cluster/backups/c1", input=json.dumps(failed))
        self.assertIn("no space left", self.await_findings(self.observer, "BackupFailed c1")[0]["message"])


class FullDisk(StatusCase):
    @lab.slow(50)
    def test_a_store_host_with_a_full_disk(self):
        c1, c2, s3 = self.machines("c1", "c2", "s3")
        self.observer = c1
        s3.run(f"mount -t tmpfs -o size=700m disk {DIRECTORY}")
        c1.run("keelson init --runtime process")
        c2.join(c1, "all")
        self.await_findings(c1)
        self.assertEqual(self.last["store"]["failureTolerance"], 0)
        s3.join(c1, "store")
        self.await_findings(s3)
        free = f"$(df -B1 --output=avail {DIRECTORY} | tail -n 1)"
        for name, left, finding in ("almost full", 30 << 20, "DiskAlmostFull s3"), ("full", 0, "DiskFull s3"):
            fault = commands(s3, f"fallocate -l $(({free} - {left})) {DIRECTORY}/filler", f"rm {DIRECTORY}/filler")
            self.check(name, fault, finding)


class Healthy(StatusCase):
    @lab.slow(50)
    def test_healthy_clusters_have_no_findings_right_after_their_start(self):
        first, *others = hosts = self.machines("h1", "h2", "h3", "h4", "h5")
        for start in "up", "store up", "up --members 1 --runtime process":
            with self.subTest(start):
                first.run(f"keelson {start} --dir /var/lib/keelson/one")
                self.assertEqual(self.status(first, "--dir /var/lib/keelson/one")["findings"], [])
                first.run("keelson down --dir /var/lib/keelson/one")
                self.assertEqual([each["id"] for each in self.status(first, "--dir /var/lib/keelson/one")["findings"]], ["HostStopped"])
                first.run("keelson down --purge --dir /var/lib/keelson/one")
        self.assertIn("No problems found.", first.run(
            "setpriv --reuid 1000 --regid 1000 --clear-groups env HOME=$(mktemp -du) sh -ec "
            "'keelson up > /dev/null; keelson status; keelson down --purge'"))
        first.run("keelson init --runtime process --pki simple")
        for host, roles in zip(others, ("all", "store", "control-plane", "node")):
            host.join(first, roles)
        for host in hosts:
            self.await_findings(host)
            self.assertEqual([each["status"] for each in self.last["hosts"]], ["OK"] * 5)
