"""`keelson logs`, `keelson exec` and `keelson apply --wait`."""

import fcntl
import json
import os
import pty
import random
import select
import struct
import subprocess
import termios

import lab


def deployment(name, script="echo started; exec sleep 3600", main=None, annotations=None, **spec):
    template = {"metadata": {"labels": {"app": name}},
                "spec": lab.pod(name, script, main=main)["spec"]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "annotations": annotations or {}},
            "spec": {"replicas": 2, "selector": {"matchLabels": {"app": name}}, "template": template, **spec}}


class Commands(lab.Case):
    def command(self, *arguments):
        return ["keelson", "-n", self.namespace, *arguments]

    def keelson(self, *arguments, code=0, **options):
        done = subprocess.run(self.command(*arguments), env=self.cluster.environment, capture_output=True,
                              timeout=lab.DEADLINE_SECONDS, check=False, **options)
        self.assertEqual(done.returncode, code, done)
        return done

    def apply(self, *objects, flags=(), code=0):
        manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        done = self.keelson("apply", "-f", "-", "--wait", *flags, input=manifest, text=True, code=code)
        return done.stdout + done.stderr

    def test_logs_match_kubectl_byte_for_byte(self):
        talker = lab.pod("talker", r"printf 'one\ntwo \377\nthree\n'; exec sleep 3600")
        talker["spec"]["containers"].append(lab.container("second", "echo other; exec sleep 3600"))
        self.apply(talker)
        lab.until(lambda: b"three" in self.keelson("logs", "talker").stdout, "the log")
        self.wait_log("talker", "other", container="second")
        for flags in ([], ["--tail=2"], ["main", "--limit-bytes=5", "--since-time=2020-01-01T00:00:00+01:00"],
                      ["-c", "second", "--timestamps"], ["--all-containers", "--prefix", "--since=1h"]):
            expected = subprocess.run(self.kubectl_command("logs", "talker", *flags), capture_output=True, check=True)
            # kubectl prints the containers in a random order.
            lines = sorted(expected.stdout.splitlines(keepends=True), key=lambda line: line.startswith(b"[pod/talker/second]"))
            self.assertEqual(self.keelson("logs", "talker", *flags).stdout, b"".join(lines), flags)
        self.assertIn(b"its containers are: main, second", self.keelson("logs", "talker", "-c", "third", code=1).stderr)
        self.assertIn(b'"absent" not found', self.keelson("logs", "absent", code=1).stderr)

    def test_logs_follow_until_the_container_exits(self):
        self.apply(lab.pod("brief", "echo first; until [ -e /stop ]; do sleep 0.05; done; echo last", restartPolicy="Never"))
        with subprocess.Popen(self.command("logs", "-f", "brief"), env=self.cluster.environment,
                              stdout=subprocess.PIPE) as follower:
            self.assertEqual(follower.stdout.readline(), b"first\n")
            lab.run(*self.kubectl_command("exec", "brief", "--", "touch", "/stop"), check=False)
            self.assertEqual(follower.communicate(timeout=lab.DEADLINE_SECONDS)[0], b"last\n")
        self.assertEqual(follower.returncode, 0)

    def test_a_workload_or_a_selector_names_pods(self):
        self.assertIn("deployment.apps/web ready", self.apply(deployment("web")))
        self.assertEqual(self.get("web", "deployments")["status"]["availableReplicas"], 2)
        lab.until(lambda: self.keelson("logs", "-l", "app=web").stdout == b"started\n" * 2, "both logs")
        for name in "deploy/web", "web":
            self.assertEqual(self.keelson("logs", name).stdout, b"started\n")
        self.assertIn(b"deployment/web", self.keelson("why", "web").stdout)

    def test_exec_passes_arguments_streams_and_the_exit_code(self):
        self.apply(lab.pod("shell"))
        done = self.keelson("exec", "shell", "--", "sh", "-c", 'printf "%s|" "$@"; echo bad >&2; exit 7', "sh",
                            "-h", "a b&c=é%20+", "", code=7)
        self.assertEqual((done.stdout.decode(), done.stderr[:4]), ("-h|a b&c=é%20+||", b"bad\n"))
        self.assertIn(b"Put -- before", self.keelson("exec", "shell", "ls", "-l", code=2).stderr)
        self.assertEqual(self.keelson("exec", "shell", "false", code=1).stderr, b"command terminated with exit code 1\n")
        data = random.Random(1).randbytes(20 << 20)
        self.assertTrue(self.keelson("exec", "-i", "shell", "--", "cat", input=data).stdout == data)
        self.assertIn(b"absent", self.keelson("exec", "shell", "--", "absent", code=1).stderr)

    def test_exec_in_a_terminal_follows_its_size_and_restores_its_mode(self):
        self.apply(lab.pod("terminal"))
        ours, theirs = pty.openpty()
        self.addCleanup(lambda: [os.close(end) for end in (ours, theirs)])
        mode = termios.tcgetattr(theirs)
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 30, 100, 0, 0))
        script = 'for size in "30 100" "40 120"; do until [ "$(stty size)" = "$size" ]; do sleep 0.05; done; echo "is $size"; done'
        process = subprocess.Popen(["setsid", "--ctty", *self.command("exec", "-it", "terminal", "--", "sh", "-c",
                                                                      f"trap 'exit 9' INT; {script}; read line")],
                                   env=self.cluster.environment, stdin=theirs, stdout=theirs, stderr=theirs)
        self.addCleanup(process.kill)

        def expect(text):
            seen = b""
            while text not in seen:
                self.assertTrue(select.select([ours], [], [], lab.DEADLINE_SECONDS)[0], seen)
                seen += os.read(ours, 4096)

        expect(b"is 30 100")
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 40, 120, 0, 0))
        expect(b"is 40 120")
        os.write(ours, b"\x03")
        self.assertEqual(process.wait(lab.DEADLINE_SECONDS), 9)
        self.assertEqual(termios.tcgetattr(theirs), mode)

    def test_apply_waits_for_a_pod_to_run_its_new_image(self):
        self.apply(lab.pod("changed"))
        self.apply(lab.pod("changed", image="nginx"))
        status = lab.status(self.get("changed"))
        self.assertEqual((status["restartCount"], status["ready"]), (1, True))

    def test_apply_explains_a_timeout_and_a_failure(self):
        large = lab.pod("large", main={"resources": {"requests": {"cpu": "1000"}}})
        self.assertRegex(self.apply(large, flags=["--timeout=1s"], code=1), r"timed out.*\npod/large .*cpu")
        self.assertIn("pod/broken failed", self.apply(lab.pod("broken", "exit 3", restartPolicy="Never"), code=1))
        self.assertIn(b"is not scheduled", self.keelson("logs", "large").stderr)
        self.assertIn(b"is not running (Error)", self.keelson("exec", "broken", "--", "sh", code=1).stderr)

    def test_get_does_not_ignore_an_unusable_kubeconfig(self):
        self.assertNotIn(b"KUBECONFIG", self.keelson("get", "pods").stderr)
        done = lab.run("keelson", "get", "pods", env=self.cluster.environment | {"KUBECONFIG": "/dev/null"}, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, f"cannot use kubeconfig /dev/null.*--dir {self.cluster.folder}")

    def test_an_automatic_rollback_is_not_a_success(self):
        settings = {"annotations": {"keelson.dev/revert-on-failure": "true"}, "replicas": 1}
        self.apply(deployment("reverted", **settings))
        broken = deployment("reverted", "exit 1", progressDeadlineSeconds=1, **settings)
        self.assertIn("deployment.apps/reverted failed", self.apply(broken, code=1))
