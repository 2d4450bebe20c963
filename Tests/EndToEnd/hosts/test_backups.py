"""keelson backup and keelson restore, with the procedures of the manual page `backups`."""

import hashlib
import hmac
import io
import json
import re
import shutil
import struct
import tarfile
import time

import lab
import machines
import postgresql
from machines import Machine

DIRECTORY = "/var/lib/keelson"
SAMPLES = machines.HERE.parents[2] / "Fixtures/backups"
CLAIM = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "256Mi"}}}}
WITH_CLAIM = {"main": {"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
              "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}


def read(machine, path):
    return machine.run(f"cat {path}", text=False)


def write(machine, path, contents):
    machine.run(f"cat > {path}", input=contents, text=False)


def tar(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, contents in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(contents)
            archive.addfile(entry, io.BytesIO(contents))
    return buffer.getvalue()


def untar(contents):
    with tarfile.open(fileobj=io.BytesIO(contents)) as archive:
        return {entry.name: archive.extractfile(entry).read() for entry in archive}


def with_checksums(files):
    files = {name: contents for name, contents in files.items() if name != "SHA256SUMS"}
    lines = "".join(f"{hashlib.sha256(contents).hexdigest()}  {name}\n" for name, contents in files.items())
    return tar(files | {"SHA256SUMS": lines.encode()})


def decrypt(archive, passphrase):
    """Follows the manual's description of the format. GCM encrypts in counter mode, starting at 2."""
    iterations, = struct.unpack("<I", archive[12:16])
    key, plain = hashlib.pbkdf2_hmac("sha256", passphrase, archive[16:48], iterations), b""
    for offset in range(80, len(archive), 65568):
        chunk = archive[offset:offset + 65568]
        plain += lab.run("openssl", "enc", "-d", "-aes-256-ctr", "-K", hmac.digest(key, chunk[:16], "sha256").hex(),
                         "-iv", f"{2:032x}", input=chunk[16:-16], text=False).stdout
    return plain


def findings(machine):
    return [finding["id"] for finding in json.loads(machine.run("keelson status -o json || true"))["findings"]]


def revision(machine):
    return json.loads(machine.run("keelson store get x -w json"))["header"]["revision"]


class Case(machines.Case):
    def machines(self, *names, first=1):
        return [self.enterContext(Machine(name, number)) for number, name in enumerate(names, first)]

    def hosts(self, control):
        return {line.split()[0]: line.split(None, 2)[2] for line in control.run("keelson hosts").splitlines()[1:]}


class Format(Case):
    @lab.slow(15)
    def test_the_samples_of_the_first_format_restore(self):
        host, = self.machines("m1")
        for name in "store.tar", "store.tar.enc", "passphrase":
            write(host, f"/{name}", (SAMPLES / name).read_bytes())
        for name, flags in ("store.tar", ""), ("store.tar.enc", "--passphrase-file /passphrase"):
            host.run(f"keelson restore --rehearse /{name} {flags}; keelson restore /{name} {flags}")
            self.assertEqual(host.run("keelson store get greeting --print-value-only"), "hello\n")
            host.run("keelson store down --purge")

    @lab.slow(20)
    def test_a_backup_and_a_history_of_the_release_712e0890_open(self):
        """That release wrote both from a cluster in which a ConfigMap was changed and deleted, and a pod had started once."""
        host, = self.machines("m1")
        host.run("gunzip > /backup.tar", input=(SAMPLES / "712e0890-cluster.tar.gz").read_bytes(), text=False)
        host.run(f"tar -xzC {DIRECTORY}", input=(SAMPLES / "712e0890-history.tar.gz").read_bytes(), text=False)
        self.assertIn("and 1 volume.", host.run("keelson restore --rehearse /backup.tar"))
        host.run("keelson restore /backup.tar --volumes")
        lab.until(lambda: host.run("keelson exec db-0 -- cat /data/log || true") == "start\nstart\n", host.logs)
        self.assertRegex(host.run("keelson history configmap/deleted"), r'(?s)344 .*created.*"first" -> "second".*371 .*deleted')
        host.run("keelson undo configmap/deleted --yes")
        self.assertEqual(host.kubectl("get", "configmap", "deleted", "-ojsonpath={.data.key}"), "second")

    @lab.slow(25)
    def test_standard_tools_read_an_archive_and_bad_archives_change_nothing(self):
        host, = self.machines("m1")
        host.run("keelson store up --members 1; echo secret > /key; echo other > /wrong"
                 "; for n in $(seq 18); do head -c 750000 /dev/urandom | base64 -w0 | keelson store put big$n; done"
                 "; keelson backup /big.tar --plaintext; mkdir /x; cd /x; tar -xf /big.tar; sha256sum -c SHA256SUMS"
                 "; test -e store/snapshot.db.part000001; cat store/snapshot.db* > all.db"
                 "; keelson store snapshot status all.db; keelson restore /big.tar --yes")
        self.assertEqual(host.run("keelson store get big18 --print-value-only | wc -c"), "1000001\n")
        host.run("keelson store down --purge; keelson store up --members 1"
                 "; keelson backup /plain.tar --plaintext; keelson backup /enc --passphrase-file /key; keelson store put later 1")
        self.assertEqual(host.run("stat -c %a /plain.tar /enc; ls / | grep partial || true"), "600\n600\n")
        self.assertIn("already exists", host.fails("keelson backup /plain.tar --plaintext"))
        plain, encrypted = read(host, "/plain.tar"), read(host, "/enc")
        files = untar(plain)
        self.assertEqual(untar(decrypt(encrypted, b"secret")).keys(), files.keys())
        flipped = files | {"store/snapshot.db": files["store/snapshot.db"][:-1] + b"x" * 2}
        newer = files | {"manifest.json": files["manifest.json"].replace(b"backup/1", b"backup/2")}
        for contents, flags, message in [
                (plain[:-2000], "", "truncated"), (tar(flipped), "", "store/snapshot.db does not match"),
                (files["store/snapshot.db"], "", "not a Keelson backup"), (with_checksums(newer), "", "newer Keelson"),
                (with_checksums(files | {"cluster/../../x": b""}), "", "not allowed"),
                (with_checksums(flipped), "", "the store snapshot"), (read(host, "/big.tar"), "", "different cluster"),
                (encrypted, "", "specify --passphrase-file"), (encrypted, "--passphrase-file /wrong", "is wrong"),
                (encrypted[:-1], "--passphrase-file /key", "damaged")]:
            write(host, "/bad", contents)
            self.assertIn(message, host.fails(f"keelson restore /bad --yes {flags}"))
        self.assertIn("use --yes", host.fails("keelson restore /plain.tar"))
        self.assertEqual(host.run("keelson store get later --print-value-only"), "1\n")
        self.assertEqual(list(host.disk.glob("store/*/before-*")), [])


class SingleHost(Case):
    @lab.slow(45)
    def test_rolls_back_and_moves_to_another_host(self):
        old, new = self.machines("m1", "m2")

        def create(name):
            old.run("keelson apply -f -", input=json.dumps(
                {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"key": "plain-text-value"}}))

        old.run(f"mkdir -m 700 {DIRECTORY}/pki; umask 077; openssl rand -hex 32 > {DIRECTORY}/pki/store-encryption.key"
                "; umask 022; keelson up")
        create("before")
        old.run("keelson backup /backup.tar --plaintext")
        self.assertIn("/backup.tar", old.run("keelson store get /cluster/backups/localhost/manual"))
        for _ in range(2):
            create("after")
            reached = revision(old)
            old.run("keelson restore /backup.tar --yes")
            self.assertGreater(revision(old), reached)
            self.assertIn("not found", old.fails("keelson get configmap after"))
            old.run("keelson get configmap before")
        self.assertEqual(len(list(old.disk.glob("store/s1/before-restore-*"))), 2)

        # The first attempt fails after it has started to change the host.
        write(new, "/backup.tar", read(old, "/backup.tar"))
        new.environment["KEELSON_DIR"] = f"{DIRECTORY}/other"
        new.fails("mkdir -p $KEELSON_DIR/cluster.json.new; keelson restore /backup.tar")
        self.assertIn("has not finished", new.fails("keelson up"))
        new.run("rmdir $KEELSON_DIR/cluster.json.new; keelson restore /backup.tar; keelson get configmap before")
        self.assertGreater(revision(new), revision(old))
        self.assertEqual((new.disk / "other/pki/api-ca.crt").read_text(), (old.disk / "pki/api-ca.crt").read_text())
        new.run("keelson down")
        new.fails("grep -r plain-text-value $KEELSON_DIR")


class MultiHost(Case):
    @lab.slow(100)
    def test_postgresql_survives_the_loss_of_all_control_plane_hosts(self):
        c1, c2, c3, n1, n2 = self.machines("c1", "c2", "c3", "n1", "n2")
        c1.run("keelson init")
        for host, roles in (c2, "all"), (c3, "all"), (n1, "node"), (n2, "node"):
            host.join(c1, roles)
        n1.run("keelson image load", input=postgresql.image(), text=False)
        c1.kubectl("create", "-f-", input=json.dumps(CLAIM))
        c1.kubectl("create", "-f-", input=json.dumps(lab.pod(
            "db", "[ -e $PGDATA ] || initdb --no-sync; exec postgres -k ''", image="postgres:15",
            nodeSelector={"kubernetes.io/hostname": "n1"}, **WITH_CLAIM)))

        def sql(control, statement, **options):
            return control.kubectl("exec", "db", "--", "psql", "-AtXc", statement, **options).strip()

        started = lab.until(lambda: sql(c1, "select pg_postmaster_start_time()", check=False),
                            lambda: c1.kubectl("describe", "pod", "db") + c1.kubectl("logs", "db", check=False), 90)
        sql(c1, "create table rows as select generate_series(1, 10000) as id")
        token = c1.kubectl("create", "token", "default").strip()
        kubeconfig = shutil.copy(c1.disk / "kubeconfig", c1.folder)
        c1.kubectl("create", "-f-", input=json.dumps(lab.pod("lost", "sleep 3600", nodeName="c3")))
        c2.run("keelson backup /backup.tar --plaintext")
        archive = read(c2, "/backup.tar")
        sql(c1, "insert into rows select generate_series(10001, 20000)")

        new, = self.machines("new", first=11)
        write(new, "/backup.tar", archive)
        self.assertIn("still running on c1 (10.50.0.1), c2", new.fails("keelson restore /backup.tar"))
        for host in c1, c2, c3:
            host.power_off()
        begun = time.monotonic()
        output = new.run("keelson restore /backup.tar")
        lab.measured("restore", time.monotonic() - begun)
        self.assertIn(f"keelson up --server {new.address}", output)
        self.assertEqual(new.kubectl("get", "pods", "-oname").split(), ["pod/db"])
        for node in n1, n2:
            node.run(f"keelson up --server {new.address}")
        self.await_ready(new, [new, n1, n2])
        self.assertEqual(lab.until(lambda: sql(new, "select count(*), sum(id) from rows", check=False), n1.logs),
                         f"20000|{sum(range(20001))}")
        self.assertEqual(sql(new, "select pg_postmaster_start_time()"), started)
        old_client = [lab.KUBECTLS[max(lab.KUBECTLS)], f"--server=https://{new.address}:6443"]
        lab.run(*old_client, f"--kubeconfig={kubeconfig}", "get", "pvc", "data")
        self.assertIn("system:serviceaccount:default:default", lab.run(
            *old_client, f"--certificate-authority={c1.disk}/pki/api-ca.crt", f"--token={token}", "auth", "whoami").stdout)
        # One replacement has the name and the address of a lost host.
        for host in self.machines("c2", first=2) + self.machines("d3", first=13):
            host.join(new, "all")
        self.assertEqual(list(self.hosts(new)), ["c2", "d3", "n1", "n2", "new"])
        self.assertEqual(new.run("keelson store member list").count("started"), 3)

    @lab.slow(80)
    def test_a_rollback_keeps_hosts_and_newer_authorities(self):
        c1, c2, c3, n1 = self.machines("c1", "c2", "c3", "n1")
        c1.run("keelson init")
        c2.join(c1, "all")
        c1.run("keelson backup /backup.tar --plaintext")
        c3.join(c1, "all")
        n1.join(c1)
        c1.run("keelson certs rotate-ca; keelson certs rotate-ca")
        signer = (c1.disk / "pki/node-ca.crt").read_text()
        lab.until(lambda: all((host.disk / "pki/node-ca.crt").read_text() == signer for host in (c2, c3, n1)), "the CAs")
        c1.kubectl("create", "configmap", "after")
        self.assertIn("still running on c2", c1.fails("keelson restore /backup.tar --yes"))
        for host in c2, c3:
            host.run("keelson down")
        c1.run("keelson backup /without-quorum.tar --plaintext")
        self.assertIn("On each of the hosts c2, c3, run:", c1.run("keelson restore /backup.tar --yes"))
        self.assertIn(f"run 'keelson up --server {c1.address}'", c2.fails("keelson up"))
        for host in c2, c3:
            host.run(f"keelson up --server {c1.address}")
            self.assertEqual(len(list(host.disk.glob("store/*/before-restore-*"))), 1)
        self.await_ready(c3, [c1, c2, c3, n1])
        self.assertEqual(c3.kubectl("get", "configmap", "after", "--ignore-not-found"), "")
        self.assertEqual(c1.run("keelson store member list").count("started"), 3)
        self.assertEqual((c1.disk / "pki/node-ca.crt").read_text(), signer)

    @lab.slow(80)
    def test_nodes_follow_the_virtual_ip_or_the_old_address_without_a_command(self):
        c1, early, late, second = self.machines("c1", "early", "late", "second")
        c1.run(f"keelson init --api-address {machines.API_ADDRESS}")
        early.join(c1)
        c1.run("keelson backup /backup.tar --plaintext")
        archive = read(c1, "/backup.tar")
        late.join(c1)
        c1.power_off()

        def restore(host):
            write(host, "/backup.tar", archive)
            host.run("keelson restore /backup.tar")
            for node in early, late:
                lab.until(lambda node=node: node.name in host.run("keelson store get /nodes/ --prefix --keys-only")
                          and f'"{host.name}"' in (node.disk / "servers.json").read_text()
                          and (node.disk / f"nodes/{node.name}/session").exists(), node.logs, 60)
            self.await_ready(host, [host, early, late])
            self.assertEqual(list(self.hosts(host)), ["early", "late", host.name])

        restore(second)
        second.power_off()
        restore(self.enterContext(Machine("third", second.number)))

    @lab.slow(40)
    def test_why_says_that_the_data_of_a_restored_claim_is_missing(self):
        host, = self.machines("c1")
        host.run("keelson init")
        host.kubectl("create", "-f-", input=json.dumps(CLAIM))
        host.kubectl("create", "-f-", input=json.dumps(lab.pod("user", **WITH_CLAIM)))
        host.kubectl("wait", "pod/user", "--for=condition=Ready", "--timeout=60s")
        host.run("keelson backup /backup.tar --plaintext")
        host.kubectl("delete", "pod/user", "pvc/data")
        lab.until(lambda: not list(host.disk.glob("nodes/c1/volumes/pvc-*")), "the volume's deletion")
        host.run("keelson restore /backup.tar --yes")
        for name in "pvc/data", "pod/user":
            def why(name=name):
                return lab.run(*host.command(f"keelson why {name}"), check=False).stdout

            lab.until(lambda: re.search("volume data in .* is missing", why()), why)

    @lab.slow(45)
    def test_an_interrupted_restore_is_finished_by_running_it_again(self):
        old, new = self.machines("old", "new")
        old.run("keelson init; keelson store put saved 1; keelson backup /backup.tar --plaintext")
        write(new, "/backup.tar", read(old, "/backup.tar"))
        old.power_off()
        # The command exits at its first output after sed has closed the pipe.
        for step in "continuing at", "keys and settings", "supervisor *pid", "only store member", "namespaces":
            self.assertRegex(new.run(f"keelson restore /backup.tar | sed '/{step}/q'"), step)
        self.assertIn("has not finished", new.fails("keelson up"))
        new.run("keelson store put written 2; keelson restore /backup.tar; keelson up")
        self.assertEqual(new.run("for key in saved written; do keelson store get $key --print-value-only; done"), "1\n2\n")
        self.assertEqual(list(self.hosts(new)), ["new"])

    @lab.slow(40)
    def test_a_node_refuses_a_server_that_its_authorities_do_not_verify(self):
        c1, n1, other = self.machines("c1", "n1", "other")
        c1.run("keelson init")
        n1.join(c1)
        other.run("keelson init")
        servers = (n1.disk / "servers.json").read_text()
        self.assertIn("belongs to another cluster", n1.fails(f"keelson up --server {other.address}"))
        self.assertEqual((n1.disk / "servers.json").read_text(), servers)
        self.assertIn("requires a control plane host", n1.fails("keelson backup"))
