"""A node and its data through a reset, a restore, a full disk and a second join under its name."""

import configparser
import json
import shutil

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"
PACKAGE = machines.HERE.parents[2] / "Fixtures/package"


class Recovery(machines.Case):
    def setUp(self):
        self.control = self.enterContext(Machine("c1", 1))
        self.node = self.enterContext(Machine("n1", 2))
        self.control.run("keelson init --roles store,control-plane")

    def create(self, kind, name, spec):
        self.control.kubectl("create", "-f-", input=json.dumps(
            {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec}))

    def create_claim(self, **spec):
        self.create("PersistentVolumeClaim", "data", {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}, **spec})

    def start_pod(self, name):
        """Starts a pod that appends its name to a file in the claim, and prints the file."""
        self.create("Pod", name, lab.pod(
            name, f"echo {name} >> /data/file; cat /data/file; exec sleep 3600",
            main={"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
            nodeSelector={"kubernetes.io/hostname": "n1"},
            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])["spec"])

    def output(self, pod):
        return lab.until(lambda: self.control.kubectl("logs", pod, check=False), self.node.logs).split()

    def join_and_write(self):
        self.node.join(self.control)
        self.create_claim()
        self.start_pod("first")
        self.assertEqual(self.output("first"), ["first"])

    def restore(self):
        self.control.run("keelson down; keelson store snapshot restore /backup.db --in-place"
                         f" --data-dir {DIRECTORY}/store/c1-store; keelson up")

    def hosts(self):
        return self.control.run("keelson store get /cluster/hosts/ --prefix --keys-only").replace("/cluster/hosts/", "").split()

    @lab.slow(25)
    def test_a_token_replaces_a_node_only_if_it_was_created_for_that(self):
        join = self.control.run("keelson token create").strip()
        self.node.run(f"{join}; keelson down; rm -r {DIRECTORY}/*")
        self.assertIn("the host n1 has already joined", self.node.fails(join))
        replace = self.control.run("keelson token create --replace n1").strip()
        self.node.run(f"{replace}; keelson down; rm -r {DIRECTORY}/*")
        self.assertIn("the host n1 has already joined", self.node.fails(replace))
        self.create("Node", "prepared", {})
        other = self.enterContext(Machine("prepared", 3))
        self.assertIn("the Node prepared already exists", other.fails(join))
        # This join fails after the cluster has admitted the host.
        other.fails(f"mkdir {DIRECTORY}/cluster.json.new; {join} --name n2")
        self.assertIn("n2", self.hosts())
        other.run(f"rmdir {DIRECTORY}/cluster.json.new; {join} --name n2")

    @lab.slow(20)
    def test_removing_a_host_names_the_volumes_on_it(self):
        self.join_and_write()
        self.node.power_off()
        self.assertIn("only n1 has the volumes of the PVCs default/data.", self.control.run("keelson hosts remove n1 --force 2>&1"))
        self.assertIn('no host named "n1"', self.control.run("keelson token create --replace n1 2>&1"))

    @lab.slow(40)
    def test_reset_keeps_volumes_unless_it_purges(self):
        self.join_and_write()
        self.assertIn("default/data", self.node.fails("keelson reset"))
        said = self.node.run("keelson reset --yes")
        self.assertEqual([path.name for path in self.node.disk.glob("*/*/*")], ["volumes"])
        self.assertRegex(said, f"data kept +{DIRECTORY}/nodes/n1/volumes")
        self.control.kubectl("delete", "pod/first", "--force", "--ignore-not-found")
        (self.node.disk / "registries.yaml").write_text(machines.REGISTRIES)
        self.node.join(self.control)
        self.start_pod("second")
        self.assertEqual(self.output("second"), ["first", "second"])
        self.assertIn("data deleted", self.node.run("keelson reset --yes; keelson reset --purge --yes"))
        self.assertEqual(list(self.node.disk.glob("*/*/*")), [])

    @lab.slow(35)
    def test_after_a_restore_newer_hosts_return_and_removed_hosts_do_not(self):
        early, late, second = (self.enterContext(Machine(name, number))
                               for number, name in enumerate(["early", "late", "c2"], 3))
        early.join(self.control)
        self.control.run("keelson store snapshot save /backup.db")
        late.join(self.control)
        for host in early, late:
            host.run("keelson down")
            self.control.run(f"keelson hosts remove {host.name} --force")
        self.join_and_write()
        second.join(self.control, "control-plane")
        volume, = json.loads(self.control.kubectl("get", "pv", "-ojson"))["items"]
        self.control.run("keelson store del /cluster/ --prefix")
        self.restore()
        lab.until(lambda: self.hosts() == ["c1", "c2", "n1"], self.node.logs)
        for host in early, late:
            self.assertIn("was removed", host.fails("keelson up"))
            self.assertIn("was removed", host.fails("keelson certs renew"))
        self.await_ready(self.control, [self.node])
        self.assertEqual(self.control.kubectl("get", "nodes", "-oname"), "node/n1\n")
        self.create("PersistentVolume", "recovered", volume["spec"] | {"claimRef": None})
        self.create_claim(volumeName="recovered")
        self.start_pod("second")
        self.assertEqual(self.output("second"), ["first", "second"])

    @lab.slow(20)
    def test_a_host_that_is_off_during_a_restore_keeps_its_name_and_pod_range(self):
        other = self.enterContext(Machine("n2", 3))
        self.control.run("keelson store snapshot save /backup.db")
        self.node.join(self.control)
        self.node.run("keelson down")
        self.restore()
        self.assertRegex(self.control.run("keelson hosts"), "n1 .*not registered")
        join = self.control.run("keelson token create").strip()
        self.assertIn("the name n1 is already used by a host", other.fails(f"{join} --name n1"))
        other.run(join)
        self.assertIn("registered this host again", self.node.run("keelson up"))
        self.assertEqual(self.hosts(), ["c1", "n1", "n2"])

    @lab.slow(30)
    def test_a_backup_taken_during_provisioning_does_not_delete_the_volume(self):
        def has_order():
            return self.control.run("keelson store get /nodes/n1/desired/volumes/ --prefix").strip()

        self.node.join(self.control)
        self.await_ready(self.control, [self.node])
        agent = (self.node.disk / "run/n1.pid").read_text().split()[0]
        self.node.run(f"kill -STOP {agent}")
        self.create_claim()
        self.start_pod("first")
        lab.until(has_order, "provisioning to begin")
        self.control.run("keelson store snapshot save /backup.db")
        self.node.run(f"kill -CONT {agent}")
        self.output("first")
        self.node.run("keelson down")
        self.restore()
        self.control.kubectl("delete", "pod/first", "pvc/data")
        self.node.run("keelson up")
        lab.until(lambda: not has_order(), self.node.logs)
        self.assertEqual(self.node.run(f"cat {DIRECTORY}/nodes/n1/volumes/*/files/data/file"), "first\n")

    @lab.slow(15)
    def test_an_existing_host_starts_on_a_full_disk(self):
        self.node.join(self.control)
        for host in self.node, self.control:
            host.run(f"keelson down; cp -a {DIRECTORY} /copy; mount -t tmpfs -o size=400m disk {DIRECTORY}"
                     f"; cp -a --sparse=never /copy/. {DIRECTORY}; ! cat /dev/zero > {DIRECTORY}/filler")
            self.assertIn("only 0.0 MiB of disk space is free", host.run("keelson up 2>&1"))
        self.assertIn("512 MiB are required", self.node.fails(f"keelson up --dir {DIRECTORY}/new"))


class Package(machines.Case):
    def test_a_purge_keeps_data_backup_keys_and_other_files(self):
        host = self.enterContext(Machine("n1", 1, bare=True))
        kept = {"nodes/n1/volumes/pvc-1/image", "addons/monitoring/data/block", "pki/store-encryption.key", "logs/access.log"}
        for name in kept | {"cluster.json", "nodes/n1/lease", "nodes/n2/lease", "pki/ca.key", "logs/n1.log",
                            "addons/monitoring/kubeconfig"}:
            (host.disk / name).parent.mkdir(parents=True, exist_ok=True)
            (host.disk / name).touch()
        script = (PACKAGE / "debian/postrm").read_text()
        said = host.run("sh -s purge", input=script)
        self.assertEqual(set(host.run(f"find {DIRECTORY} -type f -printf '%P '").split()), kept)
        self.assertIn(f"kept the data in {DIRECTORY}/nodes/n1/volumes", said)
        for name in "nodes/n1/volumes/pvc-1", "addons/monitoring/data", "pki", "logs":
            shutil.rmtree(host.disk / name)
        host.run("sh -s purge", input=script)
        self.assertEqual(list(host.disk.iterdir()), [])

    def test_the_units_have_no_start_limit(self):
        for name in "keelson.service", "keelson@.service":
            unit = configparser.RawConfigParser(strict=False)
            unit.read(PACKAGE / "../../Sources/Cluster/Cluster/Units" / name)
            self.assertEqual(unit["Unit"].get("StartLimitIntervalSec"), "0", name)
