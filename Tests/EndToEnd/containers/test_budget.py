"""`kubectl drain` takes pods only as fast as their PodDisruptionBudget allows."""

import subprocess

import lab


class Budget(lab.Case):
    def allowed(self):
        return self.kubectl("get", "pdb/kept", "-o=jsonpath={.status.disruptionsAllowed}").stdout

    def ready_pods(self):
        return {pod["metadata"]["name"] for pod in self.get("")["items"]
                if lab.ready(pod) and "deletionTimestamp" not in pod["metadata"]}

    @lab.slow(30)
    def test_a_drain_waits_for_the_replacement(self):
        labels = {"app": "kept"}
        self.create({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "kept"},
            "spec": {"replicas": 2, "selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels}, "spec": lab.pod("")["spec"]}}})
        self.kubectl("create", "pdb", "kept", "--selector=app=kept", "--max-unavailable=50%")
        lab.until(lambda: self.allowed() == "1", "the budget to allow one disruption")
        first = self.ready_pods()
        self.addCleanup(self.kubectl, "uncordon", "n1")
        command = self.kubectl_command(
            "drain", "n1", "--pod-selector=app=kept", f"--timeout={2 * lab.DEADLINE_SECONDS}s")
        with subprocess.Popen(
                command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as drain:
            self.assertTrue(any("violate the pod's disruption budget" in line for line in drain.stderr))
            # The only node is cordoned, so no replacement can run.
            self.assertEqual(len(self.ready_pods() & first), 1)
            self.assertEqual(self.allowed(), "0")
            self.kubectl("uncordon", "n1")
            errors = drain.stderr.read()
        self.assertEqual(drain.returncode, 0, errors)
        left = self.ready_pods()
        self.assertTrue(left and left.isdisjoint(first), left)
