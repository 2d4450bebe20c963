"""Rollouts that are scaled, interrupted or wrongly described on their way."""

import os
import signal
import subprocess

import lab
import shop

HALF = {"canary": {"steps": [{"setWeight": 50}, {"pause": {}}], "scaleDownDelaySeconds": 0}}


@lab.slow(55)
class Mishaps(shop.Case):
    def start_canary(self, **options):
        self.start(HALF, **options)
        self.apply("green")
        self.await_pause(50)

    def test_it_scales_without_the_controller_and_goes_on_after_its_kill(self):
        self.start_canary()
        why = self.cluster.keelson("why", f"deployment/{self.name}", "-n", self.namespace)
        self.assertIn("is following its rollout strategy", why.stdout)
        controller = self.cluster.pid("addon-rollouts")
        with self.traffic("blue", "green"):
            os.kill(controller, signal.SIGSTOP)
            try:
                self.kubectl("scale", f"deployment/{self.name}", "--replicas=4")
                self.await_pods(blue=4, green=2)
            finally:
                os.kill(controller, signal.SIGKILL)
            self.rollout("promote")
            os.kill(self.cluster.pid("addon-rollouts"), signal.SIGKILL)
            self.kubectl_rollout("status")
            self.await_pods(green=4)
            self.rollout("undo")
            self.await_pods(blue=4)

    def test_an_autoscaler_scales_both_versions_of_a_rollout(self):
        self.start_canary(kind="Rollout")
        self.kubectl("autoscale", f"rollout/{self.name}", "--min=4", "--max=5")
        self.await_pods(blue=4, green=2)
        self.await_pause(50)

    def test_disabling_the_add_on_ends_in_a_rolling_update_and_leaves_no_trace(self):
        self.start_canary()
        self.addCleanup(self.cluster.keelson, "addon", "enable", "rollouts")
        with self.traffic("blue", "green"):
            said = self.cluster.keelson("addon", "disable", "rollouts", "--purge").stdout
            self.kubectl_rollout("status")
            self.await_pods(green=2)
        self.assertIn("completely removed", said)
        objects = self.kubectl("get", "deploy,rs,services,endpointslices", "-oyaml").stdout
        self.assertNotRegex(objects, "keelson.dev/(?!strategy)")

    def test_removing_the_annotation_ends_in_a_rolling_update(self):
        self.start_canary()
        with self.traffic("blue", "green"):
            self.kubectl("annotate", f"deployment/{self.name}", "keelson.dev/strategy-")
            self.await_pods(green=2)
        self.assertIsNone(self.get(self.name, "rollouts"))

    def test_a_third_version_replaces_the_canary_and_an_abort_fails_kubectls_status(self):
        self.start_canary()
        with self.traffic("blue", "green", "red"):
            self.apply("red")
            self.await_pods(blue=2, red=1)
            command = self.kubectl_command("rollout", "status", f"deployment/{self.name}")
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waits:
                waits.stdout.readline()
                self.rollout("abort")
                self.assertEqual(waits.wait(lab.DEADLINE_SECONDS), 1)
            self.await_pods(blue=2)

    def test_an_aborted_version_is_retried_from_its_first_step(self):
        self.start_canary()
        self.assertIn("in progress", self.rollout("retry", check=False).stderr)
        with self.traffic("blue", "green"):
            self.rollout("abort")
            self.await_pods(blue=2)
            self.rollout("retry")
            self.await_pause(50)
            self.rollout("promote")
            self.await_pods(green=2)

    def test_an_image_that_never_starts_is_taken_back(self):
        self.start("canary")
        self.patch(self.name, {"spec": {"progressDeadlineSeconds": 2}}, "deployments")
        with self.traffic("blue"):
            self.kubectl("set", "image", f"deployment/{self.name}", "main=missing")
            self.assertIn("new pods were not ready", self.rollout("status", check=False).stdout)

    def test_a_missing_monitor_fails_the_gate(self):
        gate = {"name": "up", "successCondition": "result == 1",
                "provider": {"prometheus": {"query": "up"}}}
        self.start({"blueGreen": {"prePromotionAnalysis": {"metrics": [gate]}}})
        with self.traffic("blue"):
            self.apply("green")
            self.assertIn("monitoring is not enabled", self.rollout("status", check=False).stdout)

    def test_a_missing_preview_holds_the_new_version_until_it_exists(self):
        self.start({"blueGreen": {"previewService": "late"}})
        self.apply("green")
        self.await_message("Service late does not exist")
        self.expose("late")
        self.await_versions("green")

    def test_a_misspelled_field_of_a_rollouts_template_is_named(self):
        self.start(HALF, kind="Rollout")
        patch = '{"spec": {"template": {"spec": {"volumez": []}}}}'
        self.kubectl("patch", f"rollout/{self.name}", "--type=merge", "--patch", patch)
        self.assertIn("volumez", self.rollout("status", check=False).stdout)

    def test_a_mistake_in_the_strategy_holds_the_new_version_until_it_is_mended(self):
        self.start(HALF)
        self.strategy = {"canary": {"stepz": []}}
        with self.traffic("blue"):
            self.apply("green")
            self.assertIn("strategy.canary.stepz", self.rollout("status", check=False).stdout)
            self.assertEqual(self.kubectl_rollout("status", check=False).returncode, 1)
        self.strategy = HALF
        self.apply("green")
        self.await_pause(50)
