"""Approvals, hooks, kills, and the ways in which a release fails. These take some minutes."""

import os
import signal
from pathlib import Path
from urllib.request import Request

import lab
from pipeline_rig import DOCKERFILE, PipelineCase, answer, enable

UNWATCHED = {"pollSeconds": 0}


@lab.slow(25)
class Approval(PipelineCase):
    def test_only_the_approved_release_is_deployed(self):
        smoke = {"name": "smoke", "image": "busybox", "servePort": 8080,
                 "command": ["sh", "-c", "wget -qO- 127.0.0.1:8080 | cmp - version"]}
        first = self.push("one")
        self.push("two")
        self.make_pipeline(UNWATCHED, tests=[smoke], deploy={"name": "web", "approval": "Manual"})
        self.pipeline("run", "web", "--no-wait")
        shown = self.pipeline("run", "web", f"--revision={first[:7]}").stdout
        self.assertIn("waiting for web-1", shown)
        self.assertIn("keelson pipeline approve web-2", shown)
        self.assertEqual(self.get("web", "deployments")["metadata"]["generation"], 1)
        self.assertIn("deploy: Succeeded", self.pipeline("approve", "web").stdout)
        self.wait_answer("one")
        self.wait_release("web-1", "Superseded")
        self.assertIn("is not waiting", self.pipeline("approve", "web-1", check=False).stderr)


@lab.slow(35)
class Hooks(PipelineCase):
    def test_a_push_need_not_wait_for_the_next_look(self):
        self.push("one")
        self.make_pipeline({"pollSeconds": 3600})
        watcher = self.expose("hook", {"keelson.dev/watches": "web"})
        self.wait_release("web-1", "Succeeded")
        self.push("two")
        self.assertEqual(answer(Request(f"{watcher}/cgi-bin/push", b"x" * 200_000)), "looking\n")
        self.wait_answer("two")

        hook = Path(self.folder, "web.git/hooks/post-receive")
        hook.write_text(f"#!/bin/sh\n{lab.KEELSON} pipeline run web -n {self.namespace} "
                        f"--dir {self.cluster.folder}\n")
        hook.chmod(0o755)
        self.push("three")
        self.assertIn("remote: web-3: deployed", self.push_output)
        self.wait_answer("three")


@lab.slow(35)
class Interruptions(PipelineCase):
    def test_kills_and_disabling_lose_and_repeat_nothing(self):
        self.push("one")
        self.make_pipeline(tests=[{"name": "unit", "command": ["true"]}])
        for stage in range(4):
            lab.until(lambda: self.begun_stages() > stage, lambda: self.status("web-1"))
            killed = self.cluster.pid("addon-pipelines")
            os.kill(killed, signal.SIGKILL)
            lab.until(lambda: self.cluster.pid("addon-pipelines") != killed, "the next controller")
        self.wait_release("web-1", "Succeeded")

        refused = self.cluster.keelson("addon", "disable", "registry", check=False)
        self.assertIn("disable the add-on registry: the add-on pipelines depends on it", refused.stderr)
        self.cluster.keelson("addon", "disable", "pipelines")
        jobs = self.get("", "jobs")["items"]
        advice = self.pipeline("run", "web", check=False).stderr
        self.push("two")
        enable(self.cluster)
        self.assertEqual(jobs, [])
        self.assertIn("keelson addon enable pipelines", advice)
        self.wait_answer("two")
        self.assertEqual(len(self.get("", "releases")["items"]), 2)

    def begun_stages(self):
        return sum("startTime" in stage for stage in self.status("web-1").get("stages", []))


@lab.slow(35)
class Failures(PipelineCase):
    def fails_with(self, text, *flags):
        done = self.pipeline("run", "web", *flags, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(text, done.stdout.split("\n\n")[-1], done.stdout + done.stderr)

    def test_each_one_says_what_is_wrong(self):
        self.push("one")
        self.make_pipeline(UNWATCHED)
        self.fails_with("the repository has no v9", "--revision=v9")
        self.pipeline("run", "web")

        self.patch("web", {"metadata": {"annotations": {"keelson.dev/revert-on-failure": "true"}},
                           "spec": {"progressDeadlineSeconds": 5}}, "deployments")
        self.push("two", Dockerfile=DOCKERFILE + 'CMD ["false"]')
        self.fails_with("deploy failed")
        self.wait_answer("one")

        self.push("three", Dockerfile=DOCKERFILE + "RUN cat /registry/token")
        self.fails_with("can't open '/registry/token'")
        self.change_pipeline(timeoutSeconds=3)
        self.push("four", Dockerfile=DOCKERFILE + "RUN sleep 600")
        self.fails_with("timed out after 3 s")
        self.kubectl("create", "quota", "jobs", "--hard=count/jobs.batch=0")
        self.fails_with("quota")


@lab.slow(25)
class Watching(PipelineCase):
    def wait_message(self, text):
        lab.until(lambda: text in self.status("web", "pipelines").get("message", ""),
                  lambda: self.status("web", "pipelines"))

    def test_trouble_with_the_repository_is_told_and_passes(self):
        with self.assertRaisesRegex(AssertionError, "must begin with https://"):
            self.make_pipeline({"url": "/srv/web.git"})
        self.push("one")
        self.make_pipeline({"secretName": None, "branch": "next"})
        self.wait_message("certificate")
        self.change_pipeline(source={"secretName": "missing"})
        self.wait_message("missing")
        self.change_pipeline(source={"secretName": "git"})
        self.wait_message("the repository has no refs/heads/next")
        self.git("push", "../web.git", "main:next")
        self.wait_message("deployed")
        self.delete("web", "pipelines")
        lab.until(lambda: not self.get("", "jobs")["items"], "the end of the pipeline's Jobs")
