"""No command destroys a claim's data, a backup, its key or a user's file without a confirmation."""

import json
import os
import pty
import re

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"
ROOT = machines.HERE.parents[2]
KEY = "pki/store-encryption.key"
FOREIGN = {"index.html", "images/cat.jpg", "logs/access.log", "run/nginx.pid", "pki/server.key", "store/shop/items",
           "nodes/list", "history/2020", "previous/site", "addons/mine/data/file", "backups/manual.tar"}
COMPOSE = """services: {app: {image: busybox, command: "true", volumes: ["named:/named", "/anonymous"]}}
volumes: {named: {}}"""


def files(host):
    return set(host.run(f"find {DIRECTORY} ! -type d -printf '%P\\n'").splitlines())


def put(host, names):
    for name in names:
        (host.disk / name).parent.mkdir(parents=True, exist_ok=True)
        (host.disk / name).write_text("mine")


def listed_commands():
    """Returns the commands that the unit tests classify as able to delete."""
    text = (ROOT / "Tests/CLITests/DeletingCommandTests.swift").read_text()
    return {name.strip() for names in re.findall(r'(?s)let (?:confirming|keeping) = """(.*?)"""', text)
            for name in names.split(",")}


def start_pod_with_claim(control, script, **spec):
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
             "metadata": {"name": "db", "annotations": {"keelson.dev/unlimited-size": "true"}},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}
    pod = lab.pod("db", f"echo precious > /data/file; echo written; {script}",
                  volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "db"}}], **spec)
    pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    for each in claim, pod:
        lab.until(lambda each=each: control.kubectl("apply", "-f-", input=json.dumps(each), check=False), "the creation")
    lab.until(lambda: "written" in control.kubectl("logs", "db", check=False), control.logs)


class Ownership(machines.Case):
    def setUp(self):
        self.host = self.enterContext(Machine("m1", 1))

    def test_a_purge_keeps_files_that_are_older_or_newer_than_the_cluster(self):
        host, later = self.host, {name + ".later" for name in FOREIGN}
        put(host, FOREIGN)
        host.run("keelson store up --members 1")
        put(host, later)
        self.assertIn("other files were kept", host.run("keelson store down --purge"))
        self.assertEqual(files(host), FOREIGN | later)

    def test_no_cluster_is_created_over_files_that_it_would_replace(self):
        for name in "kubeconfig", "pki/ca.key", "logs/s1.log", "images/work/draft", "store/s1/notes", "nodes/m1/notes":
            put(self.host, [name])
            for command in "store up", "up", "init":
                self.assertIn("would overwrite or delete " + name.removesuffix("/draft"), self.host.fails(f"keelson {command}"))
            self.assertEqual(files(self.host), {name, "registries.yaml"})
            self.host.run(f"rm -r {DIRECTORY}/{name.split('/')[0]}")

    def test_links_and_mounts_stay_and_an_interrupted_purge_is_repeated(self):
        host = self.host
        host.run(f"cd {DIRECTORY}; mkdir /logs store scratch; touch /logs/access.log; ln -s /logs logs"
                 "; mount -t tmpfs disk store; mount -t tmpfs disk scratch; touch scratch/notes"
                 "; keelson store up --members 1; keelson store down; mount -o remount,bind,ro store")
        self.assertIn("cannot remove", host.fails("keelson store down --purge"))
        host.run(f"mount -o remount,bind,rw {DIRECTORY}/store; keelson store down --purge; mountpoint {DIRECTORY}/store")
        self.assertEqual((files(host), host.run("ls /logs")), ({"logs", "scratch/notes"}, "access.log\n"))
        host.run("keelson store up --members 1")

    def test_the_directories_of_earlier_releases_are_purged(self):
        for sample in "cluster-2", "first-host-2", "second-host-2":
            for command in "keelson reset --force --purge --delete-backups --yes", "sh /postrm purge":
                with self.subTest(sample=sample, command=command):
                    self.host.run("cat > /postrm", input=(ROOT / "Fixtures/package/debian/postrm").read_text())
                    lab.run("tar", "-xf", str(ROOT / f"Fixtures/released/{sample}.tar.xz"), "-C", str(self.host.disk),
                            "--strip-components=3", "var/lib/keelson")
                    put(self.host, FOREIGN)
                    self.host.run(command)
                    left = {name for name in files(self.host) if name != KEY
                            and not (command.startswith("sh") and re.match(r"nodes/\w+/volumes/|addons/\w+/data/", name))}
                    self.assertEqual(left | {"addons/mine/data/file"}, FOREIGN)
                    self.host.run(f"rm -r {DIRECTORY}/*")


class Confirmation(machines.Case):
    def on_terminal(self, host, line, answer):
        primary, secondary = pty.openpty()
        with open(primary, "wb", 0) as keyboard, open(secondary, "rb", 0) as terminal:
            keyboard.write(answer)
            return lab.run(*host.command(line), stdin=terminal, check=False)

    def test_no_command_destroys_data_without_a_confirmation(self):
        host = self.enterContext(Machine("m1", 1))
        host.run(f"mkdir -m 700 {DIRECTORY}/pki; openssl rand -base64 32 > {DIRECTORY}/{KEY}; keelson up --members 1"
                 "; mkdir /app; cat > /app/compose.yaml", input=COMPOSE)
        host.environment = {"KUBECONFIG": f"{DIRECTORY}/kubeconfig", "COMPOSE_FILE": "/app/compose.yaml"}
        start_pod_with_claim(host, "exec sleep 3600")
        host.run("keelson volume create media; keelson compose up -d; keelson store put kept value; keelson backups run")
        put(host, FOREIGN)
        volumes = list(host.disk.glob("nodes/*/volumes/pvc-*"))
        self.assertEqual(len(volumes), 4)
        backup = max(host.disk.glob("backups/*.enc")).name
        kept = FOREIGN | {KEY, "pki/backup.key", f"backups/{backup}"}

        self.assertIn(f"PVC default/db in {DIRECTORY}/nodes/n1/volumes/pvc-", host.fails("keelson down --purge"))
        self.assertIn(backup, host.fails("keelson down --purge --delete-backups"))
        self.assertIn("canceled", self.on_terminal(host, "keelson down --purge", b"n\n").stderr)
        self.assertEqual(host.kubectl("exec", "db", "--", "cat", "/data/file"), "precious\n")

        # Each command has its arguments, and 0 for success, the text of its refusal, or None for any outcome.
        refusal = "confirmation required"
        commands = {
            "reset": ("--force --purge", refusal), "restore": (f"{DIRECTORY}/backups/{backup}", refusal),
            "store down": ("--purge", "part of a cluster"), "hosts remove": ("n1 --force", "multi-host|single-host"),
            "hosts retire": ("n1", "multi-host|single-host"),
            "hosts move-claim": ("default/db --to none", "."), "addon disable": ("registry --purge", 0),
            "image rm": ("none", "."), "node rm": ("none", "."), "stack rm": ("none", None), "volume rm": ("media", 0),
            "compose up": ("-d --renew-anon-volumes", 0), "compose rm": ("--stop --volumes", refusal),
            "compose restart": ("", 0), "compose stop": ("", 0), "compose kill": ("", 0),
            "compose wait": ("app --down-project", 0), "compose down": ("--volumes", 0),
            "undo": ("pvc/db --force", None), "delete": ("pod/db pvc/db", 0), "down": ("--purge", refusal),
            "swarm leave": ("--force", 0)}
        self.assertEqual(set(commands), listed_commands())
        for command, (arguments, expected) in commands.items():
            done = lab.run(*host.command(f"keelson {command} {arguments}"), check=False)
            if expected == 0:
                self.assertEqual(done.returncode, 0, f"{command}: {done.stderr}")
            elif expected:
                self.assertNotEqual(done.returncode, 0, command)
                self.assertRegex(done.stderr, expected, command)
            self.assertEqual([name for name in kept if not (host.disk / name).exists()], [], command)
            for volume in volumes:
                self.assertTrue((volume / "files").exists() or (volume.parent / ".deleted" / volume.name / "files").exists(), command)

        self.assertIn(refusal, host.fails("keelson reset --purge"))
        self.assertIn("data deleted", self.on_terminal(host, "keelson reset --purge", b"y\n").stdout)
        self.assertEqual({name for name in files(host) if "/scheduled-" not in name or backup in name}, kept)
        # A restore would move this file aside, like the keys of another cluster.
        os.remove(host.disk / "pki/server.key")
        host.run(f"keelson restore {DIRECTORY}/backups/{backup}")
        self.assertEqual(host.run("keelson store get kept --print-value-only"), "value\n")
        os.remove(host.disk / "backups/manual.tar")
        self.assertIn(KEY, host.fails("keelson down --purge --delete-backups"))
        host.run("keelson down --purge --delete-backups --yes")
        self.assertEqual(files(host), FOREIGN - {"backups/manual.tar", "pki/server.key"})

    @lab.slow(40)
    def test_a_reset_names_the_claims_of_a_worker_and_stops_its_pods_gracefully(self):
        control, node = self.enterContext(Machine("c1", 1)), self.enterContext(Machine("n1", 2))
        control.run("keelson init --roles store,control-plane")
        node.join(control)
        hook = {"preStop": {"exec": {"command": ["sh", "-c", "echo hook >> /data/file"]}}}
        start_pod_with_claim(control, "trap 'sleep 12; echo flushed >> /data/file; exit' TERM; sleep 3600 & wait",
                             main={"lifecycle": hook}, terminationGracePeriodSeconds=60)
        self.assertIn("keelson hosts retire n1", node.fails("keelson reset"))
        self.assertIn("PVC default/db in", node.fails("keelson reset --purge --force"))
        self.assertEqual(control.kubectl("exec", "db", "--", "cat", "/data/file"), "precious\n")
        node.run("keelson reset --yes")
        self.assertRegex(lab.run(*control.command("keelson status"), check=False).stdout, "WARNING ClaimWithoutHost: .*default/db")
        [data] = node.disk.glob("nodes/n1/volumes/pvc-*/files/data/file")
        self.assertEqual(data.read_text().split(), ["precious", "hook", "flushed"])
