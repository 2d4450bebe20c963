"""Hosts that move to another subnet, lose their cluster directory, or change while another is down."""

import contextlib
import json

import lab
import machines
from machines import API_ADDRESS
from test_backups import DIRECTORY, Case, findings, write

ROUTER = "10.60.0.254"
AT_BOOT = "keelson up --pid-file /run/keelson.pid"


@contextlib.contextmanager
def second_subnet():
    """Routes between the machines' subnet and 10.60.0.0/24. Like a real router, it does not forward pod addresses."""
    lab.run("ip", "address", "add", f"{ROUTER}/24", "dev", "switch")
    lab.run("sysctl", "net.ipv4.ip_forward=1", "net.ipv4.conf.all.send_redirects=0", "net.ipv4.conf.switch.send_redirects=0")
    try:
        yield
    finally:
        lab.run("ip", "address", "delete", f"{ROUTER}/24", "dev", "switch")


def renumber(host):
    host.address = f"10.60.0.{host.number}"
    host.run(f"ip address flush eth0; ip address add {host.address}/24 dev eth0; ip route add default via {ROUTER}")


class Addresses(Case):
    @lab.slow(90)
    def test_all_hosts_move_to_another_subnet(self):
        c1, c2, c3, n1 = hosts = self.machines("c1", "c2", "c3", "n1")
        c1.run(f"keelson init --api-address {API_ADDRESS}")
        for host, roles in (c2, "all"), (c3, "all"), (n1, "node"):
            host.join(c1, roles)
        c1.kubectl("create", "configmap", "kept")
        self.enterContext(second_subnet())
        for host in reversed(hosts):
            host.run("keelson down")
            renumber(host)
        self.assertIn("verified", c2.run("keelson backup /backup.tar --plaintext"))
        force = f"keelson up --address {c1.address} --force-new-cluster"
        self.assertIn("--api-address", c1.fails(force))
        self.assertIn("already in use", c1.fails(f"{force} --api-address {n1.address}"))
        c1.run(f"{force} --api-address 10.60.0.100")
        for host in c2, c3, n1:
            host.run(f"keelson up --address {host.address} --server {c1.address}")
        self.await_ready(c3, hosts)
        lab.until(lambda: not findings(c2), lambda: c2.run("keelson status || true"))
        c1.power_off()
        self.assertIn("https://10.60.0.100:6443", (c3.disk / "kubeconfig").read_text())
        lab.until(lambda: c3.kubectl("get", "configmap", "kept", "--request-timeout=2s", check=False), c3.logs)

    @lab.slow(40)
    def test_the_virtual_ip_of_a_running_cluster_changes(self):
        c1, c2 = self.machines("c1", "c2")
        c1.run(f"keelson init --api-address {API_ADDRESS}")
        c2.join(c1, "control-plane,node")
        c1.kubectl("create", "-f-", input=json.dumps(lab.pod("idle")))
        c1.kubectl("wait", "--for=condition=Ready", "pod/idle")
        self.assertIn("must be an unused address", c1.fails("keelson up --api-address 10.50.0.255"))
        c1.run("keelson up --api-address 10.50.0.101")
        c2.run(f"keelson up --server {c1.address}")
        lab.until(lambda: c2.kubectl("get", "endpoints", "kubernetes", "-ojsonpath={..ip}", check=False) == "10.50.0.101", c2.logs)
        self.assertNotIn(f"{API_ADDRESS}/", c1.run("ip address") + c2.run("ip address"))
        self.assertEqual(c2.kubectl("get", "pod", "idle", "-ojsonpath={..restartCount}"), "0")
        lab.until(lambda: not findings(c2), lambda: c2.run("keelson status || true"))


class Boot(Case):
    @lab.slow(30)
    def test_a_former_member_creates_no_cluster(self):
        control, node = self.machines("c1", "n1")
        control.run("keelson init --runtime process")
        node.join(control)
        node.run("keelson reset")
        self.assertIn("does not create a new one", node.fails(AT_BOOT))
        node.join(control)
        node.run(f"{AT_BOOT}; keelson down; mount -t tmpfs empty {DIRECTORY}")
        self.assertIn("mount the disk", node.fails(AT_BOOT))
        self.assertEqual(node.run(f"ls {DIRECTORY}"), "")

    @lab.slow(20)
    def test_a_new_host_creates_a_cluster_only_on_its_own_disk(self):
        host, = self.machines("m1")
        host.run("mkdir /data; echo 'LABEL=data /data ext4 nofail' > /etc/fstab")
        self.assertIn("/data is in /etc/fstab", host.fails(f"{AT_BOOT} --dir /data/keelson"))
        host.run(f"{AT_BOOT} --members 1; keelson down --purge; {AT_BOOT} --members 1")

    @lab.slow(40)
    def test_a_host_with_an_old_server_list_is_not_taken_for_a_replaced_one(self):
        c1, c2, c3 = self.machines("c1", "c2", "c3")
        c1.run(f"keelson init --runtime process --api-address {API_ADDRESS}")
        servers = (c1.disk / "servers.json").read_bytes()
        for host in c2, c3:
            host.join(c1, "all")
        c1.power_off()
        (c1.disk / "servers.json").write_bytes(servers)
        lab.until(lambda: c2.kubectl("get", "--raw=/readyz", "--request-timeout=2s", check=False), c2.logs)
        c1.power_on()
        c1.run(AT_BOOT)


class FailedHost(Case):
    @lab.slow(60)
    def test_no_member_is_added_and_the_host_can_be_removed_at_once(self):
        c1, c2, c3, n1 = self.machines("c1", "c2", "c3", "n1")
        c1.run("keelson init --runtime process")
        for host, roles in (c2, "all"), (c3, "all"), (n1, "node"):
            host.join(c1, roles)
        token = c1.run("keelson token create --roles all").split()[3]
        self.assertIn("sent a heartbeat", c1.fails("keelson hosts remove n1"))
        c3.power_off()
        self.assertIn("c3-store is down", n1.fails(f"keelson up --roles all --token {token}"))
        self.assertTrue(n1.is_sound())
        self.assertNotIn("store", self.hosts(c1)["n1"])
        c2.power_off()
        c1.run("keelson down; keelson up --force-new-cluster; keelson hosts remove c2")

    @lab.slow(50)
    def test_up_names_a_clock_that_is_decades_behind(self):
        control, node = self.machines("c1", "n1")
        control.run("keelson init --runtime process")
        node.join(control)
        node.run("keelson down")
        # At full size, the machine's root lacks the library.
        write(node, "/faketime.so", machines.faketime_library().read_bytes())
        self.assertIn("correct the clock", node.fails("LD_PRELOAD=/faketime.so FAKETIME=-50y keelson up"))
