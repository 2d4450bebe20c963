"""A claim whose stored value has lost its metadata keeps its volume, and is reported."""

import lab


class UnreadableClaim(lab.Case):
    flags = ("--nodes", "1")

    def test_keeps_its_data_and_fails_the_status(self):
        def writer(name):
            return lab.pod(name, f"echo {name} >> /v/file; cat /v/file", restartPolicy="Never",
                           main={"volumeMounts": [{"name": "v", "mountPath": "/v"}]},
                           volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "a"}}])

        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}
        self.create({"kind": "PersistentVolumeClaim", "apiVersion": "v1", "metadata": {"name": "a"},
                     "spec": spec}, writer("first"))
        self.wait("first", lab.phase("Succeeded"))
        self.delete("first")
        self.wait_gone("first")
        key = f"/registry/persistentvolumeclaims/{self.namespace}/a"
        value = self.cluster.keelson("store", "get", key, "--print-value-only").stdout

        self.cluster.keelson("store", "put", "--raw", key, "{}")
        lab.until(lambda: any(event["reason"] == "UnreadableObject" for event in self.events("a")), "the event")
        status = self.cluster.keelson("status", check=False)
        self.assertEqual(status.returncode, 1)
        self.assertIn("Unreadable keys in the store: 1", status.stdout)

        self.cluster.keelson("store", "put", key, value.strip())
        self.create(writer("second"))
        self.assertEqual(self.wait_log("second", "second"), "first\nsecond\n")
