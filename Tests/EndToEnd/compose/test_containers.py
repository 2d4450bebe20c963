"""Container identity, lifecycle commands and hooks. The expected behavior is that of Docker Compose 5."""

import json
import os
import signal
import subprocess

import isolation
import lab
from compose_rig import ProjectCase

BOX = "x-box: &box {image: busybox, init: true, command: sleep 600}\n"


class ContainerCase(ProjectCase):
    def project(self, services, rest=""):
        lines = "".join(f"  {name}: {{<<: *box, {keys}}}\n".replace(", }", "}") for name, keys in services.items())
        self.write("compose.yaml", f"{BOX}services:\n{lines}{rest}")

    def containers(self, field):
        rows = map(json.loads, self.compose("ps", "-a", "--format=json").stdout.splitlines())
        return {row["Name"]: row[field] for row in rows}

    def execute(self, service, script, index=1):
        return self.compose("exec", "-T", f"--index={index}", service, "sh", "-c", script, input="").stdout.strip()

    def background(self, *arguments):
        """Starts a command that ends within a minute, so that reading its output cannot block."""
        command = ["timeout", "--foreground", "60", lab.KEELSON, "compose", *arguments]
        process = self.enterContext(subprocess.Popen(command, cwd=self.folder, env=lab.cluster.environment, text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(process.terminate)
        return process


class Identity(ContainerCase):
    def test_each_replica_keeps_its_identity_until_it_is_recreated(self):
        def identities():
            return self.containers("ID"), {f"shop-{service}-{index}": self.execute(service, "hostname", index)
                                           for service in ("job", "server") for index in (1, 2)}

        self.project({"job": "scale: 2, depends_on: [server]", "server": "scale: 2, restart: always"})
        self.compose("up", "-d")
        ids, hostnames = identities()
        self.assertEqual(hostnames, ids)
        self.assertEqual(len(set(ids.values())), 4)
        self.execute("server", "touch /second", 2)
        self.compose("stop")
        self.assertEqual(self.containers("ID"), ids)
        self.assertEqual(self.compose("ps", "-q").stdout, "")
        self.compose("start")
        self.assertEqual(identities(), (ids, ids))
        self.execute("server", "test -e /second", 2)
        self.compose("up", "-d", "--force-recreate", "job")
        recreated, hostnames = identities()
        self.assertEqual(hostnames, recreated)
        self.assertEqual([name for name in ids if recreated[name] != ids[name]], ["shop-job-1", "shop-job-2"])

    @lab.slow(40)
    def test_a_reboot_keeps_ids_and_hostnames(self):
        self.project({"server": "scale: 2, restart: always", "named": "hostname: fixed, container_name: only"})
        self.compose("up", "-d")
        ids = self.containers("ID")
        lab.cluster.down()
        lab.cluster.up()

        def hostname():
            return self.compose("exec", "-T", "--index=2", "server", "hostname", input="", check=False).stdout.strip()
        self.assertEqual(lab.until(hostname, "the second replica"), ids["shop-server-2"])
        lab.until(lambda: self.containers("State")["only"] == "exited", "the status of the Job")
        self.compose("start")
        self.assertEqual(self.containers("ID"), ids)
        self.assertEqual(self.execute("named", "hostname"), "fixed")

    def test_scaling_leaves_the_other_replicas_running(self):
        self.project({"web": "environment: [VERSION=1]"})
        self.compose("up", "-d")
        first = self.pod("web")
        self.compose("scale", "web=3")
        self.assertEqual(list(self.containers("State").items()), [(f"shop-web-{n}", "running") for n in (1, 2, 3)])
        self.compose("scale", "web=1")
        self.assertEqual(self.pod("web"), first)
        self.project({"web": "environment: [VERSION=2]"})
        self.compose("up", "-d", "--scale", "web=2", "--no-recreate")
        self.assertEqual(self.pod("web").split()[0], first)
        self.assertEqual(list(self.containers("State").values()), ["running"] * 2)

    def test_a_replica_that_is_added_again_is_a_new_container(self):
        self.project({"job": "scale: 2", "server": "scale: 2, restart: always"})
        self.compose("up", "-d")
        before = self.containers("ID")
        for service in "job", "server":
            self.execute(service, "touch /old", 2)
        self.compose("scale", "job=1", "server=1")
        self.compose("up", "-d")
        ids = self.containers("ID")
        self.assertEqual([name for name in ids if ids[name] != before[name]], ["shop-job-2", "shop-server-2"])
        for service in "job", "server":
            self.execute(service, "test ! -e /old && hostname > /new", 2)
        self.compose("stop")
        self.assertEqual(self.containers("ID"), ids)
        self.compose("start")
        for service in "job", "server":
            self.assertEqual(self.execute(service, "cat /new", 2), ids[f"shop-{service}-2"])

    def test_created_containers_start_with_their_dependencies(self):
        self.project({"web": "depends_on: [db]", "db": "restart: always", "other": ""})
        self.compose("create", "web")
        self.assertEqual(self.containers("State"), {"shop-db-1": "created", "shop-web-1": "created"})
        ids = self.containers("ID")
        self.compose("create", "web")
        self.compose("start", "web")
        self.assertEqual(self.containers("State"), {"shop-db-1": "running", "shop-web-1": "running"})
        self.assertEqual(self.containers("ID"), ids)


class Commands(ContainerCase):
    def test_exec_enters_a_run_container_if_there_is_no_other(self):
        self.project({"web": ""})
        self.write("run.env", "KIND=one-off")
        name = self.compose("run", "-d", "--rm", "--env-from-file=run.env", "web", "cat").stdout.strip()
        self.assertEqual(self.compose("exec", "-T", "web", "sh", "-c", "echo $KIND", input="").stdout, "one-off\n")
        self.assertIn("not running container #1", self.refusal("exec", "--index=1", "web", "true"))
        self.compose("up", "-d", "--remove-orphans")
        self.assertIn("com.docker.compose.oneoff=True", self.containers("Labels")[f"shop-{name}"])
        self.assertEqual(self.compose("exec", "-T", "web", "sh", "-c", "echo $KIND", input="").stdout, "\n")
        self.compose("kill", "-s", "TERM", name)
        lab.until(lambda: list(self.containers("ID")) == ["shop-web-1"], "the removal of the container")
        lab.until(lambda: name not in self.kubectl("get", "svc,netpol", "-oname").stdout, "the removal of its objects")

    def test_a_paused_container_does_not_run_and_can_be_stopped(self):
        def ticks(name):
            return len((self.folder / name).read_text())

        def service(name):
            return (f"volumes: ['.:/log'], command: [sh, -c, 'while sleep 0.05; do echo >> /log/{name}; done'], "
                    "healthcheck: {test: 'true', interval: 1s, retries: 1}")

        self.project({"a": service("a"), "b": service("b")})
        self.write("a", "")
        self.write("b", "")
        self.compose("up", "--wait")
        self.compose("pause", "a")
        self.assertEqual(self.containers("State"), {"shop-a-1": "paused", "shop-b-1": "running"})
        frozen, start = ticks("a"), ticks("b")
        lab.until(lambda: ticks("b") > start + 30, "the other container")
        self.assertEqual(ticks("a"), frozen)
        for command in "pause a", "exec -T a true", "start a":
            self.assertIn("paused", self.refusal(*command.split()))
        self.assertIn("shop-a-1: the container is already paused", self.refusal("pause", "a"))
        self.compose("unpause", "a")
        lab.until(lambda: ticks("a") > frozen, "the resumed container")
        self.compose("pause")
        self.compose("stop", "a")
        self.compose("kill", "b")
        self.assertEqual(self.containers("ExitCode"), {"shop-a-1": 143, "shop-b-1": 137})

    def test_an_abort_stops_containers_and_keeps_their_files(self):
        self.project({"db": "command: [sh, -c, 'echo >> /starts; exec sleep 600']",
                      "test": "command: [sh, -c, 'echo failed; exit 3'], depends_on: [db]"})
        done = self.compose("up", "--exit-code-from", "test", "test", check=False)
        self.assertEqual((done.returncode, done.stdout.splitlines()[1:]), (3, ["test-1  | failed", "test-1 exited with code 3"]))
        self.assertIn("failed", self.compose("logs", "test").stdout)
        self.assertEqual(self.compose("wait", "test", check=False).returncode, 3)
        self.compose("start", "db")
        lab.until(lambda: self.execute("db", "wc -l < /starts") == "2", "the file of the first run")

    @lab.slow(20)
    def test_the_foreground_ends_for_the_reason_that_the_flags_select(self):
        self.project({"db": "", "done": "command: 'true', depends_on: [db]",
                      "app": "command: [sh, -c, 'echo ready; exec sleep 600'], depends_on: [db]"})
        for flag, code in ("--abort-on-container-exit", 0), ("--exit-code-from=app", 143):
            self.assertEqual(self.compose("up", flag, check=False).returncode, code)
            self.assertEqual(set(self.containers("State").values()), {"exited"})
        up = self.background("up", "app")
        self.assertEqual([up.stdout.readline() for _ in range(2)], ["Attaching to app-1\n", "app-1  | ready\n"])
        up.send_signal(signal.SIGINT)
        self.assertEqual(up.wait(), 130)
        self.assertEqual(self.containers("State"), {"shop-app-1": "exited", "shop-db-1": "running", "shop-done-1": "exited"})

    @lab.slow(40)
    def test_wait_events_stats_and_top_observe_a_container(self):
        self.project({"web": "mem_limit: 64m, command: [sh, -c, 'until [ -e /end ]; do sleep 0.1; done; exit 7']"})
        self.compose("up", "-d")
        events, wait = self.background("events", "--json"), self.background("wait", "web")
        usage = json.loads(self.compose("stats", "--no-stream", "--format=json").stdout)
        self.assertRegex(usage["MemUsage"], r"^[\d.]+[KM]iB / 64.00MiB$")
        self.assertRegex(self.compose("top").stdout, r"web +1 +0 +\d+ +\d+ +\d+ +\d\d:\d\d +\? +00:00:\d\d +sh -c until")
        self.assertIsNone(wait.poll())
        self.compose("exec", "-T", "web", "touch", "/end", input="", check=False)
        self.assertEqual(wait.wait(), 7)
        event = json.loads(events.stdout.readline())
        self.assertEqual((event["action"], event["attributes"]["exitCode"]), ("die", "7"))
        self.assertEqual(self.compose("wait", "--down-project", "web", check=False).returncode, 7)
        self.assertEqual(self.containers("ID"), {})


class Foreground(ContainerCase):
    def test_a_completed_dependency_does_not_abort_the_tests(self):
        self.project({"migration": "command: 'true'",
                      "tests": "command: [sh, -c, 'until [ -e /end ]; do sleep 0.1; done; exit 3'], "
                               "depends_on: {migration: {condition: service_completed_successfully}}"})
        up = self.background("up", "--abort-on-container-exit")
        self.assertIn("migration-1 exited with code 0\n", up.stdout)
        lab.until(lambda: self.containers("State").get("shop-tests-1") == "running", "the tests")
        self.compose("exec", "-T", "tests", "touch", "/end", input="", check=False)
        self.assertEqual(up.wait(), 3)

    def test_a_log_is_printed_while_dependents_wait(self):
        self.project({"migration": "command: [sh, -c, 'echo begun; until [ -e /end ]; do sleep 0.1; done; echo failed; exit 3']",
                      "web": "depends_on: {migration: {condition: service_completed_successfully}}"})
        up = self.background("up")
        self.assertEqual([up.stdout.readline() for _ in range(2)], ["Attaching to migration-1, web-1\n", "migration-1  | begun\n"])
        self.compose("exec", "-T", "migration", "touch", "/end", input="", check=False)
        self.assertEqual(up.stdout.read(), "migration-1  | failed\nmigration-1 exited with code 3\n")
        self.assertEqual(up.wait(), 1)

    def interrupt(self, process):
        process.send_signal(signal.SIGINT)
        return process.wait()

    def test_an_interrupt_stops_a_project_that_is_still_starting(self):
        self.project({"db": "healthcheck: {test: 'false', interval: 1s, retries: 600}",
                      "web": "depends_on: {db: {condition: service_healthy}}"})
        up = self.background("up")
        lab.until(lambda: self.containers("State").get("shop-db-1") == "running", "the database")
        self.assertEqual(self.interrupt(up), 130)
        self.assertEqual(self.containers("State")["shop-db-1"], "exited")

    def test_an_interrupt_ends_logs_and_up_with_a_named_server(self):
        self.project({"web": "container_name: shop-front, command: [sh, -c, 'echo ready; exec sleep 600']"})
        # Resolving the name starts a thread, which must not receive the signal.
        self.write("kubeconfig", self.kubectl("config", "view", "--flatten").stdout.replace("//127.0.0.1:", "//localhost:"))
        up = self.background("up", "--kubeconfig=kubeconfig")
        self.assertIn("shop-front  | ready\n", up.stdout)
        logs = self.background("logs", "-f")
        self.assertIn("ready", logs.stdout.readline())
        self.assertEqual((self.interrupt(logs), self.interrupt(up)), (130, 130))
        self.assertEqual(self.containers("State"), {"shop-front": "exited"})


class Paused(ContainerCase):
    """`a` is paused. `b` keeps running, and serves as a clock."""

    def setUp(self):
        super().setUp()
        self.project({name: "restart: always, volumes: ['.:/log', 'data:/data'], healthcheck: {test: 'true', interval: 1s}, "
                            f"command: [sh, -c, 'while sleep 0.05; do echo >> /log/{name}; done']" for name in "ab"},
                     "volumes: {data: }")
        for name in "ab":
            self.write(name, "")
        self.compose("up", "--wait")
        self.execute("a", "echo saved | tee /file > /data/file")
        self.compose("pause", "a")

    def ticks(self, name):
        return len((self.folder / name).read_text())

    def assert_paused(self):
        frozen, start = self.ticks("a"), self.ticks("b")
        lab.until(lambda: self.ticks("b") > start + 30, "the other container")
        self.assertEqual((self.ticks("a"), self.containers("State")["shop-a-1"]), (frozen, "paused"))

    def assert_resumes(self):
        frozen = self.ticks("a")
        lab.until(lambda: self.ticks("a") > frozen, "the resumed container")
        lab.until(lambda: self.containers("Health").get("shop-a-1") == "healthy", lambda: self.containers("Status"))
        lab.until(lambda: self.compose("exec", "-T", "a", "cat", "/file", "/data/file", input="", check=False).stdout
                  == "saved\n" * 2, "the container's files")

    @lab.slow(20)
    def test_a_volume_backup_leaves_it_paused(self):
        lab.cluster.keelson("backup", f"{self.folder}/backup.tar", "--plaintext", "--volumes")
        self.assert_paused()
        self.execute("b", "echo later > /data/file")
        lab.cluster.keelson("restore", f"{self.folder}/backup.tar", "--claim=shop/data", "--yes")
        self.assert_resumes()

    @lab.slow(20)
    def test_an_agent_restart_leaves_it_paused(self):
        agent = lab.cluster.pid("n1")
        self.assertEqual(self.kubectl("get", "pod", self.pod("a"), "-ojsonpath={.spec.nodeName}").stdout, "n1")
        os.kill(agent, signal.SIGKILL)
        lab.until(lambda: lab.cluster.pid("n1") != agent, "a new agent")
        lab.until(lambda: self.compose("exec", "-T", "b", "true", input="", check=False).returncode == 0, "the agent's server")
        self.assert_paused()
        self.compose("unpause")
        self.assert_resumes()

    @lab.slow(30)
    def test_a_reboot_restarts_it(self):
        lab.cluster.down()
        lab.cluster.up()
        self.assert_resumes()

    @lab.slow(20)
    def test_an_eviction_or_a_forced_deletion_replaces_its_pod(self):
        def evict(pod):
            lab.cluster.call("POST", f"/api/v1/namespaces/shop/pods/{pod}/eviction",
                             {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})

        for remove in evict, lambda pod: self.kubectl("delete", "pod", pod, "--force", "--grace-period=0"):
            pod = self.pod("a")
            uid = self.kubectl("get", "pod", pod, "-ojsonpath={.metadata.uid}").stdout
            remove(pod)
            lab.until(lambda uid=uid: not isolation.cgroups({uid}), "the removal of the pod's cgroups")
            lab.until(lambda: self.containers("State").get("shop-a-1") == "running", "the new pod")
            self.compose("pause", "a")


class Hooks(ContainerCase):
    def test_hooks_run_in_order_when_a_command_starts_or_stops_a_service(self):
        def log():
            return (self.folder / "log").read_text().split()

        def hook(key):
            return f"{key}: [{{command: [sh, -c, 'echo $$WORD >> /host/log'], environment: [WORD={key}]}}]"

        self.project({"web": "volumes: ['.:/host'], " + ", ".join(map(hook, ["pre_start", "post_start", "pre_stop"]))})
        for command in "up -d", "up -d", "stop", "start", "down":
            self.compose(*command.split())
        self.assertEqual(log(), ["pre_start", "post_start", "pre_stop"] * 2)

    @lab.slow(15)
    def test_a_failed_hook_fails_the_command(self):
        failure = "{command: [sh, -c, 'echo no disk; exit 17']}"
        self.project({"first": f"pre_start: [{{command: 'true'}}, {failure}]", "dependent": "depends_on: [first]",
                      "second": f"post_start: [{failure}], pre_stop: [{failure}]"})
        self.assertRegex(self.refusal("up", "-d", "dependent"), r"pre_start\[1\] hook exited with status 17\s+no disk")
        self.assertEqual(self.containers("State"), {"shop-dependent-1": "created", "shop-first-1": "created"})
        self.assertIn("post_start[0] hook exited with status 17", self.refusal("up", "-d", "second"))
        self.assertIn("pre_stop[0] hook exited with status 17", self.refusal("stop", "second"))
        self.assertEqual(self.containers("State")["shop-second-1"], "running")
