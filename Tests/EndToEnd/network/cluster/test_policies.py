"""Network policies over real packets, by pods' addresses and through Services.

With KEELSON_WHOLE every case of the truth table runs on every kind of network, beside 1,000 further
pods and 200 policies, and a changed label must count within a second. Otherwise each network gets a
share of the cases. policies_on_ipvs.py runs them on the other back end.
"""

import contextlib
import json
import os
import select
import signal
import socket
import statistics
import tempfile
import time
from pathlib import Path

import lab
from places import TCP, UDP
from policy_cases import EVERYBODY, PEERS, block, cases, labels, spec
from policy_scene import POLICIES, TRUSTED, V4, V6, Scene, open_socket, pod

MERGE = "application/merge-patch+json"


class TruthTable(Scene):
    share, stride = 0, 1 if lab.WHOLE else 9

    def report(self, times, what):
        print(f"{len(times)} {what} of {len(self.probes)} connections each held within {max(times):.2f} s,",
              f"half of them within {statistics.median(times):.2f} s")

    def test_the_truth_table_holds(self):
        times = []
        for policies, allows in list(cases())[self.share % self.stride::self.stride]:
            begun = time.monotonic()
            self.enforce(policies)
            try:
                self.expect(allows)
            except AssertionError as failure:
                failure.add_note(json.dumps(policies))
                raise
            times.append(time.monotonic() - begun)
        self.report(times, "cases")
        # A case's time includes up to six calls of the API, which replace the policies.
        lab.measured("policy-update", max(times))

    def test_changed_labels_count_at_once(self):
        peer = {"namespaceSelector": labels(trusted="yes"), "podSelector": labels(role="client")}
        self.enforce([("x", spec("Ingress", {"from": [peer]}, pods=labels(role="server")))])
        self.expect(lambda *_: True)
        steps = [
            ("x/pods/a", {"role": "server"}, set()), ("y/pods/a", {"role": "client"}, set()),
            ("y", {"trusted": "yes"}, {"y/a"}), ("y/pods/b", {"role": "client"}, {"y/a", "y/b"}),
            ("y/pods/a", {"role": None}, {"y/b"}), ("y", {"trusted": None}, set()),
            ("x/pods/a", {"role": None}, EVERYBODY)]
        times = []
        for path, change, named in steps:
            begun = time.monotonic()
            self.cluster.call("PATCH", f"/api/v1/namespaces/{self.prefix}{path}", {"metadata": {"labels": change}}, MERGE)
            self.expect(lambda client, server, port: server != "x/a" or client in named)
            times.append(time.monotonic() - begun)
        self.report(times, "changed labels")
        lab.measured("policy-update", max(times))

    @lab.slow(25)
    def test_a_block_opens_only_its_own_family(self):
        for family, cidr in (V4, "0.0.0.0/0"), (V6, "::/0"):
            self.enforce([("x", spec("Ingress", {"from": [block(cidr)]}))])
            self.expect(lambda client, server, port: server != "x/a", also=lambda probe: probe.family == family)

    def test_isolated_pods_find_their_neighbours(self):
        rules = [{"ports": [{"port": 80}]}]
        self.enforce([("x", {"podSelector": {}, "ingress": rules, "egress": rules})])
        allows = lambda client, server, port: port == (TCP, 80) or "x" not in (client[0], server[0])
        self.expect(allows)
        for place in self.places["x/a"], self.places["x/b"], self.nodes["n1"]:
            place.ip("neighbour flush all")
        self.expect(allows)

    def test_the_own_node_gets_through_and_others_do_not(self):
        self.enforce([("y", spec("Ingress")), ("y", spec("Egress"))])
        self.expect(lambda client, server, port: "y/a" not in (client, server))
        for family in self.families:
            at = self.addresses["y/a"][family], 80
            with open_socket(self.nodes["n3"], family, TCP) as other, open_socket(self.nodes["n2"], family, TCP) as own:
                other.connect_ex(at)
                own.settimeout(lab.DEADLINE_SECONDS)
                own.connect(at)
                self.assertEqual(select.select([], [other], [], 0.1)[1], [])


class HostRoutes(TruthTable, lab.Case):
    def test_a_pod_is_closed_from_its_first_packet(self):
        self.enforce([("z", spec("Egress", {"ports": [{"protocol": "UDP", "port": 6001}]}, pods={}))])
        self.expect(lambda client, server, port: client[0] != "z")
        server = self.places["y/a"]
        script = "".join(f"timeout 2 nslookup a {server.address}:{port} & " for port in (6000, 6001)) + "wait"
        with server.socket(UDP, 6000) as closed, server.socket(UDP, 6001) as opened, self.within("z"):
            for node in "n1", "n2", "n3":
                self.create(pod(f"early-{node}", node, script, restartPolicy="Never"))
            senders = set()
            opened.settimeout(lab.DEADLINE_SECONDS)
            while len(senders) < 3:
                senders.add(opened.recvfrom(512)[1][0])
            for node in "n1", "n2", "n3":
                self.wait(f"early-{node}", lab.phase("Succeeded"))
            self.assertEqual(select.select([closed], [], [], 0)[0], [])

    def test_the_name_server_counts_as_the_pods_of_kube_dns(self):
        def resolves():
            with self.places["x/a"].socket(UDP) as client:
                client.settimeout(0.2)
                client.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0\x0akubernetes\7default\3svc\7cluster\5local\0\0\1\0\1",
                              ("10.96.0.10", 53))
                with contextlib.suppress(TimeoutError):
                    return client.recv(512).endswith(socket.inet_aton("10.96.0.1"))

        self.enforce([("x", spec("Egress"))])
        self.expect(lambda client, server, port: client != "x/a")
        self.assertFalse(resolves())
        peer = {"namespaceSelector": labels(**{"kubernetes.io/metadata.name": "kube-system"}),
                "podSelector": labels(**{"k8s-app": "kube-dns"})}
        rule = {"to": [peer], "ports": [{"protocol": "UDP", "port": 53}]}
        self.cluster.call("PATCH", POLICIES.format(self.prefix + "x") + "/p0", {"spec": {"egress": [rule]}}, MERGE)
        lab.until(resolves, "an answer of the name server")

    def test_the_table_outlasts_the_agent_and_is_put_back(self):
        self.enforce([("z", spec("Ingress", {"from": PEERS[4][0]}))])
        allows = lambda client, server, port: server != "z/a" or client[0] == "y"
        wanted, agent = self.expect(allows), self.cluster.pid("n3")
        os.kill(agent, signal.SIGKILL)

        def is_back():
            self.assertLessEqual(self.passing(), wanted)
            return self.cluster.pid("n3") != agent

        lab.until(is_back, "a new agent")
        self.cluster.call("POST", POLICIES.format(self.prefix + "z"), {
            "metadata": {"name": "later"}, "spec": spec("Ingress", {"from": [{"podSelector": labels(pod="b")}]})})
        self.expect(lambda client, server, port: allows(client, server, port) or client == "z/b")
        self.nft("n3", "delete " + self.tables("n3")[0])
        self.cluster.call("DELETE", POLICIES.format(self.prefix + "z") + "/later")
        self.expect(allows)


class DualStackVXLAN(TruthTable, lab.Case):
    flags = ("--nodes", "3", "--dual-stack", "--overlay", "vxlan", TRUSTED)
    own_host, families, share = True, (V4, V6), 3

    def test_with_policy_off_all_passes_and_the_policy_says_so(self):
        def ask(*words):
            return self.cluster.keelson(*words, "-n", self.prefix + "x", check=False).stdout

        self.enforce([("x", spec("Ingress"))])
        self.expect(lambda client, server, port: server != "x/a")
        self.assertIn("isolates 1 pod", ask("why", "netpol/p0"))
        self.cluster.up("--policy", "off")
        self.expect(lambda *_: True)
        lab.until(lambda: not any(map(self.tables, self.nodes)), "the tables to go")
        warning = "does not enforce this policy on n1, n2, n3"
        with self.within("x"):
            lab.until(lambda: any(warning in event["message"] for event in self.events("p0")), "the event")
        self.assertIn(warning, ask("why", "netpol/p0"))
        lab.until(lambda: "p0 would deny the connection, but n1 does not enforce network policies" in ask("net", "check", "b", "pod/a"),
                  "the check to say so")
        self.cluster.up("--policy", "on")
        self.expect(lambda client, server, port: server != "x/a")


class DualStackBridge(TruthTable, lab.Case):
    """CNI plugins put each node's pods on a bridge, whose packets the kernel at first does not filter."""

    own_host, families, share = True, (V4, V6), 6

    @classmethod
    def setUpClass(cls):
        lab.need("/usr/lib/cni/bridge", "containernetworking-plugins")
        folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (folder / "pods.conflist").write_text(json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "bridge", "isGateway": True, "hairpinMode": True, "capabilities": {"ipRanges": True},
            "ipam": {"type": "host-local", "dataDir": str(folder),
                     "routes": [{"dst": "0.0.0.0/0"}, {"dst": "::/0"}]}},
            {"type": "keelson", "mode": "arp-suppression", "dataDir": str(folder)}]}))
        cls.flags = ("--nodes", "3", "--dual-stack", f"--agent-flag=cni-conf-dir={folder}",
                     "--agent-flag=cni-bin-dir=/usr/lib/cni", TRUSTED)
        super().setUpClass()

    @classmethod
    def add_pods(cls):
        for node in cls.nodes.values():
            with node.entered():
                assert Path("/proc/sys/net/bridge").exists(), "a bridge needs this: modprobe br_netfilter"
                for name in "iptables", "ip6tables":
                    Path(f"/proc/sys/net/bridge/bridge-nf-call-{name}").write_text("0")
        super().add_pods()
        # The plugin never removes its bridge.
        cls.addClassCleanup(cls.nodes["n1"].ip, "link delete cni0")


@lab.slow(15)
class DualStackHostRoutes(TruthTable, lab.Case):
    flags = ("--nodes", "3", "--dual-stack", TRUSTED)
    own_host, families = True, (V4, V6)
