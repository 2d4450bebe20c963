"""Pod-level resources, and images as volumes."""

import lab


def with_image(name, reference, script="true", **spec):
    mounts = [{"name": "v", "mountPath": "/v"}, {"name": "v", "mountPath": "/part", "subPath": "etc"}]
    return lab.pod(name, script, restartPolicy="Never", main={"volumeMounts": mounts},
                   volumes=[{"name": "v", "image": {"reference": reference}}], **spec)


class Pods(lab.Case):
    def test_a_pods_memory_limit_applies_to_its_containers(self):
        variable = {"name": "LIMIT", "valueFrom": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}}}
        self.create(lab.pod("limited", "echo $LIMIT; exec dd if=/dev/zero of=/dev/null bs=150M count=1", restartPolicy="Never",
                            main={"env": [variable]}, resources={"limits": {"memory": "32Mi"}}))
        ended = lab.status(self.wait("limited", lab.phase("Succeeded", "Failed")))["state"]["terminated"]
        self.assertEqual((ended["reason"], self.logs("limited")), ("OOMKilled", "32\n"))

    def test_the_scheduler_counts_a_pods_requests(self):
        self.create(lab.pod("large", resources={"requests": {"cpu": "1000"}}))
        self.wait("large", lambda found: "Insufficient cpu" in str(found["status"]))

    def test_an_image_is_a_read_only_volume(self):
        for name, users in ("host", True), ("mapped", False):
            script = "test -x /v/usr/sbin/nginx && stat -c %u /part/passwd; touch /v/x"
            self.create(with_image(name, "nginx", script, hostUsers=users))
            self.wait(name, lab.phase("Failed"))
            self.assertCountEqual(self.logs(name).splitlines(), ["0", "touch: /v/x: Read-only file system"])

    def test_a_missing_image_of_a_volume_is_reported(self):
        self.create(with_image("missing", "absent:1"))
        self.wait("missing", lab.waiting("ErrImagePull", "ImagePullBackOff"))
