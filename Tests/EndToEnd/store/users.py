"""Tests the manual's page `users` where etcd cannot be the reference: token formats, certificates and load.

    Tests/EndToEnd/run store/users

`differential_auth.py` compares everything else with etcd.
"""

import base64
import contextlib
import json
import ssl
import subprocess
import threading
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import jwt
from members import ENVIRONMENT, KEELSON, Case, etcdctl, free_url, run, until

FAST = "--bcrypt-cost=4"


def post(url, path, body, token=None, certificate=None):
    """Returns the gateway's response, or the message of its error."""
    context = None
    if certificate:
        context = ssl.create_default_context(cafile="ca.crt")
        context.load_cert_chain(f"{certificate}.crt", f"{certificate}.key")
    request = urllib.request.Request(f"{url}/v3/{path}", json.dumps(body).encode(),
                                     {"Authorization": token} if token else {})
    try:
        with urllib.request.urlopen(request, timeout=60, context=context) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            return json.load(error)["message"].removeprefix("etcdserver: ")


def put(url, key="k", **caller):
    response = post(url, "kv/put", {"key": base64.b64encode(key.encode()).decode()}, **caller)
    return response if isinstance(response, str) else "ok"


def log_in(url, name="root", **caller):
    return post(url, "auth/authenticate", {"name": name, "password": "secret"}, **caller)["token"]


class UsersCase(Case):
    def setUp(self):
        super().setUp()
        self.enterContext(contextlib.chdir(self.folder))

    def enable(self, url, **caller):
        for path, body in [("user/add", {"name": "root", "password": "secret"}),
                           ("user/grant", {"user": "root", "role": "root"}), ("enable", {})]:
            self.assertIsInstance(post(url, f"auth/{path}", body, **caller), dict)

    def with_auth(self, *flags, name="a"):
        member = self.member(name)
        member.start([member], "--election-timeout=100", "--heartbeat-interval=20", *flags)
        member.await_health()
        self.enable(member.client)
        return member


class Tokens(UsersCase):
    def test_pyjwt_and_the_store_accept_each_others_tokens(self):
        curves = {"ES256": "P-256", "ES384": "P-384", "ES512": "P-521"}
        run("openssl", "genpkey", "-algorithm", "rsa", "-out", "rsa")
        for method in ["RS256", "RS512", "PS384", *curves, "EdDSA", "HS256"]:
            with self.subTest(method):
                key = "rsa" if method[:2] in ("RS", "PS") else f"{method}.key"
                if method in curves:
                    run("openssl", "genpkey", "-algorithm", "ec", "-pkeyopt", f"group:{curves[method]}", "-out", key)
                elif method == "EdDSA":
                    run("openssl", "genpkey", "-algorithm", "ed25519", "-out", key)
                elif method == "HS256":
                    Path(key).write_text("a shared secret of sufficient length\n")
                private = Path(key).read_text()
                public = private if method == "HS256" else run("openssl", "pkey", "-in", key, "-pubout").stdout
                member = self.with_auth(FAST, f"--auth-token=jwt,sign-method={method},priv-key={key}", name=method)
                claims = jwt.decode(log_in(member.client), public, [method])
                self.assertEqual(claims["username"], "root")
                self.assertEqual(put(member.client, token=jwt.encode(claims, private, method)), "ok")
                for token in [jwt.encode(claims | {"exp": 1}, private, method), jwt.encode(claims, None, "none"),
                              jwt.encode(claims | {"revision": 1}, private, method),
                              jwt.encode(claims, "another secret of sufficient length", "HS256")]:
                    self.assertEqual(put(member.client, token=token), "invalid auth token")

    def test_bad_options_are_refused(self):
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", "ed")
        for flag, text in [("--auth-token=jwt,sign-method=RS256,priv-key=ed", "wrong type for RS256"),
                           ("--auth-token=jwt,sign-method=none", "sign-method is required and must be one of"),
                           ("--auth-token=jwt,sign-method=ES256,pub-key=absent", "cannot read absent"),
                           ("--auth-token=jwt,sign-method=HS256,tll=1m", "tll=1m")]:
            done = run(KEELSON, "store", "serve", flag, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(text, done.stderr)

    def test_a_simple_token_lasts_while_it_is_used(self):
        url = self.with_auth(FAST, "--auth-token-ttl=2").client
        used = log_in(url)
        unused = until(lambda: (token := log_in(url)) != used and token, "a second token")
        end = time.time() + 3.1
        until(lambda: self.assertEqual(put(url, token=used), "ok") or time.time() > end, "the TTL to pass")
        self.assertEqual(put(url, token=unused), "invalid auth token")

    def test_every_member_accepts_a_token_after_a_restart(self):
        members = self.serving("a", "b", "c", program=(KEELSON, "store", "serve", FAST))
        self.enable(members[0].client)
        token = log_in(members[1].client)
        for member in members:
            member.kill()
        for member in members:
            member.start(members)
        for member in members:
            until(lambda member=member: etcdctl([member], "--user=root:secret", "get", "k", check=False).returncode == 0,
                  "the restart")
            self.assertEqual(put(member.client, token=token), "ok")
            self.assertNotIn(b"secret", member.files())

    def test_requests_are_served_while_a_password_is_hashed(self):
        member = self.member("a")
        member.start([member], "--bcrypt-cost=31")
        member.await_health()
        hashing = threading.Thread(target=lambda: subprocess.run(
            ["etcdctl", f"--endpoints={member.client}", "--command-timeout=60s", "user", "add", "u:p"],
            env=ENVIRONMENT, capture_output=True, check=False), daemon=True)
        hashing.start()
        until(lambda: 'grpc_server_started_total{grpc_method="UserAdd",grpc_service="etcdserverpb.Auth",'
              'grpc_type="unary"} 1' in run("curl", "-sm20", f"{member.client}/metrics").stdout, "the call")
        self.assertEqual({put(member.client) for _ in range(50)}, {"ok"})
        self.assertTrue(hashing.is_alive())


class Certificates(UsersCase):
    def secure(self, *flags):
        def issue(name, subject, *options):
            run("openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "group:P-256", "-subj", subject,
                "-out", f"{name}.crt", "-keyout", f"{name}.key", *options)
        issue("ca", "/CN=ca")
        for name, subject in [("server", "/CN=server"), ("cn-root", "/CN=root"), ("o-root", "/O=root/CN=admin"),
                              ("n1", "/O=node/CN=n1"), ("no-cn", "/O=root")]:
            issue(name, subject, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1")
        member = self.member("a")
        member.client, self.nodes = (url.replace("http", "https") for url in (member.client, free_url()))
        files = [f"--{side}{flag}" for side in ("", "node-")
                 for flag in ("cert-file=server.crt", "key-file=server.key", "trusted-ca-file=ca.crt")]
        member.start([member], FAST, f"--listen-node-urls={self.nodes}", *files, *flags)
        until(lambda: "role=leader" in member.log(), "a leader")
        until(lambda: put(member.client, certificate="o-root") == "ok", "the first write")
        self.enable(member.client, certificate="o-root")
        return member.client

    def test_a_common_name_is_a_user_only_with_client_cert_auth(self):
        self.assertEqual(put(self.secure(), certificate="cn-root"), "user name is empty")

    def test_the_port_for_nodes_takes_no_common_name_as_a_user(self):
        url = self.secure("--client-cert-auth")
        self.assertEqual(put(url, certificate="cn-root"), "ok")
        self.assertEqual(put(url, certificate="o-root"), "permission denied")
        self.assertEqual(put(url, certificate="no-cn"), "user name is empty")
        self.assertEqual(put(self.nodes, certificate="cn-root"), "user name is empty")

    def test_certificate_roles_need_no_token_and_limit_one(self):
        Path("roles.json").write_text(json.dumps({"roles": [{"name": "node", "permissions": [
            {"key": "/nodes/{cn}/", "prefix": True, "access": "readwrite"}]}]}))
        url = self.secure("--client-cert-auth", "--certificate-roles=roles.json")
        self.assertEqual(put(url, certificate="o-root"), "ok")
        for port in url, self.nodes:
            for token in None, log_in(url, certificate="n1"):
                self.assertEqual(put(port, "/nodes/n1/x", token=token, certificate="n1"), "ok")
                self.assertEqual(put(port, "/nodes/n2/x", token=token, certificate="n1"), "permission denied")


if __name__ == "__main__":
    unittest.main()
