"""Pods that a node runs from files, and a control plane that is made of such pods."""

import json
import os
import signal
from pathlib import Path

import lab


class OfTheControlPlane(lab.Case):
    flags = "--static-pods", "--agent-flag=restart-backoff=1s"

    def mirror(self, name):
        code, text = self.cluster.ask("GET", f"/api/v1/namespaces/kube-system/pods/{name}")
        return json.loads(text) if code == 200 else {}

    def await_mirror(self, name, unlike=None):
        return lab.until(lambda: lab.ready(found := self.mirror(name)) and found["metadata"]["uid"] != unlike and found,
                         lambda: f"the mirror {name}: {self.mirror(name)} {self.cluster.log('n1')}")

    def is_sound(self):
        return self.cluster.keelson("status", check=False).returncode == 0

    @lab.slow(25)
    def test_a_deleted_mirror_returns_and_killed_servers_come_back_unaided(self):
        first, pid = self.await_mirror("apiserver-1-n1"), self.cluster.pid("apiserver-1")
        self.assertIn("apiserver started", self.kubectl("logs", "-nkube-system", "apiserver-1-n1").stdout)
        self.kubectl("delete", "-nkube-system", "pod/apiserver-1-n1")
        self.await_mirror("apiserver-1-n1", unlike=first["metadata"]["uid"])
        self.assertEqual(self.cluster.pid("apiserver-1"), pid)

        for name in "n1", "apiserver-1", "controller-manager-1", "controller-manager-2", "scheduler-1", "scheduler-2":
            os.kill(self.cluster.pid(name), signal.SIGKILL)
        lab.until(lambda: self.cluster.pid("apiserver-1") != pid and self.is_sound(), "a sound cluster")
        lab.until(lambda: lab.status(self.mirror("apiserver-1-n1"), "apiserver").get("restartCount") == 1, "the restart")
        self.assertNotIn("process=apiserver-1", self.cluster.log("supervise"))

        self.cluster.keelson("node", "shutdown", f"--dir={self.cluster.folder}/nodes/n1")
        self.cluster.down()
        self.cluster.up()
        self.create(lab.pod("after", "true", restartPolicy="Never"))
        self.wait("after", lab.phase("Succeeded"))


class OfTheUser(lab.Case):
    flags = ()

    def test_a_pod_follows_its_file(self):
        file = Path(self.cluster.folder, "nodes/n1/manifests/greeter.yaml")

        def write(word, **spec):
            pod = lab.pod("greeter", f"echo {word}; exec sleep 3600", metadata={"namespace": self.namespace}, **spec)
            file.write_text("\ufeff" + json.dumps(pod, indent=1).replace("\n", "\r\n"))

        write("one")
        self.wait_log("greeter-n1", "one")
        write("two")
        self.wait_log("greeter-n1", "two")
        lab.until(lambda: "two" in json.dumps(self.get("greeter-n1")), "the second mirror")
        uid = self.wait("greeter-n1")["metadata"]["uid"]

        write("three", volumes=[{"name": "v", "secret": {"secretName": "s"}}])
        lab.until(lambda: "cannot use ConfigMaps, Secrets" in self.cluster.log("n1"), "the complaint")
        self.assertEqual((self.logs("greeter-n1"), self.get("greeter-n1")["metadata"]["uid"]), ("two\n", uid))
        self.assertEqual(self.kubectl("exec", "greeter-n1", "--", "hostname").stdout, "greeter-n1\n")

        file.unlink()
        self.wait_gone("greeter-n1")
        lab.until(lambda: not list(file.parents[1].glob("pods/*")), "the pod's end")
