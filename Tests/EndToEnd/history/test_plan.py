"""`keelson plan`, compared with what the cluster does when kubectl applies the same manifests."""

import random
import signal
import subprocess
from collections import Counter

import lab
from history_lab import Case, claim, listed, manifest, service, workload


class PlanCase(Case):
    def plan(self, *objects):
        return self.json("plan", "-f", "-", input=listed(*objects), check=False)


class Findings(PlanCase):
    def test_each_kind_of_finding_and_no_write(self):
        quota = manifest("ResourceQuota", "few", spec={"hard": {"pods": "4"}})
        self.apply(quota, workload("web", 2), service("web"))
        self.kubectl("rollout", "status", "deployment/web")
        self.kubectl("wait", "endpoints/web", "--for=jsonpath={.subsets[0].addresses[1].ip}")
        start = self.revision()
        self.assertEqual(self.keelson("plan", "-f", "-", input=listed(service("web"))), "unchanged objects: 1\n")
        self.assertRegex(self.keelson("plan", "-f", "-", input=listed(workload("web", 2, image="other"))),
                         r'(?s)image: "busybox" -> "other".*2 restarted \(stops web-.*Not predicted')
        for problem, changed in {
            "exceeded quota: few": workload("web", 5),
            "Insufficient cpu": workload("web", 2, resources={"requests": {"cpu": "900"}}),
            "Secret absent does not exist": workload("web", 2, envFrom=[{"secretRef": {"name": "absent"}}]),
            "loses all of its endpoints": service("web", app="typo"),
            "spec.replicas": workload("web", -1),
        }.items():
            with self.subTest(problem):
                self.assertIn(problem, self.fails("plan", "-f", "-", input=listed(changed)).split("Problems:")[1])
        recreated = self.plan(workload("web", 2, image="other", spec={"strategy": {"type": "Recreate"}}))
        self.assertEqual(recreated["warnings"], [f"service/web -n {self.namespace}: has no endpoints until new pods are ready"])
        stateful = self.plan(workload("db", 2, "StatefulSet", spec={"volumeClaimTemplates": [claim("data")], "minReadySeconds": 300}))
        self.assertEqual((stateful["problems"], stateful["workloads"][0]["started"]), ([], 2))
        self.assertEqual(self.json("history", "--since", start)["items"], [])


class Removals(PlanCase):
    def test_deletions_and_pruning(self):
        objects = [workload("web"), workload("old"), service("old")]
        for each in objects:
            each["metadata"]["labels"] = {"release": "shop"}
        self.apply(*objects, claim("data"))
        self.create(manifest("ConfigMap", "manual", metadata={"labels": {"release": "shop"}}))
        self.kubectl("rollout", "status", "deployment/old")
        self.kubectl("wait", "endpoints/old", "--for=jsonpath={.subsets[0].addresses[0].ip}")
        self.assertRegex(self.fails("plan", "--delete", "deploy/old"), "(?s)1 stopped.*service/old .*loses all")
        self.assertRegex(self.keelson("plan", "--delete", f"ns/{self.namespace}"), "claim/data .*is deleted")
        self.assertIn("not found", self.fails("plan", "--delete", "cm/absent"))
        flags = ("-f", "-", "--prune", "-l", "release=shop")
        predicted = self.json("plan", *flags, input=listed(objects[0]))["changes"]
        actual = self.kubectl("apply", *flags, input=listed(objects[0])).stdout.splitlines()
        self.assertEqual(len(predicted), 2)
        self.assertCountEqual([f"{each['object']} pruned" for each in predicted], actual[1:])

    def test_a_key_that_an_existing_template_needs(self):
        variable = {"name": "A", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "a"}}}
        self.apply(manifest("ConfigMap", "settings", data={"a": "1"}), workload("reader", 0, env=[variable]))
        self.assertIn("has no key a", str(self.plan(manifest("ConfigMap", "settings", data={"b": "1"}))["problems"]))
        self.assertIn("image name", str(self.plan(workload("new", image="Not:An:Image"))["problems"]))
        root = {"runAsNonRoot": True, "runAsUser": 0}
        self.assertIn("runAsNonRoot", str(self.plan(workload("new", securityContext=root))["problems"]))

    def test_the_namespace_of_the_kubeconfig_context(self):
        self.create(manifest("ConfigMap", "current"))
        path = self.user("context")[1].removeprefix("--kubeconfig=")
        self.kubectl("config", "set-context", "--current", f"--namespace={self.namespace}", f"--kubeconfig={path}")
        command = ("env", f"KUBECONFIG={path}", f"KEELSON_DIR={self.cluster.folder}", lab.KEELSON)
        planned = lab.run(*command, "plan", "-f", "-", input=listed(manifest("ConfigMap", "current", data={"a": "1"})))
        self.assertIn(f"update configmap/current -n {self.namespace}", planned.stdout)
        self.assertIn("current", lab.run(*command, "get", "cm").stdout)


class Seeded(PlanCase):
    flags = ("--runtime=process", "--nodes=0")
    NODES = 3

    def setUp(self):
        self.agent = self.enterContext(subprocess.Popen(
            [lab.KEELSON, "agent", f"--hollow={self.NODES}", "--cacert=client-ca.crt", "--cert=clients/root.crt",
             "--key=clients/root.key", "--node-lease-duration=10m",
             "--endpoints", self.cluster.keelson("store", "member", "list").stdout.split(", ")[4]],
            cwd=f"{self.cluster.folder}/pki", stderr=subprocess.DEVNULL))
        self.addCleanup(self.agent.kill)
        lab.until(lambda: self.NODES == sum(lab.ready(node) and not node["spec"].get("taints")
                                            for node in self.get("", "nodes")["items"]), "the nodes")
        self.cores = int(self.get("hollow-1", "nodes")["status"]["allocatable"]["cpu"])

    def draw(self, chance, kind):
        """Returns the settings of a workload. Four pods of the usual size fill a node."""
        strategies = {
            "Deployment": [{"strategy": {"type": "Recreate"}}] + [
                {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable}}}
                for surge, unavailable in ((1, 0), (0, 1), ("25%", "25%"), (3, 2))],
            "StatefulSet": [{"updateStrategy": {"rollingUpdate": {"partition": first}}} for first in (0, 0, 2)],
            "DaemonSet": [{"updateStrategy": {"rollingUpdate": {"maxUnavailable": count}}} for count in (1, 2)]}
        return {"replicas": chance.choice([1, 3, 5, 12, 14]), "image": f"app:{chance.randrange(1000)}",
                "cpu": chance.choice([self.cores / 4] * 5 + [self.cores * 2]), "spec": chance.choice(strategies[kind]),
                "node": chance.choice([None, None, None, "hollow-2"])}

    def manifest(self, kind, replicas, image, cpu, spec, node):
        made = workload("app", replicas, kind, spec, image=image, resources={"requests": {"cpu": str(cpu)}})
        if node:
            made["spec"]["template"]["spec"]["nodeSelector"] = {"kubernetes.io/hostname": node}
        if kind == "DaemonSet":
            del made["spec"]["replicas"]
        return made

    def pods(self):
        return {pod["metadata"]["uid"]: pod for pod in self.get("")["items"]}

    def controllers_are_current(self):
        count = sum("deletionTimestamp" not in pod["metadata"] for pod in self.pods().values())
        sets, *owners = (self.get("", each)["items"] for each in ("replicasets", "deployments", "statefulsets", "daemonsets"))
        return (all(each["status"].get("observedGeneration") == each["metadata"]["generation"]
                    for group in (sets, *owners) for each in group)
                and all(each["status"]["replicas"] == each["spec"]["replicas"] for each in sets)
                and all(each["status"].get("replicas", count) == count for group in owners for each in group))

    def wait_until_quiet(self, holds):
        """Waits until the condition holds, and nothing has changed during several checks."""
        seen = Counter()

        def current_revision():
            return self.get("", "secrets")["metadata"]["resourceVersion"]

        def is_quiet():
            revision = current_revision()
            seen[revision] += 1
            return seen[revision] > 8 and self.controllers_are_current() and holds() and revision == current_revision()

        lab.until(is_quiet, self.pods)

    def pods_after(self, made):
        """Applies a manifest, and returns the pods once none is starting or stopping."""
        # Hollow pods are ready at once. Unlike real ones, they would race with the controller when it
        # scales a ReplicaSet up and then removes its unready pods.
        self.agent.send_signal(signal.SIGSTOP)
        self.apply(made)
        if made["kind"] == "Deployment":
            self.wait_until_quiet(lambda: True)
        self.agent.send_signal(signal.SIGCONT)
        self.wait_until_quiet(lambda: all(
            "deletionTimestamp" not in pod["metadata"] and (lab.ready(pod) or "Unschedulable" in str(pod["status"]))
            for pod in self.pods().values()))
        return self.pods()

    @lab.slow(35)
    def test_it_predicts_the_restarts_and_the_pending_pods(self):
        totals = Counter()
        for seed in range(50 if lab.WHOLE else 4):
            chance = random.Random(seed)
            kind = ["Deployment", "StatefulSet", "Deployment", "DaemonSet"][seed % 4]
            settings = self.draw(chance, kind) | {"cpu": self.cores / 4}
            after = self.pods_after(self.manifest(kind, **settings))
            for step in range(4):
                old = settings
                while self.manifest(kind, **settings) == self.manifest(kind, **old):
                    settings = old | dict(chance.sample(sorted(self.draw(chance, kind).items()), 2))
                before, predicted = after, self.plan(self.manifest(kind, **settings))["workloads"]
                after = self.pods_after(self.manifest(kind, **settings))
                actual = Counter(stopped=len(before.keys() - after.keys()),
                                 pending=sum(not lab.ready(pod) for uid, pod in after.items() if uid not in before))
                with self.subTest(seed=seed, step=step, kind=kind, old=old, new=settings):
                    self.assertEqual(Counter(stopped=sum(len(each["stopped"]) for each in predicted),
                                             pending=sum(each["pending"] for each in predicted)), actual)
                totals += actual + Counter(changes=1)
            self.kubectl("delete", kind, "app", "--cascade=foreground")
        print(dict(totals))
        self.assertTrue(totals["stopped"] and totals["pending"])
