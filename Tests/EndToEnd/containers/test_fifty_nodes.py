"""Changes and scheduling decisions on 50 simulated nodes."""

import json
import time
from pathlib import Path

import hollow
import lab


@lab.slow(20)
class FiftyNodes(lab.Case):
    flags = ("--nodes=0",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        hollow.start_nodes(cls, 50)

    def test_every_node_acts_on_one_write(self):
        labels = {"app": "all"}
        start = time.monotonic()
        self.create({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "all"}, "spec": {
            "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": lab.pod("")["spec"]}}})
        lab.until(lambda: self.get("all", "daemonsets")["status"].get("numberReady") == 50, "a pod on every node")
        print(f"50 nodes ran the pod after {time.monotonic() - start:.2f} s")

    def test_a_seed_repeats_the_choice_among_equal_nodes(self):
        def choices(name, seed):
            path = Path(lab.SCRATCH, name)
            path.write_text(json.dumps({"apiVersion": "kubescheduler.config.k8s.io/v1",
                                        "kind": "KubeSchedulerConfiguration", "profiles": [{"schedulerName": name}]}))
            hollow.start(type(self), "scheduler", f"--config={path}", f"--seed={seed}", "--metrics-address=127.0.0.1:0")
            for pod in "abc":
                self.create(lab.pod(pod, schedulerName=name))
                yield self.wait(pod)["spec"]["nodeName"]
                self.delete(pod)
                self.wait_gone(pod)

        first = list(choices("first", 1))
        self.assertEqual(list(choices("second", 1)), first)
        self.assertNotEqual(list(choices("third", 2)), first)
