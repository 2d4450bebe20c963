"""Scheduled backups, the backup before an upgrade, and copies of volumes. s3_backups.py tests S3."""

import json
import subprocess

import lab
import test_backups
from test_backups import DIRECTORY, read, write

UPGRADE = "cd /usr/local/bin; cp keelson new; echo >> new; mv new keelson"


def record(host, name):
    return json.loads(host.run(f"keelson store get /cluster/backups/{name} --print-value-only") or "{}")


def files(host, directory=f"{DIRECTORY}/backups"):
    return host.run(f"ls {directory}").split()


def claim(name, size="32Mi", plain=False):
    annotations = {"keelson.dev/unlimited-size": "true"} if plain else {}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name, "annotations": annotations},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}}


def stateful_set(name, script, claims, **options):
    main = options.pop("main", {}) | {"volumeMounts": [{"name": each, "mountPath": f"/{each}"} for each in claims]}
    pod = lab.pod(name, script, main=main, **options,
                  volumes=[{"name": each, "persistentVolumeClaim": {"claimName": each}} for each in claims])
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": pod["spec"]}}}


def create(host, *objects):
    host.kubectl("create", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


class Schedule(test_backups.Case):
    @lab.slow(30)
    def test_a_single_host_keeps_its_newest_backups_and_reports_failures(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1")
        self.assertRegex(host.run("keelson backups config"), r"Schedule: +on\nInterval: +12h0m0s\nRetention: +5\n")
        self.assertFalse((host.disk / "backups").exists())
        for flags in ("--interval 5s", "--retention 0", "--schedule no", f"--directory {DIRECTORY}/x", "--s3-region x",
                      "--at 24:00", "--at 03:30 --interval 7h", "--keep-daily -1"):
            self.assertIn(flags.split()[0], host.fails(f"keelson backups config {flags}"))
        # A change makes the supervisor check the schedule at once.
        host.run("keelson backups config --retention 2")
        first = lab.until(lambda: record(host, "localhost").get("lastSuccess"), host.logs)["location"]
        host.run(f"keelson backup --verify {first}; cp {first} {first}.keep; touch {first}.0.partial; echo secret > /key")
        self.assertNotIn("secret", host.run("keelson backups run; keelson backups config --passphrase-file /key"))
        host.run("keelson backups run")
        kept, older, newer = files(host)
        self.assertEqual(f"{DIRECTORY}/backups/{kept}", f"{first}.keep")
        self.assertIn(older, host.run("keelson backups"))
        self.assertRegex(host.run(f"keelson backup --verify {DIRECTORY}/backups/{newer} --passphrase-file /key"),
                         "Encrypted: +yes")

        host.run("mkdir /small; mount -t tmpfs -o size=100m small /small; keelson backups config --plaintext --directory /small"
                 " --retention 1 --passphrase-file ''; keelson backups run; fallocate -l 92m /small/filler")
        before = files(host, "/small")
        self.assertIn("not enough disk space", host.fails("keelson backups run"))
        self.assertIn("not enough disk space", record(host, "localhost")["lastFailure"]["message"])
        self.assertEqual(files(host, "/small"), before)
        self.assertIn("use --skip-backup", host.fails(f"{UPGRADE}; keelson upgrade apply"))
        self.assertFalse((host.disk / "previous").exists())
        host.run("rm /small/filler; keelson upgrade apply; keelson backups run; keelson backups config --schedule off")
        self.assertEqual([name[:9] for name in files(host, "/small")], ["pre-upgra", "scheduled"])
        lab.until(lambda: record(host, "localhost")["intervalSeconds"] == 0, host.logs)
        self.assertNotIn("lastFailure", record(host, "localhost"))
        self.assertNotRegex(host.run(f"{UPGRADE}; keelson upgrade apply --skip-backup"), "backup +saved")
        self.assertRegex(host.run("keelson down --purge --delete-backups --yes"), f"backups deleted +{DIRECTORY}/backups")

    @lab.slow(100)
    def test_hosts_share_the_settings_and_keep_their_backups_through_a_reset(self):
        c1, c2, s1, n1 = self.machines("c1", "c2", "s1", "n1")
        c1.run("keelson init")
        for host, roles in (c2, "all"), (s1, "store"), (n1, "node"):
            host.join(c1, roles)
        c2.run("keelson backups config --plaintext --interval 1m --directory /srv/new/backups/")
        self.assertIn("permission denied", n1.fails("keelson store get /backup-settings"))
        self.assertRegex(c1.run("keelson backups run"), r"/srv/new/backups/scheduled-c1-\w+-\w+\.tar")
        self.assertIn("saved in", s1.run(f"{UPGRADE}; keelson upgrade apply"))
        s1.run(f"keelson store snapshot status {DIRECTORY}/backups/pre-upgrade-s1-*.db")
        first = lab.until(lambda: record(n1, "c2").get("lastSuccess"), c2.logs)
        lab.until(lambda: record(n1, "c2")["lastSuccess"] != first, c2.logs, 150)
        c2.run("keelson backups config --directory ''; keelson backups run")
        before = [name for name in files(c2) if name.endswith(".tar")]
        self.assertIn("backups kept", c2.run("keelson reset"))
        self.assertLessEqual(set(before), set(files(c2)))

    @lab.slow(20)
    def test_volumes_that_cannot_be_copied_are_reported_and_removed_hosts_expire(self):
        host, = self.machines("m1")
        host.run("keelson init --runtime process")
        spec = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/srv"},
                "claimRef": {"namespace": "default", "name": "db"}}
        create(host, {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "static"}, "spec": spec})
        host.run("keelson backups config --volumes --retention 1")
        for command in "backups run", "backup /a.tar --volumes --plaintext":
            self.assertIn("1 PVC (default/db)", host.fails(f"keelson {command}"))
        self.assertIn("1 PVC (default/db)", host.fails("keelson restore /a.tar --volumes-only"))
        for command in "backups", "backup --verify /a.tar":
            self.assertIn("1 PVC (default/db)", host.run(f"keelson {command} 2>&1"))
        self.assertRegex(host.fails("keelson status >&2"), "BackupIncomplete: .*default/db")
        removed = f"scheduled-old-{files(host)[0].split('-')[2]}-20200101T000000Z.tar"
        host.kubectl("annotate", "pv", "static", "keelson.dev/external-backup=true")
        self.assertNotIn("default/db", host.run(f"touch {DIRECTORY}/backups/{removed}; keelson backups run 2>&1; keelson status"))
        self.assertNotIn(removed, files(host))

    @lab.slow(25)
    def test_an_encrypted_store_has_encrypted_automatic_backups(self):
        host, = self.machines("m1")
        keys = f"{DIRECTORY}/pki/store-encryption.key"
        host.run(f"mkdir -m 700 {DIRECTORY}/pki; echo \"$(openssl rand -base64 32) # first\" > {keys}"
                 "; keelson up --members 1; keelson store put secret plain-text-value; keelson backups run")
        self.assertEqual(host.run(f"grep -rl plain-text-value {DIRECTORY}/backups || true"), "")
        host.run(f"cp {DIRECTORY}/backups/* /backup; keelson backup --verify /backup"
                 f"; openssl rand -hex 32 | cat - {keys} > /rotated; keelson down --purge --delete-backups --yes")
        self.assertIn("store-encryption.key", host.fails("keelson restore /backup"))
        host.run("keelson restore /backup --passphrase-file /rotated")
        self.assertEqual(host.run("keelson store get secret --print-value-only"), "plain-text-value\n")

    @lab.slow(10)
    def test_a_backup_of_a_stopped_host_names_the_missing_store_key(self):
        host, = self.machines("m1")
        keys = f"{DIRECTORY}/pki/store-encryption.key"
        host.run(f"mkdir -m 700 {DIRECTORY}/pki; openssl rand -base64 32 > {keys}"
                 f"; keelson store up --members 1; keelson store down; mv {keys} /key")
        error = host.fails("keelson backup /backup --plaintext")
        self.assertIn(f"check {keys}", error)
        self.assertNotIn("deadline", error)
        self.assertIn("verified", host.run(f"mv /key {keys}; keelson backup /backup --plaintext"))

    @lab.slow(30)
    def test_hosts_without_the_key_or_without_a_control_plane_write_no_plain_backup(self):
        s1, c1, c2 = self.machines("s1", "c1", "c2")
        for host in s1, c1:
            host.run(f"mkdir -m 700 {DIRECTORY}/pki; openssl rand -base64 32 > {DIRECTORY}/pki/store-encryption.key")
        c1.run("keelson init --runtime process; keelson store put secret plain-text-value")
        s1.join(c1, "store")
        c2.join(c1, "control-plane")
        self.assertIn("--passphrase-file", c2.fails("keelson backups run"))
        c2.run("echo secret > /key; keelson backups config --passphrase-file /key; keelson backups run")
        s1.run(f"{UPGRADE}; keelson upgrade apply || true")
        for host in s1, c2:
            self.assertEqual(host.run(f"grep -rl plain-text-value {DIRECTORY} || true"), "")

    @lab.slow(15)
    def test_a_share_that_is_not_mounted_gets_no_backup(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1; keelson backups config --schedule off"
                 "; mkdir /nfs /manual; echo 'server:/export /nfs nfs noauto' > /etc/fstab")
        self.assertIn("/nfs is in /etc/fstab, but is not mounted", host.fails("keelson backups config --plaintext --directory /nfs/a"))
        for share in "/nfs", "/manual":
            host.run(f"mount -t tmpfs share {share}; keelson backups config --plaintext --directory {share}/a; keelson backups run; umount {share}")
            self.assertIn("mounted", host.fails("keelson backups run"))
            self.assertEqual(files(host, share), [])

    @lab.slow(30)
    def test_one_host_takes_each_backup_with_volumes(self):
        c1, *others = hosts = self.machines("c1", "c2", "c3")
        c1.run("keelson init --runtime process")
        for host in others:
            host.join(c1, "all")
        c1.run("keelson backups config --volumes --rehearsal-interval 0")
        for process in [subprocess.Popen(host.command("keelson backups __scheduled")) for host in hosts]:
            self.assertEqual(process.wait(), 0)
        lab.until(lambda: any(record(c1, host.name).get("lastSuccess") for host in hosts), c1.logs)
        for host in hosts:
            host.run("keelson backups __scheduled")
        self.assertEqual(len([path for host in hosts for path in host.disk.glob("backups/*")]), 1)
        self.assertEqual(test_backups.findings(c1), [])

    @lab.slow(20)
    def test_a_backup_follows_a_ca_rotation(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1; keelson backups run; keelson backups __scheduled")
        self.assertEqual(len(files(host)), 1)
        host.run("keelson certs rotate-ca; keelson backups __scheduled")
        archive = read(host, record(host, "localhost")["lastSuccess"]["location"])
        saved = test_backups.untar(test_backups.decrypt(archive, host.run("keelson backups export-key -").strip().encode()))
        self.assertEqual(saved["cluster/pki/api-ca.crt"], (host.disk / "pki/api-ca.crt").read_bytes())

    @lab.slow(30)
    def test_a_backup_without_the_store_encryption_key_needs_a_decision(self):
        c1, c2, new = self.machines("c1", "c2", "new")
        c1.run("keelson init --runtime process")
        c2.join(c1, "control-plane")
        self.assertIn("no store encryption key", c2.run("keelson backup /backup.tar --plaintext"))
        write(new, "/backup.tar", read(c2, "/backup.tar"))
        for host in c1, c2:
            host.power_off()
        self.assertIn("--allow-unencrypted", new.fails("keelson restore /backup.tar"))
        self.assertNotIn(", encrypted", new.run("keelson restore /backup.tar --allow-unencrypted; keelson reset --force"))
        new.run(f"mkdir -p {DIRECTORY}/pki; umask 077; openssl rand -hex 32 > {DIRECTORY}/pki/store-encryption.key")
        self.assertIn(", encrypted", new.run("keelson restore /backup.tar"))


class Volumes(test_backups.Case):
    DESCRIBE = """/usr/bin/python3 -c 'import os, zlib
for name in [b".", *sorted(os.listdir(b"."))]:
    s = os.lstat(name)
    attributes = {a: os.getxattr(name, a) for a in sorted(os.listxattr(name, follow_symlinks=False))}
    data = os.readlink(name) if os.path.islink(name) else os.path.isfile(name) and zlib.crc32(open(name, "rb").read())
    print(name, s.st_mode, s.st_uid, s.st_gid, s.st_nlink, s.st_mtime_ns, s.st_blocks < 999, attributes, data)' """
    FILL = """touch $(printf 'not\\377utf8'); echo x > file; ln file hard; ln -s /etc/passwd soft; mkfifo fifo; mkdir dir
        truncate -s 64m sparse; echo x >> sparse; chown 1234:5678 file .; chmod 4750 file; chmod 2770 .
        /usr/bin/python3 -c 'import os, struct
os.setxattr("file", "user.note", b"a\\0b")
os.setxattr("file", "security.capability", struct.pack("<5I", 0x2000000, 1024, 0, 0, 0))
entries = (1, 7, -1), (2, 5, 4321), (4, 5, -1), (16, 5, -1), (32, 0, -1)
os.setxattr("dir", "system.posix_acl_default", struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *e) for e in entries))'"""

    def data(self, control, name):
        volume = control.kubectl("get", "pvc", name, "-ojsonpath={.spec.volumeName}")
        return control.kubectl("get", "pv", volume, "-ojsonpath={.spec.local.path}")

    def run_in(self, host, directory, script):
        """Runs the script with the programs of the test's host, because a machine may have no Python."""
        return lab.run("sh", "-ec", script, cwd=f"/proc/{host.pid}/root{directory}").stdout

    def start(self, control, node, plain=False, **options):
        """Starts a pod that appends each number first to the volume `a`, and then to `b`."""
        script = "[ -e /a/log ] && exec sleep 3600; while :; do i=$((i+1)); echo $i >> /a/log; echo $i >> /b/log; usleep 500; done"
        create(control, claim("a", plain=plain), claim("b"), claim("files"), stateful_set("pair", script, ["a", "b"], **options),
               stateful_set("idle", "exec sleep 3600", ["files"]))
        for name in "pair", "idle":
            control.kubectl("rollout", "status", f"statefulset/{name}")
        self.assertEqual(control.kubectl("get", "pods", "-ojsonpath={..nodeName}").split(), [node.name] * 2)

    @lab.slow(60)
    def test_volumes_return_on_another_host_with_their_attributes(self):
        control, node, new = self.machines("c1", "n1", "new")
        control.run("keelson init --roles store,control-plane")
        node.join(control)
        self.start(control, node)
        expected = self.run_in(node, self.data(control, "files"), f"{self.FILL}; {self.DESCRIBE}")
        control.run("keelson backup /plain.tar --plaintext; keelson backup /backup.tar --plaintext --volumes")
        self.assertIn("without --volumes", control.fails("keelson restore /plain.tar --volumes --yes"))
        self.assertIn("its node n1 is running", control.run("keelson restore /backup.tar --volumes-only"))
        write(new, "/backup.tar", read(control, "/backup.tar"))
        node.power_off()
        control.power_off()

        self.assertIn("node role", new.fails("keelson restore /backup.tar --volumes --roles store,control-plane"))
        self.assertFalse((new.disk / "cluster.json").exists())
        self.assertIn("default/files on n1", new.fails("keelson restore /backup.tar --volumes --roles all"))
        new.run("keelson restore /backup.tar --volumes-only --yes")
        logs = lab.until(lambda: new.kubectl("exec", "pair-0", "--", "tail", "-qn1", "/a/log", "/b/log", check=False),
                         lambda: new.kubectl("describe", "pods"))
        first, second = map(int, logs.split())
        self.assertIn(first - second, (0, 1))
        path = self.data(new, "files")
        self.assertEqual(self.run_in(new, path, self.DESCRIBE), expected)
        self.assertIn("No space left", new.fails(f"head -c 40m /dev/zero > {path}/large"))
        new.run(f"rm {path}/large; echo newer > {path}/file")
        self.assertIn("kept the existing data", new.run("keelson restore /backup.tar --volumes-only"))
        self.assertEqual(new.run(f"cat {path}/file"), "newer\n")

    def start_idle(self, control, **nodes):
        for name, node in nodes.items():
            create(control, claim(name), stateful_set(name, "exec sleep 3600", [name],
                                                      nodeSelector={"kubernetes.io/hostname": node.name}))
        for name, node in nodes.items():
            control.kubectl("rollout", "status", f"statefulset/{name}")
            node.run(f"echo saved > {self.data(control, name)}/file")

    def saved_claims(self, host, path):
        index = json.loads(test_backups.untar(read(host, path))["volumes/index.json"])
        return sorted(volume["claim"] for volume in index["volumes"])

    @lab.slow(60)
    def test_a_dead_worker_stops_no_backup_and_its_last_copy_is_kept(self):
        control, node = self.machines("c1", "n1")
        control.run("keelson init")
        node.join(control)
        self.start_idle(control, kept=control, lost=node)
        control.run("keelson backups config --plaintext --volumes --retention 1; keelson backups run")
        complete = record(control, "c1")["lastSuccess"]["location"]
        node.power_off()
        for command in "keelson backups run", "keelson hosts remove n1 --force; keelson backups run":
            self.assertIn("1 PVC (default/lost)", control.fails(command))
        self.assertIn("BackupIncomplete", test_backups.findings(control))
        self.assertIn("existing backup was kept", control.fails(f"keelson backup {complete} --plaintext --volumes --overwrite"))
        self.assertEqual([self.saved_claims(control, f"{DIRECTORY}/backups/{name}") for name in files(control)],
                         [["default/kept", "default/lost"], ["default/kept"]])
        control.run(f"keelson restore {complete} --volumes-only; keelson backups run")
        self.assertEqual(control.run(f"cat {self.data(control, 'lost')}/file"), "saved\n")
        self.assertEqual(len(files(control)), 1)

    @lab.slow(25)
    def test_one_team_cannot_prevent_the_backup_of_another(self):
        host, = self.machines("m1")
        host.run("keelson init")
        self.start_idle(host, deep=host, other=host)
        host.run(f"cd {self.data(host, 'deep')}; mkdir -p {'/'.join(['x' * 200] * 21)}")
        self.assertIn("1 PVC (default/deep)", host.fails("keelson backup /backup.tar --plaintext --volumes"))
        self.assertEqual(self.saved_claims(host, "/backup.tar"), ["default/other"])

    @lab.slow(40)
    def test_pods_use_the_restored_volumes_in_another_cluster_directory(self):
        host, = self.machines("m1")
        host.run("keelson init")
        create(host, claim("files"), stateful_set("idle", "exec sleep 3600", ["files"]))
        host.kubectl("rollout", "status", "statefulset/idle")
        old = f"{self.data(host, 'files')}/file"
        host.run(f"echo saved > {old}; keelson backup /backup.tar --plaintext --volumes; echo old > {old}; keelson down")
        host.environment["KEELSON_DIR"] = f"{DIRECTORY}/other"
        host.run(f"mkdir $KEELSON_DIR; cp {DIRECTORY}/registries.yaml $KEELSON_DIR; keelson restore /backup.tar --volumes")
        lab.until(lambda: host.run("keelson exec idle-0 -- cat /files/file || true") == "saved\n",
                  lambda: host.run("keelson why pod/idle-0"))
        self.assertNotIn("deleted", host.run("keelson restore /backup.tar --volumes-only"))

    @lab.slow(60)
    def test_a_frozen_pod_is_always_thawed_and_never_restarted(self):
        host, = self.machines("m1")
        host.run("keelson init")
        probe = {"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 3, "failureThreshold": 1}
        self.start(host, host, plain=True, main={"livenessProbe": probe})
        volume = self.data(host, "a")
        write(host, "/usr/local/bin/cp", b'#!/bin/sh\ncase "$*" in *%s*) touch /copying; while [ -e /hold ]; do sleep 0.1; done;; esac\n'
              b'exec /usr/bin/cp "$@"\n' % volume.encode())

        def size():
            return int(host.run(f"stat -c %s {volume}/log"))

        def begin():
            host.run("chmod +x /usr/local/bin/cp; rm -f /copying; touch /hold")
            backup = self.enterContext(subprocess.Popen(
                host.command("echo $$ > /client; exec keelson backup /backup.tar --plaintext --volumes --overwrite"),
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(host.run, "rm -f /hold")
            lab.until(lambda: host.run("ls /").count("copying"), host.logs)
            return backup, size()

        backup, frozen = begin()
        counts = ["get", "events", "--field-selector=reason=Unhealthy", "-ojsonpath={.items[*].message}"]
        lab.until(lambda: "the pod is frozen" in host.kubectl(*counts), "a probe of the frozen pod")
        self.assertEqual(size(), frozen)
        host.run("rm /hold")
        self.assertEqual(backup.wait(), 0)
        for victim in "kill -9 $(cat /client); rm /hold", f"kill -9 $(cut -d' ' -f1 {DIRECTORY}/run/m1.pid)":
            backup, frozen = begin()
            host.run(victim)
            self.assertNotEqual(backup.wait(), 0)
            lab.until(lambda frozen=frozen: size() > frozen, host.logs)
            lab.until(lambda: not (host.disk / "nodes/m1/snapshot").exists(), host.logs)

        # Without a supervisor, no new agent can thaw the pod.
        lab.until(host.is_sound, host.logs)
        backup, frozen = begin()
        host.run(f"kill -9 $(cut -d' ' -f1 {DIRECTORY}/run/supervise.lock {DIRECTORY}/run/m1.pid)")
        lab.until(lambda: size() > frozen, host.logs)
        host.run("rm /hold; keelson up; keelson backup /backup.tar --plaintext --volumes --overwrite")
        self.assertEqual(host.kubectl("get", "pods", "-ojsonpath={..restartCount}"), "0 0")

        token = host.kubectl("create", "token", "default").strip()
        host.kubectl("create", "clusterrolebinding", "all", "--clusterrole=cluster-admin", "--serviceaccount=default:default")
        lab.until(lambda: "only the control plane" in lab.run(
            "curl", "-sk", "-XPOST", f"-HAuthorization: Bearer {token}", f"https://{host.address}:10250/volumes/x").stdout,
            "the refusal")
