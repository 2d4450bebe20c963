"""A pipeline that deploys to a Rollout of the add-on `rollouts`."""

import lab
from pipeline_rig import PipelineCase


@lab.slow(30)
class Rollout(PipelineCase):
    GROUPS = PipelineCase.GROUPS | {"rollouts": "keelson.dev"}

    def make_rollout(self):
        """Replaces the Deployment with a Rollout whose gate passes only the answer `good`."""
        spec = self.get("web", "deployments")["spec"]
        self.kubectl("delete", "deployment", "web", "--cascade=foreground")
        self.expose("preview", {"app": "web"})
        gate = lab.container(script="wget -qO- preview:8080 | grep good")
        job = {"spec": {"backoffLimit": 0, "template": {"spec": {"containers": [gate]}}}}
        analysis = {"metrics": [{"name": "smoke", "provider": {"job": job}}]}
        strategy = {"blueGreen": {"previewService": "preview", "prePromotionAnalysis": analysis,
                                  "scaleDownDelaySeconds": 1}}
        rollout = {"apiVersion": "keelson.dev/v1", "kind": "Rollout", "metadata": {"name": "web"},
                   "spec": {"selector": spec["selector"], "template": spec["template"],
                            "strategy": strategy}}
        self.create(rollout)

    def test_a_version_that_the_gate_refuses_fails_its_release(self):
        self.cluster.keelson("addon", "enable", "rollouts")
        self.addCleanup(self.cluster.keelson, "addon", "disable", "rollouts")
        self.make_rollout()
        self.addCleanup(self.delete, "web", "rollouts")
        self.push("good")
        self.make_pipeline(deploy={"name": "web", "kind": "Rollout"})
        self.wait_release("web-1", "Succeeded")
        self.push("bad")
        self.wait_release("web-2", "Failed")
        self.assertIn("smoke", self.pipeline("logs", "web", check=False).stdout)
        self.wait_answer("good")
