"""Autoscaling on the series of the monitoring add-on."""

import json

import lab

SCRIPT = "mkdir /tmp/www; echo 'jobs{queue=\"mail\"} 30' > /tmp/www/metrics; exec httpd -f -p 8080 -h /tmp/www"


class CustomMetrics(lab.Case):
    def autoscale(self, name, metric, most):
        target = {"apiVersion": "apps/v1", "kind": "Deployment"}
        metadata = {"labels": {"app": name}, "annotations": {"prometheus.io/scrape": str(name == "own").lower()}}
        spec = lab.pod(name, SCRIPT, main={"ports": [{"containerPort": 8080}]})["spec"]
        self.create(target | {"metadata": {"name": name}, "spec": {
            "selector": {"matchLabels": {"app": name}}, "template": {"metadata": metadata, "spec": spec}}})
        self.kubectl("create", "-f-", input=json.dumps({
            "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": name},
            "spec": {"scaleTargetRef": target | {"name": name}, "maxReplicas": most, "metrics": [metric]}}))

    def described(self):
        return self.kubectl("describe", "hpa").stdout

    @lab.slow(35)
    def test_replicas_follow_metrics_of_pods_and_external_metrics(self):
        self.autoscale("own", {"type": "Pods", "pods": {
            "metric": {"name": "jobs"}, "target": {"type": "AverageValue", "averageValue": "15"}}}, 2)
        lab.until(lambda: "keelson addon enable monitoring" in self.described(), self.described)
        self.addCleanup(self.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        self.cluster.keelson("addon", "enable", "monitoring", "--set=interval=2s")
        lab.until(lambda: self.get("own", "deployments")["spec"]["replicas"] == 2, self.described)
        # The two pods report 60 together.
        self.autoscale("other", {"type": "External", "external": {
            "metric": {"name": "jobs", "selector": {"matchLabels": {"queue": "mail"}}},
            "target": {"type": "AverageValue", "averageValue": "20"}}}, 9)
        lab.until(lambda: self.get("other", "deployments")["spec"]["replicas"] == 3, self.described)
