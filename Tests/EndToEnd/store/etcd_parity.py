"""Flags, logs, metrics and errors that users of etcd 3.6 rely on.

    python3 etcd_parity.py [Class[.test] ...]
"""

import contextlib
import json
import unittest

import websocket
from members import KEELSON, Case, ask, etcdctl, run, store, until
from slow_members import page


class Parity(Case):
    def single(self, *flags):
        member = self.member("a")
        member.start([member], *flags)
        member.await_health()
        return member

    def enable_auth(self, member):
        for command in "user add root:r", "user grant-role root root", "auth enable":
            etcdctl([member], *command.split())

    def test_it_starts_with_the_values_that_etcd_accepts(self):
        member = self.single("--max-request-bytes=33554432", "--max-learners=0", "--max-concurrent-streams=0",
                             "--bcrypt-cost=2", "--auth-token=", "--auto-compaction-retention=",
                             "--watch-progress-notify-interval=0")
        for warning in "--max-request-bytes is limited to 15728640", "--bcrypt-cost must be from 4 to 31":
            self.assertIn(warning, member.log())
        learner = etcdctl([member], "member", "add", "b", "--learner", "--peer-urls=http://127.0.0.1:1", check=False)
        self.assertIn("too many learner", learner.stderr)
        self.enable_auth(member)
        self.assertIn("authentication failed", etcdctl([member], "--user=root:r", "get", "a", check=False).stderr)

    def test_a_certificate_serves_as_the_public_key_of_tokens_and_changes_are_logged(self):
        self.enterContext(contextlib.chdir(self.folder))
        run("openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=s", "-out", "crt", "-keyout", "key")
        member = self.single("--bcrypt-cost=4", "--auth-token=jwt,sign-method=RS256,priv-key=key,pub-key=crt")
        self.enable_auth(member)
        etcdctl([member], "--user=root:wrong", "get", "a", check=False)
        for command in "user add eve:hunter2", "user grant-role eve root", "auth disable":
            etcdctl([member], "--user=root:r", *command.split())
        until(lambda: "disabled authentication" in member.log(), "the log")
        for line in "authentication failed user=root", "added a user user=eve", "user=eve role=root by=root":
            self.assertIn(line, member.log())
        self.assertNotIn("hunter2", member.log())

    def test_a_port_for_both_http_and_https_is_refused_with_the_reason(self):
        urls = "http://127.0.0.1:2379,https://127.0.0.1:2379"
        done = run(KEELSON, "store", "serve", f"--data-dir={self.folder}/a", "--auto-tls", f"--listen-client-urls={urls}",
                   f"--advertise-client-urls={urls}", check=False)
        self.assertIn("cannot serve both http and https", done.stderr)

    def test_the_quota_counts_the_size_of_a_request(self):
        member = self.single("--quota-backend-bytes=65536", "--auto-compaction-retention=0")
        etcdctl([member], "put", "a", "x" * 512)
        self.assertIn("space exceeded", etcdctl([member], "put", "a", "x" * 65536, check=False).stderr)
        etcdctl([member], "put", "a", "x" * 40000)
        self.assertIn("space exceeded", etcdctl([member], "put", "b", "x" * 40000, check=False).stderr)
        self.assertIn("NOSPACE", etcdctl([member], "alarm", "list").stdout)
        self.assertRegex(page(member, "/metrics")[1], r'etcd_debugging_server_alarms\{.*"NOSPACE"\} 1')

    def test_history_is_in_use_until_it_is_compacted_as_on_etcd(self):
        for member in self.serving("etcd", program=("etcd",))[0], self.single():
            def in_use(member=member):
                return ask([member], "endpoint", "status")[0]["Status"]["dbSizeInUse"]

            for _ in range(4):
                etcdctl([member], "put", "a", "x" * 100_000)
            until(lambda: in_use() > 400_000, "the history to count")
            etcdctl([member], "compact", "--physical", "5")
            until(lambda member=member: etcdctl([member], "put", "b", "") and in_use() < 300_000, "the size to fall")

    def test_a_snapshot_keeps_a_bumped_revision(self):
        [first] = self.serving("a")
        etcdctl([first], "put", "a", "1")
        store([first], "snapshot", "save", f"{self.folder}/first")
        second = self.member("b")
        run(KEELSON, "store", "snapshot", "restore", f"{self.folder}/first", *second.identity([second]),
            "--bump-revision=1000", "--mark-compacted")
        self.start([second])
        store([second], "snapshot", "save", f"{self.folder}/second")
        self.assertEqual(ask([], "snapshot", "status", f"{self.folder}/second")["revision"],
                         ask([second], "get", "a")["header"]["revision"])

    def test_a_downgrade_fails_with_the_text_that_the_go_client_compares(self):
        member = self.single()
        body = page(member, "/v3/maintenance/downgrade", b'{"action": 0, "version": "3.0"}')[1]
        self.assertEqual(json.loads(body)["message"], "etcdserver: invalid downgrade target version")
        self.assertIn("restore a backup", store([member], "downgrade", "validate", "3.0", check=False).stderr)

    def test_metrics_count_requests_and_messages(self):
        member = self.single()
        for _ in range(3):
            etcdctl([member], "put", "a", "1")
        page(member, "/readyz")
        for version in "3.6", "other":
            page(member, "/v3/kv/range", b'{"key": "YQ=="}', {"Grpc-Metadata-client-api-version": version})
        metrics = page(member, "/metrics")[1]
        for line in [r'grpc_server_msg_received_total\{grpc_method="Put".* 3', r'grpc_server_msg_sent_total\{grpc_method="Put".* 3',
                     r'etcd_server_healthcheck\{name="linearizable_read",type="readyz"\} 1', r"etcd_network_known_peers\{.* 1",
                     r"etcd_server_apply_duration_seconds_count.* [1-9]\d*", r"etcd_server_range_duration_seconds_count [1-9]\d*",
                     r"etcd_disk_wal_write_duration_seconds_count [1-9]\d*", r'etcd_server_client_requests_total.*"unary"\} [1-9]\d*',
                     r'etcd_server_client_requests_total\{client_api_version="3.6",type="unary"\} 1',
                     "etcd_server_snapshot_apply_in_progress_total 0"]:
            self.assertRegex(metrics, f"(?m)^{line}$")
        self.assertNotIn('"other"', metrics)

    def socket(self, member, **options):
        socket = websocket.create_connection(member.client.replace("http", "ws") + "/v3/watch", timeout=30, **options)
        self.addCleanup(socket.close)
        return socket

    def test_a_websocket_adds_and_cancels_watches_as_on_etcd(self):
        for member in self.serving("etcd", program=("etcd",))[0], self.single():
            socket = self.socket(member)

            def exchange(request, socket=socket):
                socket.send(json.dumps(request))
                return json.loads(socket.recv())["result"]
            self.assertTrue(exchange({"create_request": {"key": "YQ=="}})["created"])
            second = exchange({"create_request": {"key": "Yg=="}})["watch_id"]
            self.assertTrue(exchange({"cancel_request": {"watch_id": second}})["canceled"])
            for key in "ba":
                etcdctl([member], "put", key, "1")
            self.assertEqual(json.loads(socket.recv())["result"]["events"][0]["kv"]["key"], "YQ==")
        socket.close()
        until(lambda: "\netcd_debugging_mvcc_watcher_total 0" in page(member, "/metrics")[1], "the watch to end")

    def test_a_websocket_needs_a_listed_origin_and_a_token(self):
        member = self.single("--cors=https://ui.test", "--bcrypt-cost=4")
        self.enable_auth(member)
        self.assertRaisesRegex(websocket.WebSocketBadStatusException, "403", self.socket, member, origin="https://other.test")
        token = json.loads(page(member, "/v3/auth/authenticate", b'{"name": "root", "password": "r"}')[1])["token"]
        for subprotocols, is_refused in (None, True), (["Bearer", token], None):
            socket = self.socket(member, origin="https://ui.test", subprotocols=subprotocols)
            socket.send('{"create_request": {"key": "YQ=="}}')
            self.assertEqual(json.loads(socket.recv())["result"].get("canceled"), is_refused)


if __name__ == "__main__":
    unittest.main()
