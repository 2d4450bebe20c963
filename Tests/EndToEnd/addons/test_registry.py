"""The add-on `registry`, under skopeo, the nodes' pulls, kills and garbage collections."""

import contextlib
import http.client
import json
import os
import random
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import lab
from registry_client import (ADDRESS, CONTROL_PORT, INDEX, MANIFEST, NAME, PULL_PORT, Refused,
                             Repository, descriptor, digest_of)

PODS = "/api/v1/namespaces/keelson-registry/pods"
OUTAGES = (OSError, http.client.HTTPException)


@contextlib.contextmanager
def repeating(*tasks):
    """Repeats each task on a thread of its own until the block ends, and raises their errors."""
    is_over = threading.Event()

    def repeat(task):
        while not is_over.wait(0.01):
            task()

    with ThreadPoolExecutor(len(tasks)) as pool:
        runs = [pool.submit(repeat, task) for task in tasks]
        try:
            yield
        finally:
            is_over.set()
            for run in runs:
                run.result()


class RegistryCase(lab.Case):
    settings = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lab.need("skopeo", "skopeo")
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "registry", "--purge", "--yes")
        cls.cluster.keelson("addon", "enable", "registry", "--set=size=1Gi", *cls.settings)
        cls.folder = f"{cls.cluster.folder}/addons/registry"
        claim = cls.cluster.call(
            "GET", "/api/v1/namespaces/keelson-registry/persistentvolumeclaims/registry")
        volume = cls.get(claim["spec"]["volumeName"], "persistentvolumes")
        cls.storage = Path(volume["spec"]["local"]["path"], "docker/registry/v2")

    def setUp(self):
        self.name = self._testMethodName
        self.repository = Repository(self.cluster, self.name)

    def skopeo_push(self, name):
        lab.run("skopeo", "copy", "--dest-tls-verify", f"--dest-cert-dir={self.folder}",
                f"--authfile={self.folder}/auth.json", f"oci:{lab.IMAGES}/oci:busybox",
                f"docker://{ADDRESS}/{name}")

    def run_image(self, name, node="n2"):
        pod = f"pull-{os.urandom(4).hex()}"
        self.create(lab.pod(pod, "echo pulled", f"{NAME}/{name}", {"imagePullPolicy": "Always"},
                            nodeName=node, restartPolicy="Never"))
        self.wait_log(pod, "pulled")

    def blob_file(self, digest):
        digits = digest.removeprefix("sha256:")
        return self.storage / "blobs/sha256" / digits[:2] / digits / "data"

    def age(self, *files):
        """Makes these files, or else all, look as if they had not been used for two days."""
        past = time.time() - 48 * 3600
        for file in files or self.storage.rglob("*"):
            os.utime(file, (past, past))

    def collect(self):
        return self.cluster.keelson("registry", "collect").stdout

    def is_serving(self):
        probe = Repository(self.cluster, self.name)
        probe.timeout = 1
        with contextlib.suppress(*OUTAGES):
            return probe.ask("GET", "/v2/").status == 200

    def kill_pod(self):
        """Kills the container's first process, and has the pod replaced without any grace."""
        (pod,) = self.cluster.call("GET", PODS)["items"]
        victims = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                is_of_pod = pod["metadata"]["uid"] in (process / "cgroup").read_text()
                if is_of_pod and b"\0registry\0serve" in (process / "cmdline").read_bytes():
                    victims.append(process)
        (victim,) = victims
        os.kill(int(victim.name), signal.SIGKILL)
        lab.until(lambda: not victim.exists(), "the end of the container")
        self.cluster.call("DELETE", f"{PODS}/{pod['metadata']['name']}", {"gracePeriodSeconds": 0})
        lab.until(lambda: any(map(lab.ready, self.cluster.call("GET", PODS)["items"])), "a new pod")
        lab.until(self.is_serving, "the new registry")


class Registry(RegistryCase):
    settings = ("--set=keep-untagged=24h",)

    def test_enable_fails_while_the_service_is_unreachable(self):
        lab.run("nft", "table ip blocked { chain output { type filter hook output priority raw; "
                f"ip daddr {ADDRESS} tcp dport {PULL_PORT} drop; }}; }}")
        self.addCleanup(lab.run, "nft", "delete table ip blocked")
        done = self.cluster.keelson("addon", "enable", "registry", "--timeout=5s", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"cannot connect to its Service at {ADDRESS}:{PULL_PORT}", done.stderr)

    def test_another_node_pulls_what_skopeo_and_keelson_push(self):
        self.skopeo_push("team/app:1")
        self.run_image("team/app:1")
        self.cluster.keelson("image", "build", "built:1", "--from-host", "busybox")
        self.cluster.keelson("image", "push", "built:1")
        self.cluster.keelson("image", "rm", "built:1")
        self.run_image("built:1")
        self.cluster.keelson("image", "pull", f"{NAME}/built:1")
        catalog = json.loads(self.repository.call("GET", "/v2/_catalog").body)
        self.assertLessEqual({"built", "team/app"}, set(catalog["repositories"]))

    def test_a_pod_pushes_under_the_name_that_nodes_pull(self):
        self.skopeo_push("source:1")
        self.cluster.keelson("image", "build", "skopeo:1", "--from-host", "busybox", "skopeo")
        self.kubectl("create", "secret", "generic", "push", f"--from-file={self.folder}/auth.json")
        trust = "/var/run/secrets/kubernetes.io/serviceaccount"
        script = (f"skopeo --insecure-policy copy --authfile /push/auth.json --src-cert-dir {trust}"
                  f" --dest-cert-dir {trust} docker://{NAME}/source:1 docker://{NAME}/copy:1")
        self.create(lab.pod(
            "push", script, "skopeo:1", {"volumeMounts": [{"name": "push", "mountPath": "/push"}]},
            volumes=[{"name": "push", "secret": {"secretName": "push"}}],
            nodeName="n2", restartPolicy="Never"))
        self.wait("push", lab.phase("Succeeded"))
        self.run_image("copy:1")

    def test_a_certificate_pulls_and_only_the_password_pushes(self):
        image = self.repository.push(b"private")
        node = Repository(self.cluster, self.name, PULL_PORT, certificate="n2")
        node.verify(image)
        self.assertRaisesRegex(Refused, ": 405", node.push, b"new")
        self.assertRaisesRegex(Refused, ": 405", node.delete, image)
        node.port = 443
        self.assertRaisesRegex(Refused, ": 401", node.push, b"new")
        node.port = CONTROL_PORT
        self.assertEqual(node.ask("POST", "/collect").status, 403)
        self.assertRaises(OUTAGES, Repository(self.cluster, self.name, PULL_PORT).verify, image)

    @lab.slow(20)
    def test_kills_lose_nothing_that_was_pushed(self):
        shared = os.urandom(1000)
        pushed, failures = [self.repository.push(shared, tag="latest")], []
        reader = Repository(self.cluster, self.name, PULL_PORT, certificate="n2")

        # A pod that is gone answers nothing, not even with a refusal.
        self.repository.timeout = reader.timeout = 1

        def push():
            try:
                pushed.append(self.repository.push(shared, os.urandom(100_000), tag="latest"))
            except OUTAGES as error:
                failures.append(error)

        def pull():
            with contextlib.suppress(*OUTAGES):
                reader.verify(random.choice(pushed))

        kills = 20 if lab.WHOLE else 2
        with repeating(push, push, pull):
            for _ in range(kills):
                wanted = len(pushed) + 5
                lab.until(lambda: len(pushed) >= wanted, "further pushes")
                self.kill_pod()
        self.collect()
        reader.timeout = 30
        for image in pushed:
            reader.verify(image)
        reader.resolve("latest")
        self.assertTrue(failures)
        print(f"{kills} kills, {len(pushed)} images read back", end=" ", file=sys.stderr)

    def test_files_that_a_kill_has_torn_are_mended(self):
        self.repository.push(b"first", tag="latest")
        image = self.repository.push(b"second", tag="latest")
        folder = self.storage / "repositories" / self.name
        for link in [*folder.glob("_layers/*/*/link"), *folder.glob("**/current/link")]:
            link.write_text("")
        unfinished = self.repository.push_blobs(b"third")
        half = self.blob_file(digest_of(json.dumps(unfinished).encode()))
        half.parent.mkdir(parents=True)
        half.write_text("{")
        self.kill_pod()
        self.assertEqual(self.repository.resolve("latest"), image["digest"])
        self.repository.verify(image)
        self.repository.verify(self.repository.push_manifest(unfinished))

    def test_a_collection_takes_only_garbage(self):
        repository = self.repository
        platforms = [repository.push(name.encode()) | {"platform": {"architecture": name}}
                     for name in ("amd64", "arm64")]
        index = repository.push_manifest(
            {"schemaVersion": 2, "mediaType": INDEX, "manifests": platforms}, "multi")
        pinned = repository.push(b"pinned")
        repository.push(b"forgotten")
        repository.delete(repository.push(b"deleted", b"reused", b"amd64", tag="old"))
        # A collection first records all finished uploads, which would otherwise reset the ages later.
        self.collect()
        self.age()
        Repository(self.cluster, self.name, PULL_PORT, certificate="n2").verify(pinned)
        unfinished = repository.push_blobs(b"reused", b"uploaded")
        self.collect()
        for image in (index, pinned, repository.push_manifest(unfinished, "late")):
            repository.verify(image)
        for layer in (b"forgotten", b"deleted"):
            self.assertFalse(self.blob_file(digest_of(layer)).exists(), layer)
            repository.verify(repository.push(layer))

    def test_a_collection_waits_for_a_manifest_under_way(self):
        text = json.dumps(self.repository.push_blobs(b"slow")).encode()
        headers = {"Content-Type": MANIFEST, "Content-Length": len(text), "Expect": "100-continue"}
        with ThreadPoolExecutor() as pool, self.repository.connect() as connection:
            connection.request("PUT", f"{self.repository.path}/manifests/slow",
                               headers=self.repository.headers | headers)
            self.assertIn(b"100 Continue", connection.sock.recv(100))
            self.age()
            collection = pool.submit(self.collect)
            self.assertRaises(TimeoutError, collection.result, timeout=0.7)
            connection.send(text)
            self.assertEqual(connection.getresponse().status, 201)
            collection.result()
        self.repository.verify(descriptor(text, MANIFEST))

    def test_no_push_fails_while_collections_run(self):
        administrator = Repository(self.cluster, "", CONTROL_PORT, certificate="kubernetes-admin")
        pushed, removals = [], []

        def push_with_a_layer_that_is_garbage():
            layer = os.urandom(1000)
            self.age(self.blob_file(self.repository.push_blob(layer)["digest"]))
            pushed.append(self.repository.push(os.urandom(1000), layer))
            self.repository.verify(random.choice(pushed))

        def collect():
            removals.append(int(administrator.call("POST", "/collect").body.split()[1]))

        wanted = 200 if lab.WHOLE else 6
        with repeating(collect, *[push_with_a_layer_that_is_garbage] * 3):
            lab.until(lambda: len(pushed) >= wanted and any(removals[1:]), "the pushes", 300)
        for image in pushed:
            self.repository.verify(image)
        print(f"{len(pushed)} pushes, {len(removals)} collections", end=" ", file=sys.stderr)


@lab.slow(20)
class Upkeep(RegistryCase):
    flags = ("--nodes", "1")
    own_host = True
    settings = ("--set=collect-every=1s",)

    def test_collections_come_by_themselves_and_spare_untagged_images(self):
        image = self.repository.push(b"untagged")
        self.age()
        orphan = self.blob_file(self.repository.push_blob(b"orphan")["digest"])

        def is_collected():
            # The registry records the upload after its response, which resets the age.
            with contextlib.suppress(FileNotFoundError):
                self.age(orphan)
            return not orphan.exists()
        lab.until(is_collected, "a collection")
        self.repository.verify(image)

    def test_images_outlive_a_restart_and_reach_a_new_node(self):
        self.skopeo_push("kept:1")
        self.cluster.down()
        self.cluster.up("--nodes", "2")
        self.run_image("kept:1")

    def test_it_follows_a_new_authority(self):
        self.skopeo_push("before:1")
        before = Path(self.folder, "ca.crt").read_text()
        for _ in ("introduce", "promote", "retire"):
            self.cluster.keelson("certs", "rotate-ca", "api-ca")
        self.assertNotIn(before, Path(self.folder, "ca.crt").read_text())
        self.cluster.up()
        lab.until(self.is_serving, "a certificate of the new authority")
        self.run_image("before:1", "n1")
