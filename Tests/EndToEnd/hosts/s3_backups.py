"""Backups in MinIO, which `.ci/whole prepare` installs. It listens on the machines' link, which has no way out."""

import http.client
import http.server
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import machines

# isort: split
import lab
import postgresql
import test_backups
import test_scheduled_backups as scheduled

MINIO = machines.HERE.parents[2] / ".build/minio/bin/minio"
CREDENTIALS = {"AWS_ACCESS_KEY_ID": "backup-user", "AWS_SECRET_ACCESS_KEY": "backup-secret"}
ADDRESS = f"{machines.OWN_ADDRESS}:9000"


class Case(test_backups.Case):
    scheme = "http"

    def setUp(self):
        assert MINIO.exists(), f"{MINIO} is missing: run .ci/whole prepare, which installs minio-server"
        self.directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        if self.scheme == "https":
            lab.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=s3", "-keyout", "private.key",
                    "-out", "public.crt", "-addext", f"subjectAltName=IP:{machines.OWN_ADDRESS}", cwd=self.directory)
        user, password = CREDENTIALS.values()
        server = self.enterContext(subprocess.Popen(
            [MINIO, "server", "--quiet", "--address", ADDRESS, "--certs-dir", ".", "data"], cwd=self.directory,
            stdout=subprocess.DEVNULL, env=os.environ | {"MINIO_ROOT_USER": user, "MINIO_ROOT_PASSWORD": password,
                                                         "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
                                                         "MINIO_DOMAIN": "s3.test"}))
        self.addCleanup(server.kill)
        lab.until(lambda: self.curl("", "-XPUT", check=False).returncode == 0, "MinIO")

    def curl(self, path, *arguments, **options):
        return lab.run("curl", "-fsSk", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", ":".join(CREDENTIALS.values()),
                       "-Hx-amz-content-sha256: UNSIGNED-PAYLOAD", *arguments, f"{self.scheme}://{ADDRESS}/bucket{path}",
                       **options)

    def keys(self, query="?list-type=2"):
        return re.findall("<Key>(.*?)</Key>", self.curl(query).stdout)

    def machines(self, *names, **options):
        hosts = super().machines(*names, **options)
        for host in hosts:
            host.environment = CREDENTIALS | {"AWS_ENDPOINT_URL": f"{self.scheme}://{ADDRESS}"}
        return hosts


class Faults(http.server.BaseHTTPRequestHandler):
    """Forwards requests to MinIO. `server.fault` returns a status or a response to send instead, "corrupt" or "cut"."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        fault = self.server.fault(self.command, self.path)
        # Amazon S3 requires a checksum in a bucket with Object Lock. MinIO only verifies one that is present.
        if self.command == "PUT" and self.server.has_object_lock and "content-md5" not in self.headers:
            fault = 400
        if isinstance(fault, int):
            return self.send_error(fault)
        if isinstance(fault, bytes):
            return self.wfile.write(fault)
        connection = http.client.HTTPConnection(ADDRESS)
        connection.request(self.command, self.path, body, dict(self.headers))
        response = connection.getresponse()
        contents = response.read()
        connection.close()
        self.send_response(response.status)
        self.send_header("etag", response.getheader("etag", ""))
        self.send_header("content-length", str(len(contents)))
        self.end_headers()
        if fault == "cut":
            return self.wfile.write(contents[:4000])
        return self.wfile.write(contents[:-1] + b"x" if fault == "corrupt" else contents)

    do_GET = do_PUT = do_POST = do_DELETE = forward

    def log_message(self, *_):
        pass


class ProxiedCase(Case):
    def proxy(self, host):
        proxy = self.enterContext(http.server.ThreadingHTTPServer((machines.OWN_ADDRESS, 9001), Faults))
        proxy.fault, proxy.has_object_lock = lambda *_: None, False
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        host.environment["AWS_ENDPOINT_URL"] = f"http://{machines.OWN_ADDRESS}:9001"
        return proxy


@lab.slow(60)
class Storage(ProxiedCase):
    def test_large_uploads_are_retried_verified_and_aborted(self):
        host, = self.machines("m1")
        proxy, seen = self.proxy(host), set()
        host.run("keelson store up --members 1"
                 "; for n in $(seq 18); do head -c 750000 /dev/urandom | base64 -w0 | keelson store put big$n; done")
        proxy.fault = lambda *request: None if request in seen else seen.add(request) or 503
        host.run("keelson backup 's3://bucket/a b/c+ü.tar' --plaintext")
        self.assertEqual(len([path for _, path in seen if "partNumber" in path]), 3)
        self.assertIn("SHA256SUMS", test_backups.untar(self.curl("/a%20b/c%2B%C3%BC.tar", text=False).stdout))
        proxy.fault = lambda _, path: 400 if "partNumber=2" in path else None
        self.assertIn("HTTP 400", host.fails("keelson backup s3://bucket/aborted.tar --plaintext"))
        self.assertEqual(self.keys("?uploads="), [])
        proxy.fault = lambda *request: "corrupt" if request == ("GET", "/bucket/corrupt.tar") else None
        self.assertIn("different data", host.fails("keelson backup s3://bucket/corrupt.tar --plaintext"))
        self.assertEqual(self.keys(), ["a b/c+ü.tar"])
        for command, message in [
                ("keelson backup 's3://bucket/a b/c+ü.tar' --plaintext", "already exists"),
                ("keelson backup s3://missing/ --plaintext", "create the bucket"), ("keelson backup s3://bucket/../x --plaintext", "invalid S3 URL"),
                ("keelson restore s3://bucket/missing", "NoSuchKey"), ("keelson restore s3://bucket/", "cannot find a backup"),
                ("AWS_SECRET_ACCESS_KEY=x keelson backup s3://bucket/ --plaintext", "check AWS_ACCESS_KEY_ID"),
                ("AWS_SECRET_ACCESS_KEY= keelson backup s3://bucket/ --plaintext", "credentials are missing")]:
            self.assertIn(message, host.fails(command))
        host.run("keelson store put later 1; keelson backup 's3://bucket/a b/' --plaintext; keelson store down --purge"
                 "; keelson restore 's3://bucket/a b/'")
        self.assertEqual(host.run("keelson store get later --print-value-only"), "1\n")

    def test_retention_reads_all_pages_and_a_failed_upload_is_repeated(self):
        host, = self.machines("m1")
        proxy = self.proxy(host)
        host.run("keelson up --members 1")
        self.assertIn("create the bucket", host.fails("keelson backups config --plaintext --s3 s3://missing"))
        said = host.run("keelson backups config --plaintext --s3 s3://bucket/p --retention 2")
        lab.until(lambda: scheduled.record(host, "localhost").get("lastSuccess"), host.logs)
        first, = self.keys()
        self.curl(f"/{first.rpartition('-')[0]}-[1000-2100]0101T000000Z.tar.keep", "-XPUT")
        self.assertEqual(host.run("keelson backups list s3://bucket/p").count("s3://"), 1102)
        host.run("keelson backups run; keelson backups run")
        self.assertNotEqual(self.curl(f"/{first}", check=False).returncode, 0)
        self.assertEqual(host.run("keelson backups list s3://bucket/p").count("s3://"), 1103)
        proxy.fault = lambda method, _: 403 if method == "PUT" else None
        self.assertIn("HTTP 403", host.fails("keelson backups run"))
        local = scheduled.files(host)
        proxy.fault = lambda *_: None
        lab.until(lambda: "lastFailure" not in scheduled.record(host, "localhost"), host.logs, 150)
        self.assertEqual(scheduled.files(host), local)
        self.assertEqual(scheduled.record(host, "localhost")["lastSuccess"]["location"], f"s3://bucket/p/{local[-1]}")
        self.assertNotIn("backup-secret", said + host.run(f"cat {test_backups.DIRECTORY}/logs/*.log {test_backups.DIRECTORY}/logs/audit/*"))


@lab.slow(30)
class Providers(ProxiedCase):
    def store(self):
        host, = self.machines("m1")
        host.run("keelson store up --members 1")
        return host

    def test_the_newest_backup_is_restored_whatever_the_order_of_the_uploads(self):
        host = self.store()
        for year in 2025, 2024:
            host.run(f"keelson store put year {year}; keelson backup s3://bucket/keelson-{year}0101T000000Z.tar --plaintext")
        host.run("keelson restore s3://bucket/ --yes")
        self.assertEqual(host.run("keelson store get year --print-value-only"), "2025\n")
        self.assertRegex(host.run("keelson backups list s3://bucket/"), "2024-01-01T.*\n2025-01-01T")

    def test_a_backup_outlasts_a_period_of_errors(self):
        host, errors = self.store(), [503] * 6
        self.proxy(host).fault = lambda method, _: errors.pop() if errors and method == "PUT" else None
        host.run("keelson backup s3://bucket/a.tar --plaintext")
        self.assertEqual((errors, self.keys()), ([], ["a.tar"]))

    def test_uploads_to_a_bucket_with_object_lock(self):
        host = self.store()
        self.proxy(host).has_object_lock = True
        host.run("keelson backup s3://bucket/small.tar --plaintext"
                 "; for n in $(seq 10); do head -c 750000 /dev/urandom | base64 -w0 | keelson store put big$n; done"
                 "; keelson backup s3://bucket/parts.tar --plaintext")
        self.assertEqual(self.keys(), ["parts.tar", "small.tar"])

    def test_downloads_resume(self):
        host = self.store()
        self.proxy(host).fault = lambda *request: "cut" if request == ("GET", "/bucket/a.tar") else None
        host.run("keelson backup s3://bucket/a.tar --plaintext; keelson backup --verify s3://bucket/a.tar")
        self.assertGreater(len(self.curl("/a.tar", text=False).stdout), 5 * 4000)

    def test_virtual_hosted_urls(self):
        host, paths = self.store(), []
        self.proxy(host).fault = lambda _, path: paths.append(path)
        host.run(f"echo {machines.OWN_ADDRESS} bucket.s3.test > /etc/hosts"
                 "; keelson backup s3://bucket/a.tar --plaintext --s3-virtual-hosted --s3-endpoint http://s3.test:9001")
        self.assertEqual((paths[-1], self.keys()), ("/a.tar", ["a.tar"]))
        self.assertIn("DNS name", host.fails("keelson backups list s3://bucket --s3-virtual-hosted"))

    def test_the_error_names_the_region_of_the_bucket(self):
        host, = self.machines("m1")
        self.proxy(host).fault = lambda *_: b"HTTP/1.0 301 Moved\r\nx-amz-bucket-region: eu-west-3\r\n\r\n"
        self.assertIn("--s3-region eu-west-3", host.fails("keelson backups list s3://bucket"))

    def test_a_session_token_is_saved_with_a_warning(self):
        host, = self.machines("m1")
        self.proxy(host).fault = lambda *_: b"HTTP/1.0 200 OK\r\n\r\n<IsTruncated>false</IsTruncated>"
        self.assertIn("AWS_SESSION_TOKEN expires", host.run(
            "keelson up --members 1; AWS_SESSION_TOKEN=x keelson backups config --plaintext --schedule off --s3 s3://bucket 2>&1"))

    def test_credentials_that_may_not_delete(self):
        host, = self.machines("m1")
        self.proxy(host).fault = lambda method, _: 403 if method == "DELETE" else None
        host.run("keelson up --members 1; keelson backups config --plaintext --schedule off --s3 s3://bucket --retention 1")
        self.assertIn("expired ones remain", host.run("keelson backups run; keelson backups run 2>&1"))
        self.assertNotIn("lastFailure", scheduled.record(host, "localhost"))
        self.assertNotIn("Warning", host.run("keelson backups config --s3-prune=false; keelson backups run 2>&1"))
        self.assertEqual(len(self.keys()), 3)

    def test_a_restored_copy_uploads_nothing_until_it_is_told_to(self):
        old, new = self.machines("old", "new")
        old.run("keelson up --members 1; keelson backups config --plaintext --s3 s3://bucket --retention 1; keelson backups run")
        old.power_off()
        original = self.keys()
        new.run("keelson restore s3://bucket/; keelson backups run")
        self.assertEqual((self.keys(), test_backups.findings(new)), (original, ["BackupsPaused"]))
        new.run("keelson backups config --resume")
        lab.until(lambda: self.keys() != original and not test_backups.findings(new), new.logs)


@lab.slow(120)
class Drill(Case):
    scheme = "https"

    def test_postgresql_survives_the_loss_of_every_host(self):
        c1, c2, c3, n1, n2 = hosts = self.machines("c1", "c2", "c3", "n1", "n2")
        new, = self.machines("new", first=11)
        c1.run("keelson init")
        for host, roles in (c2, "all"), (c3, "all"), (n1, "node"), (n2, "node"):
            host.join(c1, roles)
        image = postgresql.image()
        n1.run("keelson image load", input=image, text=False)
        c1.kubectl("cordon", "c1", "c2", "c3", "n2")
        scheduled.create(c1, scheduled.claim("data", "256Mi"), scheduled.claim("wal", "256Mi"), scheduled.stateful_set(
            "db", "[ -e $PGDATA ] || initdb --waldir /wal/db; exec postgres -k '' -c max_wal_size=64MB", ["data", "wal"],
            image="postgres:15"))

        def sql(control, statement, **options):
            return control.kubectl("exec", "db-0", "--", "psql", "-AtXc", statement, **options).strip()

        def acknowledged():
            return [int(line) for line in output.read_text().split("\n")[:-1]]

        lab.until(lambda: sql(c1, "select 1", check=False), lambda: c1.kubectl("describe", "pod", "db-0"), 90)
        sql(c1, "create table rows (id serial primary key, filler text)")
        output = self.directory / "acknowledged"
        load = self.enterContext(subprocess.Popen(
            [lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={c1.disk}/kubeconfig", "exec", "db-0", "--", "sh", "-c",
             "while :; do echo \"insert into rows (filler) values (repeat('x', 500)) returning id;\"; done | psql -qAtX"],
            stdout=self.enterContext(output.open("w")), stderr=subprocess.DEVNULL))
        self.addCleanup(load.kill)
        for host in c2, new:
            test_backups.write(host, "/ca.crt", (self.directory / "public.crt").read_bytes())
            host.run("echo secret > /key")
        self.assertIn("--s3-ca-file", c2.fails("keelson backups config --plaintext --s3 s3://bucket/drill"))
        c2.run("keelson backups config --schedule off --s3 s3://bucket/drill --s3-ca-file /ca.crt --volumes"
               " --passphrase-file /key")
        lab.until(lambda: len(acknowledged()) >= 1000, "the first rows")
        before = acknowledged()
        c3.environment = {}
        c3.run("keelson backups run")
        during = len(acknowledged())
        lab.until(lambda: len(acknowledged()) > during, "writes after the backup")
        for host in hosts:
            host.power_off()

        new.run("keelson restore s3://bucket/drill/ --s3-ca-file /ca.crt --passphrase-file /key --volumes --yes")
        new.run("keelson image load", input=image, text=False)
        restored = lab.until(lambda: sql(new, "select json_agg(id order by id) from rows", check=False),
                             lambda: new.kubectl("describe", "pod", "db-0") + new.kubectl("logs", "db-0", check=False), 90)
        rows = json.loads(restored)
        print(f"{len(before)} rows before the backup, {len(rows)} restored, ", end="", flush=True)
        self.assertEqual(rows[:len(before)], before)
        self.assertEqual(rows, list(range(1, len(rows) + 1)))
        self.assertIn("automatic recovery", new.kubectl("logs", "db-0"))


if __name__ == "__main__":
    names = [f"s3_backups.{name}" for name in sys.argv[1:] or ["Storage", "Providers", "Drill"]]
    sys.exit(machines.main(lambda: lab.run_tests(names, str(machines.HERE))))
