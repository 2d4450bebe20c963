"""The JSON gateway and the gRPC health service of real members.

    python3 gateway.py [Class[.test] ...]
"""

import base64
import contextlib
import hashlib
import http.client
import json
import re
import socket
import ssl
import subprocess
import unittest
from pathlib import Path

import grpc
from members import ENVIRONMENT, KEELSON, Case, ask, etcdctl, free_url, run, until

SERVING, NOT_SERVING, SERVICE_UNKNOWN = b"\x08\x01", b"\x08\x02", b"\x08\x03"


def b64(text):
    return base64.b64encode(text.encode() if isinstance(text, str) else text).decode()


def metric(member, name):
    """Returns the sum of the samples whose line matches a pattern."""
    page = run("curl", "-s", member.metrics + "/metrics", check=False).stdout
    return sum(float(line.split()[-1]) for line in page.splitlines() if re.match(name, line))


class GatewayCase(Case):
    context = None

    def single(self, *flags, scheme="http"):
        member = self.member("a")
        member.client, member.metrics = member.client.replace("http", scheme), free_url()
        member.start([member], f"--listen-metrics-urls={member.metrics}", *flags)
        until(lambda: metric(member, "etcd_server_has_leader") or member.process.poll() is not None, "a leader")
        self.assertIsNone(member.process.poll(), member.log())
        return member

    def connect(self, url):
        scheme, address = url.split("://")
        connection = (http.client.HTTPSConnection(address, timeout=60, context=self.context) if scheme == "https"
                      else http.client.HTTPConnection(address, timeout=60))
        self.addCleanup(connection.close)
        return connection

    def request(self, url, path, body=None, method="POST", headers=None):
        connection = self.connect(url)
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers or {})
        return connection.getresponse()

    def call(self, member, path, body, status=200, headers=None):
        with self.request(member.client, "/v3/" + path, body, headers=headers) as response:
            result = json.loads(response.read())
        self.assertEqual(response.status, status, result)
        return result

    def put(self, member, key, value="v", **options):
        return self.call(member, "kv/put", {"key": b64(key), "value": b64(value)}, **options)

    def chunks(self, response):
        """Yields each chunk of a stream, which must be one line of JSON."""
        self.assertTrue(response.chunked)
        while size := int(response.fp.readline(), 16):
            chunk = response.fp.read(size + 2)
            self.assertEqual(chunk.index(b"\n"), size - 1)
            yield json.loads(chunk)

    def watch(self, member, key, headers=None):
        response = self.request(member.client, "/v3/watch", {"create_request": {"key": b64(key)}}, headers=headers)
        stream = self.chunks(response)
        self.assertTrue(next(stream)["result"]["created"])
        return response, stream

    def await_ended(self, member, method, code):
        pattern = f'grpc_server_handled_total.*grpc_code="{code}".*grpc_method="{method}"'
        until(lambda: metric(member, pattern) == 1, f"{method} to end with {code}")

    def use_tls(self):
        """Creates certificates for the roles root and app. Returns the flags of a member that requires one."""
        self.enterContext(contextlib.chdir(self.folder))
        signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1"]
        for name, flags in [("ca", []), ("root", signed), ("app", signed)]:
            run("openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                "-subj", f"/O={name}/CN={name}", "-out", f"{name}.crt", "-keyout", f"{name}.key", *flags)
        self.context = ssl.create_default_context(cafile="ca.crt")
        self.context.load_cert_chain("app.crt", "app.key")
        return ["--cert-file=root.crt", "--key-file=root.key", "--trusted-ca-file=ca.crt"]


class Calls(GatewayCase):
    def test_http1_http2_and_grpc_share_the_key_space(self):
        member = self.single()
        connection = self.connect(member.client)
        for prefix, key in [("/v3/", "a"), ("/v3beta/", "b")]:
            connection.request("POST", prefix + "kv/put", json.dumps({"key": b64(key), "value": b64(key)}))
            self.assertIn("header", json.loads(connection.getresponse().read()))
        found = run("curl", "-sf", "--http2-prior-knowledge", member.client + "/v3/kv/range",
                    "-d", json.dumps({"key": b64("a"), "range_end": b64("c")})).stdout
        self.assertEqual([pair["value"] for pair in json.loads(found)["kvs"]], [b64("a"), b64("b")])
        self.assertEqual(ask([member], "get", "b")["kvs"][0]["value"], b64("b"))
        self.assertEqual(metric(member, 'grpc_server_started_total.*"Put"'), 2)

    def test_bad_requests_get_a_status_and_change_nothing(self):
        member = self.single("--max-request-bytes=1000")
        for path, body, status, code, message in [
            ("kv/put", '{"key":"YQ==","value":', 400, 3, "unexpected end"),
            ("kv/put", {"key": "YQ==", "value": "plain text"}, 400, 3, 'field "value": expected base64'),
            ("kv/put", "", 400, 3, "etcdserver: key is not provided"),
            ("kv/put", {"key": "YQ==", "lease": 5}, 404, 5, "etcdserver: requested lease not found"),
            ("kv/put", {"key": "YQ==", "value": b64("x" * 2000)}, 400, 3, "etcdserver: request is too large"),
            ("kv/put", {"key": "YQ==", "value": b64("x" * 600_000)}, 429, 8, "larger than max"),
            ("kv/txn", '{"success":[{"request_txn":' * 10_000, 400, 3, "nested deeper"),
            ("watch", '{"create_request":{"key":"YQ=="}} {', 400, 3, "unexpected end"),
            ("kv/nothing", "", 404, 5, "Not Found"),
        ]:
            error = self.call(member, path, body, status)
            self.assertEqual(error["code"], code)
            self.assertIn(message, error["message"])
        self.assertEqual(self.call(member, "kv/put", "", 413, {"Content-Length": "9000000"})["code"], 8)
        self.assertEqual(self.request(member.client, "/v3/kv/range", method="GET").status, 405)
        self.assertEqual(self.request(member.metrics, "/v3/kv/range", {"key": "YQ=="}).status, 404)
        self.assertEqual(self.call(member, "kv/range", {"key": "YQ=="})["header"]["revision"], "1")

    def test_a_long_range_and_a_snapshot_arrive_complete(self):
        member = self.single()
        values = {f"k{number:02}": bytes([number]) * 300_000 for number in range(20)}
        for key, value in values.items():
            self.put(member, key, value)
        request = {"key": b64("k"), "range_end": b64("l")}
        response = self.request(member.client, "/v3/kv/range", request)
        self.assertTrue(response.chunked)
        found = json.loads(response.read())
        self.assertEqual({pair["key"]: pair["value"] for pair in found["kvs"]},
                         {b64(key): b64(value) for key, value in values.items()})
        self.assertEqual(found["count"], "20")
        http2 = run("curl", "-sf", "--http2-prior-knowledge", member.client + "/v3/kv/range", "-d", json.dumps(request))
        self.assertEqual(json.loads(http2.stdout), found)
        chunks = self.chunks(self.request(member.client, "/v3/maintenance/snapshot"))
        snapshot = b"".join(base64.b64decode(chunk["result"]["blob"]) for chunk in chunks)
        self.assertGreater(len(snapshot), 6_000_000)
        self.assertEqual(hashlib.sha256(snapshot[:-32]).digest(), snapshot[-32:])


class Streams(GatewayCase):
    def test_a_keep_alive_ends_with_its_body_and_a_watch_at_shutdown(self):
        member = self.single()
        self.call(member, "lease/grant", {"ID": 1, "TTL": 600})
        renewals = self.chunks(self.request(member.client, "/v3/lease/keepalive", '{"ID":1}{"ID":2}'))
        self.assertEqual([chunk["result"].get("TTL") for chunk in renewals], ["600", None])
        _, stream = self.watch(member, "a")
        for value in ("1", "2"):
            self.put(member, "a", value)
            self.assertEqual(next(stream)["result"]["events"][0]["kv"]["value"], b64(value))
        member.process.terminate()
        self.assertEqual([chunk["error"]["code"] for chunk in stream], [14])
        self.assertEqual(member.process.wait(30), 0)

    def test_a_disconnect_or_a_timeout_ends_an_idle_watch(self):
        member = self.single()
        with socket.create_connection(("127.0.0.1", int(member.client.rsplit(":", 1)[1]))) as client:
            client.sendall(b"POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n")
        self.await_ended(member, "Watch", "Canceled")
        _, stream = self.watch(member, "a", {"Grpc-Timeout": "2S"})
        self.assertEqual([chunk["error"]["code"] for chunk in stream], [4])
        self.await_ended(member, "Watch", "DeadlineExceeded")

    def test_a_lock_waiter_that_disconnects_leaves_the_queue(self):
        member = self.single(*self.use_tls(), scheme="https")
        for lease in (1, 2):
            self.call(member, "lease/grant", {"ID": lease, "TTL": 600})
        self.call(member, "lock/lock", {"name": b64("l"), "lease": 1})

        def is_waiting():
            return "kvs" in self.call(member, "kv/range", {"key": b64("l/2")})
        for version in ("--http1.1", "--http2"):
            with subprocess.Popen(["curl", "-s", version, "--cacert", "ca.crt", "--cert", "app.crt", "--key", "app.key",
                                   member.client + "/v3/lock/lock", "-d", json.dumps({"name": b64("l"), "lease": 2})],
                                  env=ENVIRONMENT) as waiter:
                try:
                    until(is_waiting, "the waiter's key")
                finally:
                    waiter.kill()
            until(lambda: not is_waiting(), "the waiter's key to be deleted")

    def test_a_slow_reader_of_a_watch_is_paused_and_misses_nothing(self):
        # With TLS, output reaches the socket later than it is written.
        member = self.single(*self.use_tls(), scheme="https")
        _, stream = self.watch(member, "a")
        count, size = 400, 100_000
        for _ in range(count):
            self.put(member, "a", "x" * size)
        self.assertLess(metric(member, "etcd_network_client_grpc_sent_bytes_total"), count * size / 2)
        revisions = []
        while len(revisions) < count:
            revisions += [int(event["kv"]["mod_revision"]) for event in next(stream)["result"]["events"]]
        self.assertEqual(revisions, list(range(2, count + 2)))

    def test_hasleader_ends_a_watch_without_a_leader(self):
        first, second = cluster = [self.member("a"), self.member("b")]
        for member in cluster:
            member.start(cluster, "--heartbeat-interval=50", "--election-timeout=500")
        first.await_health()
        header = {"Grpc-Metadata-hasleader": "true"}
        _, stream = self.watch(first, "a", header)
        second.kill()
        self.assertEqual([chunk["error"]["message"] for chunk in stream], ["etcdserver: no leader"])
        self.assertEqual(self.put(first, "a", status=503, headers=header)["message"], "etcdserver: no leader")


class Access(GatewayCase):
    def test_certificate_roles_apply(self):
        flags = self.use_tls()
        permission = {"key": "/app/", "prefix": True, "access": "readwrite"}
        Path("roles.json").write_text(json.dumps({"roles": [{"name": "app", "permissions": [permission]}]}))
        # The host whitelist does not apply with TLS.
        member = self.single(*flags, "--certificate-roles=roles.json", "--host-whitelist=a.test", scheme="https")
        until(lambda: self.request(member.client, "/v3/kv/put", {"key": b64("/app/a")}).status == 200, "the roles")
        self.assertEqual(self.put(member, "/other", status=403)["code"], 7)
        self.call(member, "kv/range", {"key": b64("/other")}, 403)
        self.call(member, "maintenance/snapshot", "", 403)
        watch = self.request(member.client, "/v3/watch", {"create_request": {"key": b64("/other")}})
        self.assertTrue(next(self.chunks(watch))["result"]["canceled"])
        for name, status in [("app", "403"), ("root", "200")]:
            done = run("curl", "-s", "--http2", "--cacert", "ca.crt", "--cert", f"{name}.crt", "--key", f"{name}.key",
                       "-w", " %{http_version} %{http_code}", member.client + "/v3/kv/put", "-d", '{"key":"YQ=="}')
            self.assertEqual(done.stdout.split()[-2:], ["2", status])

    def test_web_pages_cannot_write_by_default(self):
        member = self.single()
        own = member.client.removeprefix("http://")
        for headers, status in [({"Origin": "https://other.test"}, 403), ({"Origin": "null"}, 403),
                                ({"Host": "other.test", "Origin": "http://other.test"}, 421), ({"Host": "other.test"}, 421),
                                ({"Origin": f"http://{own}"}, 200), ({"Host": "localhost:1"}, 200), ({"Host": "[::1]:1"}, 200)]:
            response = self.request(member.client, "/v3/kv/put", {"key": b64(str(headers))}, headers=headers)
            self.assertEqual((response.status, response.getheader("Access-Control-Allow-Origin")), (status, None), headers)
            self.assertEqual("kvs" in ask([member], "get", str(headers)), status == 200)
        self.assertEqual(self.request(member.client, "/health", method="GET", headers={"Host": "other.test"}).status, 200)
        self.assertRegex(member.log(), r'using the data directory.*data-dir\W+/')

    def test_a_star_allows_every_origin_and_host(self):
        member = self.single("--cors=*", "--host-whitelist=*")
        for method, path in [("OPTIONS", "/v3/kv/put"), ("POST", "/v3/maintenance/status"), ("GET", "/health")]:
            response = self.request(member.client, path, method=method, headers={"Origin": "https://a.test", "Host": "b.test"})
            self.assertEqual((response.status, response.getheader("Access-Control-Allow-Origin")), (200, "*"))

    def test_rewriting_a_key_does_not_fill_the_store(self):
        member = self.single(f"--quota-backend-bytes={4 << 20}")
        for _ in range(100):
            self.call(member, "kv/put", {"key": b64("a"), "value": b64("x" * 100_000)})
        self.call(member, "kv/range", {"key": b64("a"), "revision": 98})
        self.assertIn("compacted", self.call(member, "kv/range", {"key": b64("a"), "revision": 2}, 400)["message"])

    def test_cors_and_the_host_whitelist_restrict_requests(self):
        member = self.single("--cors=http://a.test:8080,https://b.test", "--host-whitelist=127.0.0.1,store.test,::1")
        for origin, allowed in [("https://b.test", "https://b.test"), ("http://a.test", None)]:
            response = self.request(member.client, "/v3/kv/put", method="OPTIONS", headers={"Origin": origin})
            self.assertEqual(response.getheader("Access-Control-Allow-Origin"), allowed)
            response = self.request(member.client, "/v3/kv/put", {"key": "YQ=="}, headers={"Origin": origin})
            self.assertEqual(response.status, 200 if allowed else 403)
        for host, status in [("store.test:1", 200), ("[::1]:1", 200), ("other.test", 421), ("store.test.a", 421)]:
            response = self.request(member.client, "/v3/kv/put", {"key": b64(host)}, headers={"Host": host})
            self.assertEqual(response.status, status)
            self.assertEqual("kvs" in ask([member], "get", host), status == 200)
        for url, status in [(member.client, 421), (member.metrics, 200)]:
            self.assertEqual(self.request(url, "/health", method="GET", headers={"Host": "other.test"}).status, status)
        self.assertIn("--cors", run(KEELSON, "store", "serve", "--cors=a.test", check=False).stderr)

    def test_the_gateway_can_be_disabled(self):
        member = self.single("--enable-grpc-gateway=false")
        self.assertEqual(self.request(member.client, "/v3/kv/put", {"key": "YQ=="}).status, 404)
        etcdctl([member], "put", "a", "b")


class Health(GatewayCase):
    def test_watch_reports_the_status_and_the_shutdown(self):
        member = self.single()
        member.await_health()
        channel = self.enterContext(grpc.insecure_channel(member.client.removeprefix("http://"),
                                                          [("grpc.enable_http_proxy", 0)]))
        watch = channel.unary_stream("/grpc.health.v1.Health/Watch")
        whole, unknown = watch(b"", timeout=60), watch(b"\x0a\x01x", timeout=60)
        self.assertEqual((next(whole), next(unknown)), (SERVING, SERVICE_UNKNOWN))
        member.process.terminate()
        self.assertEqual(next(whole), NOT_SERVING)
        for stream in (whole, unknown):
            self.assertRaises(grpc.RpcError, next, stream)
            self.assertEqual(stream.code(), grpc.StatusCode.UNAVAILABLE)
        self.assertEqual(member.process.wait(30), 0)


if __name__ == "__main__":
    unittest.main()
