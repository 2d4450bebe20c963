"""The network that `keelson up` makes, keeps and does without, and what `keelson status` says."""

import json
import os
import re
import shutil
import signal
import socket
import tempfile
import unittest
from pathlib import Path

import isolation
import lab
import three_nodes
from places import HOST, Place

NODES = ("n1", "n2", "n3")
SERVER = "echo hello | tee /tmp/index.html; trap exit TERM; httpd -f -h /tmp & wait"
RELEASED = three_nodes.HERE.parents[3] / "Fixtures/released/cluster-1.tar.gz"


def network_of(pid):
    return os.readlink(f"/proc/{pid}/ns/net")


def wait_status(cluster, pattern):
    status = lambda: cluster.keelson("status", check=False).stdout
    lab.until(lambda: re.search(pattern, status()), lambda: f"{pattern} in\n{status()}")


def wait_port(place, address, port):
    def is_open():
        with place.socket(socket.SOCK_STREAM) as client:
            return client.connect_ex((address, port)) == 0
    lab.until(is_open, f"{address}:{port} from {place.address}")


def node(cluster, number):
    pin = "host" if number == 1 else f"n{number}"
    return Place(f"{cluster.folder}/run/{pin}.net", f"10.243.0.{number}")


class ThreeNodes(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in NODES:
            # The registry listens on the host's loopback.
            cls.create(lab.pod(name, SERVER, nodeName=name, main={"imagePullPolicy": "Always"},
                               metadata={"labels": {"node": name}}))
        cls.pods = [Place.of_pod(cls, name) for name in NODES]

    def test_each_node_has_a_network_and_the_first_has_the_hosts(self):
        networks = [{network_of(self.cluster.pid(name + role)) for role in ("", "-proxy", "-dns")}
                    for name in NODES]
        self.assertEqual(networks[0], {network_of("self")})
        self.assertEqual(([*map(len, networks)], len(set.union(*networks))), ([1, 1, 1], 3))
        self.assertEqual([Place.of_node(self.cluster, name).address for name in NODES],
                         ["10.243.0.1", "10.243.0.2", "10.243.0.3"])

    def test_the_name_server_has_its_service(self):
        path = "/api/v1/namespaces/kube-system/services/kube-dns"
        lab.until(lambda: self.cluster.ask("GET", path)[0] == 200, path)
        self.assertEqual(self.cluster.call("GET", path)["spec"]["clusterIP"], "10.96.0.10")

    def test_logs_and_exec_reach_every_node(self):
        for name in NODES:
            self.wait_log(name, "hello")
            self.assertEqual(self.kubectl("exec", name, "--", "hostname").stdout, f"{name}\n")

    def test_a_further_node_and_its_pods_leave_under_the_hosts_address(self):
        for client in (node(self.cluster, 2), self.pods[1]):
            self.assertEqual(client.reach(three_nodes.OUTSIDE), HOST.address)

    def test_a_node_port_of_the_host_leads_a_node_back_to_its_own_pod(self):
        self.kubectl("expose", "pod/n2", "--port=80", "--type=NodePort")
        port = self.get("n2", "services")["spec"]["ports"][0]["nodePort"]
        wait_port(node(self.cluster, 2), "10.243.0.1", port)

    def test_status_shows_nodes_ranges_and_back_end(self):
        wait_status(self.cluster, r"agent n3 .* at 10.243.0.3, containers in 10.244.2.0/24")
        wait_status(self.cluster, r"n1-proxy .* ready, (nftables|ipvs), .*drift")
        wait_status(self.cluster, r"nodes 10.243.0.0/24 .*pods 10.244.0.0/16, Services 10.96.0.0/16")

    def test_drift_is_repaired_and_told(self):
        third = node(self.cluster, 3)
        route = lab.until(lambda: third.ip("route show 10.244.1.0/24"), "the route to n2")
        third.ip("route delete 10.244.1.0/24")
        wait_status(self.cluster, r"n3-proxy .* drift repaired")
        lab.until(lambda: third.ip("route show 10.244.1.0/24") == route, "the route to return")
        path = "/api/v1/events?fieldSelector=reason=DriftRepaired,involvedObject.name=n3"
        lab.until(lambda: self.cluster.call("GET", path)["items"], "the event")

    def test_addresses_change_only_after_down(self):
        for flag in ("--node-cidr=10.1.0.0/24", "--cluster-cidr=10.1.0.0/16"):
            self.assertIn("'keelson down' first", self.cluster.keelson("up", flag, check=False).stderr)

    def test_a_second_cluster_starts_without_and_leaves_the_first_alone(self):
        with lab.Cluster("--nodes", "2") as second:
            said = second.up().stdout
            self.assertRegex(said, "network +none .Services and DNS are disabled.: another cluster")
            self.assertRegex(said, "agent n2 .* containers in 10.245.1.0/24")
            self.assertEqual(network_of(second.pid("n2")), network_of("self"))
        socket.create_connection(("10.96.0.1", 443), lab.DEADLINE_SECONDS).close()


class EmptyHost(unittest.TestCase):
    def setUp(self):
        self.enterContext(lab.another_host())

    @lab.slow(25)
    def test_a_released_folder_gets_the_network_and_keeps_its_nodes(self):
        cluster = lab.Cluster("--nodes", "2")
        shutil.unpack_archive(RELEASED, cluster.folder)
        before = isolation.network_inventory()
        with cluster:
            self.assertRegex(cluster.up().stdout, "network +none .* requires --runtime containers")
            self.assertEqual(isolation.network_inventory(), before)
            cluster.up("--runtime", "containers", "--nodes", "3")
            self.assertEqual([network_of(cluster.pid(name)) == network_of("self") for name in NODES],
                             [True, True, False])
            wait_port(node(cluster, 3), "10.96.0.1", 443)
            with socket.create_connection(("10.243.0.1", cluster.port)) as plain:
                cluster.tls.wrap_socket(plain, server_hostname="10.243.0.1").close()

    @lab.slow(25)
    def test_all_is_made_again_after_a_reboot_as_the_folder_remembers_it(self):
        resolver = Path(lab.SCRATCH, "loopback-resolv.conf")
        resolver.write_text("nameserver 127.0.0.53\n")
        cluster = lab.Cluster()
        earlier = set(Path("/run").glob("keelson-filter-*"))
        with isolation.another_network():
            cluster.up("--nodes=2", "--node-cidr=10.7.0.0/24", "--overlay=vxlan",
                       "--proxy-mode=nftables", f"--agent-flag=resolv-conf={resolver}")
            self.cut_power(cluster)
        # A reboot empties /run.
        for path in set(Path("/run").glob("keelson-filter-*")) - earlier:
            shutil.rmtree(path)
        with cluster:
            second = node(cluster, 2)
            self.assertEqual(second.ip("route show default")[0]["gateway"], "10.7.0.1")
            self.assertEqual(len(second.ip("link show keelson-vxlan")), 1)
            wait_port(second, "10.96.0.1", 443)
            self.expect_question_on_the_hosts_loopback(second)
            lab.run("ip", "link", "delete", "keelson0")
            wait_status(cluster, "the network bridge is missing")
            cluster.up()
            wait_port(second, "10.96.0.1", 443)

    def cut_power(self, cluster):
        run = Path(cluster.folder, "run")
        for path in (run / "supervise.lock", *run.glob("*.pid")):
            os.kill(int(path.read_text().split()[0]), signal.SIGKILL)
        lab.until(lambda: cluster.folder not in str(isolation.processes()), "the processes to end")
        lab.run("umount", "--lazy", *map(str, run.glob("*.net")))

    def expect_question_on_the_hosts_loopback(self, place):
        name = b"\x07example\x04test\0"
        with socket.socket(type=socket.SOCK_DGRAM) as upstream:
            upstream.bind(("127.0.0.53", 53))
            upstream.settimeout(lab.DEADLINE_SECONDS)
            with place.socket(socket.SOCK_DGRAM) as client:
                header = bytes.fromhex("0001 0100 0001 0000 0000 0000")
                client.sendto(header + name + b"\0\1\0\1", ("10.96.0.10", 53))
                self.assertIn(name, upstream.recv(512).lower())

    def test_ranges_must_not_overlap(self):
        lab.run("ip", "address", "add", "10.243.0.9/24", "dev", "lo")
        self.addCleanup(lab.run, "ip", "address", "delete", "10.243.0.9/24", "dev", "lo")
        cluster = lab.Cluster("--nodes", "0")
        for flag, text in {"--node-cidr=10.243.0.0/24": "overlaps the host's network 10.243.0.",
                           "--node-cidr=10.244.9.0/24": "pod range .* overlaps the node range",
                           "--cluster-cidr=10.96.0.0/12": "overlaps the service range"}.items():
            self.assertRegex(cluster.keelson("up", flag, check=False).stderr, text)
        self.assertIn("overlaps the host's network", cluster.keelson("up", check=False).stderr)
        with lab.Cluster("--nodes", "0", "--node-cidr=10.242.0.0/24") as moved:
            self.assertRegex(moved.up().stdout, "network +nodes 10.242.0.0/24")

    def test_without_root_it_says_so_and_runs_no_image_on_the_host(self):
        folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        os.chown(folder, 65534, 65534)
        program = shutil.copy(lab.KEELSON, folder)
        keelson = lambda *words, **options: lab.run(program, *words, "--dir", f"{folder}/cluster",
                                                    user=65534, group=65534, cwd=folder, **options)
        self.addCleanup(keelson, "down", "--purge")
        self.assertRegex(keelson("up", "--members=1", "--nodes=2").stdout,
                         "network +none .* requires root")
        for name, image in ("named", "busybox"), ("plain", "none"):
            pod = lab.pod(name, f"touch {folder}/{name}", image=image, restartPolicy="Never")
            keelson("apply", "-f", "-", input=json.dumps(pod))
        lab.until(lambda: os.path.exists(f"{folder}/plain"), "the host process")
        lab.until(lambda: "only root can run containers" in keelson("get", "pod", "named", "-o", "json").stdout, "the reason")
        self.assertFalse(os.path.exists(f"{folder}/named"))
        keelson("up", "--runtime=process")
        lab.until(lambda: os.path.exists(f"{folder}/named"), "the command that the user has allowed")
        self.assertRegex(keelson("up").stdout, "runtime +process")
