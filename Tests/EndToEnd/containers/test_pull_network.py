"""Image pulls through proxies, over TLS, with credentials, and from registries that fail."""

import contextlib
import json
import os
import socket
import ssl
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import isolation
import lab
import test_images
from fickle_registry import IDENTITY_TOKEN, PASSWORD, USER, Registry, entry, tar

# Runs a command with a bind mount that only the command can see.
WITH_MOUNT = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$1" && shift && exec "$@"']


def random_layer():
    return tar(entry("random", os.urandom(30_000)))


def certificate(directory, name):
    """Returns a self-signed certificate for reg.test and cdn.test, and a server context."""
    key, path = f"{directory}/{name}.key", f"{directory}/{name}.crt"
    lab.run(lab.need("openssl", "openssl"), "req", "-x509", "-newkey", "ed25519", "-nodes",
            "-keyout", key, "-out", path, "-subj", f"/CN={name}",
            "-addext", "subjectAltName=DNS:reg.test,DNS:cdn.test")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(path, key)
    return path, context


@contextlib.contextmanager
def tinyproxy(directory):
    """Yields the address of a proxy that requires ada:secret and resolves reg.test to loopback."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    (hosts := directory / "proxy-hosts").write_text("127.0.0.1 reg.test cdn.test\n")
    (config := directory / "tinyproxy.conf").write_text(
        f"Port {port}\nListen 127.0.0.1\nTimeout 600\nBasicAuth ada secret\n")
    command = [lab.need("tinyproxy", "tinyproxy-bin"), "-d", "-c", config]
    with subprocess.Popen([*WITH_MOUNT, hosts, "/etc/hosts", *command],
                          stdout=subprocess.DEVNULL) as proxy:
        try:
            lab.until(lambda: lab.is_listening(f"127.0.0.1:{port}"), "tinyproxy")
            yield f"127.0.0.1:{port}"
        finally:
            proxy.kill()


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        self.hosts = self.directory / "hosts"
        self.hosts.write_text("127.0.0.1 reg.test cdn.test\n")

    def serve(self, context=None, **settings):
        registry = self.enterContext(Registry("reg.test", context))
        self.configure(registry, **settings)
        return registry

    def configure(self, registry, **config):
        self.write({"mirrors": {"*": {"endpoint": [registry.url]}},
                    "configs": {registry.address: config},
                    "disable-default-registry-endpoint": True})

    def write(self, settings):
        text = settings if isinstance(settings, str) else json.dumps(settings)
        (self.directory / "registries.yaml").write_text(text)

    def pull(self, name="fickle.test/app", under=(), **environment):
        """Returns the error message, which is empty if the pull succeeds."""
        inherited = {key: value for key, value in os.environ.items() if "SSL_CERT" not in key}
        done = lab.run(*under, *WITH_MOUNT, str(self.hosts), "/etc/hosts", lab.KEELSON, "image",
                       "pull", name, f"--dir={self.directory}", env=inherited | environment,
                       check=False)
        self.assertEqual(done.returncode, 1 if done.stderr else 0, done)
        return done.stderr


class Proxies(Case):
    def setUp(self):
        super().setUp()
        # Only the proxy can resolve the registry's name.
        self.hosts.write_text("")
        self.proxy = self.enterContext(tinyproxy(self.directory))
        self.url = f"http://ada:s%65cret@{self.proxy}"

    def test_https_uses_a_tunnel_and_still_verifies_the_registry(self):
        ca, context = certificate(self.directory, "ca")
        registry = self.serve(context)
        registry.image("app", random_layer(), moods="token")
        self.assertRegex(self.pull(HTTPS_PROXY=self.url), f"proxy http://{self.proxy}.*certificate")
        self.configure(registry, tls={"ca_file": ca})
        registry.connections.clear()
        self.assertEqual(self.pull(HTTPS_PROXY=self.url), "")
        self.assertEqual(len(registry.connections), 1)
        self.assertFalse(any(each.headers["Proxy-Authorization"] for each in registry.requests))
        self.assertRegex(self.pull(HTTPS_PROXY=self.url, NO_PROXY=".test"), "latest: reg.test: ")

    def test_plain_http_is_forwarded_and_loopback_is_not(self):
        registry = self.serve()
        registry.image("app", layer := random_layer(), moods="token redirect")
        self.assertEqual(self.pull(http_proxy="127.0.0.1:1", CONTAINERD_HTTP_PROXY=self.url), "")
        self.assertEqual(["tinyproxy" in each.headers.get("Via", "")
                          for each in registry.requests_for(layer)], [True, False])

    def test_errors_name_the_proxy_without_its_password(self):
        self.write({})
        for proxy, reason in [(self.proxy, "check the user name and password"),
                              ("127.0.0.1:1", "Connection refused")]:
            error = self.pull("reg.test/app", HTTPS_PROXY=f"http://ada:wrong@{proxy}")
            self.assertRegex(error, rf"through proxy http://{proxy} \(HTTPS_PROXY\): .*{reason}")
            self.assertNotIn("wrong", error)


class Certificates(Case):
    def setUp(self):
        super().setUp()
        self.ca, context = certificate(self.directory, "ca")
        self.registry = self.serve(context, tls={"ca_file": self.ca})

    def test_ca_file_applies_to_a_redirect_target(self):
        self.registry.cdn = self.registry.url.replace("reg.test", "cdn.test")
        self.registry.image("app", random_layer(), moods="redirect")
        self.assertEqual(self.pull(), "")

    def test_ca_file_adds_to_the_bundle_of_any_distribution(self):
        self.registry.image("app", random_layer())
        self.configure(self.registry, tls={"ca_file": certificate(self.directory, "other")[0]})
        self.assertIn("certificate", self.pull())
        self.assertEqual(self.pull(SSL_CERT_FILE=self.ca), "")
        for path in "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem", "ssl/cert.pem":
            etc = Path(tempfile.mkdtemp(dir=self.directory))
            (etc / path).parent.mkdir(parents=True)
            (etc / path).write_text(Path(self.ca).read_text())
            (etc / "hosts").touch()
            (etc / "nsswitch.conf").write_text("hosts: files\n")
            self.assertEqual(self.pull(under=[*WITH_MOUNT, str(etc), "/etc"]), "", path)

    def test_a_redirect_to_http_carries_no_credentials(self):
        cdn = self.enterContext(Registry("reg.test"))
        self.registry.cdn, cdn.blobs = cdn.url, self.registry.blobs
        self.registry.image("app", layer := random_layer(), moods="private redirect")
        self.configure(self.registry, tls={"ca_file": self.ca},
                       auth={"username": USER, "password": PASSWORD})
        self.assertEqual(self.pull(), "")
        self.assertEqual([each.headers["Authorization"] for each in cdn.requests_for(layer)], [None])


class Failures(Case):
    def test_a_cached_tag_needs_only_head_but_still_needs_credentials(self):
        registry = self.serve(auth={"username": USER, "password": PASSWORD})
        registry.image("app", random_layer(), moods="private")
        self.assertEqual(self.pull(), "")
        self.assertEqual([each.name for each in registry.requests if each.kind == "manifests"],
                         ["latest", "latest"])
        registry.moods["app"].add("quota")
        registry.requests.clear()
        self.assertEqual(self.pull(), "")
        self.assertEqual({each.method for each in registry.requests}, {"HEAD"})
        registry.image("app", random_layer(), moods="private quota")
        self.assertRegex(self.pull(), "too many requests .*retry after 1h")
        registry.moods["app"] = {"private", "head-refused"}
        self.assertEqual(self.pull(), "")
        registry.moods["app"] = {"private"}
        self.configure(registry)
        self.assertIn("pull access denied", self.pull())

    def test_temporary_failures_are_retried(self):
        registry = self.serve()
        # The first closed connection is a reused one, which is replaced without a delay.
        for faults in [[(status, {})] for status in (500, 503, 408, 429)] + [[None, None]]:
            registry.image("app", random_layer())
            registry.faults += faults
            self.assertEqual((self.pull(), registry.faults), ("", []))
        registry.image("app", random_layer())
        registry.faults.append((429, {"Retry_After": 1}))
        start = time.monotonic()
        self.assertEqual(self.pull(), "")
        self.assertGreaterEqual(time.monotonic() - start, 1)

    def test_a_rejected_range_restarts_the_download(self):
        registry = self.serve()
        registry.image("app", layer := random_layer(), moods="range-refused")
        registry.faults += [(200, {"Content_Length": 30_000, "body": b"x" * 9, "Connection": "close"})]
        self.assertEqual(self.pull(), "")
        self.assertEqual([each.headers["Range"] for each in registry.requests_for(layer)],
                         [None, "bytes=9-", None])

    def test_unresponsive_ipv6_addresses_are_skipped_and_connections_are_reused(self):
        self.enterContext(isolation.another_network())
        isolation.output("ip -6 address add 2001:db8::1/64 dev lo nodad")
        isolation.output("ip -6 route add local 2001:db8:1::/64 dev lo")
        lab.run("nft", "-f-", input="""table ip6 test { chain input {
            type filter hook input priority 0; meta l4proto tcp counter drop; }; }""")
        self.hosts.write_text("".join(f"2001:db8:1::{n} reg.test\n" for n in range(1, 9))
                              + "127.0.0.1 reg.test\n")
        registry = self.serve()
        registry.image("app", *(random_layer() for _ in range(8)), moods="token")
        start = time.monotonic()
        self.assertEqual(self.pull(), "")
        lab.measured("pull-without-ipv6", time.monotonic() - start)
        self.assertNotIn("packets 0 ", isolation.output("nft list ruleset"))
        self.assertLessEqual(len(registry.connections), 3)


class Settings(Case):
    def test_a_k3s_file_with_rewrite_and_an_identity_token(self):
        registry = self.enterContext(Registry())
        registry.image("hub/team/app", random_layer(), moods="private")
        self.write(f"""
            mirrors:
              docker.io:
                endpoint: ["{registry.address}"]
                rewrite: {{"^library/(.*)": "/hub//team/$1"}}
            configs:
              other.test: {{auth: {{username: ada, password: 123456, email: ada@other.test}}}}
            auths:
              {registry.address}: {{identity_token: {IDENTITY_TOKEN}}}
            disable-default-registry-endpoint: true
            """)
        self.assertEqual(self.pull("app"), "")
        self.assertIn("docker.io/library/app:latest",
                      lab.run(lab.KEELSON, "image", "list", f"--dir={self.directory}").stdout)


PROVIDER = """#!/bin/sh
cat >>"$1"
test -e "$1.broken" && echo "no instance role" >&2 && exit 1
echo "$RESPONSE"
"""


class Node(lab.Case):
    """A node with a credential provider, and with a proxy that was set while the node was running."""

    @classmethod
    def setUpClass(cls):
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        cls.registry = cls.enterClassContext(Registry("reg.test"))
        cls.calls = directory / "calls"
        (directory / "cloud").write_text(PROVIDER)
        (directory / "cloud").chmod(0o755)
        version = "credentialprovider.kubelet.k8s.io/v1"
        response = {"kind": "CredentialProviderResponse", "apiVersion": version,
                    "cacheKeyType": "Registry",
                    "auth": {"*.cloud.test": {"username": USER, "password": PASSWORD}}}
        (directory / "providers.json").write_text(json.dumps({
            "apiVersion": "kubelet.config.k8s.io/v1", "kind": "CredentialProviderConfig",
            "providers": [{"name": "cloud", "apiVersion": version, "args": [str(cls.calls)],
                           "matchImages": ["*.cloud.test"], "defaultCacheDuration": "1h",
                           "env": [{"name": "RESPONSE", "value": json.dumps(response)}]}]}))
        cls.flags = (f"--agent-flag=image-credential-provider-config={directory}/providers.json",
                     f"--agent-flag=image-credential-provider-bin-dir={directory}")
        super().setUpClass()
        # The second command is like one from sudo, which removes the variable.
        proxy = {"HTTP_PROXY": "ada:secret@" + cls.enterClassContext(tinyproxy(directory))}
        lab.run(lab.KEELSON, "up", env=cls.cluster.environment | proxy)
        cls.cluster.up("--restart")
        Path(cls.cluster.folder, "registries.yaml").write_text(json.dumps({
            "mirrors": {"*": {"endpoint": [cls.registry.url]}},
            "disable-default-registry-endpoint": True}))

    job = test_images.Images.job
    output = test_images.Images.output
    wait_failure = test_images.Images.wait_failure

    @lab.slow(20)
    def test_a_credential_provider_is_run_for_matching_images_and_cached(self):
        for name in "one", "two":
            self.registry.image(name, test_images.BUSYBOX, test_images.marked(name), moods="private")
        (broken := self.calls.with_suffix(".broken")).touch()
        self.job("one", "eu.cloud.test/one:1")
        self.wait_failure("one", "credential provider cloud failed: no instance role")
        broken.unlink()
        self.assertEqual(self.output("one").strip(), "one")
        self.job("two", "eu.cloud.test/two:1", "cat /mark; env | grep -i _proxy; true")
        self.assertEqual(self.output("two").strip(), "two")
        self.wait_failure(self.job("other", "other.test/two:1"), "pull access denied")
        self.assertEqual({json.loads(line)["image"] for line in self.calls.read_text().splitlines()},
                         {"eu.cloud.test/one"})

    def test_a_manifest_cannot_borrow_the_layers_of_a_private_image(self):
        layers = test_images.BUSYBOX, test_images.marked("confidential")
        self.registry.image("private", *layers, moods="private")
        self.create(test_images.secret("owner", "fickle.test"))
        self.output(self.job("owner", "fickle.test/private", secrets=["owner"]))
        self.registry.image("copy", *layers, moods="no-layers")
        self.wait_failure(self.job("copy", "fickle.test/copy"), "not found")
        self.registry.image("sibling", *layers, moods="private no-layers")
        self.output(self.job("sibling", "fickle.test/sibling", secrets=["owner"]))
        self.registry.moods["copy"].clear()
        self.assertEqual(self.output("copy").strip(), "confidential")
