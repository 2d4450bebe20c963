"""Clusters whose hosts have one role each, one CA, static pods, or a long rest behind them."""

import concurrent.futures
import glob
from pathlib import Path

import lab
import machines
from machines import Machine


class Apart(machines.Case):
    def setUp(self):
        self.first, self.store, self.node = self.hosts = [
            self.enterContext(Machine(name, number)) for number, name in enumerate(["first", "store", "node"], 1)]

    def start_all(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: host.run("keelson up"), self.hosts))

    @lab.slow(12)
    def test_a_store_on_three_hosts_takes_one_command_on_each(self):
        output = self.first.run("keelson init --roles store")
        self.assertIn("also has the role control-plane", output)
        for host in self.store, self.node:
            host.run(output.splitlines()[-1])
        lab.until(lambda: "3 members" in self.first.run("keelson status || true"), self.first.logs)
        lab.until(self.first.is_sound, self.first.logs)
        self.assertEqual([list(host.disk.glob("nodes/*")) for host in self.hosts], [[], [], []])
        self.first.power_off()
        lab.until(lambda: "OK" in self.store.run("keelson store put key value || true"), self.store.logs)
        self.assertEqual(self.node.run("keelson store get key"), "key\nvalue\n")

    @lab.slow(8)
    def test_a_joining_host_inherits_agent_flags_except_labels_and_taints(self):
        self.first.run("keelson init --runtime process --agent-flag max-pods=20 --agent-flag kube-reserved=cpu=100m"
                       " --agent-flag node-labels=first=yes --agent-flag register-with-taints=first:NoSchedule")
        self.node.run(self.first.run("keelson token create").strip() + " --agent-flag max-pods=30")
        self.await_ready(self.first, [self.first, self.node])
        fields = "{.status.capacity.pods} {.metadata.labels.first} {.spec.taints[?(@.key=='first')].effect}"
        for name, expected in {"first": ["20", "yes", "NoSchedule"], "node": ["30"]}.items():
            self.assertEqual(self.first.kubectl("get", "node", name, f"-ojsonpath={fields}").split(), expected)
        self.assertRegex(self.first.kubectl("get", "node", "node", "-ojsonpath={.status.allocatable.cpu}"), "900m$")

    @lab.slow(20)
    def test_a_cluster_that_was_off_for_two_years_comes_back_without_the_node_that_was_deleted(self):
        lab.need("faketime", "faketime")
        gone = self.enterContext(Machine("gone", 4))
        for host in *self.hosts, gone:
            host.run("cat > /faketime.so", text=False,
                     input=Path(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]).read_bytes())
            host.environment = {"LD_PRELOAD": "/faketime.so", "FAKETIME": "-2y"}
        self.first.run("keelson init --roles store,control-plane --runtime process; keelson store put kept value")
        for host, roles in (self.store, "store"), (self.node, "node"), (gone, "node"):
            host.join(self.first, roles)
        lab.until(lambda: "gone" in self.first.run("keelson get nodes"), "the Node")
        gone.run("keelson down")
        self.first.run("keelson store del /nodes/gone/heartbeat; keelson delete node gone")
        for host in *self.hosts, gone:
            host.power_off()
            host.environment = {}
            host.power_on()
            self.assertIn("ended", host.run("keelson certs || true"))
        # With two members the store has no majority before the second has a certificate again.
        self.start_all()
        self.await_ready(self.first, [self.node])
        self.assertEqual(self.store.run("keelson certs > /dev/null; keelson store get kept"), "kept\nvalue\n")
        self.assertIn("the Node gone was deleted", gone.fails("keelson certs renew"))
        pki = gone.disk / "pki"
        self.assertIn("unexpired host certificate", lab.run(
            "curl", "--data", "{}", "--cacert", f"{pki}/node-ca.crt", "--cert", f"{pki}/hosts/client.crt",
            "--key", f"{pki}/hosts/client.key", f"https://{self.first.address}:6444/v1/leave").stdout)

    @lab.slow(20)
    def test_one_authority_and_static_pods_serve_several_hosts(self):
        self.first.run("keelson init --pki simple --static-pods --overlay vxlan")
        self.assertIn("add the node role to --roles", self.store.fails(self.first.run("keelson token create --roles control-plane")))
        api_server = (self.first.disk / "run/apiserver-1.pid").read_text()
        self.store.join(self.first, "store")
        self.node.join(self.first)
        self.assertEqual([path.name for path in self.node.disk.glob("pki/*.crt")], ["ca.crt"])
        lab.until(self.first.is_sound, self.first.logs)
        self.first.kubectl("run", "hello", "--image=busybox", "--restart=Never",
                           '--overrides={"spec": {"nodeName": "node"}}', "--", "echo", "hello")
        lab.until(lambda: self.first.kubectl("logs", "hello", check=False) == "hello\n", "the pod's log")
        self.assertIn("last host with the role control-plane", self.first.fails("keelson reset"))
        self.assertIn("keelson reset", self.node.fails("keelson down --purge"))
        self.assertIn("cannot be used on an individual host", self.node.fails("keelson up --nodes 2"))
        self.assertEqual((self.first.disk / "run/apiserver-1.pid").read_text(), api_server)

        self.first.run("keelson up --tls-san lb.test")
        self.first.kubectl("--tls-server-name=lb.test", "get", "nodes")

    @lab.slow(30)
    def test_a_survivor_goes_on_alone_when_the_majority_is_lost(self):
        self.first.run("keelson init --runtime process; keelson store put kept value")
        self.store.join(self.first, "store")
        self.store.power_off()
        self.assertIn("a majority of the store members must be running", self.first.fails("keelson hosts"))
        self.first.run("keelson down; keelson up --force-new-cluster; keelson hosts remove store")
        self.node.join(self.first, "all")
        self.first.run("keelson down; keelson up")
        self.assertEqual(self.node.run("keelson store get kept"), "kept\nvalue\n")
        self.assertEqual(self.first.run("keelson store member list").count("started"), 2)
