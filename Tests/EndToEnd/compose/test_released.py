"""Projects that earlier releases created. `.ci/whole prepare` builds those releases."""

import json
import shutil
import tempfile
import unittest
from pathlib import Path

import lab

RELEASES = Path(__file__).resolve().parents[3] / ".build/releases"
PROJECT = """
services:
  my_db: {image: nginx, expose: [80], volumes: ["my_rows:/named", /anonymous]}
volumes: {my_rows: }
"""
SHARED = """
services:
  NAME: {image: nginx, restart: always, networks: [proxy], volumes: ["rows:/named"]}
networks: {proxy: {external: true}}
volumes: {rows: }
"""
MOUNTS = """
services:
  one: &app {image: nginx, restart: always, volumes: ["sockets:/sockets"], secrets: [{source: key, uid: "5"}]}
  two: *app
volumes: {sockets: {driver_opts: {type: tmpfs, device: tmpfs}}}
secrets: {key: {environment: HOME}}
"""
PUBLISHED = 'services: {web: {image: nginx, restart: always, ports: ["8080:80"], volumes: ["/etc/hostname:/name:ro"]}}'
SHIPPER = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "shipper"}, "spec": {
    "selector": {"matchLabels": {"app": "shipper"}}, "template": {
        "metadata": {"labels": {"app": "shipper"}},
        "spec": lab.pod("", main={"securityContext": {"privileged": True}}, hostPID=True)["spec"]}}}


@lab.slow(200)
class Released(unittest.TestCase):
    def start(self, release):
        self.enterContext(lab.another_host())
        self.cluster = lab.Cluster()
        self.program = shutil.copy(RELEASES / release / "keelson", tempfile.mkdtemp(dir=lab.SCRATCH))
        self.addCleanup(self.cluster.keelson, "down", *lab.PURGE)
        self.keelson("up", "--nodes=1")

    def keelson(self, *words, **options):
        return lab.run(self.program, *words, env=self.cluster.environment, **options)

    def compose(self, name, text, *words):
        return self.keelson("compose", "-p", name, "-f", "-", *words, input=text.replace("NAME", name))

    def kubectl(self, *words, **options):
        return lab.run("kubectl", *words, env=self.cluster.environment, **options)

    def shell(self, namespace, workload, script):
        """Returns the output of the script, once the container runs."""
        command = ("exec", "-n", namespace, workload, "--", "sh", "-c", f"{script}; echo end")
        return lab.until(lambda: self.kubectl(*command, check=False).stdout, "a running container").removesuffix("end\n")

    def install(self):
        Path(shutil.copy(lab.KEELSON, self.program + ".new")).rename(self.program)

    def stop_install_start(self):
        self.keelson("down")
        self.install()
        self.keelson("up")

    def test_a_live_upgrade_from_the_last_release_restarts_no_container(self):
        def containers():
            return self.kubectl("get", "pods", "-A", "-o=jsonpath={..containerStatuses[*].containerID}").stdout.split()

        def level(namespace):
            return self.kubectl("get", "namespace", namespace, r"-o=jsonpath={.metadata.labels.pod-security\.kubernetes\.io/enforce}").stdout

        self.start("3922476e")
        self.compose("shop", MOUNTS, "up", "-d")
        self.compose("site", PUBLISHED, "up", "-d")
        self.kubectl("create", "-f-", input=json.dumps(SHIPPER))
        self.kubectl("create", "namespace", "scripts")
        self.kubectl("create", "deployment", "script", "-n", "scripts", "--image=none", "--", "sleep", "3600")
        workloads = [("default", "daemonset/shipper"), ("scripts", "deployment/script"), ("site", "deployment/web")]
        for namespace, name in workloads:
            self.kubectl("rollout", "status", "-n", namespace, name)
        self.shell("shop", "deploy/one", "echo rows | tee /sockets/file /file")
        before = containers()
        self.assertEqual(len(before), 5)
        self.install()
        plan = self.keelson("upgrade", "plan").stdout
        for namespace, name in workloads:
            self.assertRegex(plan, f"{namespace} +{name}: host")
        self.keelson("upgrade", "apply")
        lab.until(lambda: "baseline" in self.kubectl("get", "namespace", "kube-system", "--show-labels").stdout, "the default level")
        self.assertEqual([level(name) for name in ("default", "scripts", "site", "shop")], ["privileged"] * 3 + [""])
        self.compose("shop", MOUNTS, "up", "-d")
        self.compose("site", PUBLISHED, "up", "-d")
        self.assertEqual(containers(), before)
        self.assertEqual(self.shell("shop", "deploy/one", "cat /sockets/file /file"), "rows\nrows\n")
        for namespace, name in workloads:
            self.kubectl("delete", "pods", "-n", namespace, "--all")
            self.kubectl("rollout", "status", "-n", namespace, name)

    def test_a_project_of_0_1_0_keeps_its_volumes(self):
        self.start("6325264e")
        self.compose("my_shop", PROJECT, "up", "-d")
        self.shell("my-shop", "deploy/my-db", "echo rows | tee /named/file /anonymous/file")
        self.stop_install_start()
        self.shell("my-shop", "deploy/my-db", "true")
        for commands in "up -d", "restart --yes", "stop --yes; start", "up -d --force-recreate":
            for command in commands.split(";"):
                self.compose("my_shop", PROJECT, *command.split())
            pod = self.compose("my_shop", PROJECT, "ps", "-q").stdout.strip()
            self.assertEqual(self.shell("my-shop", pod, "cat /named/file /anonymous/file"), "rows\nrows\n", commands)

    def test_projects_of_0_1_13_on_an_external_network_keep_their_files(self):
        self.start("712e0890")
        for name in "blog", "wiki":
            self.compose(name, SHARED, "up", "-d")
        self.shell("blog", "deploy/blog", "echo rows | tee /named/file /file")
        self.stop_install_start()
        self.keelson("network", "create", "proxy")
        for name in "blog", "wiki":
            self.shell(name, f"deploy/{name}", "true")
            self.compose(name, SHARED, "up", "-d")
        lab.until(lambda: "nginx-ok" in self.shell("wiki", "deploy/wiki", "timeout 2 wget -qO- blog"), "the other project's name")
        self.compose("blog", SHARED, "stop")
        self.compose("blog", SHARED, "start")
        self.assertEqual(self.shell("blog", "deploy/blog", "cat /named/file /file"), "rows\nrows\n")

    def test_containers_of_0_1_13_share_a_tmpfs_only_after_they_are_recreated(self):
        self.start("712e0890")
        self.compose("shop", MOUNTS, "up", "-d")
        self.shell("shop", "deploy/one", "echo rows > /file")
        self.stop_install_start()
        self.shell("shop", "deploy/one", "true")
        self.assertIn("until you recreate", self.compose("shop", MOUNTS, "up", "-d").stderr)
        self.assertEqual(self.shell("shop", "deploy/one", "cat /file"), "rows\n")
        self.compose("shop", MOUNTS, "up", "-d", "--force-recreate")
        self.shell("shop", "deploy/one", "touch /sockets/new")
        self.assertEqual(self.shell("shop", "deploy/two", "ls /sockets; stat -c %u /run/secrets/key"), "new\n5\n")
