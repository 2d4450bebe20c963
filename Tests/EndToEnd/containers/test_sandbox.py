"""The names, files and sysctls that a pod's containers find, as they themselves read them."""

import os
import socket
from pathlib import Path

import lab

STUB = "nameserver 127.0.0.53\n"
ALIASES = [{"ip": "192.0.2.9", "hostnames": ["one", "two"]}]
ALIAS_LINES = "\n# Entries added by HostAliases.\n192.0.2.9\tone\ttwo\n"
QUESTIONS = {
    "hostname": "hostname; cat /etc/hostname",
    "hosts": "cat /etc/hosts",
    "resolver": "cat /etc/resolv.conf",
    "network": "readlink /proc/self/ns/net",
    "users": "cat /proc/self/uid_map",
    "memory": "stat -c '%a %u' /dev/shm; df -m /dev/shm | awk 'END {print $2}'",
    "defaults": "sysctl -n net.ipv4.ip_unprivileged_port_start net.ipv4.ping_group_range",
    "sysctls": "sysctl -n net.ipv4.tcp_keepalive_time kernel.shm_rmid_forced",
}


def witness(name, **spec):
    script = "".join(f"{question}; echo ---; " for question in QUESTIONS.values())
    return lab.pod(name, script + "echo answered; trap exit TERM; sleep 3600 & wait", **spec)


def sysctls(values):
    return {"sysctls": [{"name": name, "value": value} for name, value in values.items()]}


class Sandboxes(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.pose_as_systemd_resolved()
        cls.create(
            witness("plain", securityContext={"runAsUser": 1000}),
            witness("named", hostname="h", subdomain="s", hostAliases=ALIASES, dnsPolicy="Default",
                    dnsConfig={"searches": ["own.test"], "options": [{"name": "rotate"}]}),
            witness("host", hostNetwork=True, hostAliases=ALIASES),
            witness("tuned", securityContext=sysctls({
                "net.ipv4.tcp_keepalive_time": "77", "kernel.shm_rmid_forced": "1",
                "net.ipv4.ip_unprivileged_port_start": "500"})),
            witness("unsafe", securityContext=sysctls({"kernel.msgmax": "9000"})),
            witness("wrong", securityContext=sysctls({"net.ipv4.tcp_keepalive_time": "soon"})),
            witness("users-1", hostUsers=False), witness("users-2", hostUsers=False))

    @classmethod
    def pose_as_systemd_resolved(cls):
        """The lab's mounts and its /run are its own, so the machine sees nothing of this."""
        folder = Path("/run/systemd/resolve")
        folder.mkdir(parents=True)
        (folder / "resolv.conf").write_text("nameserver 192.0.2.53\n")
        (folder / "stub-resolv.conf").write_text(STUB)
        if (target := Path("/etc/resolv.conf").resolve()).is_relative_to("/run"):
            target.parent.mkdir(parents=True, exist_ok=True)
            target.touch()
        lab.run("mount", "--bind", f"{folder}/stub-resolv.conf", "/etc/resolv.conf")
        cls.addClassCleanup(lab.run, "umount", "/etc/resolv.conf")

    def seen(self, name, question):
        return dict(zip(QUESTIONS, self.wait_log(name, "answered").split("---\n")))[question]

    def test_a_pod_knows_its_names(self):
        self.assertEqual(self.seen("plain", "hostname"), "plain\nplain\n")
        self.assertEqual(self.seen("named", "hostname"), "h\nh\n")
        address = self.wait("named")["status"]["podIP"]
        self.assertIn(f"\n{address}\th.s.{self.namespace}.svc.cluster.local\th\n{ALIAS_LINES}",
                      self.seen("named", "hosts"))
        self.assertIn("\n127.0.0.1\tlocalhost\n", self.seen("plain", "hosts"))

    def test_a_pod_gets_name_servers_that_it_can_reach(self):
        self.assertEqual(self.seen("plain", "resolver"),
                         f"search {self.namespace}.svc.cluster.local svc.cluster.local"
                         " cluster.local\nnameserver 10.96.0.10\noptions ndots:5\n")
        self.assertEqual(self.seen("named", "resolver"),
                         "search own.test\nnameserver 192.0.2.53\noptions rotate\n")
        self.assertEqual(self.seen("host", "resolver"), STUB)

    def test_the_hosts_network_brings_its_address_and_names(self):
        own = os.readlink("/proc/self/ns/net") + "\n"
        self.assertEqual(self.seen("host", "network"), own)
        self.assertNotEqual(self.seen("plain", "network"), own)
        self.assertEqual(self.seen("host", "hostname").split(), [socket.gethostname()] * 2)
        self.assertIn(Path("/etc/hosts").read_text() + ALIAS_LINES, self.seen("host", "hosts"))
        status = self.wait("host")["status"]
        self.assertEqual(status["podIP"], status["hostIP"])

    def test_shared_memory_is_64_mebibytes_for_everybody(self):
        for name in "plain", "users-1":
            self.assertEqual(self.seen(name, "memory"), "1777 0\n64\n")

    def test_sysctls_hold_for_their_pod_alone(self):
        self.assertEqual(self.seen("tuned", "sysctls").split(), ["77", "1"])
        self.assertEqual(self.seen("plain", "sysctls").split(), ["7200", "0"])
        for name, values in {"plain": "0 0 2147483647", "tuned": "500 0 2147483647",
                             "users-1": "0 0 65535", "host": "1024 1 0"}.items():
            self.assertEqual(self.seen(name, "defaults").split(), values.split(), name)

    def test_a_sysctl_that_cannot_be_set_is_named(self):
        status = self.wait("unsafe", lab.phase("Failed"))["status"]
        self.assertEqual(status["reason"], "SysctlForbidden")
        self.assertIn('"kernel.msgmax" not allowlisted', status["message"])
        self.wait("wrong", lambda pod: 'tcp_keepalive_time to "soon"' in str(pod["status"]))

    def test_user_namespaces_have_ranges_of_their_own_and_give_them_back(self):
        first, second = (
            [int(word) for word in self.seen(name, "users").split()]
            for name in ("users-1", "users-2"))
        self.assertEqual([first[::2], second[::2]], [[0, 65536]] * 2)
        self.assertGreaterEqual(abs(first[1] - second[1]), 65536)
        claim = Path(f"/run/keelson-ids-{second[1]}")
        self.assertTrue(claim.is_symlink())
        self.delete("users-2")
        lab.until(lambda: not claim.is_symlink(), f"the end of {claim}")
