"""Pods get their images: mirrors, secrets, policies, failures with their retries, garbage."""

import json
import os
import shutil
import urllib.request
from pathlib import Path

import lab
from fickle_registry import PASSWORD, USER, Registry, entry, hard_link, symlink, tar

BUSYBOX = tar(entry("bin/busybox", Path(lab.need("busybox", "busybox-static")).read_bytes()),
              *(symlink(f"bin/{name}", "busybox") for name in "sh cat ls sleep stat wc".split()))


def marked(text="", size=30_000):
    """Returns a layer that no other equals, with the text in /mark."""
    return tar(entry("mark", text.encode()), entry("noise", os.urandom(size)))


def secret(name, key, password=PASSWORD):
    config = {"auths": {key: {"username": USER, "password": password}}}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name},
            "type": "kubernetes.io/dockerconfigjson",
            "stringData": {".dockerconfigjson": json.dumps(config)}}


class Images(lab.Case):
    # A full disk must not keep the next test's pods from the node.
    flags = ("--agent-flag=eviction-hard=",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = cls.enterClassContext(Registry())
        cls.images = Path(cls.cluster.folder, "images")
        cls.images.mkdir(exist_ok=True)

    def setUp(self):
        """Gives each test an empty disk for its images."""
        lab.run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", str(self.images))
        self.addCleanup(lab.run, "umount", "--lazy", str(self.images))
        self.addCleanup(self.delete_pods)
        self.configure()

    def delete_pods(self):
        self.delete("")
        lab.until(lambda: not self.get("")["items"], "the end of all pods")
        lab.until(lambda: not list(self.images.parent.glob("nodes/*/pods/*")), "their folders' end")

    def configure(self, hub=f"http://{lab.REGISTRY}", stall="60s", **settings):
        draft = self.images.with_name("registries.new")
        draft.write_text(json.dumps({
            "mirrors": {"docker.io": {"endpoint": [hub]}, "*": {"endpoint": [self.registry.url]}},
            "disable-default-registry-endpoint": True, "stall-timeout": stall, **settings}))
        draft.rename(draft.with_suffix(".yaml"))

    def resize_disk(self, size):
        lab.run("mount", "-o", f"remount,size={size}", str(self.images))

    def job(self, name, image, script="cat /mark", policy="IfNotPresent", secrets=()):
        self.create(lab.pod(name, script, image, {"imagePullPolicy": policy}, restartPolicy="Never",
                            imagePullSecrets=[{"name": each} for each in secrets]))
        return name

    def output(self, name):
        self.wait(name, lab.phase("Succeeded"))
        return self.logs(name)

    def wait_failure(self, name, reason):
        self.wait(name, lambda pod: lab.waiting("ErrImagePull", "ImagePullBackOff")(pod)
                  and reason in lab.status(pod)["state"]["waiting"].get("message", ""))

    def run_the_three(self, **spec):
        self.create(*(lab.pod(name, None, name, {"readinessProbe": {
            "tcpSocket": {"port": port}, "periodSeconds": 1}}, **spec)
            for name, port in (("nginx", 80), ("redis", 6379))))
        nginx, redis = (self.wait(name)["status"]["podIP"] for name in ("nginx", "redis"))
        script = f"wget -qO- {nginx}; printf 'PING\\nQUIT\\n' | nc {redis} 6379"
        self.create(lab.pod("client", script, "busybox", restartPolicy="Never", **spec))
        self.assertEqual(self.output("client").split(), ["nginx-ok", "+PONG", "+OK"])

    def test_short_names_come_from_a_plain_mirror(self):
        self.run_the_three()
        self.assertEqual(len(list(self.images.glob("layers/*"))), 3)
        with urllib.request.urlopen(urllib.request.Request(
                f"http://{lab.REGISTRY}/v2/library/nginx/manifests/latest",
                headers={"Accept": "application/vnd.oci.image.manifest.v1+json"})) as answer:
            self.assertEqual(lab.status(self.get("nginx"))["imageID"],
                             "docker.io/library/nginx@" + answer.headers["Docker-Content-Digest"])
        self.assertIn(f"in use by pod {self.namespace}/nginx:",
                      self.cluster.keelson("image", "rm", "nginx", check=False).stderr)
        self.delete_pods()
        self.cluster.keelson("image", "rm", "nginx", "redis", "busybox")
        self.assertEqual(list(self.images.glob("*/*")), [])

    def test_short_names_come_over_tls_with_a_password(self):
        address = "127.0.0.1:5443"
        key, certificate, users = (f"{lab.SCRATCH}/mirror.{end}" for end in ("key", "crt", "users"))
        lab.run(lab.need("openssl", "openssl"), "req", "-x509", "-newkey", "ed25519", "-nodes",
                "-keyout", key, "-out", certificate, "-subj", "/CN=mirror",
                "-addext", "subjectAltName=IP:127.0.0.1")
        lab.run(lab.need("htpasswd", "apache2-utils"), "-Bbc", users, USER, PASSWORD)
        self.enterContext(lab.registry(address, {"tls": {"certificate": certificate, "key": key}},
                                       auth={"htpasswd": {"realm": "lab", "path": users}}))

        def complaint(**config):
            self.configure(f"https://{address}", configs={address: config})
            return self.cluster.keelson("image", "pull", "busybox", check=False).stderr

        trust, auth = {"ca_file": certificate}, {"username": USER, "password": PASSWORD}
        self.assertIn("certificate", complaint(auth=auth))
        self.assertIn("pull access denied", complaint(tls=trust))
        self.create(secret("hub", "https://index.docker.io/v1/"))
        self.run_the_three(imagePullSecrets=[{"name": "hub"}])
        self.assertEqual(complaint(tls=trust, auth=auth), "")
        self.assertEqual(complaint(tls={"insecure_skip_verify": True}, auth=auth), "")

    def test_a_hundred_zstd_layers_stack_up(self):
        zstd = lab.need("zstd", "zstd")
        twice = tar(entry("mark", b"twice "))
        self.registry.image(
            "deep", BUSYBOX, twice, tar(entry("opaque/old"), entry("mark", b"between ")),
            *(tar(entry(f"many/{number}")) for number in range(100)), twice,
            tar(entry("many/.wh.7"), entry("opaque/.wh..wh..opq"), entry("opaque/new"),
                hard_link("twin", "opaque/new")),
            pack=lambda layer: lab.run(zstd, input=layer, text=False).stdout)
        dead = [f"http://127.0.0.1:{port}" for port in range(1, 101)]
        self.configure(mirrors={"*": {"endpoint": [*dead, self.registry.url]}})
        self.job("deep", "fickle.test/deep", "cat /mark; ls /many | wc -l; ls /opaque; stat -c%h /twin")
        self.assertEqual(self.output("deep").split(), ["twice", "99", "new", "2"])
        # Leaking one descriptor for each layer or dead mirror would have left a hundred.
        self.assertLess(len(os.listdir(f"/proc/{self.cluster.pid('n1')}/fd")), 100)

    def test_each_failure_is_told_and_tried_again(self):
        self.configure(stall="1s")
        cases = {"corrupt": "digest mismatch", "lie": "digest mismatch", "stall": "stalled",
                 "missing": "not found (404 manifest unknown)", "private": "pull access denied",
                 "foreign": "the image is for linux/s390x"}
        layers = {name: marked(name) for name in cases}
        self.registry.image("base", BUSYBOX)
        self.cluster.keelson("image", "pull", "fickle.test/base")
        for name, layer in layers.items():
            image = self.registry.image(name, BUSYBOX, layer, moods=name)
            if name == "foreign":
                self.registry.index(name, s390x=image)
            self.job(name, f"fickle.test/{name}")
        for name, reason in cases.items():
            self.wait_failure(name, reason)
            self.registry.image(name, BUSYBOX, layers[name], moods="token redirect cut")
        for name in cases:
            self.assertEqual(self.output(name).strip(), name)

    def test_a_full_disk_is_told_and_tried_again(self):
        self.resize_disk("2m")
        self.wait_failure(self.job("full", "busybox", "echo room"), "no space left on device")
        self.resize_disk("20m")
        self.assertEqual(self.output("full"), "room\n")

    def test_a_private_image_needs_a_secret_even_when_it_is_here(self):
        image = "fickle.test/ours"
        self.registry.image("ours", BUSYBOX, marked(), moods="private")
        self.create(secret("wrong", image, "guess"), secret("right", "*.test"))
        self.output(self.job("owner", image, secrets=["wrong", "right"]))
        self.job("stranger", image, secrets=["wrong"])
        self.job("quiet-stranger", image, policy="Never")
        self.output(self.job("quiet-owner", image, policy="Never", secrets=["right"]))
        self.wait_failure("stranger", "pull access denied")
        self.wait("quiet-stranger", lab.waiting("ErrImageNeverPull"))

    def test_the_policy_decides_whether_a_moved_tag_is_seen(self):
        image = "fickle.test/moving"
        old = self.registry.image("moving", BUSYBOX, marked("old\n"))
        self.cluster.keelson("image", "pull", image)
        self.registry.image("moving", BUSYBOX, marked("new\n"))
        self.assertEqual(self.output(self.job("content", image)), "old\n")
        self.assertEqual(self.output(self.job("eager", image, policy="Always")), "new\n")
        self.job("pinned", f"{image}@{old['digest']}", policy="Never")
        self.wait(self.job("misspelt", "Nginx"), lab.waiting("InvalidImageName"))
        self.assertEqual(self.output("pinned"), "old\n")

    def test_an_image_of_host_programs_runs(self):
        build = ("image", "build", "tools:1", "--from-host", "busybox", "bash")
        self.assertEqual(self.cluster.keelson(*build).stdout, self.cluster.keelson(*build).stdout)
        script = "/bin/bash -c 'echo $BASH_VERSION'; id -un; stat -c%a /tmp"
        self.assertEqual(self.output(self.job("tools", "tools:1", script, policy="Never")),
                         lab.run("bash", "-c", "echo $BASH_VERSION").stdout + "root\n1777\n")

    @lab.slow(15)
    def test_a_slow_pull_is_shared_tells_its_progress_and_holds_up_no_other(self):
        self.registry.image("slow", marked(size=3 << 20), moods="stall")
        for name in [self.job(name, "fickle.test/slow") for name in ("first", "second")]:
            lab.until(lambda: any("0 of 3 MiB" in each["message"] for each in self.events(name)),
                      lambda: self.describe(name))
        self.output(self.job("quick", "busybox", "true"))
        self.assertEqual([each.kind for each in self.registry.requests
                          if each.repository == "slow"], ["manifests", "blobs", "blobs"])
        self.registry.moods["slow"].clear()
        self.registry.hang_up()
        lab.until(lambda: "slow" in self.cluster.keelson("image", "list").stdout, "the pull")

    @lab.slow(50)
    def test_garbage_goes_oldest_first_until_there_is_room(self):
        self.cluster.keelson("image", "build", "a/built", "--from-host", "busybox")
        names = [f"fickle.test/{name}:latest" for name in ("held", "older", "newer")]
        for name in "held", "older", "newer":
            self.registry.image(name, BUSYBOX, marked(size=4 << 20))
        self.cluster.keelson("image", "pull", *names)
        self.create(lab.pod("holder", image=names[0]))
        self.wait("holder")

        def ids():
            lines = self.cluster.keelson("image", "list").stdout.splitlines()[1:]
            return dict(line.split()[:2] for line in lines)

        for second, name in enumerate(["docker.io/a/built:latest", *names]):
            os.utime(next(self.images.glob(f"blobs/{ids()[name]}*")), (second, second))
        self.resize_disk(shutil.disk_usage(self.images).used * 100 // 90)
        lab.until(lambda: "to free disk space" in self.cluster.log("n1"), "a collection", 90)
        self.assertEqual(list(ids()), ["docker.io/a/built:latest", names[0], names[2]])
