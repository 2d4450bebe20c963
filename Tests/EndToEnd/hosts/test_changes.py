"""Hosts that change their address or roles, and a single-host cluster that others join."""

import json

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"


class Case(machines.Case):
    def machines(self, *names):
        return [self.enterContext(Machine(name, number)) for number, name in enumerate(names, 1)]

    def start_server(self, control, node):
        """Starts a pod that appends a line to a file in a PVC, and serves the file."""
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": node},
                 "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}
        pod = lab.pod(node, "echo start >> /data/index.html; exec httpd -f -h /data",
                      main={"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
                      nodeSelector={"kubernetes.io/hostname": node}, terminationGracePeriodSeconds=0,
                      volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": node}}])
        control.run("keelson apply -f -", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": [claim, pod]}))
        self.await_starts(control, node, 1)

    def await_starts(self, client, pod, count):
        """Waits until the host `client` reaches the pod, and the pod's volume records that many starts."""
        def page():
            address = json.loads(client.run(f"keelson get pod {pod} -o json || echo {{}}")).get("status", {}).get("podIP", "")
            # The machine itself may have no curl.
            return lab.run("nsenter", f"--target={client.pid}", "--net", "curl", "-sm1", address, check=False).stdout

        lab.until(lambda: page() == "start\n" * count, client.logs)

    def reboot(self, host, address):
        host.power_off()
        host.address = address
        host.power_on()

    def await_sound(self, *hosts):
        for host in hosts:
            lab.until(host.is_sound, host.logs)

    def members(self, control):
        members = json.loads(control.run("keelson store member list -w json"))["members"]
        return {member["name"]: member["peerURLs"] for member in members}


class Address(Case):
    @lab.slow(60)
    def test_a_worker_and_one_of_three_control_hosts(self):
        first, second, third, node = self.machines("c1", "c2", "c3", "n1")
        first.run("keelson init --overlay vxlan")
        for host, roles in (second, "all"), (third, "all"), (node, "node"):
            host.join(first, roles)
        for name in "n1", "c3":
            self.start_server(first, name)

        self.reboot(node, "10.50.0.14")
        self.assertRegex(node.fails("keelson up"), "no longer has its address 10.50.0.4\n.*'keelson up --address 10.50.0.14'")
        self.assertIn("does not have the address", node.fails("keelson up --address 10.50.0.15"))
        node.run("keelson up --address 10.50.0.14")
        self.await_starts(first, "n1", 2)

        self.reboot(third, "10.50.0.13")
        third.run("keelson up --address 10.50.0.13")
        self.assertEqual(self.members(first)["c3-store"], ["https://10.50.0.13:2380"])
        self.await_starts(first, "c3", 2)
        self.await_starts(third, "n1", 2)
        lab.until(lambda: "10.50.0.13" in (node.disk / "servers.json").read_text(), node.logs)
        self.await_sound(first, second, third, node)
        # The moved member is now needed for a quorum.
        first.power_off()
        lab.until(lambda: third.kubectl("exec", "n1", "--", "cat", "/data/index.html", check=False), third.logs)

        # The node's own history does not know of c1, so only the control plane host can refuse.
        node.run(f"keelson down; rm {DIRECTORY}/pki/host-history.json; sed -i s/10.50.0.1\\\"/10.50.0.99\\\"/ {DIRECTORY}/servers.json")
        self.reboot(node, "10.50.0.1")
        self.assertIn("already used by the host c1", node.fails("keelson up --address 10.50.0.1"))
        self.assertRegex(second.run("keelson hosts"), r"n1 +10\.50\.0\.14 ")

    @lab.slow(40)
    def test_the_only_control_host_and_a_restore_of_the_old_addresses(self):
        control, node = self.machines("c1", "n1")
        control.run("keelson init")
        node.join(control)
        self.start_server(control, "n1")
        control.run("keelson store snapshot save /backup.db")
        self.reboot(control, "10.50.0.11")
        self.assertIn("keelson up --server 10.50.0.11", control.run("keelson up --address 10.50.0.11"))
        node.run("keelson up --server 10.50.0.11")
        self.assertEqual(self.members(control), {"c1-store": ["https://10.50.0.11:2380"]})
        self.await_ready(control, [control, node])
        self.await_starts(control, "n1", 1)

        # Pods keep running if the address changes while the host runs.
        node.run("ip address del 10.50.0.2/24 dev eth0; ip address add 10.50.0.12/24 dev eth0; keelson up --address 10.50.0.12")
        self.await_starts(control, "n1", 1)

        control.run(f"keelson down; keelson store snapshot restore /backup.db --in-place --data-dir {DIRECTORY}/store/c1-store"
                    "; keelson up")
        lab.until(lambda: {"10.50.0.11", "10.50.0.12"} <= set(control.run("keelson hosts").split()), node.logs)
        self.await_starts(control, "n1", 1)


class Roles(Case):
    @lab.slow(60)
    def test_promotion_and_demotion_keep_pods_and_volumes(self):
        first, second, third = self.machines("c1", "h2", "h3")
        first.run("keelson init")
        for host in second, third:
            host.join(first)
        self.start_server(first, "h2")
        self.assertIn("no other host has it", first.fails("keelson up --roles control-plane,node"))
        self.assertIn("requires a join token", second.fails("keelson up --roles all"))
        weak, strong = (first.run(f"keelson token create --roles {roles}").split()[3] for roles in ("node", "all"))
        self.assertIn("allows only the roles node", second.fails(f"keelson up --roles all --token {weak}"))
        self.assertEqual(list(second.disk.glob("pki/*.key")), [])

        for host in second, third:
            host.run(f"keelson up --roles all --token {strong}")
        self.assertEqual(sorted(self.members(first)), ["c1-store", "h2-store", "h3-store"])
        self.assertEqual(second.kubectl("get", "nodes").count("control-plane"), 3)
        self.await_starts(third, "h2", 1)
        self.assertIn("default/h2", second.fails("keelson up --roles store,control-plane"))

        third.run("keelson down")
        lab.until(lambda: "unhealthy" in first.run("keelson store endpoint health --cluster 2>&1 || true"), "the lost member")
        self.assertIn("cannot change the store member of h2", second.fails("keelson up --roles node"))
        third.run("keelson up")

        first.run("keelson up --roles store,control-plane")
        self.assertEqual(second.kubectl("get", "nodes", "-oname").split(), ["node/h2", "node/h3"])
        self.assertEqual([line for line in first.traces() if "table" in line and "keelson" in line], [])
        second.run("keelson up --roles node")
        self.assertEqual(sorted(self.members(first)), ["c1-store", "h3-store"])
        self.assertEqual([*second.disk.glob("pki/*.key"), *second.disk.glob("pki/clients/*"), *second.disk.glob("store/*")], [])
        self.assertEqual(first.kubectl("get", "nodes").count("control-plane"), 1)
        self.await_starts(first, "h2", 1)
        first.run("keelson up --roles all")
        self.await_ready(first, [first, second, third])
        self.await_sound(first, second, third)


class Conversion(Case):
    @lab.slow(45)
    def test_a_single_host_cluster_grows(self):
        first, second = self.machines("first", "second")
        first.run("keelson up --nodes 2; keelson store put greeting hello")
        for name in "n1", "n2":
            self.start_server(first, name)
        authority = (first.disk / "pki/api-ca.crt").read_text()
        self.assertIn("keelson init --convert", first.fails("keelson init"))
        self.assertIn("n2 has the volumes of the PVCs default/n2", first.fails("keelson init --convert"))
        self.assertIn("must keep the name of the Node n1", first.fails("keelson init --convert --name first"))
        self.assertTrue(first.is_sound())
        first.run("keelson delete pod n2; keelson delete pvc n2")
        lab.until(lambda: "default/n2" not in first.run("keelson get pv"), first.logs)

        # This attempt fails after it has copied the store, and the old cluster starts again.
        first.fails(f"mkdir {DIRECTORY}/cluster.json.new; keelson init --convert")
        first.run(f"rmdir {DIRECTORY}/cluster.json.new; keelson up; keelson store put greeting again")
        self.await_starts(first, "n1", 2)

        first.run("keelson init --convert")
        second.join(first, "all")
        self.await_starts(second, "n1", 3)
        self.assertEqual(second.run("keelson store get greeting --print-value-only"), "again\n")
        self.assertEqual((second.disk / "pki/api-ca.crt").read_text(), authority)
        self.assertEqual(second.kubectl("get", "nodes", "-oname").split(), ["node/n1", "node/second"])
        self.assertEqual([path.name for path in first.disk.glob("store/*")], ["n1-store"])
        self.await_sound(first, second)
