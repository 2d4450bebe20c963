"""Containers and Services with only `keelson store up` and sidecars."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import isolation
import lab
import supplies

WEB = Path(__file__).resolve().parents[3] / "Fixtures/samples/web.yaml"
PROXY_FLAGS = os.environ.get("SIDECAR_PROXY_FLAGS", "").split()


class Sidecars(unittest.TestCase):
    def setUp(self):
        self.enterContext(lab.another_host())
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)), "store")
        self.directory.mkdir()
        (self.directory / "registries.yaml").write_text(json.dumps({
            "mirrors": {"docker.io": {"endpoint": [f"http://{lab.REGISTRY}"]}}, "disable-default-registry-endpoint": True}))
        self.environment = {"PATH": os.environ["PATH"], "KEELSON_DIR": str(self.directory),
                            "KUBECONFIG": str(self.directory / "kubeconfig"), "HOME": str(self.directory.parent)}
        self.addCleanup(self.keelson, "down", *lab.PURGE, check=False)
        self.keelson("store", "up", "--members=1")
        self.sidecars = {name: self.start(name, *PROXY_FLAGS * (name == "proxy"))
                         for name in ("dns", "proxy", "agent", "scheduler", "controller-manager")}
        self.keelson("apply", "-f", str(WEB))
        self.await_service()

    def keelson(self, *arguments, check=True):
        return lab.run(lab.KEELSON, *arguments, check=check, env=self.environment)

    def kubectl(self, *arguments):
        return lab.run(list(lab.KUBECTLS.values())[-1], *arguments, check=False, env=self.environment).stdout

    def start(self, *arguments):
        process = self.enterContext(subprocess.Popen([lab.KEELSON, *arguments], env=self.environment))
        self.addCleanup(process.kill)
        return process

    def await_service(self):
        lab.until(lambda: lab.run("curl", "-sfm1", "http://10.96.0.80", check=False).returncode == 0, "the Service")

    def test_a_container_is_reached_and_store_down_removes_it(self):
        if PROXY_FLAGS:
            self.assertIn("10.96.0.80:80", lab.run(supplies.need("ipvsadm", "ipvsadm"), "-Ln").stdout)
        self.assertIn("already running", self.keelson("agent", check=False).stderr)
        self.assertIn("belongs to the node n1", self.keelson("proxy", "--node=other", check=False).stderr)
        self.keelson("store", "down")
        self.assertEqual([self.sidecars[name].wait(60) for name in ("agent", "proxy", "dns")], [0, 0, 0])
        # Without its directory, the final `down` cannot clean up what is left.
        shutil.rmtree(self.directory)

    def test_store_down_finds_the_sidecars_without_their_record(self):
        pods = [path.name for path in self.directory.glob("nodes/*/pods/*")]
        (self.directory / "run/sidecars.json").unlink()
        self.keelson("store", "down", "--purge")
        self.assertEqual([self.sidecars[name].wait(60) for name in ("agent", "proxy", "dns")], [0, 0, 0])
        self.assertTrue(pods)
        self.assertFalse(isolation.cgroups(pods))

    def test_an_api_server_can_be_added_and_the_store_becomes_a_cluster(self):
        self.start("apiserver")
        script = "test -s /var/run/secrets/kubernetes.io/serviceaccount/token && nslookup web.default.svc.cluster.local"
        lab.until(lambda: "10.96.0.80" in self.kubectl("exec", "deploy/web", "--", "sh", "-c", script), "a token and DNS", 180)
        self.keelson("up")
        self.await_service()
        self.assertIsNotNone(self.sidecars["agent"].poll())
