"""Access restrictions, connection limits and `--force-new-cluster` on real members.

    python3 safeguards.py [Class[.test] ...]
"""

import contextlib
import resource
import socket
import ssl
import subprocess
import unittest
from pathlib import Path

import grpc
import wire
from members import (
    ENVIRONMENT,
    KEELSON,
    Case,
    ask,
    etcdctl,
    free_url,
    run,
    store,
    until,
)

SERVE = (KEELSON, "store", "serve")
VERSION = b"GET /version HTTP/1.1\r\nHost: store\r\n\r\n"


def connect(url):
    return socket.create_connection(("127.0.0.1", int(url.rsplit(":", 1)[1])), timeout=20)


class Restrictions(Case):
    def setUp(self):
        super().setUp()
        self.enterContext(contextlib.chdir(self.folder))
        self.issue("ca")
        for name in ("server", "good", "bad"):
            self.issue(name, "-CA", "ca.crt", "-CAkey", "ca.key",
                       "-addext", f"subjectAltName=DNS:{name}.test,IP:127.0.0.1")
        Path("index").touch()
        Path("ca.cnf").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n"
                                  "default_crl_days=1\ncertificate=ca.crt\nprivate_key=ca.key\n")
        self.revoke("bad")

    def issue(self, name, *flags, subject=None):
        run("openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-utf8",
            "-subj", f"/CN={subject or name}", "-out", f"{name}.crt", "-keyout", f"{name}.key", *flags)

    def revoke(self, name):
        run("openssl", "ca", "-config", "ca.cnf", "-revoke", f"{name}.crt")
        run("openssl", "ca", "-config", "ca.cnf", "-gencrl", "-out", "crl")

    def secure(self, *variables, flags=(), name="a", file=None):
        """Starts a member with TLS on both ports. With `file`, it is configured by --config-file."""
        member = self.member(name, program=("env", *variables, *SERVE))
        member.client, member.peer = (url.replace("http", "https") for url in (member.client, member.peer))
        settings = {prefix + flag: path for prefix in ("", "peer-") for flag, path in
                    [("cert-file", "server.crt"), ("key-file", "server.key"), ("trusted-ca-file", "ca.crt")]}
        if file is None:
            member.start([member], *flags, *(f"--{flag}={path}" for flag, path in settings.items()))
        else:
            settings |= {"data-dir": member.directory, "listen-client-urls": member.client,
                         "advertise-client-urls": member.client, "listen-peer-urls": member.peer}
            Path("etcd.yaml").write_text("".join(f"{key}: {value}\n" for key, value in settings.items()) + file)
            member.start([member], *flags, "--config-file=etcd.yaml")
        until(lambda: "serving" in member.log() or member.process.poll() is not None, "the start")
        self.assertIsNone(member.process.poll(), member.log())
        return member

    def request(self, url, name="good", cipher=None):
        """Returns whether the server responds. A cipher limits the client to TLS 1.2."""
        context = ssl.create_default_context(cafile="ca.crt")
        context.load_cert_chain(f"{name}.crt", f"{name}.key")
        if cipher:
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(cipher)
        with (connect(url) as plain, contextlib.suppress(ssl.SSLError, ConnectionError),
              context.wrap_socket(plain, server_hostname="127.0.0.1") as secure):
            secure.sendall(VERSION)
            return secure.recv(100).startswith(b"HTTP/1.1 200")
        return False

    def accepted(self, member):
        return [name for name in ("good", "bad") if self.request(member.client, name)]

    def test_a_revoked_certificate_is_rejected_however_the_list_is_configured(self):
        run("openssl", "crl", "-in", "crl", "-outform", "DER", "-out", "der")
        for member in [self.secure("ETCD_CLIENT_CRL_FILE=crl"),
                       self.secure(name="flag", flags=["--client-crl-file=der"]),
                       self.secure(name="file", file="client-transport-security:\n  crl-file: crl\n"),
                       self.secure("ETCD_CLIENT_CRL_FILE=crl", name="both", file="")]:
            self.assertEqual(self.accepted(member), ["good"], member.name)

    def test_a_changed_revocation_list_applies_at_once_and_a_damaged_one_rejects_all(self):
        member = self.secure("ETCD_CLIENT_CRL_FILE=crl")
        whole = Path("crl").read_text()
        for text, accepted in [("", []), (whole + whole[:100], []), (whole, ["good"])]:
            Path("crl").write_text(text)
            self.assertEqual(self.accepted(member), accepted)
        self.revoke("good")
        self.assertEqual(self.accepted(member), [])

    def test_versions_cipher_suites_and_host_names_are_enforced(self):
        member = self.secure("ETCD_TLS_MIN_VERSION=TLS1.3", "ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=x.test,good.test")
        self.assertFalse(self.request(member.client, cipher="DEFAULT"))
        self.assertEqual(self.accepted(member), ["good"])
        member = self.secure("ETCD_CIPHER_SUITES=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", name="b")
        self.assertTrue(self.request(member.client, cipher="ECDHE-ECDSA-AES256-GCM-SHA384"))
        self.assertFalse(self.request(member.client, cipher="ECDHE-ECDSA-AES128-GCM-SHA256"))

    def test_peers_are_restricted_too_and_their_names_are_compared_as_bytes(self):
        for name, subject in [("composed", "\u00e9"), ("decomposed", "e\u0301")]:
            self.issue(name, "-CA", "ca.crt", "-CAkey", "ca.key", subject=subject)
        for number, (variable, good, bad) in enumerate([
                ("ETCD_PEER_CRL_FILE=crl", "good", "bad"),
                ("ETCD_PEER_CERT_ALLOWED_HOSTNAME=good.test", "good", "bad"),
                ("ETCD_PEER_CERT_ALLOWED_CN=\u00e9", "composed", "decomposed")]):
            member = self.secure(variable, name=f"m{number}")
            # Only a client that passes TLS gets as far as the peer protocol.
            for count, (name, outcome) in enumerate([(bad, "failed to establish TLS"), (good, "received invalid data")], 1):
                self.request(member.peer, name)
                until(lambda m=member, n=count: m.log().count("on the peer port") == n, "a log line")
                self.assertIn(outcome, member.log(), variable)

    def test_an_https_metrics_url_uses_tls_next_to_a_plain_client_url(self):
        member, url = self.member("a"), free_url().replace("http", "https")
        member.start([member], f"--listen-metrics-urls={url}", "--cert-file=server.crt", "--key-file=server.key")
        member.await_health()
        with connect(url) as plain:
            ssl.create_default_context(cafile="ca.crt").wrap_socket(plain, server_hostname="127.0.0.1").close()

    def test_a_setting_that_cannot_be_enforced_is_refused(self):
        for variable in ["ETCD_CLIENT_CERT_AUTH=true", "ETCD_CLIENT_CRL_FILE=crl", "ETCD_PEER_CERT_ALLOWED_CN=a",
                         "ETCD_CORS=a.test", "ETCD_DISCOVERY_SRV=a.test"]:
            member = self.member("a", program=("env", variable, *SERVE))
            member.start([member])
            self.assertEqual(member.process.wait(10), 2)
            self.assertIn(variable.split("=")[0], member.log())

    def test_other_commands_refuse_variables_that_they_would_ignore(self):
        for command, name, value in [("apiserver", "KEELSON_ANONYMOUS_AUTH", "false"),
                                     ("agent", "KEELSON_ENABLE_DEBUGGING_HANDLERS", "false"),
                                     ("up", "KEELSON_HOST_PROCESSES", "off")]:
            # The operand keeps a command that overlooks the variable from starting.
            self.assertIn(name, run("env", f"{name}={value}", KEELSON, command, "operand", check=False).stderr)

    def test_only_harmless_variables_are_ignored_by_a_member_with_data(self):
        (member,) = self.serving("a")
        member.kill()
        variables = ["ETCD_SOCKET_REUSE_PORT=true", "ETCD_VERSION=3.5", "ETCD_ROOT_PASSWORD=hidden"]
        member.program = ("env", *variables, *SERVE)
        self.start([member])
        for variable in variables:
            self.assertIn(variable.split("=")[0], member.log())
        self.assertNotIn("hidden", member.log())
        member.kill()
        for variable in "ETCD_MEMORY_MLOCK=true", "ETCD_ENABLE_LOG_ROTATION=true", "ETCD_PROXY=on":
            member.program = ("env", variable, *SERVE)
            member.start([member])
            self.assertNotEqual(member.process.wait(30), 0)
            self.assertRegex(member.log(), variable.split("=")[0] + ".*not (supported|built in)")


class Connections(Case):
    def leak(self, url, request):
        for _ in range(600):
            connection = self.enterContext(connect(url))
            with contextlib.suppress(ConnectionError):
                connection.sendall(request)

    def test_leaked_connections_leave_descriptors_for_checkpoints_and_peers(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
        a, b = cluster = [self.member("a", program=("prlimit", "--nofile=512:512", *SERVE)), self.member("b")]
        metrics = free_url()
        a.start(cluster, f"--listen-metrics-urls={metrics}")
        b.start(cluster)
        a.await_health()
        for url, request in [(a.client, VERSION), (metrics, VERSION), (a.peer, b"")]:
            self.leak(url, request)
        # Every write needs both members, so b has to reconnect to a.
        b.kill()
        b.start(cluster)
        b.await_health()
        for number in range(6):
            subprocess.run(["etcdctl", f"--endpoints={b.client}", "--command-timeout=30s", "put", f"k{number}"],
                           input=b"x" * 10**6, env=ENVIRONMENT, check=True, capture_output=True)
        until(lambda: "checkpoint written" in a.log(), "a checkpoint")
        self.assertIsNone(a.process.poll())
        self.assertIn("open file limit", a.log())


class Responses(Case):
    def test_a_transaction_cannot_multiply_a_range_until_memory_runs_out(self):
        (member,) = self.serving("a", program=("prlimit", f"--data={1200 << 20}", *SERVE))

        def send(*arguments, text):
            return subprocess.run(["etcdctl", f"--endpoints={member.client}", "--command-timeout=60s", *arguments],
                                  input=text, env=ENVIRONMENT, check=False, capture_output=True, text=True)
        for number in range(12):
            self.assertEqual(send("put", f"k{number}", text="x" * 10**6).stdout, "OK\n")
        for write in ("", "put w/1 v\n"):
            response = send("txn", text="\n" + write + "get k l\n" * 127 + "\n\n")
            self.assertIn("its response exceeds", response.stderr)
        self.assert_keys(["w/1"], [member])

    def test_nested_transactions_cannot_multiply_a_scan(self):
        (member,) = self.serving("a")
        client = wire.Client(member)
        self.addCleanup(client.channel.close)
        for batch in range(100):
            client.call("Txn", {"success": [{"request_put": {"key": b"k%d-%d" % (batch, i)}} for i in range(100)]})
        everything = {"key": b"k", "range_end": b"l"}

        def nested(**operations):
            return {"success": [{"request_txn": {name: [each] * 60 for name, each in operations.items()}}] * 60}
        for costly in (nested(compare=everything | {"version": 1}),
                       nested(success={"request_range": everything | {"limit": 1, "sort_order": 2}})):
            with self.assertRaises(grpc.RpcError) as refusal:
                client.call("Txn", costly)
            self.assertIn("use fewer or smaller ranges", refusal.exception.details())
        response = client.call("Txn", nested(success={"request_range": everything | {"limit": 1}}))
        self.assertEqual(response.responses[59].response_txn.responses[59].response_range.count, 10_000)


class Rescue(Case):
    def test_a_rescue_is_refused_while_the_cluster_has_a_quorum(self):
        a, b, c = cluster = self.serving("a", "b", "c")
        a.kill()
        until(lambda: etcdctl([b], "put", "w/1", "v", check=False).returncode == 0, "a write")
        for stopped in (a, c):
            stopped.kill()
            a.start(cluster, "--force-new-cluster")
            self.assertEqual(a.process.wait(20), 1)
        self.assertIn("The cluster has a quorum", a.log())
        a.start(cluster)
        a.await_health()
        self.assert_keys(["w/1"], [a, b])

    def test_a_forgotten_flag_stays_without_effect_after_a_restore(self):
        (a,), b = self.serving("a"), self.member("b")
        a.kill()
        a.start([a], "--force-new-cluster")
        a.await_health()
        store([a], "member", "add", "b", "--peer-urls", b.peer)
        b.start([a, b], "--initial-cluster-state=existing")
        b.await_health()
        store([a], "snapshot", "save", f"{self.folder}/backup")
        for member in (a, b):
            member.kill()
            run(KEELSON, "store", "snapshot", "restore", f"{self.folder}/backup", "--in-place",
                "--data-dir", member.directory)
        starts = a.log().count("serving")
        a.start([a], "--force-new-cluster")
        until(lambda: a.log().count("serving") > starts, "the start")
        b.start([a, b])
        b.await_health()
        self.assertEqual(len(ask([a], "member", "list")["members"]), 2)


if __name__ == "__main__":
    unittest.main()
