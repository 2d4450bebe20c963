"""Rehearsals, and restores beside a running cluster and at another site."""

import json
import subprocess

import lab
from machines import API_ADDRESS, Writer
from test_backups import Case, findings, read, tar, untar, with_checksums, write
from test_lifecycle import is_stopped
from test_renumbering import renumber, second_subnet
from test_scheduled_backups import claim, create, stateful_set

POLICY = b"{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}\n"
AUDIT = "--apiserver-flag audit-policy-file=/etc/policy.yaml --apiserver-flag audit-log-path=/var/log/audit.log"
DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "items.example.com"},
    "spec": {"group": "example.com", "scope": "Cluster", "names": {"plural": "items", "kind": "Item"}, "versions": [
        {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}


class Trial(Case):
    def prepare(self, flags=""):
        production, spare = self.machines("c1", "spare")
        production.run(f"keelson init {flags}; keelson backup /backup.tar --plaintext; keelson store put newest write")
        write(spare, "/backup.tar", read(production, "/backup.tar"))
        return production, spare

    @lab.slow(45)
    def test_production_keeps_running_when_the_firewall_opens(self):
        production, spare = self.prepare(f"--api-address {API_ADDRESS}")
        with Writer(production) as writer:
            with spare.partitioned([production]):
                spare.run("keelson restore /backup.tar --api-address none")
            for host in production, spare:
                lab.until(lambda host=host: "DuplicateCluster" in findings(host) or is_stopped(production), host.logs)
            self.assertEqual(findings(production), ["DuplicateCluster"])
            writer.goes_on()
        production.power_off()
        production.power_on()
        production.run("keelson up")
        state = production.disk / "run/restore-conflict.json"
        before = state.read_text()
        lab.until(lambda: state.read_text() != before, "a notice after the reboot")
        stored = production.kubectl("get", "configmaps", "-oname").replace("configmap/", "").split()
        self.assertLessEqual(set(writer.acknowledged), set(stored))
        self.assertEqual(production.run("keelson up > /dev/null; keelson store get newest --print-value-only"), "write\n")

    @lab.slow(20)
    def test_a_copy_does_not_take_a_virtual_ip_that_is_in_use(self):
        production, spare = self.prepare(f"--api-address {API_ADDRESS}")
        lab.until(production.is_sound, production.logs)
        with spare.partitioned([production]):
            self.assertIn(f"uses the API virtual IP {API_ADDRESS}", spare.fails("keelson restore /backup.tar --force"))
        self.assertFalse((spare.disk / "cluster.json").exists())


    @lab.slow(25)
    def test_a_copy_does_not_take_a_load_balancer_ip_that_is_in_use(self):
        production, spare = self.machines("c1", "spare")
        production.run("keelson init --load-balancer-pool 10.50.0.200")
        production.kubectl("create", "service", "loadbalancer", "web", "--tcp=80")
        arping = "busybox", "arping", "-c1", "-w1", "-I", "switch", "10.50.0.200"
        lab.until(lambda: "reply from" in lab.run(*arping, check=False).stdout, production.logs)
        production.run("keelson backup /backup.tar --plaintext")
        write(spare, "/backup.tar", read(production, "/backup.tar"))
        with spare.partitioned([production]):
            self.assertIn("load balancer IP 10.50.0.200", spare.fails("keelson restore /backup.tar"))
        self.assertFalse((spare.disk / "cluster.json").exists())

    @lab.slow(40)
    def test_a_restored_host_starts_although_the_original_has_returned(self):
        original, restored = self.prepare(f"--api-address {API_ADDRESS}")
        original.power_off()
        restored.run("keelson restore /backup.tar; keelson store put after restore; keelson down")
        original.power_on()
        original.run("keelson up")
        lab.until(lambda: original.kubectl("get", "--raw=/readyz", check=False), original.logs)
        self.assertEqual(restored.run("keelson up --no-wait > /dev/null; keelson store get after --print-value-only"), "restore\n")

    @lab.slow(35)
    def test_a_copy_reports_an_original_that_has_newer_authorities(self):
        production, spare = self.prepare()
        production.run("keelson certs rotate-ca; keelson certs rotate-ca; keelson certs rotate-ca")
        with spare.partitioned([production]):
            spare.run("keelson restore /backup.tar")
        lab.until(lambda: "DuplicateCluster" in findings(spare), spare.logs)
        self.assertTrue(production.is_sound())


class OtherSite(Case):
    @lab.slow(50)
    def test_an_overlay_connects_a_surviving_worker_behind_a_router(self):
        control, node, new = self.machines("c1", "n1", "new")
        control.run("keelson init")
        node.join(control)
        create(control, lab.pod("web", "echo hello > /tmp/index.html; exec httpd -f -h /tmp", nodeName="n1"))
        control.run("keelson backup /backup.tar --plaintext")
        write(new, "/backup.tar", read(control, "/backup.tar"))
        control.power_off()
        self.enterContext(second_subnet())
        renumber(new)
        self.assertIn("to change its overlay", new.run("keelson restore /backup.tar --overlay vxlan"))
        self.assertIn("changed to vxlan", node.run(f"keelson up --server {new.address}"))
        create(new, lab.pod("client", nodeName="new"))
        lab.until(lambda: "hello" in new.kubectl(
            "exec", "client", "--", "timeout", "2", "wget", "-qO-", new.kubectl("get", "pod", "web", "-ojsonpath={.status.podIP}"),
            check=False), node.logs)

    @lab.slow(30)
    def test_the_history_and_the_data_of_add_ons_move_to_a_new_host(self):
        old, new = self.machines("old", "new")
        old.run("keelson up --members 1; keelson addon enable monitoring --set authentication=none")
        old.kubectl("create", "configmap", "deleted", "--from-literal=key=value")
        old.kubectl("delete", "configmap", "deleted")

        def query(host, time=""):
            return lab.run("nsenter", f"--target={host.pid}", "--net", "curl", "-sf",
                           f"127.0.0.1:9090/api/v1/query?query=up&time={time}", check=False).stdout

        time = lab.until(lambda: json.loads(query(old) or "{}").get("data", {}).get("result"), old.logs)[0]["value"][0]
        self.assertIn("the data of the add-on monitoring", old.run("keelson down; keelson backup /backup.tar --plaintext"))
        write(new, "/backup.tar", read(old, "/backup.tar"))
        new.run("keelson restore /backup.tar; keelson undo configmap/deleted --yes")
        self.assertEqual(new.kubectl("get", "configmap", "deleted", "-ojsonpath={.data.key}"), "value")
        lab.until(lambda: '"__name__":"up"' in query(new, time), new.logs)

    @lab.slow(30)
    def test_a_lost_worker_in_another_subnet_does_not_prevent_a_restore(self):
        control, node, new = self.machines("c1", "n1", "new")
        control.run(f"keelson init --api-address {API_ADDRESS}")
        node.join(control)
        control.run("keelson store put saved 1; keelson backup /backup.tar --plaintext")
        write(new, "/backup.tar", read(control, "/backup.tar"))
        for host in control, node:
            host.power_off()
        new.run("ip address flush eth0; ip address add 10.60.0.1/24 dev eth0; ip route add default via 10.60.0.254")
        self.assertIn("cannot reach pods on n1", new.run("keelson restore /backup.tar --api-address 10.60.0.100 2>&1"))
        new.run("keelson hosts remove n1 --force")
        lab.until(lambda: not findings(new), lambda: findings(new))
        self.assertEqual(new.run("keelson store get saved --print-value-only"), "1\n")

    @lab.slow(25)
    def test_files_that_flags_name_are_restored_or_required_first(self):
        old, new = self.machines("old", "new")
        write(old, "/etc/policy.yaml", POLICY)
        old.run(f"keelson init {AUDIT}; keelson backup /backup.tar --plaintext")
        self.assertIn("--audit-policy-file", old.fails("rm /etc/policy.yaml; keelson backup /incomplete.tar --plaintext"))
        files = untar(read(old, "/backup.tar"))
        old.power_off()
        write(new, "/backup.tar", with_checksums({name: data for name, data in files.items() if data != POLICY}))
        self.assertIn("/etc/policy.yaml (--audit-policy-file)", new.fails("keelson restore /backup.tar"))
        self.assertFalse((new.disk / "cluster.json").exists())
        write(new, "/backup.tar", with_checksums(files))
        new.run("keelson restore /backup.tar")
        new.kubectl("create", "configmap", "audited")
        lab.until(lambda: b"audited" in read(new, "/var/log/audit.log"), "the audit event")

    @lab.slow(20)
    def test_status_shows_the_restored_backup_and_the_schedule(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1; keelson backup /backup.tar --plaintext; keelson down --purge; keelson restore /backup.tar")
        self.assertRegex(host.run("keelson status"), r"Backup: .* ago, /backup.tar\n")


class Rehearsal(Case):
    def namespaces(self, host):
        return set(host.run("readlink /proc/[0-9]*/ns/net 2> /dev/null || true").split())

    @lab.slow(45)
    def test_on_a_production_host(self):
        host, = self.machines("c1")
        write(host, "/etc/policy.yaml", POLICY)
        host.run(f"keelson init --api-address {API_ADDRESS} {AUDIT}")
        create(host, claim("files"), stateful_set("idle", "exec sleep 3600", ["files"]), DEFINITION)
        host.kubectl("rollout", "status", "statefulset/idle")
        create(host, *({"apiVersion": "example.com/v1", "kind": "Item", "metadata": {"name": f"i{n}"}} for n in range(210)))
        stored = len(host.run("keelson store get /registry/ --prefix --keys-only").split())
        host.run("keelson backup /plain.tar --plaintext; keelson backup /backup.tar --plaintext --volumes")
        before = host.traces(), self.namespaces(host)
        with Writer(host) as writer:
            output = host.run("keelson restore --rehearse /backup.tar")
            writer.goes_on()
        self.assertRegex(output, r"passed: \d+ objects and 1 volume\.")
        self.assertGreaterEqual(int(output.split("passed: ")[1].split()[0]), stored)
        self.assertNotIn(b"limit=200", read(host, "/var/log/audit.log"))
        self.assertIn("- the data of the PVC default/files", host.run("keelson restore --rehearse /plain.tar"))

        files = untar(read(host, "/backup.tar"))
        for name, contents, message in [("volumes/1.tar", tar({"other": b""}), "the data of default/files"),
                                        ("cluster/pki/flag.audit-policy-file", b"{", "--audit-policy-file"),
                                        ("store/snapshot.db", b"x" * 9000, "the store snapshot")]:
            write(host, "/bad.tar", with_checksums(files | {name: contents}))
            self.assertIn(message, host.fails("keelson restore --rehearse /bad.tar"))

        command = host.command("echo $$ > /client; exec keelson restore --rehearse /backup.tar")
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as killed:
            next(line for line in killed.stdout if "ready" in line)
            host.run("kill -9 $(cat /client) || true")
        lab.until(lambda: (host.traces(), self.namespaces(host)) == before, lambda: host.traces() ^ before[0])
        host.run("test ! -e /dev/shm/rehearsal; keelson status")

    @lab.slow(25)
    def test_without_root_and_without_the_services_that_the_api_server_calls(self):
        host, = self.machines("m1")
        host.run("keelson init --apiserver-flag oidc-issuer-url=https://127.0.0.1:1 --apiserver-flag oidc-client-id=x")
        service = {"namespace": "default", "name": "absent"}
        create(host, DEFINITION, {
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1.other.example.com"},
            "spec": {"group": "other.example.com", "version": "v1", "service": service, "insecureSkipTLSVerify": True,
                     "groupPriorityMinimum": 100, "versionPriority": 100}})
        create(host, {"apiVersion": "example.com/v1", "kind": "Item", "metadata": {"name": "old"}})
        version, = DEFINITION["spec"]["versions"]
        host.kubectl("patch", "crd", "items.example.com", "--type=merge", "-p", json.dumps({"spec": {
            "versions": [version | {"storage": False}, version | {"name": "v2"}],
            "conversion": {"strategy": "Webhook",
                           "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"service": service}}}}}))
        host.run("keelson backup /backup.tar --plaintext; chown 1000 /backup.tar")
        rehearse = "keelson restore --rehearse /backup.tar"
        self.assertRegex(host.run(f"setpriv --reuid 1000 --regid 1000 --clear-groups {rehearse}"),
                         "not checked +items.example.com")
        self.assertIn("cannot run", host.fails(f"setpriv --bounding-set=-sys_admin {rehearse}"))

    def test_the_schedule_reports_a_backup_that_cannot_be_read(self):
        host, = self.machines("m1")
        key = "/registry/configmaps/default/broken"
        host.run(f"keelson up --members 1; keelson store put --raw {key} '{{'")
        self.assertIn("the rehearsal failed", host.fails("keelson backups run"))
        self.assertIn("BackupRehearsalFailed", findings(host))
        self.assertRegex(host.run(f"keelson store del {key}; keelson backups run; keelson status"), "Rehearsal: +passed")
        self.assertNotIn("rehearsal", host.run("keelson backups run"))
