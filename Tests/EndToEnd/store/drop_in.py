"""`keelson store serve` in the place of etcd: its configuration, systemd, Unix sockets, WAL directories and metrics.
Also `keelson store verify`.

    python3 drop_in.py [Class[.test] ...]

Some tests use the default ports, so the suite needs its own network namespace.
"""

import contextlib
import json
import os
import shutil
import socket
import ssl
import subprocess
import tarfile
import unittest
import urllib.request
from pathlib import Path

import grpc
import supplies
import wire
from members import (
    ENVIRONMENT,
    KEELSON,
    ROOT,
    Case,
    etcdctl,
    free_url,
    run,
    store,
    until,
)

SERVE = (KEELSON, "store", "serve")

# The keys and values of etcd.conf.yml.sample that all of etcd 3.4 to 3.7 have, and those that each version adds.
TLS_KEYS = "{cert-file: , key-file: , client-cert-auth: false, trusted-ca-file: , auto-tls: false%s}"
SAMPLE = {
    "name": "'default'", "data-dir": "", "wal-dir": "", "snapshot-count": 10000, "heartbeat-interval": 100,
    "election-timeout": 1000, "quota-backend-bytes": 0, "max-snapshots": 5, "max-wals": 5, "cors": "",
    "listen-peer-urls": "http://localhost:2380", "initial-advertise-peer-urls": "http://localhost:2380",
    "listen-client-urls": "http://localhost:2379", "advertise-client-urls": "http://localhost:2379",
    "discovery": "", "discovery-fallback": "'proxy'", "discovery-proxy": "", "discovery-srv": "", "initial-cluster": "",
    "initial-cluster-token": "'etcd-cluster'", "initial-cluster-state": "'new'", "strict-reconfig-check": "false",
    "enable-pprof": "true", "proxy": "'off'", "proxy-failure-wait": 5000, "proxy-refresh-interval": 30000,
    "proxy-dial-timeout": 1000, "proxy-write-timeout": 5000, "proxy-read-timeout": 0, "logger": "zap",
    "client-transport-security": TLS_KEYS % "", "peer-transport-security": TLS_KEYS % "", "log-outputs": "[stderr]",
    "force-new-cluster": "false", "auto-compaction-mode": "periodic", "auto-compaction-retention": '"1"'}
SINCE_3_5 = {"peer-transport-security": TLS_KEYS % ", allowed-cn: , allowed-hostname: ",
             "self-signed-cert-validity": 1, "log-level": "debug"}
SAMPLES = {
    "3.4": SAMPLE | {"enable-v2": "true", "debug": "false"},
    "3.5": SAMPLE | SINCE_3_5 | {"enable-v2": "true"},
    "3.6 and 3.7": SAMPLE | SINCE_3_5 | {
        "cipher-suites": "[\n  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,\n  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384\n]",
        "tls-min-version": "'TLS1.2'", "tls-max-version": "'TLS1.3'"}}


def stop(member):
    member.process.terminate()
    assert member.process.wait(30) == 0, member.log()


def fill(member, count=6):
    """Writes enough for a checkpoint with several segments."""
    client = wire.Client(member)
    with client.channel:
        for number in range(count):
            client.call("Put", {"key": b"fill/%d" % number, "value": os.urandom(10**6)}, timeout=60)
    until(lambda: member.log().count("checkpoint written") >= 2, "two checkpoints")


def value(member, key, *flags):
    return etcdctl([member], "--command-timeout=30s", *flags, "get", key, "--print-value-only").stdout.strip()


def verify(*arguments):
    return run(KEELSON, "store", "verify", *map(str, arguments), check=False)


def flip(path, offset):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1]))


def contents(directory):
    return {path: (path.read_bytes(), path.stat().st_mtime_ns) for path in Path(directory).rglob("*") if path.is_file()}


class DropInCase(Case):
    def setUp(self):
        super().setUp()
        self.enterContext(contextlib.chdir(self.folder))

    def alone(self, *flags, member=None):
        member = member or self.member("a")
        member.start([member], *flags)
        member.await_health()
        return member

    def with_defaults(self, *arguments, variables=None):
        """Starts a member that has no flags but these, and so uses the default ports."""
        member = self.member("default")
        member.client = "http://localhost:2379"
        with open(member.log_path, "w") as log:
            member.process = subprocess.Popen([*SERVE, *arguments], stderr=log, env=ENVIRONMENT | (variables or {}))
        return member

    def assert_refused(self, member, text, *flags, code=1):
        Path(member.log_path).write_text("")
        member.start([member], *flags)
        self.assertEqual(member.process.wait(30), code, member.log())
        self.assertIn(text, member.log())


class Configuration(DropInCase):
    def test_the_sample_files_of_etcd_start(self):
        for version, sample in SAMPLES.items():
            Path("etcd.yml").write_text("".join(f"{key}: {text}\n" for key, text in sample.items()))
            member = self.with_defaults("--config-file", "etcd.yml")
            member.await_health()
            self.assertEqual(etcdctl([member], "put", "k", "v").stdout, "OK\n", version)
            member.kill()

    def test_every_flag_of_debians_etcd_is_known(self):
        def flags(*command):
            done = run(*command, "--help", check=False)
            return {line.split()[0] for line in (done.stdout + done.stderr).splitlines() if line.lstrip().startswith("--")}
        etcd = flags("etcd")
        self.assertGreater(len(etcd), 60)
        self.assertEqual(etcd - flags(*SERVE), set())
        self.assertRegex(run(*SERVE, "--version").stdout, r"^etcd Version: 3\.\d+\.\d+\n")

    def test_a_missing_feature_is_refused_with_an_alternative(self):
        for flag, text in [("--discovery-srv=example.test", "--initial-cluster"), ("--enable-log-rotation", "logrotate"),
                           ("--log-level=loud", "expected debug"), ("--peer-client-cert-file=c", "peer-client-key-file")]:
            member = self.member("a")
            member.peer = member.peer.replace("http", "https")
            self.assert_refused(member, text, "--peer-auto-tls", flag, code=2)

    def test_the_log_goes_to_a_file_as_json_at_the_level_asked_for(self):
        member = self.alone("--log-format=json", "--log-outputs=own.log", "--log-level=warn", "--unsafe-no-fsync")
        stop(member)
        lines = [json.loads(line) for line in Path("own.log").read_text().splitlines()]
        self.assertIn({"level": "warn", "msg": "--unsafe-no-fsync has no effect on this store"},
                      [{key: line[key] for key in ("level", "msg")} for line in lines])
        self.assertNotIn("info", [line["level"] for line in lines])
        for level in ("panic", "fatal"):
            stop(self.alone(f"--log-level={level}", member=member))
        self.assertEqual(member.log(), "")

    def test_a_request_of_ten_mebibytes_is_replicated_and_survives_a_restart(self):
        cluster, flag = [self.member(name) for name in "abc"], "--max-request-bytes=10485760"
        large = os.urandom(10485760 - 100)

        def start():
            for member in cluster:
                member.start(cluster, flag, "--heartbeat-interval=200", "--election-timeout=2000")
            for member in cluster:
                member.await_health()

        def call(member, method, request):
            client = wire.Client(member)
            client.channel = grpc.insecure_channel(member.client.removeprefix("http://"), [
                ("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", 32 << 20)])
            with client.channel:
                return client.call(method, request, timeout=60)
        start()
        until(lambda: etcdctl(cluster[:1], "member", "list").stdout.count("http://") == 6, "all client URLs")
        # At least one of the two members forwards the request to the leader.
        for member in cluster[:2]:
            call(member, "Put", {"key": member.name.encode(), "value": large})
        with self.assertRaises(grpc.RpcError) as refusal:
            call(cluster[0], "Put", {"key": b"k", "value": large + bytes(200)})
        self.assertEqual(refusal.exception.details(), "etcdserver: request is too large")
        for member in cluster:
            member.kill()
        start()
        for key in (b"a", b"b"):
            self.assertTrue(call(cluster[2], "Range", {"key": key}).kvs[0].value == large)

    def test_generated_certificates_serve_clients_and_peers_and_are_kept(self):
        a, b = cluster = [self.member("a"), self.member("b")]
        for member in cluster:
            member.client, member.peer = (url.replace("http", "https") for url in (member.client, member.peer))
        flags = ["--auto-tls", "--peer-auto-tls", "--self-signed-cert-validity=3"]
        for member in cluster:
            member.start(cluster, *flags)
        certificate = Path(a.directory, "fixtures/client/cert.pem")
        until(lambda: etcdctl([a], f"--cacert={certificate}", "put", "k", "v", check=False).returncode == 0, "a write")
        self.assertEqual(value(b, "k", "--insecure-transport=false", "--insecure-skip-tls-verify"), "v")
        for years, code in [(2.9, 0), (3.1, 1)]:
            seconds = str(int(years * 365 * 86400))
            self.assertEqual(run("openssl", "x509", "-in", str(certificate), "-checkend", seconds, check=False).returncode, code)
        first = certificate.read_text()
        a.kill()
        a.start(cluster, *flags)
        self.assertEqual(value(a, "k", f"--cacert={certificate}", "--dial-timeout=30s"), "v")
        self.assertEqual(certificate.read_text(), first)
        b.kill()
        self.assert_refused(b, "cannot authenticate peers", *flags, "--peer-client-cert-auth", code=2)

    def test_peers_connect_with_a_separate_client_certificate(self):
        def issue(name, *flags):
            run("openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                "-subj", f"/CN={name}", "-out", f"{name}.crt", "-keyout", f"{name}.key", *flags)
        issue("ca")
        for side in ("server", "client"):
            issue(side, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1",
                  "-addext", f"extendedKeyUsage={side}Auth", "-addext", "basicConstraints=CA:FALSE")
        cluster = [self.member("a"), self.member("b")]
        for member in cluster:
            member.peer = member.peer.replace("http", "https")
        for member in cluster:
            member.start(cluster, "--peer-trusted-ca-file=ca.crt", "--peer-cert-file=server.crt", "--peer-key-file=server.key",
                         "--peer-client-cert-file=client.crt", "--peer-client-key-file=client.key")
        cluster[0].await_health()

    def test_the_counters_match_the_requests(self):
        url = free_url()
        member = self.alone(f"--listen-client-http-urls={url}", "--warning-apply-duration=1ns")
        client, events = wire.Client(member), []
        self.addCleanup(client.channel.close)
        watch = wire.WatchStream(client, lambda response: events.extend(response.events))
        self.addCleanup(watch.close)
        watch.send(create_request={"key": b"a", "range_end": b"z", "start_revision": 1})
        for lease, seconds in [(1, 100), (2, 1)]:
            client.call("LeaseGrant", {"ID": lease, "TTL": seconds})
        etcdctl([member], "lease", "keep-alive", "--once", "1")
        client.call("LeaseRevoke", {"ID": 1})
        client.call("Put", {"key": b"a"})
        client.call("Txn", {"success": [{"request_put": {"key": key}} for key in (b"b", b"c")]})
        client.call("DeleteRange", {"key": b"a", "range_end": b"c"})
        until(lambda: len(events) == 5 and not client.call("LeaseLeases").leases, "the events and the expiry")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url + "/metrics") as page:
            found = {name: float(number) for name, number in
                     (line.rsplit(" ", 1) for line in page.read().decode().splitlines() if line[0] != "#")}
        expected = {"etcd_mvcc_put_total": 3, "etcd_mvcc_delete_total": 1, "etcd_mvcc_txn_total": 1,
                    "etcd_debugging_mvcc_events_total": 5, "etcd_debugging_mvcc_slow_watcher_total": 0,
                    "etcd_debugging_lease_granted_total": 2, "etcd_debugging_lease_renewed_total": 1,
                    "etcd_debugging_lease_revoked_total": 2, "etcd_debugging_server_lease_expired_total": 1,
                    "etcd_server_slow_read_indexes_total": 0, "etcd_server_heartbeat_send_failures_total": 0}
        self.assertEqual({name: found[name] for name in expected}, expected)
        self.assertGreaterEqual(found["etcd_server_slow_apply_total"], 7)
        self.assertAlmostEqual(found["os_fd_used"], len(os.listdir(f"/proc/{member.process.pid}/fd")), delta=4)
        self.assertGreater(found["os_fd_limit"], found["os_fd_used"])


class Systemd(DropInCase):
    def receiver(self, name):
        receiver = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        receiver.bind(name.replace("@", "\0"))
        receiver.settimeout(40)
        return receiver

    def test_the_variables_of_debians_unit_make_a_ready_member(self):
        unit = Path(supplies.unpacked(*supplies.PROGRAM_PACKAGES), "lib/systemd/system/etcd.service").read_text()
        self.assertIn("Type=notify", unit)
        text = unit.replace("%H", "host1").replace("/var/lib", self.folder)
        variables = dict(line.split("=", 2)[1:] for line in text.splitlines() if line.startswith("Environment="))
        receiver = self.receiver(f"{self.folder}/notify")
        member = self.with_defaults(variables=variables | {"NOTIFY_SOCKET": f"{self.folder}/notify"})
        self.assertEqual(receiver.recv(100), b"READY=1")
        self.assertEqual(etcdctl([member], "put", "k", "v").stdout, "OK\n")
        self.assertTrue(Path("etcd/default/member").exists())

    def test_a_member_is_ready_only_with_a_quorum(self):
        name = f"@{self.folder}"
        receiver = self.receiver(name)
        a, b = cluster = [self.member("a", program=("env", f"NOTIFY_SOCKET={name}", *SERVE)), self.member("b")]
        a.start(cluster)
        until(lambda: "role changed" in a.log(), "an election")
        receiver.setblocking(False)
        self.assertRaises(BlockingIOError, receiver.recv, 100)
        receiver.settimeout(40)
        b.start(cluster)
        self.assertEqual(receiver.recv(100), b"READY=1")


class UnixSockets(DropInCase):
    def test_clients_and_peers_use_absolute_and_relative_paths(self):
        a, b = cluster = [self.member("a"), self.member("b")]
        a.client, a.peer = f"unix://{self.folder}/a.sock", "unix://localhost:2380"
        b.client, b.peer = "unix://localhost:2379", f"unix://{self.folder}/b-peer.sock"
        self.start(cluster)
        etcdctl([a], "put", "k", "v")
        self.assertEqual(value(b, "k"), "v")
        for member in cluster:
            self.assertEqual(store([member], "get", "k").stdout, "k\nv\n")
        a.kill()
        self.assertTrue(Path("a.sock").is_socket())
        a.start(cluster)
        a.await_health()
        stop(b)
        self.assertFalse(Path("localhost:2379").exists())

    def test_a_socket_in_use_and_another_file_are_left_alone(self):
        a, b = self.member("a"), self.member("b")
        a.client = b.client = f"unix://{self.folder}/a.sock"
        self.alone(member=a)
        self.assert_refused(b, "address already in use")
        etcdctl([a], "put", "k", "v")
        Path("file").write_text("data")
        b.client = f"unix://{self.folder}/file"
        self.assert_refused(b, "not a socket")
        self.assertEqual(Path("file").read_text(), "data")

    def test_unixs_uses_tls_with_the_file_name_as_server_name(self):
        member, certificate = self.member("a"), "a/fixtures/client/cert.pem"
        member.client = "unixs://localhost:2379"
        member.start([member], "--auto-tls")
        until(lambda: store([member], f"--cacert={certificate}", "put", "k", "v", check=False).returncode == 0, "a write")
        self.assertEqual(value(member, "k", f"--cacert={certificate}"), "v")
        with socket.socket(socket.AF_UNIX) as plain:
            plain.connect("localhost:2379")
            ssl.create_default_context(cafile=certificate).wrap_socket(plain, server_hostname="localhost").close()


class WALDirectory(DropInCase):
    def logs(self, directory):
        return [name for _, _, names in os.walk(directory) for name in names if name.endswith(".wal")]

    def test_a_missing_empty_or_foreign_directory_and_a_missing_flag_are_refused(self):
        a = self.alone("--wal-dir=log")
        etcdctl([a], "put", "k", "v")
        self.assertEqual((len(self.logs("log")), self.logs("a")), (1, []))
        b = self.member("b")
        self.assert_refused(b, "in use by another process", "--wal-dir=log")
        a.kill()
        self.assert_refused(b, "belongs to another data directory", "--wal-dir=log")
        self.alone("--wal-dir=other", member=b).kill()
        self.assert_refused(a, "belongs to another data directory", "--wal-dir=other")
        self.assert_refused(a, f"Start the member with --wal-dir {os.path.realpath('log')}")
        os.rename("log", "elsewhere")
        self.assert_refused(a, "missing or empty", "--wal-dir=log")
        os.mkdir("log")
        self.assert_refused(a, "missing or empty", "--wal-dir=log")
        self.assertEqual((verify("a").returncode, verify("a", "--wal-dir=elsewhere").returncode), (2, 0))
        self.assertEqual(value(self.alone("--wal-dir=elsewhere", member=a), "k"), "v")

    def test_the_flag_moves_an_encrypted_log_and_the_variable_does_not(self):
        run("openssl", "rand", "-base64", "-out", "keys", "32")
        a, key = self.member("a"), "--encryption-key-file=keys"
        etcdctl([self.alone(key, member=a)], "put", "k", "a secret")
        a.kill()
        a.program = ("env", "ETCD_WAL_DIR=log", *SERVE)
        self.assert_refused(a, "start the member once with --wal-dir", key)
        self.assertFalse(Path("log").exists())
        shutil.copytree("a/wal", "copy")
        self.alone(key, "--wal-dir=log", member=a).kill()
        self.assertEqual(self.logs("a"), [])
        self.assertEqual(value(self.alone(key, member=a), "k"), "a secret")
        stop(a)
        self.assertFalse(any(b"a secret" in content for content, _ in contents("log").values()))
        self.assertEqual((verify("a").returncode, verify("a", key).returncode), (2, 0))
        os.remove("a/wal")
        os.rename("copy", "a/wal")
        self.assert_refused(a, "contain a log of this member", key)

    def test_an_interrupted_move_is_finished(self):
        a = self.alone()
        etcdctl([a], "put", "k", "v")
        a.kill()
        Path("log/wal").mkdir(parents=True)
        for path in ("a/wal-id", "log/wal-id.moving", "log/wal/0000000000000001.wal"):
            Path(path).write_text("1\n")
        self.assertEqual(value(self.alone("--wal-dir=log", member=a), "k"), "v")
        a.kill()
        os.remove("a/wal")
        os.rename("log/wal-id", "log/wal-id.moving")
        self.assertEqual(value(self.alone("--wal-dir=log", member=a), "k"), "v")

    def test_a_log_deleted_while_running_is_rewritten_and_a_restore_keeps_the_former_log(self):
        a = self.alone("--wal-dir=log")
        etcdctl([a], "put", "k", "saved")
        store([a], "snapshot", "save", "backup")
        shutil.copytree("a", "copy", symlinks=True)
        self.assertIn("log is in use by a running member", verify("copy").stderr)
        etcdctl([a], "put", "k", "later")
        shutil.rmtree("log")
        until(lambda: a.log().count("serving") == 2, "the repair")
        self.assertEqual(value(a, "k"), "later")
        a.kill()
        restore = (KEELSON, "store", "snapshot", "restore", "backup")
        self.assertIn("another data directory", run(*restore, "--data-dir=new", "--wal-dir=log", check=False).stderr)
        self.assertFalse(Path("new").exists())
        run(*restore, "--in-place", "--data-dir=a")
        a.program = ("env", "ETCD_WAL_DIR=log", *SERVE)
        self.assertEqual(value(self.alone(member=a), "k"), "saved")
        self.assertTrue(Path("a/wal").is_symlink())
        (former,) = Path("a").glob("before-restore-*")
        self.assertIn("revision 3,", verify(former).stdout)
        run(*restore, "--data-dir=new", "--wal-dir=new-log")
        self.assertEqual((len(self.logs("new-log")), self.logs("new")), (1, []))

    def test_a_member_whose_log_is_lost_is_rebuilt_and_the_survivor_is_rescued(self):
        a, b, c = cluster = [self.member(name) for name in "abc"]
        for member in cluster:
            member.start(cluster, f"--wal-dir={member.name}-log")
        for member in cluster:
            member.await_health()
        until(lambda: etcdctl([a], "member", "list").stdout.count("http://") == 6, "all client URLs")
        etcdctl([a], "put", "k", "v")
        a.kill()
        shutil.rmtree("a-log")
        a.start(cluster, "--wal-dir=a-log", "--discard-log-from=wal")
        a.await_health()
        self.assertEqual(value(a, "k"), "v")
        for member in (b, c, a):
            member.kill()
        self.assertEqual(value(self.alone("--wal-dir=a-log", "--force-new-cluster", member=a), "k"), "v")
        self.assertEqual(self.logs("a"), [])

    def test_a_lone_member_discards_a_damaged_log(self):
        a = self.alone("--wal-dir=log")
        for key in ("kept", "damaged"):
            etcdctl([a], "put", key, "v")
        stop(a)
        (log,) = Path("log/wal").glob("*.wal")
        flip(log, log.read_bytes().index(b"damaged"))
        self.alone("--wal-dir=log", verify("a").stdout.split()[-1], member=a)
        self.assertEqual([value(a, key) for key in ("kept", "damaged")], ["v", ""])
        self.assertEqual((len(self.logs("log")), self.logs("a")), (2, []))


class Verify(DropInCase):
    def test_each_damaged_file_is_named_and_nothing_changes(self):
        a = self.alone()
        fill(a)
        etcdctl([a], "put", "k", "last value")
        self.assertIn("running member", verify("a").stderr)
        stop(a)
        self.assertIn("revision 8, 7 keys", verify("--data-dir=a").stdout)
        first, second, *_ = sorted(Path("a/checkpoint").glob("*.segment"))
        log = max(Path("a/wal").glob("*.wal"))
        first.unlink()
        for path, offset in [(second, 5000), (log, log.read_bytes().index(b"last value")), ("a/member", 20)]:
            flip(path, offset)
        before, result = contents("a"), verify("a")
        self.assertEqual(result.returncode, 1)
        self.assertEqual({line.split()[0] for line in result.stdout.splitlines()},
                         {str(path) for path in (first, second, log, "a/member")})
        self.assertIn("Restore a backup", result.stdout)
        self.assertTrue(contents("a") == before)
        flip("a/checkpoint/manifest", 40)
        self.assertLessEqual({"a/checkpoint/manifest", str(log)}, set(verify("a").stdout.split()))
        self.assertEqual([verify(path).returncode for path in (".", "nothing")], [2, 2])

    def test_the_directories_of_earlier_releases_are_intact(self):
        for name, count in [("cluster-1.tar.gz", 3), ("cluster-2.tar.xz", 1), ("first-host-2.tar.xz", 1)]:
            with tarfile.open(f"{ROOT}/Fixtures/released/{name}") as archive:
                archive.extractall(name, [each for each in archive if "/store" in each.name and each.isfile()])
            keys = [f"--encryption-key-file={path}" for path in Path(name).rglob("store-encryption.key")]
            results = [verify(path.parent, *keys) for path in Path(name).rglob("member")]
            self.assertEqual([result.returncode for result in results], [0] * count, results)


if __name__ == "__main__":
    unittest.main()
