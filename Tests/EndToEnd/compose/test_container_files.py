"""Files outside of volumes. Docker keeps them until it removes or recreates the container."""

import hashlib
import json
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import lab
from compose_rig import ProjectCase, objects
from test_confinement import archive

COUNTERS = """
    x-all: &all
      image: busybox
      init: true
      command: sh -c 'echo >> /starts; until rm /crash 2> /dev/null; do sleep 0.1; done; exit 1'
    services:
      job: *all
      server: {<<: *all, restart: always}
    """


class ContainerFiles(ProjectCase):
    def await_starts(self, step, **expected):
        def starts():
            return {name: self.compose("exec", "-T", name, "cat", "/starts", input="", check=False).stdout.count("\n")
                    for name in expected}
        lab.until(lambda: starts() == expected, lambda: (step, starts(), self.compose("ps").stdout))

    def steps(self, *steps):
        for step, count in steps:
            for command in step.split(";"):
                self.assertNotIn("warning", self.compose(*command.split()).stderr)
            self.await_starts(step, job=count, server=count)

    def test_files_stay_until_the_container_is_recreated(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1), ("restart", 2), ("stop; start", 3), ("kill; up -d", 4),
                   ("up -d --force-recreate", 1), ("stop; rm -f; up -d", 1))
        self.assertEqual(len(objects("shop", "pods")), 2)
        self.write("compose.yaml", COUNTERS.replace("0.1", "0.2"))
        self.steps(("stop; up -d", 1))
        self.compose("stop")

    @lab.slow(30)
    def test_files_stay_through_scaling_and_changes_to_other_services(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.compose("up", "-d", "--no-recreate", "--scale", "job=2")
        self.assertEqual(len(self.pod("job").split()), 2)
        self.await_starts("scaling up", job=1, server=1)
        self.write("compose.yaml", COUNTERS + """  new:
            <<: *all
            ipc: service:server
            networks: {default: {ipv4_address: 172.28.0.9}}
    networks: {default: {ipam: {config: [{subnet: 172.28.0.0/24}]}}}""")
        self.compose("up", "-d")
        self.await_starts("a new service", job=2, server=2)
        self.compose("stop")
        self.write("compose.yaml", COUNTERS.replace("0.1", "0.2"))
        self.assertIn("keeps its earlier configuration", self.compose("up", "-d", "--no-recreate").stderr)
        self.await_starts("up --no-recreate", job=3, server=3)

    @lab.slow(30)
    def test_scaling_down_removes_the_newest_replicas(self):
        self.write("compose.yaml", COUNTERS)
        pods = {}
        for count in 1, 2, 3, 6, 3, 2, 1:
            self.assertNotIn("warning", self.compose("up", "-d", "--scale", f"server={count}", "server").stderr)
            lab.until(lambda count=count: len(self.pod("server").split()) == count, f"{count} replicas")
            self.assertEqual(pods.setdefault(count, self.pod("server")), self.pod("server"))

    @lab.slow(20)
    def test_scaling_down_after_a_stop_keeps_the_first_replica(self):
        self.write("compose.yaml", COUNTERS)
        self.compose("up", "-d", "--scale", "server=2", "server")
        for index in "12":
            self.compose("exec", "-T", "--index", index, "server", "sh", "-c", f"echo {index} > /mark", input="")
        self.compose("stop")
        self.compose("start")
        self.assertNotIn("warning", self.compose("up", "-d", "server").stderr)
        self.assertEqual(self.shell("server", "cat /mark"), "1")
        lab.until(lambda: len(objects("shop", "pods")) == 1, "one replica")
        self.compose("up", "-d", "--scale", "server=2", "server")
        marks = [self.compose("exec", "-T", "--index", index, "server", "cat", "/mark", input="", check=False).stdout
                 for index in "12"]
        self.assertEqual(marks, ["1\n", ""])

    @lab.slow(30)
    def test_stop_does_not_lose_files_silently(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.kubectl("run", "server-stopped", "--image=busybox", "--restart=Never", "--", "true")
        self.assertIn("not stopped", self.refusal("stop", "server"))
        self.steps(("up -d", 1))
        self.kubectl("delete", "pod", "server-stopped")
        self.kubectl("create", "quota", "none", "--hard=pods=0")
        self.kubectl("wait", "quota/none", "--for=jsonpath={.status.used.pods}=2")
        self.assertRegex(self.refusal("stop"), "not stopped, .* exceeded quota: none")
        self.await_starts("a refused stop", job=1, server=1)
        self.kubectl("delete", "quota", "none")
        self.steps(("stop; start", 2))

    def enforce(self, level):
        self.kubectl("label", "--overwrite", "namespace/shop", f"pod-security.kubernetes.io/enforce={level}")

    @lab.slow(40)
    def test_no_pod_is_deleted_while_new_pods_are_refused(self):
        def pods():
            return sorted(pod["metadata"]["uid"] for pod in objects("shop", "pods"))

        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.compose("exec", "-T", "job", "touch", "/crash", input="", check=False)
        self.kubectl("wait", "job/job", "--for=condition=Failed")
        self.enforce("restricted")
        self.assertIn("job: not started", self.refusal("restart"))
        self.await_starts("a refused restart", server=2)
        self.enforce("privileged")
        self.compose("stop", "server")
        before = pods()
        self.enforce("restricted")
        for command in "start job", "up -d job", "start server", "up -d --force-recreate server":
            self.assertRegex(self.refusal(*command.split()), "not started.* violates PodSecurity")
        self.compose("stop")
        self.assertEqual(pods(), before)
        self.enforce("privileged")
        self.compose("start")
        self.await_starts("start", job=2, server=3)

    @lab.slow(30)
    def test_files_stay_under_a_quota_that_is_exactly_used(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.kubectl("create", "quota", "exact", "--hard=pods=2,count/jobs.batch=1,count/deployments.apps=1")
        self.kubectl("wait", "quota/exact", "--for=jsonpath={.status.used.pods}=2")
        self.steps(("up -d", 1), ("stop; start", 2), ("stop; up -d", 3), ("stop; start", 4))
        self.kubectl("delete", "quota", "exact")

    @lab.slow(20)
    def test_stop_needs_no_room_under_a_memory_quota(self):
        self.write("compose.yaml", COUNTERS.replace("init: true", "init: true\n      mem_limit: 100m"))
        self.steps(("up -d", 1))
        self.kubectl("create", "quota", "memory", "--hard=limits.memory=250Mi")
        self.kubectl("wait", "quota/memory", r"--for=jsonpath={.status.used.limits\.memory}=200Mi")
        self.steps(("stop; start", 2))
        self.kubectl("delete", "quota", "memory")

    @lab.slow(20)
    def test_every_verb_works_under_a_minimum_request(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        limits = [{"type": "Container", "min": {"memory": "16Mi"}, "default": {"memory": "64Mi"}}]
        lab.cluster.call("POST", "/api/v1/namespaces/shop/limitranges",
                         {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "floor"}, "spec": {"limits": limits}})
        self.steps(("up -d --force-recreate", 1), ("stop; start", 2), ("kill; up -d", 3))
        self.kubectl("delete", "limitrange", "floor")

    def test_a_refused_start_keeps_the_job_and_its_files(self):
        self.write("compose.yaml", COUNTERS.replace("job: *all", "job: {<<: *all, ipc: 'service:server'}"))
        self.compose("up", "-d")
        self.await_starts("up", job=1)
        self.compose("stop", "job")
        self.kubectl("label", "--overwrite", "namespace/shop", "keelson.dev/allow-pod-sharing=false")
        self.assertIn("allow-pod-sharing", self.refusal("start", "job"))
        self.kubectl("label", "--overwrite", "namespace/shop", "keelson.dev/allow-pod-sharing=true")
        self.kubectl("create", "quota", "none", "--hard=count/jobs.batch=0,pods=9")
        self.kubectl("wait", "quota/none", "--for=jsonpath={.status.used.pods}=1")
        self.assertIn("exceeded quota", self.refusal("start", "job"))
        self.kubectl("delete", "quota", "none")
        self.compose("start", "job")
        self.await_starts("start", job=2)

    def interrupt(self, *arguments):
        """Kills a command after it has deleted the Job, while it waits for the Job's pod to be deleted."""
        pod = self.kubectl("get", "pods", "--selector=job-name=job", "--output=name").stdout.strip()
        self.kubectl("patch", pod, '--patch={"metadata": {"finalizers": ["example.com/test"]}}')
        with subprocess.Popen([lab.KEELSON, "compose", *arguments], cwd=self.folder, env=lab.cluster.environment) as command:
            try:
                lab.until(lambda: not self.kubectl("get", "jobs", "--output=name").stdout, "the deletion of the Job")
            finally:
                command.kill()
        self.kubectl("patch", pod, '--patch={"metadata": {"finalizers": null}}')

    @lab.slow(40)
    def test_files_stay_if_a_command_is_killed_while_it_replaces_a_job(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        for count, (killed, next_command) in enumerate([("up -d", "up -d"), ("start", "up -d"), ("up -d", "start")], 2):
            self.compose("exec", "-T", "job", "touch", "/crash", input="", check=False)
            self.kubectl("wait", "job/job", "--for=condition=Failed")
            self.interrupt(*killed.split())
            self.assertRegex(self.compose("ps", "-a", "job").stdout, r"exited \(1\)")
            self.compose(*next_command.split())
            self.await_starts((killed, next_command), job=count, server=1)
        self.compose("exec", "-T", "job", "touch", "/crash", input="", check=False)
        self.kubectl("wait", "job/job", "--for=condition=Failed")
        self.interrupt("up", "-d", "--scale", "job=2")
        self.compose("rm", "-f")
        self.steps(("up -d", 1))

    @lab.slow(50)
    def test_start_and_up_report_a_refused_pod(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.compose("stop")
        self.kubectl("create", "quota", "none", "--hard=count/pods=0")
        self.kubectl("wait", "quota/none", "--for=jsonpath={.status.used.count/pods}")
        for command in ("start", "job"), ("up", "-d", "server"):
            self.assertRegex(self.refusal(*command), f"{command[-1]}: not started: .*exceeded quota: none")
        self.assertIn("job stopped", self.compose("stop", "job").stderr)
        self.assertEqual(self.kubectl("get", "job/job", "--output=jsonpath={.spec.suspend}").stdout, "true")
        self.kubectl("delete", "quota", "none")
        self.steps(("up -d", 2))

    @lab.slow(30)
    def test_up_fails_if_the_service_is_stopped_before_it_has_a_pod(self):
        self.write("compose.yaml", COUNTERS)
        self.compose("up", "-d", "job")
        self.kubectl("create", "quota", "none", "--hard=count/replicasets.apps=0")
        self.kubectl("wait", "quota/none", r"--for=jsonpath={.status.used.count/replicasets\.apps}")
        with ThreadPoolExecutor() as pool:
            errors = pool.submit(self.refusal, "up", "-d", "server")
            lab.until(lambda: self.kubectl("get", "deployments", "--output=name").stdout, "the Deployment")
            self.compose("stop", "server")
            self.assertIn("has been stopped", errors.result())
        self.kubectl("delete", "quota", "none")

    @lab.slow(30)
    def test_no_service_starts_without_the_volumes_of_its_image(self):
        self.write("compose.yaml", COUNTERS + "  db: {image: redis, restart: always}")
        self.compose("up", "-d", "job")
        self.kubectl("create", "quota", "none", "--hard=count/pods=0")
        self.kubectl("wait", "quota/none", "--for=jsonpath={.status.used.count/pods}")
        self.assertIn("which paths of the image need volumes", self.refusal("up", "-d", "db"))
        self.assertEqual(self.kubectl("get", "deployments", "--output=name").stdout, "")
        self.kubectl("delete", "quota", "none")

    @lab.slow(15)
    def test_a_copy_that_does_not_fit_is_not_taken_for_complete(self):
        disk = self.folder / "disk"
        disk.mkdir()
        lab.run("mount", "-t", "tmpfs", "-o", "size=1m", "disk", str(disk))
        self.addCleanup(lab.run, "umount", "--lazy", str(disk))
        self.write("compose.yaml", f"""
            services: {{app: {{image: redis, volumes: ['copy:/usr']}}}}
            volumes: {{copy: {{driver_opts: {{type: none, o: bind, device: {disk}}}}}}}
            """)
        self.assertIn("cannot copy the image's files", self.refusal("up", "-d"))
        self.assertEqual(list(disk.iterdir()), [])
        lab.run("mount", "-o", "remount,size=100m", str(disk))
        self.compose("up", "-d")
        self.assertTrue((disk / "bin/redis-cli").exists())

    @lab.slow(15)
    def test_a_failed_copy_deletes_no_file_of_the_user(self):
        # The image has `sh` and `rm`, but neither `ls` nor `cp`.
        libraries = re.findall(r"(/\S+) \(", lab.run("ldd", "/bin/dash").stdout)
        programs = {"bin/sh": "/bin/dash", "bin/rm": shutil.which("busybox")} | {path[1:]: path for path in libraries}
        layer = archive({name: Path(path).read_bytes() for name, path in programs.items()} | {"data/rows": b"sample"})
        config = {"os": "linux", "architecture": "amd64", "rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
        manifest = [{"Config": "config", "RepoTags": ["minimal:1"], "Layers": ["layer"]}]
        lab.cluster.keelson("image", "load", text=False, input=archive(
            {"layer": layer, "config": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()}))
        for name in "rows", "notes":
            self.write(f"disk/{name}", "mine")
        self.write("compose.yaml", f"""
            services: {{app: {{image: "minimal:1", command: [sh, -c, ":"], volumes: ["rows:/data"]}}}}
            volumes: {{rows: {{driver_opts: {{type: none, o: bind, device: {self.folder}/disk}}}}}}
            """)
        self.assertIn("the image needs `sh` and `cp`", self.compose("up", "-d").stderr)
        self.assertEqual([path.read_text() for path in (self.folder / "disk").iterdir()], ["mine", "mine"])

    @lab.slow(20)
    def test_a_stop_that_would_delete_files_needs_a_confirmation(self):
        self.write("compose.yaml", COUNTERS)
        self.compose("create", "job")
        limits = {"limits": [{"type": "Container", "default": {"ephemeral-storage": "1Gi"}}]}
        self.kubectl("create", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "l"}, "spec": limits}))
        self.compose("up", "-d", "server")
        self.kubectl("delete", "limitrange", "l")
        for command in "stop", "restart", "kill":
            self.assertIn("the files of server", self.refusal(command, "server"))
        self.await_starts("refused", server=1)
        self.compose("stop", "--yes")

    @lab.slow(30)
    def test_start_tries_again_instead_of_repeating_an_earlier_error(self):
        self.write("compose.yaml", "services: {server: {image: busybox, restart: always, volumes: ['./app:/app'], command: /app/run}}")
        self.write("app/other", "")
        self.assertIn("/app/run", self.refusal("up", "-d"))
        self.assertIn("/app/run", self.refusal("start"))
        # By then, the node waits several seconds before it tries again.
        self.kubectl("wait", f"pod/{self.pod('server')}", "--for=jsonpath={.status.containerStatuses[0].restartCount}=3")
        self.write("app/run", "#!/bin/sh\ntrap exit TERM; sleep 3600 & wait")
        (self.folder / "app/run").chmod(0o755)
        self.compose("start")
        self.assertIn("running", self.compose("ps").stdout)

    @lab.slow(30)
    def test_an_exited_replica_is_reported_until_it_is_restarted(self):
        self.write("compose.yaml", COUNTERS)
        self.compose("up", "-d", "--scale", "job=2")
        self.compose("exec", "-T", "--index", "1", "job", "touch", "/crash", input="", check=False)
        lab.until(lambda: [pod for pod in objects("shop", "pods") if pod["status"]["phase"] == "Failed"], "an exit")
        self.assertIn("compose restart job", self.refusal("start"))
        self.assertIn("warning: job: an exited replica", self.compose("up", "-d", "--scale", "job=2").stderr)
        self.steps(("restart", 2))
        self.assertEqual(self.compose("ps", "job").stdout.count("running"), 2)

    @lab.slow(20)
    def test_restart_runs_an_exited_dependent_again(self):
        self.write("compose.yaml", COUNTERS + """  migration:
            image: busybox
            command: sh -c 'echo >> /runs; echo run $$(wc -l < /runs)'
            depends_on: {server: {condition: service_started, restart: true}}""")
        for count, command in enumerate(["up -d", "restart server", "restart"], 1):
            self.compose(*command.split())
            self.kubectl("wait", "job/migration", "--for=condition=Complete")
            self.assertIn(f"run {count}", self.compose("logs", "migration").stdout)

    @lab.slow(40)
    def test_files_stay_through_a_crash_and_a_reboot(self):
        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.shell("server", "rm /etc/group; touch /crash")
        self.await_starts("crash", server=2)
        lab.cluster.down()
        lab.cluster.up()
        self.await_starts("reboot", server=3)
        self.compose("start")
        self.await_starts("start", job=2, server=3)
        self.compose("exec", "-T", "server", "test", "!", "-e", "/etc/group", input="")

    @lab.slow(450)
    def test_the_node_removes_only_the_files_of_removed_containers(self):
        def layers():
            return len(list(Path(lab.cluster.folder).glob("nodes/*/container-files/*")))

        self.write("compose.yaml", COUNTERS)
        self.steps(("up -d", 1))
        self.compose("stop")
        self.compose("run", "--rm", "-T", "job", "true", input="")
        self.assertEqual(layers(), 3)
        lab.until(lambda: layers() < 3, "the removal of a layer", seconds=480)
        self.steps(("start", 2))

    def test_cp_overwrites_a_mounted_file(self):
        self.write("compose.yaml", "services: {web: {image: nginx, volumes: ['./old:/file']}}")
        self.write("old", "old")
        self.write("new", "new")
        self.compose("up", "-d")
        self.compose("cp", "new", "web:/file")
        self.assertEqual((self.folder / "old").read_text(), "new")
