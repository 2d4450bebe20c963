"""`keelson fleet` over a real sshd, on machines that have nothing of Keelson. It needs $KEELSON_WHOLE."""

import json
import tempfile
from pathlib import Path

import lab
import machines
from machines import Machine
from test_renewal import Load


@lab.slow(400)
class Fleet(machines.Case):
    def setUp(self):
        self.assertTrue(lab.WHOLE, "only the root from debootstrap has an sshd: set KEELSON_WHOLE=1")
        self.hosts = [self.enterContext(Machine(name, number, bare=True))
                      for number, name in enumerate(["c1", "c2", "c3", "n1", "n2", "n3"], 1)]
        self.folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (self.folder / "mirrors.yaml").write_text(machines.REGISTRIES)
        # Every command hashes the binary on every host, and symbols are half of its size.
        lab.run(lab.need("strip", "binutils"), "-o", str(self.folder / "keelson"), lab.KEELSON)
        (self.folder / "hosts.yaml").write_text(json.dumps({
            "cluster": {"api-address": machines.API_ADDRESS}, "ssh": {"config": f"{lab.SCRATCH}/ssh_config"},
            "program": "keelson", "files": {"registries.yaml": "mirrors.yaml"},
            "hosts": [{"name": host.name, "address": host.address, "roles": "all" if host.name < "n" else "node"}
                      for host in self.hosts]}))

    def fleet(self, verb="apply", **options):
        done = lab.run(lab.KEELSON, "fleet", verb, str(self.folder / "hosts.yaml"), timeout=600, **options)
        return done.stdout + done.stderr

    def repair(self, *named):
        for said in self.fleet("plan"), self.fleet():
            for text in named:
                self.assertRegex(said, text)
        self.assertEqual(self.fleet(), "0 changes\n")
        self.await_ready(self.hosts[0], self.hosts)

    def test_it_makes_the_cluster_repairs_drift_and_upgrades(self):
        c1, c2, c3, n1, n2, n3 = self.hosts
        self.assertIn("18 changes planned", self.fleet("plan"))
        self.assertEqual(list(c1.disk.iterdir()), [])
        self.assertIn("18 changes\n", self.fleet())
        self.assertEqual(self.fleet(), "0 changes\n")
        self.await_ready(c1, self.hosts)
        for victim in self.hosts:
            self.check_loss(victim, self.hosts)

        n1.run("echo '{}' > /var/lib/keelson/registries.yaml")
        n2.run("keelson down")
        n3.run("keelson reset --force; rm /usr/local/bin/keelson")
        c3.run("keelson down; rm -r /var/lib/keelson/*")
        self.repair("n1 +registries.yaml differs", r"n2 +not running \(supervise, keeper",
                    "n3 +the keelson binary is missing", "c3 +not in the cluster")

        for host in self.hosts:
            host.power_off()
        n1.power_on()
        self.assertIn("refusing to create a cluster", self.fleet_without(n1))
        for host in self.hosts:
            if host is not n1:
                host.power_on()
        self.repair("c1 +not running", "n3 +not running")

        # Bytes behind its end make another file of the same program.
        with open(self.folder / "keelson", "ab") as program:
            program.write(b"newer")
        with Load(lambda number: c1.kubectl("create", "configmap", f"c{number}")) as load:
            said = self.fleet()
        self.assertEqual(load.failures, [])
        self.assertEqual(said.count(": run keelson upgrade apply\n"), 6, said)
        self.assertEqual(self.fleet(), "0 changes\n")
        print(f"{load.rounds[0]} writes during the upgrade, ", end="", flush=True)

    def fleet_without(self, member):
        """Applies the file while the only host that answers seems to have no cluster."""
        plan = member.disk / "cluster.json"
        hidden = plan.rename(member.folder / "cluster.json")
        said = self.fleet(check=False)
        hidden.rename(plan)
        return said
