"""The life of a pod on real containers: order, restarts, ends, and both runtime classes."""

import json
import os
import signal
import tempfile

import lab


class Life(lab.Case):
    def diary(self):
        """Returns a file of the host, and the fields by which containers have it as /diary."""
        handle, path = tempfile.mkstemp(dir=lab.SCRATCH)
        file = self.enterContext(open(handle))
        return (file, {"volumes": [{"name": "diary", "hostPath": {"path": path}}]},
                {"volumeMounts": [{"name": "diary", "mountPath": "/diary"}]})

    def first_pid(self, name):
        with open(f"{self.pod_folder(name)}/record") as file:
            return json.load(file)["containers"][0]["running"]["pid"]

    def test_a_deployment_of_nginx_answers_at_its_pods_address(self):
        self.kubectl("create", "deployment", "web", "--image=nginx")
        self.kubectl("rollout", "status", "deployment/web", "--timeout=60s")
        pod, = (pod for pod in self.get("")["items"] if pod["metadata"]["name"].startswith("web-"))
        answer = lab.run("curl", "-sS", "--noproxy", "*", f"http://{pod['status']['podIP']}/")
        self.assertEqual(answer.stdout, "nginx-ok\n")
        self.assertRegex(lab.status(pod, "nginx")["imageID"], "^docker.io/library/nginx@sha256:")
        wanted = {"Scheduled", "Pulling", "Pulled", "Created", "Started"}
        lab.until(lambda: wanted <= {event["reason"] for event in self.events(pod["metadata"]["name"])},
                  f"the events {wanted}")

    def test_a_sidecar_starts_first_ends_last_and_lets_the_pod_succeed(self):
        diary, volumes, mounts = self.diary()
        sidecar = lab.container(
            "side", "trap 'echo side ends >>/diary; exit' TERM; echo side >>/diary; sleep 3600 & wait",
            restartPolicy="Always", **mounts,
            startupProbe={"exec": {"command": ["test", "-s", "/diary"]}, "periodSeconds": 1,
                          "failureThreshold": 30})
        self.create(lab.pod(
            "job", "echo main >>/diary", main=mounts, restartPolicy="Never", **volumes,
            terminationGracePeriodSeconds=30,
            initContainers=[sidecar, lab.container("first", "echo first >>/diary", **mounts)]))
        self.wait("job", lab.phase("Succeeded"))
        self.assertEqual(diary.read(), "side\nfirst\nmain\nside ends\n")
        lab.until(lambda: not os.path.exists(f"{self.pod_folder('job')}/sandbox"), "the teardown")

    def test_apply_advises_a_sidecar_where_a_second_container_could_keep_a_pod_from_ending(self):
        for policy, is_advised in ("Never", True), ("Always", False):
            pod = lab.pod(policy.lower(), restartPolicy=policy, nodeSelector={"no": "node"},
                          metadata={"namespace": self.namespace},
                          containers=[lab.container(name) for name in "ab"])
            said = self.cluster.keelson("apply", "-f", "-", input=json.dumps(pod)).stderr
            self.assertEqual("restartPolicy: Always" in said, is_advised, said)

    def test_a_killed_container_is_replaced_at_once_in_the_same_sandbox(self):
        # The lab's shortest back-off is a second. It would delay every try, and a busy machine few.
        self.assertTrue(any(self.milliseconds_to_heal(f"healed-{n}") < 1000 for n in range(8)))

    def milliseconds_to_heal(self, name):
        self.create(lab.pod(name))
        address = self.wait(name)["status"]["podIP"]
        os.kill(self.first_pid(name), signal.SIGKILL)
        pod = self.wait(name, lambda pod: lab.status(pod)["restartCount"] == 1 and lab.ready(pod))
        self.assertEqual(lab.status(pod)["lastState"]["terminated"]["exitCode"], 137)
        self.assertEqual(pod["status"]["podIP"], address)
        with open(f"{self.pod_folder(name)}/record") as file:
            record, = json.load(file)["containers"]
        return record["running"]["startedAt"] - record["previous"]["finishedAt"]

    def test_a_container_that_fails_at_once_backs_off_and_is_never_ready(self):
        created = self.create(lab.pod("loop", "/bin/false; exit 3"))
        self.wait("loop", lab.waiting("CrashLoopBackOff"))
        self.assertEqual(self.readiness_history(created), {False})

    def test_a_container_that_waits_for_a_busy_child_and_then_fails_is_never_ready(self):
        created = self.create(lab.pod("parent", "(sleep 0.3 & timer=$!; while [ -d /proc/$timer ]; do :; done); exit 3",
                                      restartPolicy="Never"))
        self.wait("parent", lambda pod: pod["status"]["phase"] == "Failed")
        self.assertEqual(self.readiness_history(created), {False})

    def readiness_history(self, pod):
        _, history = self.cluster.ask(
            "GET", f"{self.path('pods')}?watch=1&timeoutSeconds=1&fieldSelector=metadata.name={pod['metadata']['name']}"
                   f"&resourceVersion={pod['metadata']['resourceVersion']}")
        return {lab.ready(json.loads(line)["object"]) for line in history.splitlines()}

    def test_a_refresh_of_volumes_makes_no_folder_where_a_file_of_the_host_has_gone(self):
        _, volumes, mounts = self.diary()
        path = volumes["volumes"][0]["hostPath"]["path"]
        labels = {"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}
        volumes["volumes"].append({"name": "own", "downwardAPI": {"items": [labels]}})
        mounts["volumeMounts"].append({"name": "own", "mountPath": "/own"})
        self.create(lab.pod("fresh", "until grep new /own/labels; do sleep 0.1; done; sleep 3600",
                            main=mounts, **volumes))
        self.wait("fresh")
        os.remove(path)
        self.patch("fresh", {"metadata": {"labels": {"new": "1"}}})
        self.wait_log("fresh", "new")
        self.assertFalse(os.path.exists(path))

    def test_a_missing_program_and_a_liveness_probe_without_its_port_are_told_by_events(self):
        self.create(lab.pod("nope", None, main={"command": ["nope"]}, restartPolicy="Never"),
                    lab.pod("slip", main={"livenessProbe": {"httpGet": {"port": "http"}}}))
        self.wait("slip")
        for name, text in ("nope", "executable file not found"), ("slip", "Liveness probe errored"):
            lab.until(lambda: any(text in event["message"] for event in self.events(name)), text)

    def test_a_new_image_replaces_one_container_of_three(self):
        self.create(lab.pod("three", containers=[lab.container(name) for name in "abc"]))
        self.wait("three")
        self.patch("three", {"spec": {"containers": [{"name": "b", "image": "redis"}]}})
        pod = self.wait("three", lambda pod: lab.status(pod, "b")["restartCount"] == 1)
        self.assertIn("/redis@", lab.status(pod, "b")["imageID"])
        self.assertEqual([lab.status(pod, name)["restartCount"] for name in "ac"], [0, 0])

    def test_a_pod_lands_whole_or_not_at_all(self):
        cores = self.cluster.call("GET", "/api/v1/nodes/n1")["status"]["allocatable"]["cpu"]
        half = {"requests": {"cpu": f"{int(cores) * 500}m"}}
        self.create(lab.pod("large", nodeName="n1",
                            containers=[lab.container(name, resources=half) for name in "abc"]))
        self.assertEqual(self.wait("large", lab.phase("Failed"))["status"]["reason"], "OutOfcpu")
        self.assertFalse(os.path.exists(f"{self.pod_folder('large')}/logs"))

    def test_a_pod_for_another_operating_system_is_rejected(self):
        self.create(lab.pod("windows", nodeName="n1", os={"name": "windows"}))
        self.assertEqual(self.wait("windows", lab.phase("Failed"))["status"]["reason"], "PodOSNotSupported")

    def test_a_running_container_without_resources_reports_an_empty_object(self):
        self.create(lab.pod("unlimited", os={"name": "linux"}))
        self.assertEqual(lab.status(self.wait("unlimited"))["resources"], {})

    def test_the_image_none_and_the_class_process_run_on_the_host(self):
        script = "readlink /proc/self/ns/mnt"
        self.create(lab.pod("bare", script, image="none", restartPolicy="Never"),
                    lab.pod("classed", script, runtimeClassName="process", restartPolicy="Never"))
        for name in ("bare", "classed"):
            self.wait(name, lab.phase("Succeeded"))
            self.assertEqual(self.logs(name).strip(), os.readlink("/proc/self/ns/mnt"))


class FullDisk(lab.Case):
    flags = ("--agent-flag=eviction-hard=",)

    def test_a_pod_that_has_filled_the_nodes_disk_can_be_deleted(self):
        self.cluster.down()
        node = f"{self.cluster.folder}/nodes/n1"
        with open(f"{node}/lease") as file:
            lease = file.read()
        lab.run("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", node)
        self.addClassCleanup(lab.run, "umount", "--lazy", node)
        self.addClassCleanup(self.cluster.down, "--grace-period=0s")
        with open(f"{node}/lease", "w") as file:
            file.write(lease)
        self.cluster.up("--runtime", "containers")
        self.create(lab.pod("glutton", "cat /dev/zero >/all; exec sleep 3600"))
        lab.until(lambda: os.statvfs(node).f_bfree == 0, "a full disk")
        self.delete("glutton")
        self.wait_gone("glutton")
        lab.until(lambda: os.listdir(f"{node}/pods") == [], "the end of its folder")
