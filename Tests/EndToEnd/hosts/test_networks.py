"""Networks as people have them: a cloud, 1:1 NAT, a VPN, a network manager, and a company's own DNS."""

import json
import subprocess

import lab
import shop
from machines import OWN_ADDRESS
from test_status import StatusCase

# A cloud's network delivers only the addresses of its virtual machines.
CLOUD = ("nft 'table ip cloud { chain c { type filter hook prerouting priority -400; iifname eth0 ip saddr 10.244.0.0/16 drop;"
         " iifname eth0 ip daddr 10.244.0.0/16 drop; }; }'")
LARGE = "head -c 100000 /dev/zero > /tmp/index.html; trap exit TERM; httpd -h /tmp; sleep 9999 & wait"


class Networks(StatusCase):
    def fetch(self, control, pod, address):
        return control.kubectl("exec", pod, "--", "sh", "-c", f"timeout 2 wget -qO- {address} | wc -c", check=False).strip()

    @lab.slow(70)
    def test_join_names_a_cloud_and_one_command_changes_the_overlay(self):
        first, second = self.machines("c1", "n1")
        for host in first, second:
            host.run(CLOUD)
        first.run("keelson init")
        error = second.fails(first.run("keelson token create"))
        self.assertRegex(error, "(?s)cannot connect to a pod on c1, although that host responds.*settings set --overlay vxlan")
        self.assertRegex(first.fails("keelson doctor >&2"), "FAIL +pod network +.*cannot connect to a pod on n1")
        finding = lab.until(lambda: self.status(first)["findings"], "a finding", 90)[0]
        self.assertEqual(finding["id"], "PodNetworkDown")
        pods = {name: shop.serve(first, name, LARGE, host) for name, host in {"a": first, "b": second}.items()}
        containers = first.kubectl("get", "pods", "-ojsonpath={..containerID}")
        self.assertIn("PodNetworkDown", first.run("keelson why service/a"))

        self.follow(first, finding, "keelson settings set")
        lab.until(lambda: self.fetch(first, "a", pods["b"]) == self.fetch(first, "b", pods["a"]) == "100000", second.logs)
        self.assertEqual(first.kubectl("exec", "b", "--", "cat", "/sys/class/net/eth0/mtu"), "1450\n")
        self.assertEqual(first.kubectl("get", "pods", "-ojsonpath={..containerID}"), containers)
        self.await_findings(first)

        second.run("nft add rule ip cloud c udp dport 8472 drop")
        self.assertIn("allow UDP port 8472", first.fails("keelson doctor >&2"))
        for host in first, second:
            host.run("nft delete table ip cloud")
        self.assertIn("is negative", second.fails("keelson down --grace-period=-1s"))
        second.run("keelson down")
        self.assertEqual([found["id"] for found in self.status(first)["findings"]], ["HostStopped"])
        first.run("keelson settings unset overlay")
        second.run("keelson up")
        lab.until(lambda: self.fetch(first, "a", "b") == "100000", second.logs)
        self.assertNotIn("keelson-vxlan", second.run("ip link"))

    @lab.slow(20)
    def test_only_the_hosts_of_the_cluster_and_trusted_networks_reach_pods(self):
        control, node, neighbor = self.machines("c1", "n1", "other")
        node.run("echo 0 > /proc/sys/net/ipv4/ip_forward")
        control.run("keelson init --roles store,control-plane")
        node.join(control)
        address = shop.serve(control, "a", LARGE, node)
        neighbor.run(f"ip route add 10.244.0.0/16 via {node.address}")

        def reaches(host):
            return lab.run("nsenter", f"--target={host.pid}", "--net", "curl", "-sm2", address, check=False).returncode == 0
        lab.until(lambda: reaches(control), node.logs)
        self.assertFalse(reaches(neighbor))
        control.run(f"keelson settings set --trusted-cidr {neighbor.address}/32")
        lab.until(lambda: reaches(neighbor), node.logs)
        node.run("keelson down")
        self.assertEqual(node.run("cat /proc/sys/net/ipv4/ip_forward; nft list tables"), "0\n")

    def test_up_changes_the_overlay_of_a_running_single_host_cluster(self):
        (host,) = self.machines("m1")
        host.run("keelson up --members 1 --nodes 2")
        self.assertIn("a test pod reached another pod", host.run("keelson up --overlay vxlan"))
        self.assertIn("dev keelson-vxlan", host.run("ip route get 10.244.1.9"))

    def test_a_host_behind_nat_announces_its_public_address(self):
        first, second = self.machines("c1", "n1")
        self.assertIn("--external-address", first.fails("keelson init --address 203.0.113.1"))
        first.run("keelson init --external-address 203.0.113.1")
        join = first.run("keelson token create").strip()
        for taken in first.address, "203.0.113.1":
            self.assertIn("the host c1 has that address", second.fails(f"{join} --external-address {taken}"))
        second.run(f"{join} --external-address 203.0.113.2")
        self.assertIn("the host c1 has that address", second.fails(f"keelson up --external-address {first.address}"))
        self.assertNotEqual(*((second.disk / f"pki/{name}/n1.key").read_text() for name in ("dns", "nodes")))

        def addresses():
            return first.kubectl("get", "nodes", "-ojsonpath={..addresses[?(@.type=='ExternalIP')].address}")
        lab.until(lambda: addresses() == "203.0.113.1 203.0.113.2", addresses)
        first.kubectl("--tls-server-name=203.0.113.1", "get", "nodes")
        second.run("keelson up --external-address none")
        lab.until(lambda: addresses() == "203.0.113.1", addresses)

    @lab.slow(20)
    def test_pods_reach_each_other_beside_a_vpn(self):
        (host,) = self.machines("m1")
        # These are the rules of a Tailscale exit node.
        host.run("ip route add default via 10.50.0.253 table 52; ip rule add pref 5270 lookup 52"
                 "; for net in 10.50.0.0/24 10.243.0.0/24; do ip route add throw $net table 52; done")
        # The command fails unless its test pods reach each other, the DNS server and the API.
        host.run("keelson up --members 1")
        self.assertIn("a test pod reached another pod", host.run("keelson doctor", check=False))

    def test_pods_resolve_a_stub_domain(self):
        (host,) = self.machines("m1")
        server = self.enterContext(subprocess.Popen(
            [lab.need("pebble-challtestsrv", "pebble"), "-defaultIPv4=192.0.2.7", "-defaultIPv6=", "-http01=", "-https01=",
             "-tlsalpn01=", f"-dns01={OWN_ADDRESS}:5353", "-management=127.0.0.1:8055"], stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        self.assertIn("expected DOMAIN=ADDRESS", host.fails("keelson up --dns-stub-domain corp.test"))
        host.run(f"keelson up --members 1 --dns-stub-domain corp.test={OWN_ADDRESS}:5353")
        shop.apply(host, lab.pod("a", LARGE))
        host.kubectl("wait", "--for=condition=Ready", "pod/a")

        def resolve(name):
            return host.kubectl("exec", "a", "--", "nslookup", "-type=a", name, check=False)
        self.assertIn("192.0.2.7", resolve("db.Corp.test."))
        self.assertNotIn("192.0.2.7", resolve("db.notcorp.test."))

    @lab.slow(20)
    def test_a_pod_gets_back_what_a_network_manager_has_deleted(self):
        (host,) = self.machines("c1")
        host.run("keelson init")
        pods = [shop.serve(host, name, LARGE, host) for name in "ab"]
        link = json.loads(host.run(f"ip -json route get {pods[0]}"))[0]["dev"]
        host.run(f"ip route del {pods[0]}; ip address flush dev {link}; ip link set {link} down")
        lab.until(lambda: self.fetch(host, "b", pods[0]) == "100000", host.logs)
        host.run(f"ip link delete {link}")
        self.assertIn(f"{pods[0]} is unreachable", self.await_findings(host, "PodNetworkDown c1")[0]["message"])
