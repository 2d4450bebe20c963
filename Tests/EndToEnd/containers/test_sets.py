"""StatefulSets and DaemonSets with real pods."""

import lab

IDLE = "trap exit TERM; sleep 3600 & wait"


def workload(kind, name, script, main=None, **spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": lab.pod(name, script, main=main)["spec"]}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": template, **spec}}


class Sets(lab.Case):
    def wait_rollout(self, name):
        self.kubectl("rollout", "status", name, f"--timeout={lab.DEADLINE_SECONDS}s")

    def wait_name(self, name):
        """Waits until the first pod finds another by its name in DNS."""
        address = self.wait(name)["status"]["podIP"]
        lookup = "exec", "db-0", "--", "nslookup", f"{name}.peers.{self.namespace}.svc.cluster.local"
        lab.until(lambda: address in self.kubectl(*lookup, check=False).stdout.split(),
                  f"{name} at {address}")

    def test_name_and_data_outlive_a_broken_image(self):
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}
        self.create(
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "peers"},
             "spec": {"clusterIP": "None", "selector": {"app": "db"}, "ports": [{"port": 80}]}},
            workload("StatefulSet", "db", f"hostname >> /data/lives; cat /data/lives; {IDLE}",
                     {"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
                     replicas=2, serviceName="peers",
                     volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}]))
        self.wait_name("db-1")
        self.assertEqual(self.wait_log("db-1", "\n"), "db-1\n")

        self.kubectl("set", "image", "sts/db", "main=busybox:missing")
        self.wait("db-1", lab.waiting("ErrImagePull", "ImagePullBackOff"))
        self.kubectl("rollout", "undo", "sts/db", "--to-revision=1")
        self.wait_rollout("sts/db")

        self.wait_name("db-1")
        self.wait_log("db-1", "db-1\ndb-1\n")
        self.assertEqual(self.wait_log("db-0", "\n"), "db-0\n")

    def test_a_daemon_is_replaced_with_a_surge(self):
        def daemons():
            return [pod["metadata"]["name"] for pod in self.get("")["items"]
                    if pod["metadata"]["labels"]["app"] == "agent"
                    and "deletionTimestamp" not in pod["metadata"]]

        surge = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
        self.create(workload("DaemonSet", "agent", f"echo level=$LEVEL; {IDLE}", updateStrategy=surge))
        self.wait_rollout("ds/agent")
        self.kubectl("set", "env", "ds/agent", "LEVEL=2")
        self.wait_rollout("ds/agent")
        [daemon] = daemons()
        self.wait_log(daemon, "level=2")
        # kubectl compares bytes here, and Go writes the script's `&` as an escape.
        undo = self.kubectl("rollout", "undo", "ds/agent", "--to-revision=2")
        self.assertIn("skipped rollback", undo.stdout)
