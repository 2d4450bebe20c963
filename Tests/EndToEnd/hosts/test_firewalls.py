"""Clusters on hosts with Docker's iptables rules, and with Debian's ufw and firewalld."""

import contextlib
import json
import re
import socket
from pathlib import Path
from unittest import mock

import lab
import machines
from machines import Machine
from places import Place

# Docker creates these rules when it starts.
DOCKER = ("{0} -N DOCKER-USER; {0} -A DOCKER-USER -j RETURN; {0} -I FORWARD -j DOCKER-USER; {0} -P FORWARD DROP"
          "; {0} -A FORWARD -i docker0 ! -o docker0 -j ACCEPT")
UFW = "cp -L /usr/share/ufw/*.rules /usr/share/ufw/ufw.conf /etc/ufw; ufw --force enable"
FIREWALLD = ("cd /usr/share/polkit-1/actions; cp *FirewallD1.server.policy.choice org.fedoraproject.FirewallD1.policy"
             "; mkdir /run/dbus; dbus-daemon --system --fork; firewalld --nofork > /run/firewalld.log 2>&1 &"
             " until firewall-cmd --state; do kill -0 $!; sleep 0.2; done")
RULESET = "nft --stateless list ruleset"
CLOSED_PORT = 7070


def is_open(host, port):
    """Returns whether a client outside the cluster can connect."""
    with socket.socket() as client:
        client.settimeout(0.5)
        return client.connect_ex((host.address, port)) == 0


class Case(machines.Case):
    def machine(self, name, number, firewall=None):
        # The firewalls need this host's Python and iptables.
        with mock.patch.object(machines, "ROOT", "/"):
            host = self.enterContext(Machine(name, number))
        for package in Path(machines.FIREWALLS).glob("*.deb"):
            host.run("dpkg-deb --fsys-tarfile - | tar -x --keep-directory-symlink -C /", input=package.read_bytes(), text=False)
        host.run(f"busybox httpd -p {CLOSED_PORT} -h /run")
        self.assertTrue(is_open(host, CLOSED_PORT))
        if firewall:
            host.run(firewall)
        return host

    def start_pods(self, control, server, client):
        """Starts the pod "web" behind a NodePort Service, and the pod "client", on these nodes."""
        self.control = control
        web = lab.pod("web", "echo hello > /tmp/index.html; exec httpd -f -h /tmp", nodeName=server,
                      metadata={"labels": {"app": "web"}})
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
                   "spec": {"type": "NodePort", "selector": {"app": "web"}, "ports": [{"port": 80, "nodePort": 30080}]}}
        self.apply(web, service, lab.pod("client", nodeName=client))
        self.web = lab.until(lambda: self.pod_address("web"), control.logs)
        lab.until(lambda: self.pod_address("client"), control.logs)

    def apply(self, *objects):
        self.control.run("keelson apply -f -", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def pod_address(self, name):
        pod = json.loads(self.control.run(f"keelson get pod {name} -o json"))
        return lab.ready(pod) and pod["status"]["podIP"]

    def client_can(self, script):
        """Runs a script in the pod "client". An error of exec itself fails the test."""
        said = self.control.run("keelson exec -i client -- sh",
                                input=f"{machines.FIND} if {script}; then echo yes; else echo no; fi")
        return {"yes": True, "no": False}[said.split()[-1]]

    def check_traffic(self, *hosts):
        for script in (f"timeout 2 wget -qO- {self.web}", "timeout 2 wget -qO- $(find web)",
                       "nc -w1 $(find kubernetes) 443 < /dev/null"):
            lab.until(lambda script=script: self.client_can(script), script)
        for host in hosts:
            lab.until(lambda host=host: is_open(host, 30080), f"the node port of {host.name}")
            self.assertEqual(lab.run("nsenter", f"--target={host.pid}", "--net", "curl", "-sm5", self.web).stdout, "hello\n")

    def check_closed(self, *hosts):
        for host in hosts:
            self.assertFalse(is_open(host, CLOSED_PORT))
            self.assertFalse(self.client_can(f"nc -w1 {host.address} {CLOSED_PORT} < /dev/null"))
        for address in "169.254.1.1", "10.96.0.10":
            self.assertFalse(self.client_can(f"nc -w1 {address} {CLOSED_PORT} < /dev/null"))

    def check_policy(self):
        self.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"},
                    "spec": {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Ingress"]}})
        lab.until(lambda: not self.client_can(f"nc -w1 {self.web} 80 < /dev/null"), "the NetworkPolicy")


class SingleHost(Case):
    def check_docker(self, iptables):
        host = self.machine("docker", 1, DOCKER.format(iptables))
        before = host.run(f"{iptables} -S"), host.traces()
        said = host.run("keelson up --members 1 --nodes 2")
        self.assertIn("added to iptables: KEELSON-FORWARD (", said)
        self.assertIn("a test pod reached another pod, DNS and the API", said)
        self.assertEqual([line for line in host.traces() if "vethkp" in line or "keelson-node" in line], [])
        self.start_pods(host, "n1", "n2")
        self.check_traffic(host)
        host.run(f"{iptables} -I DOCKER-USER -d {self.web} -j DROP")
        self.assertFalse(self.client_can(f"nc -w1 {self.web} 80 < /dev/null"))
        host.run(f"{iptables} -F; {iptables} -X; " + DOCKER.format(iptables))
        self.check_traffic(host)
        self.assertIn("removed the cluster's rules from iptables", host.run("keelson down --purge"))
        self.assertEqual(host.run(f"{iptables} -S"), before[0])
        self.assertEqual({line for line in host.traces() - before[1] if "keelson" in line and "var/lib" not in line}, set())

    @lab.slow(25)
    def test_docker(self):
        self.check_docker("iptables-nft")

    @lab.slow(20)
    def test_docker_with_iptables_legacy(self):
        self.check_docker("iptables-legacy")

    @lab.slow(15)
    def test_ufw_that_is_enabled_later_and_denies_outgoing_connections(self):
        host = self.machine("ufw", 1)
        self.assertNotIn("firewall", host.run("keelson up --members 1 --nodes 2 --dual-stack"))
        self.start_pods(host, "n2", "n1")
        self.assertTrue(self.client_can(f"nc -w1 {host.address} {CLOSED_PORT} < /dev/null"))
        host.run(UFW)
        self.check_traffic(host)
        self.check_closed(host)
        host.run("ufw default deny outgoing; ufw default reject routed; ufw reload")
        self.check_traffic(host)
        self.assertRegex(host.run("keelson doctor"), r"ok +firewall +added to ufw")
        host.run(f"ufw route deny to {self.web}")
        self.assertFalse(self.client_can(f"nc -w1 {self.web} 80 < /dev/null"))
        host.run(f"ufw route delete deny to {self.web}")
        self.check_traffic(host)
        self.check_policy()
        host.run("keelson down")
        self.assertNotIn("KEELSON", host.run(RULESET))

    @lab.slow(15)
    def test_firewalld(self):
        host = self.machine("firewalld", 1, FIREWALLD)
        before = host.run(RULESET)
        self.assertIn("added to firewalld", host.run("keelson up --members 1 --nodes 2 --dual-stack --overlay vxlan"))
        self.start_pods(host, "n1", "n2")
        self.check_traffic(host)
        host.run("firewall-cmd --reload")
        self.check_traffic(host)
        self.check_closed(host)
        self.check_policy()
        host.run("keelson down")
        self.assertEqual(host.run(RULESET), before)

    @lab.slow(35)
    def test_up_and_doctor_fail_with_the_fix_while_the_firewall_blocks_pods(self):
        host = self.machine("blocked", 1, DOCKER.format("iptables"))
        self.assertIn("'keelson up' adds the rules", host.run("keelson doctor"))
        self.assertRegex(host.fails("keelson up --members 1 --firewall-rules off"),
                         r"(?s)cannot connect to another test pod.*keelson up --firewall-rules on")
        self.assertNotIn("KEELSON", host.run(RULESET))
        self.assertRegex(host.fails("keelson doctor >&2"), r"FAIL +pod network .*\n +-> run 'keelson up --firewall-rules on'")
        # Only the two test pods of the periodic test remain.
        self.assertEqual([line for line in host.traces() if re.search(r"vethkp(?!-)|keelson-node", line)], [])
        host.run("keelson up --firewall-rules on")
        self.assertIn("added to iptables", host.run("keelson doctor"))
        host.run("nft 'table ip own { chain input { type filter hook input priority 0; udp dport 53 drop; }; }'")
        self.assertIn("cannot reach the cluster DNS server", host.fails("keelson doctor >&2"))
        host.run("nft 'table inet own { chain forward { type filter hook forward priority 0; policy drop; }; }'")
        host.run("echo 'mirror: {}' > /var/lib/keelson/registries.yaml")
        self.assertRegex(host.fails("keelson doctor >&2"),
                         r"(?s)WARN +nftables +the chain 'inet own forward'.*FAIL +registries .*mirror.*"
                         r"FAIL +pod network .*by default: inet own forward;")
        host.run("keelson down")
        self.assertIn("the cluster supervisor is not running", host.fails("keelson doctor >&2"))

    @lab.slow(50)
    def test_no_process_is_started_while_nothing_changes(self):
        def has_test_pod():
            with contextlib.suppress(OSError), socket.create_connection(("10.244.0.0", 10260), timeout=1):
                return True

        for number, firewall in enumerate([None, UFW], 1):
            host = self.machine(f"idle{number}", number, firewall)
            host.run("keelson up --members 1 --pid-file /run/supervisor.pid")
            # The supervisor runs nft once for its test pods, and then listens in one of them.
            with Place(f"/proc/{host.pid}/ns/net", None).entered():
                lab.until(has_test_pod, "the test pods")
            calls = host.run("timeout 14 strace -f -r -qq -e trace=execve,openat -p $(cat /run/supervisor.pid) 2>&1 || true")
            self.assertIn("/proc/net/ip_tables_names", calls)
            # The supervisor's first check lists the IPv4 table and the IPv6 table.
            self.assertLessEqual(calls.count("execve("), 2 if firewall else 0, calls)


class MultipleHosts(Case):
    def check(self, overlay, control_firewall, node_firewall, reload):
        control, node = self.machine("control", 1, control_firewall), self.machine("node", 2, node_firewall)
        # ufw adds some of its rules only at its first reload.
        node.run(reload[1])
        before = node.run(RULESET)
        control.run(f"keelson init --overlay {overlay}")
        self.assertTrue(is_open(control, 6444))
        self.assertIn("a test pod reached another pod, pods on other hosts, DNS and the API", node.join(control, "all"))
        control.run("keelson token delete " + " ".join(re.findall(r"(?m)^[0-9a-f]{6}", control.run("keelson token list"))))
        for host in control, node:
            lab.until(lambda host=host: not is_open(host, 6444), "the port for joining hosts to close")
            self.assertEqual([port for port in (2379, 2380, 2381, 6443, 10250) if is_open(host, port)], [])
        self.start_pods(control, "control", "node")
        self.check_traffic(control, node)
        control.run(reload[0])
        node.run(reload[1])
        lab.until(lambda: all("KEELSON-INPUT" in host.run(RULESET) for host in (control, node)), "the rules to be restored")
        self.check_traffic(control, node)
        self.check_closed(control, node)
        self.assertIn("the other hosts' cluster ports are reachable", node.run("keelson doctor"))
        self.check_policy()
        node.run("keelson reset")
        self.assertEqual(node.run(RULESET), before)
        lab.until(lambda: node.address not in control.run(RULESET), "the rules of the removed host to be deleted")

    @lab.slow(25)
    def test_host_routes_between_ufw_and_firewalld(self):
        self.check("none", UFW, FIREWALLD, ["ufw reload", "firewall-cmd --reload"])

    @lab.slow(25)
    def test_vxlan_between_firewalld_and_ufw(self):
        self.check("vxlan", FIREWALLD, UFW, ["firewall-cmd --reload", "ufw reload"])

    @lab.slow(10)
    def test_pods_reach_the_api_on_a_host_without_the_node_role(self):
        control, node = self.machine("control", 1), self.machine("node", 2)
        routes = control.run("ip route")
        control.run("keelson init --roles store,control-plane")
        self.assertIn("a test pod reached another pod, DNS and the API", node.join(control))
        self.assertIn("a test pod reached another pod, DNS and the API", node.run("keelson down; keelson up"))
        control.run("keelson down")
        self.assertEqual(control.run("ip route"), routes)
