"""The recovery drills on one cluster that follows the manual's production checklist, with PostgreSQL under write load.

The machines have no systemd and share one clock, so `keelson up` stands in for the start at boot.
"""

import contextlib
import json
import subprocess
import sys

import machines

# isort: split
import lab
import postgresql
import s3_backups
from machines import API_ADDRESS, Writer
from test_backups import DIRECTORY, findings, write
from test_renumbering import AT_BOOT, renumber, second_subnet
from test_restore_drills import POLICY
from test_scheduled_backups import UPGRADE, claim, create, record, stateful_set

FIREWALL = ("iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT"
            "; iptables -A INPUT -p tcp --dport 6443 -j ACCEPT; iptables -P INPUT DROP")
AUDIT = "--apiserver-flag audit-policy-file=/etc/policy.yaml --apiserver-flag audit-log-path=/var/log/keelson/audit.log"
BACKUP = "s3://bucket/prod/ --passphrase-file /key"
INSERTS = "while :; do echo \"insert into rows (filler) values (repeat('x', 500)) returning id; do 'begin perform pg_sleep(0.01); end';\"; done"


def manifest(version, kind, name, spec):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


TEAM = [
    manifest("v1", "ResourceQuota", "team", {"hard": {"pods": "10", "requests.storage": "2Gi"}}),
    manifest("v1", "LimitRange", "team", {"limits": [{"type": "Container", "default": {"memory": "512Mi"}}]}),
    manifest("networking.k8s.io/v1", "NetworkPolicy", "deny", {"podSelector": {}, "policyTypes": ["Ingress"]}),
    manifest("policy/v1", "PodDisruptionBudget", "db", {"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}}),
    manifest("monitoring.coreos.com/v1alpha1", "AlertmanagerConfig", "team", {
        "route": {"receiver": "team"},
        "receivers": [{"name": "team", "webhookConfigs": [{"url": "http://pager.default.svc/hook"}]}]})]


@lab.slow(300)
class Checklist(s3_backups.Case):
    def test_every_drill(self):
        c1, c2, c3, n1, n2 = production = self.machines("c1", "c2", "c3", "n1", "n2")
        spare, new = self.machines("spare", "new", first=11)
        for host in c1, spare, new:
            host.run("echo secret > /key")
        self.follow_checklist(production)
        with self.database_load(c1) as acknowledged:
            c1.run("keelson backups run")
            self.assertEqual(findings(c2), [])
            with Writer(c1, timeout=30) as writer:
                self.assertIn("and 2 volumes.", spare.run(f"keelson restore --rehearse {BACKUP}"))
                self.assertIn("passed", c1.run(f"keelson restore --rehearse {BACKUP}"))
                self.restore_beside(production, spare)
                writer.goes_on()
            self.assertEqual(writer.failures, [])

            n2.power_off()
            saved = acknowledged()
            self.assertIn("1 PVC (default/files)", c1.fails("keelson backups run"))
            self.assertIn("BackupIncomplete", findings(c1))
        for host in c1, c2, c3, n1:
            host.power_off()
        self.restore_elsewhere(new, saved)

    def follow_checklist(self, hosts):
        c1, c2, c3, n1, n2 = hosts
        for host in hosts:
            host.run(FIREWALL)
        for host in c1, c2, c3:
            write(host, "/etc/policy.yaml", POLICY)
            host.run(f"mkdir -m 700 {DIRECTORY}/pki; openssl rand -base64 32 > {DIRECTORY}/pki/store-encryption.key")
        c1.run(f"keelson init --api-address {API_ADDRESS} {AUDIT} --agent-flag system-reserved=memory=128Mi")
        for host, roles in (c2, "all"), (c3, "all"), (n1, "node"), (n2, "node"):
            host.join(c1, roles)
        c1.run("keelson addon enable monitoring")
        c1.run("keelson token list | sed 1d | while read id rest; do keelson token delete $id; done")
        c2.run(f"{UPGRADE}; keelson upgrade apply; keelson upgrade rollback; keelson upgrade apply")
        c3.power_off()
        lab.until(lambda: c1.kubectl("get", "nodes", "--request-timeout=2s", check=False), c1.logs)
        c3.power_on()
        c3.run(f"{FIREWALL}; {AT_BOOT}")
        c1.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline")
        c1.kubectl("create", "rolebinding", "team", "--clusterrole=edit", "--user=alice")
        create(c1, *TEAM)
        n1.run("keelson image load", input=postgresql.image(), text=False)
        c1.kubectl("cordon", "c1", "c2", "c3", "n2")
        c1.kubectl("create", "--as=alice", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": [
            claim("data", "512Mi"),
            stateful_set("db", "[ -e $PGDATA ] || initdb; exec postgres -k '' -c max_wal_size=64MB", ["data"], image="postgres:15")]}))
        lab.until(lambda: self.sql(c1, "select 1", check=False), lambda: c1.kubectl("describe", "pod", "db-0"), 90)
        c1.kubectl("uncordon", "c1", "c2", "c3", "n2")
        create(c1, claim("files"), stateful_set("idle", "echo saved >> /files/file; exec sleep 3600", ["files"],
                                                nodeSelector={"kubernetes.io/hostname": "n2"}))
        c1.kubectl("rollout", "status", "statefulset/idle")
        c1.run("keelson backups config --s3 s3://bucket/prod --volumes --passphrase-file /key")
        lab.until(lambda: any(record(c1, host.name).get("lastRehearsal") for host in (c1, c2, c3)), c1.logs, 120)
        for host in hosts:
            host.run("keelson certs")
        lab.until(lambda: not findings(c1), lambda: c1.run("keelson status || true"))

    def sql(self, control, statement, **options):
        return control.kubectl("exec", "db-0", "--", "psql", "-AtXc", statement, **options).strip()

    @contextlib.contextmanager
    def database_load(self, control):
        """Inserts rows through one connection, which must last. Yields a function that returns their IDs."""
        self.sql(control, "create table rows (id serial primary key, filler text)")
        output = self.directory / "acknowledged"

        def rows():
            return [int(line) for line in output.read_text().split("\n")[:-1]]

        def acknowledged():
            count = len(rows())
            lab.until(lambda: len(rows()) > count + 10, "further rows")
            return rows()

        with output.open("w") as file, subprocess.Popen(
                [lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={control.disk}/kubeconfig", "exec", "db-0", "--", "sh", "-c",
                 f"{INSERTS} | psql -qAtX -v ON_ERROR_STOP=1"], stdout=file) as load:
            try:
                acknowledged()
                yield acknowledged
                acknowledged()
            finally:
                load.kill()

    def restore_beside(self, production, spare):
        objects = self.keys()
        self.assertIn("uses the API virtual IP", spare.fails(f"keelson restore {BACKUP}"))
        spare.run(f"keelson restore {BACKUP} --api-address none")
        # The copy does not read the volumes of production's nodes.
        self.assertIn("2 PVCs", spare.fails("keelson backups run"))
        # A token opens the bootstrap port to the copy.
        production[0].run("keelson token create")
        for host in production[0], spare:
            lab.until(lambda host=host: "DuplicateCluster" in findings(host), host.logs)
        for host in production:
            if not host.is_sound():
                self.assertEqual(findings(host), ["DuplicateCluster"], host.run("keelson status || true"))
        self.assertEqual(self.keys(), objects)
        spare.power_off()

    def restore_elsewhere(self, new, saved):
        self.enterContext(second_subnet())
        renumber(new)
        *_, complete, _ = sorted(self.keys(), key=lambda key: key.rpartition("-")[2])
        self.assertIn("default/files", new.fails(f"{FIREWALL}; keelson restore {BACKUP} --volumes --yes --api-address 10.60.0.100"))
        new.run(f"keelson restore s3://bucket/{complete} --passphrase-file /key --volumes-only --yes")
        new.run("keelson image load", input=postgresql.image(), text=False)
        rows = json.loads(lab.until(lambda: self.sql(new, "select json_agg(id order by id) from rows", check=False),
                                    lambda: new.kubectl("describe", "pod", "db-0"), 90))
        self.assertEqual(rows[:len(saved)], saved)
        self.assertEqual(new.run(f"cat {DIRECTORY}/nodes/new/volumes/*/files/data/file"), "saved\n")
        self.assertIn("alice", new.run("keelson history statefulset/db"))
        self.assertEqual(new.run(f"grep -rl postgres:15 {DIRECTORY}/store || true"), "")


if __name__ == "__main__":
    sys.exit(machines.main(lambda: lab.run_tests([f"checklist_drill.{name}" for name in sys.argv[1:] or ["Checklist"]], str(machines.HERE))))
