"""Only the supervisor and the components that change the host run as root."""

import json
import os
import re
import tempfile
from pathlib import Path

import lab

NEEDS_ROOT = {"agent", "proxy", "keeper"}
# The keys that each component needs, as the manual's page `least-privilege` lists them.
KEYS = {
    "store": r"members/.*|store-encryption",
    "apiserver": r"(clients|api)/apiserver-\d|api/kubernetes-admin|agents/(kube-apiserver|front-proxy)|service-accounts",
    "controller-manager": r"clients/controller-manager-\d|api/controller-manager|api-ca|agent-ca|service-accounts",
    "scheduler": r"clients/scheduler-\d|api/scheduler",
    "dns": r"dns/.*",
    "monitor": r"addons/monitoring/.*",
    "rollout": r"addons/rollouts/.*",
    "marathon-server": r"addons/marathon/.*",
    "offers": r"addons/offers/.*",
    "acme": r"addons/acme/.*",
}


def status(path):
    return {name: value.split() for name, _, value in (line.partition(":") for line in Path(path, "status").read_text().splitlines())}


def components(cluster):
    """Returns the subcommand and the PID of each process."""
    rows = json.loads(Path(cluster.folder, "run/processes.json").read_text())["processes"]
    return [(row["arguments"][3 if row["arguments"][0].endswith("nsenter") else 1], cluster.pid(row["name"])) for row in rows]


def readable(pid, paths, in_own_root):
    """Returns the files that the process's user can open, in its root directory or in the host's."""
    ids = status(f"/proc/{pid}")
    enter = ["nsenter", f"--target={pid}", "--mount", "--root"] if in_own_root else []
    become = ["setpriv", f"--reuid={ids['Uid'][0]}", f"--regid={ids['Gid'][0]}", f"--groups={','.join(ids['Groups'])}"]
    script = 'for path; do if /usr/bin/head -c1 "$path" > /dev/null 2>&1; then echo "$path"; fi; done'
    return lab.run(*enter, *become, "/usr/bin/sh", "-c", script, "sh", *map(str, paths)).stdout.splitlines()


class Case(lab.Case):
    def check_users(self):
        # A process changes its user after its start, and no command waits for that of an add-on without a port.
        lab.until(lambda: "run without root" in self.cluster.keelson("doctor", check=False).stdout, "the change of users")
        users = {}
        for name, pid in components(self.cluster):
            if name in NEEDS_ROOT:
                continue
            for thread in Path(f"/proc/{pid}/task").iterdir():
                found = status(thread)
                self.assertEqual(len({*found["Uid"], *found["Gid"]} - {"0"}), 1, name)
                self.assertNotIn("0", found["Uid"] + found["Gid"] + found["Groups"], name)
                self.assertEqual({int(found[f"Cap{each}"][0], 16) for each in ("Inh", "Prm", "Eff", "Bnd", "Amb")}, {0}, name)
                self.assertEqual(found["NoNewPrivs"], ["1"], name)
            users[name] = found["Uid"][0]
        self.assertEqual(len(set(users.values())), len(users), users)
        return users


class Privileges(Case):
    flags = ("--nodes=2", "--api-servers=2")
    own_host = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in "monitoring", "rollouts", "marathon", "offers":
            cls.cluster.keelson("addon", "enable", name)
        cls.cluster.keelson("addon", "enable", "acme", "--set=server=https://127.0.0.1:1/directory")

    def check_files(self):
        pki = Path(self.cluster.folder, "pki")
        files = [path for path in Path(self.cluster.folder).rglob("*")
                 if path.is_file() and path.relative_to(self.cluster.folder).parts[0] not in ("images", "nodes", "run")]
        for name, pid in components(self.cluster):
            if name in NEEDS_ROOT:
                continue
            self.assertEqual(readable(pid, files, in_own_root=False), [], name)
            opened = [Path(path) for path in readable(pid, files, in_own_root=True)]
            keys = {str(path.relative_to(pki).with_suffix("")) for path in opened if path.suffix == ".key"}
            self.assertTrue(keys, name)
            self.assertEqual({key for key in keys if not re.fullmatch(KEYS[name], key)}, set(), name)
            others = {path.relative_to(self.cluster.folder).parts[0] for path in opened
                      if name != "apiserver" or path.parent != Path(self.cluster.folder, "logs/audit")} - {"pki"}
            self.assertLessEqual(others, {"store": {"store", "certificate-roles.json"}, "apiserver": {"history"}}.get(name, {"addons"}), name)

    def test_each_component_has_its_own_user_and_only_its_own_keys(self):
        self.assertEqual(self.check_users().keys(), KEYS.keys())
        self.check_files()

    def test_replaced_keys_and_processes_keep_their_users(self):
        self.cluster.keelson("certs", "rotate-ca", umask=0o077)
        self.cluster.tls = self.cluster.tls_of("kubernetes-admin")
        # The rotation restarts the controller managers.
        lab.until(lambda: "run without root" in self.cluster.keelson("doctor", check=False).stdout
                  and all(os.path.exists(f"/proc/{pid}") for _, pid in components(self.cluster)), "all processes")
        self.check_files()
        self.assertIn("without closing its sockets", self.cluster.keelson("up", "--restart").stdout)
        self.check_users()
        self.cluster.keelson("status")

    def test_the_dns_server_reads_only_the_networks_records(self):
        folder = Path(self.cluster.folder)
        row, = (row["arguments"] for row in json.loads((folder / "run/processes.json").read_text())["processes"] if row["name"] == "n1-dns")
        flags = [f"{name}={row[row.index(name) + 1]}" for name in ("--endpoints", "--cacert", "--cert", "--key")]
        self.assertIn("/network/", self.cluster.keelson("store", "get", "/network/", "--prefix", "--keys-only", *flags).stdout)
        secret = "/registry/secrets/default/of-a-pod"
        self.cluster.keelson("store", "put", f"/nodes/n1/grants{secret}", "")
        for request in (["get", secret], ["get", "/nodes/n1/", "--prefix"], ["get", "/cluster/", "--prefix"],
                        ["put", "/nodes/n1/actual/x", "y"], ["put", "/network/wireguard/n1", "y"]):
            self.assertIn("permission denied", self.cluster.keelson("store", *request, *flags, check=False).stderr, request)

    def test_the_audit_log_has_what_users_do_and_no_secret(self):
        log = Path(self.cluster.folder, "logs/audit/audit.log")
        self.cluster.keelson("status", check=False)
        self.kubectl("create", "secret", "generic", "audited", "--from-literal=key=hidden")
        lab.until(lambda: '"audited"' in log.read_text(), "the audit event")
        self.assertNotRegex(log.read_text(), "hidden|aGlkZGVu")
        for event in map(json.loads, log.read_text().splitlines()):
            self.assertEqual(event["level"], "Metadata")
            self.assertNotRegex(event["requestURI"], "^/(readyz|livez|healthz|metrics)")
            self.assertNotRegex(event["user"]["username"], "^system:(kube-|node:)")
        self.assertIn("the API servers write an audit log", self.cluster.keelson("doctor", "--production", check=False).stdout)

    def test_the_dashboard_gets_the_status_from_the_supervisor(self):
        self.assertEqual(self.cluster.call("GET", "/page/api/status").keys(),
                         json.loads(self.cluster.keelson("status", "--output=json").stdout).keys())


class AuditLog(Case):
    flags = ("--nodes=0",)

    def test_the_api_server_keeps_root_only_for_a_directory_that_it_must_not_own(self):
        private = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (private / "policy.json").write_text('{"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}')
        for path, is_root in (private / "audit.log", True), (private / "logs/audit.log", False):
            flags = f"--apiserver-flag=audit-policy-file={private}/policy.json", f"--apiserver-flag=audit-log-path={path}"
            self.assertEqual("running as root: apiserver-1" in self.cluster.keelson("up", *flags, "--restart").stderr, is_root)
            self.kubectl("get", "configmap", "marker", "--ignore-not-found")
            lab.until(lambda path=path: "marker" in path.read_text(), "the audit event")
            self.assertEqual(os.stat(f"/proc/{self.cluster.pid('apiserver-1')}").st_uid == 0, is_root)
            self.assertEqual("running as root: apiserver-1" in self.cluster.keelson("doctor", check=False).stdout, is_root)
        self.assertEqual(private.stat().st_uid, 0)
        # As logrotate does with `create 0600 root root`.
        (private / "new").touch(mode=0o600)
        (private / "new").rename(path)
        self.kubectl("get", "configmap", "rotated", "--ignore-not-found")
        lab.until(lambda: path.exists() and "rotated" in path.read_text(), "the audit event")

    def test_one_flag_keeps_the_others_and_the_audit_log_can_be_turned_off(self):
        def arguments():
            return Path(f"/proc/{self.cluster.pid('apiserver-1')}/cmdline").read_text()
        self.cluster.keelson("up", "--apiserver-flag=", "--apiserver-flag=audit-log-path=")
        self.cluster.keelson("up", "--apiserver-flag=max-requests-inflight=77")
        self.assertIn("--audit-log-path=\0--max-requests-inflight=77", arguments())
        report = self.cluster.keelson("doctor", "--production", check=False).stdout
        self.cluster.keelson(*re.search(r"the audit log is turned off\s+.*'keelson (.*)'", report)[1].split())
        self.assertRegex(arguments(), "logs/audit/audit.log.*--audit-log-maxbackup=9\0--max-requests-inflight=77")

    def test_the_api_server_starts_and_serves_with_a_full_disk(self):
        disk = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        # The root directory takes the only inode, so not even an empty file can be created.
        lab.run("mount", "-t", "tmpfs", "-o", "nr_inodes=1,mode=700", "disk", str(disk))
        self.addCleanup(lab.run, "umount", "--lazy", str(disk))
        self.addCleanup(self.cluster.keelson, "up", "--apiserver-flag=")
        self.cluster.keelson("up", f"--apiserver-flag=audit-log-path={disk}/audit.log")
        self.kubectl("get", "secrets")
        lab.until(lambda: "audit events are being dropped" in self.cluster.log("apiserver-1"), "the warning")

    def test_another_version_starts_only_after_a_backup(self):
        folder = Path(self.cluster.folder)
        self.cluster.keelson("down")
        self.assertNotIn("backup", self.cluster.keelson("up").stdout)
        self.cluster.keelson("down")
        (folder / "run/version").write_text("0.0.1\n")
        (folder / "backups").mkdir(exist_ok=True)
        lab.run("mount", "--bind", "-o", "ro", str(folder / "backups"), str(folder / "backups"))
        refused = self.cluster.keelson("up", check=False)
        lab.run("umount", str(folder / "backups"))
        self.assertIn("use --skip-backup", refused.stderr)
        self.assertNotIn("supervisor", refused.stdout)
        self.assertRegex(self.cluster.up().stdout, "backup +saved")
        backup, = folder.glob("backups/pre-upgrade-*")
        backup.unlink()
        self.assertNotIn("backup", self.cluster.keelson("up").stdout)

    def test_doctor_names_the_backups_from_before_encryption(self):
        def report():
            return self.cluster.keelson("doctor", "--production", check=False).stdout
        self.cluster.keelson("backups", "config", "--schedule=on", "--plaintext")
        self.cluster.keelson("backups", "run")
        unencrypted = list(Path(self.cluster.folder, "backups").glob("*.tar"))
        passphrase = Path(lab.SCRATCH, "passphrase")
        passphrase.touch(mode=0o600)
        passphrase.write_text("a passphrase for this test\n")
        self.cluster.keelson("backups", "config", f"--passphrase-file={passphrase}")
        self.assertIn(str(unencrypted[0]), report())
        self.assertNotIn("backups are encrypted", report())
        for path in unencrypted:
            path.unlink()
        self.assertIn("backups are encrypted", report())
