"""Device plugins, CDI, and block devices as local volumes."""

import json
import os
import signal
import tempfile
from pathlib import Path

import lab
import plugins

RESOURCE = "keelson.test/card"
# Containers cannot open this device unless it is given to them.
DEVICE = "/dev/loop-control"
SCRIPT = "trap exit TERM; echo $CARDS; [ -c /dev/card ] && (exec 3<>/dev/card) && echo opened; echo done; sleep 3600 & wait"


def pod(name, count=1, script=SCRIPT, **spec):
    return lab.pod(name, script, main={"resources": {"limits": {RESOURCE: str(count)}}}, **spec)


class Devices(lab.Case):
    flags = ()

    def setUp(self):
        self.response = lambda ids: {1: plugins.entries({"CARDS": ",".join(ids)}), 3: {1: "/dev/card", 2: DEVICE, 3: "rw"}}
        self.plugin = plugins.DevicePlugin(plugins.kubelet_directory(self.cluster, "n1"), RESOURCE, {"a": True, "b": True},
                                           lambda ids: self.response(ids))
        self.plugin.register()
        self.addCleanup(self.plugin.stop)
        self.wait_amounts("2", "2")

    def tearDown(self):
        for each in self.get("")["items"]:
            self.delete(each["metadata"]["name"])
            self.wait_gone(each["metadata"]["name"])

    def wait_amounts(self, *expected):
        def amounts():
            return tuple(self.get("n1", "nodes")["status"][field].get(RESOURCE) for field in ("capacity", "allocatable"))
        lab.until(lambda: amounts() == expected, lambda: f"{expected} instead of {amounts()}")

    def start(self, manifest):
        self.create(manifest)
        return self.output(manifest["metadata"]["name"])

    def output(self, name):
        return self.wait_log(name, "done\n").splitlines()[:-1]

    def wait_message(self, name, text):
        self.wait(name, lambda found: text in lab.status(found).get("state", {}).get("waiting", {}).get("message", ""))

    def test_a_device_has_one_pod_across_restarts_of_the_agent(self):
        self.assertEqual(self.start(pod("first")), ["b", "opened"])
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        self.wait_amounts("0", "0")
        self.create(pod("second", nodeName="n1"))
        self.wait_message("second", "is not registered")
        self.plugin.register()
        self.assertEqual(self.output("second"), ["a", "opened"])
        self.create(pod("third", nodeName="n1"))
        self.wait_message("third", "requested 1, available 0")
        self.delete("first")
        self.assertEqual(self.output("third"), ["b", "opened"])
        self.assertEqual(self.plugin.allocations, [["b"], ["a"], ["b"]])

    def test_another_container_cannot_open_the_device(self):
        number = os.stat(DEVICE).st_rdev
        script = f"mknod /dev/card c {os.major(number)} {os.minor(number)}; {SCRIPT}"
        self.assertNotIn("opened", self.start(lab.pod("other", script)))

    def test_an_unhealthy_device_is_not_allocated(self):
        self.plugin.devices["b"] = False
        self.wait_amounts("2", "1")
        self.assertEqual(self.start(pod("only")), ["a", "opened"])
        self.plugin.stop()
        self.wait_amounts("2", "0")

    def test_a_container_reuses_the_devices_of_an_init_container_and_keeps_them_at_a_restart(self):
        first = lab.container("first", "true", resources={"limits": {RESOURCE: "2"}})
        self.create(pod("restarting", script="exit 1", initContainers=[first]))
        self.wait("restarting", lambda found: lab.status(found).get("restartCount", 0) >= 1)
        self.assertEqual(self.plugin.allocations, [["b", "a"], ["a"]])
        self.assertEqual(self.plugin.starts[:3], [["b", "a"], ["a"], ["a"]])

    def test_cdi_files_are_applied(self):
        directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (directory / "library").write_text("mounted\n")
        self.response = lambda ids: {5: [{1: f"keelson.test/card={each}"} for each in ids]}
        self.create(pod("cdi", script=f"cat /lib/card; id -G; {SCRIPT}"))
        self.wait_message("cdi", "the CDI device keelson.test/card=b is not defined")
        Path("/var/run/cdi").mkdir(exist_ok=True)
        Path("/var/run/cdi/card.yaml").write_text(json.dumps({
            "cdiVersion": "0.7.0", "kind": "keelson.test/card",
            "containerEdits": {
                "additionalGids": [44], "mounts": [{"hostPath": f"{directory}/library", "containerPath": "/lib/card", "options": ["bind", "ro"]}],
                "hooks": [{"hookName": "createContainer", "path": "/bin/sh", "args": ["sh", "-c", f"echo ran >> {directory}/hook"]}]},
            "devices": [{"name": "b", "containerEdits": {"env": ["CARDS=cdi"], "deviceNodes": [{"path": "/dev/card", "hostPath": DEVICE}]}}]}))
        mounted, groups, *rest = self.output("cdi")
        self.assertEqual((mounted, "44" in groups.split(), rest), ("mounted", True, ["cdi", "opened"]))
        self.assertEqual((directory / "hook").read_text(), "ran\n")


class LocalVolumes(lab.Case):
    def device(self, contents=b""):
        image = Path(tempfile.mkdtemp(dir=lab.SCRATCH), "image")
        image.write_bytes(contents.ljust(16 << 20, b"\0"))
        device = lab.run("losetup", "--find", "--show", str(image)).stdout.strip()
        self.addCleanup(lab.run, "losetup", "--detach", device)
        return device

    def volume(self, name, path, **spec):
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "", "volumeMode": spec.get("volumeMode")}
        affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}
        self.create(
            {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
                **common, "capacity": {"storage": "1Mi"}, "local": {"path": path}, "nodeAffinity": affinity, **spec}},
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": {
                **common, "volumeName": name, "resources": {"requests": {"storage": "1Mi"}}}})
        self.addCleanup(self.delete, name, "persistentvolumes")

    def user(self, name, script, use=None, **spec):
        return lab.pod(name, script, restartPolicy="Never", main=use or {"volumeMounts": [{"name": "v", "mountPath": "/v"}]},
                       volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": name}}], **spec)

    def run_with(self, name, script, use=None, **spec):
        self.create(self.user(name, script, use, **spec))
        self.wait(name, lab.phase("Succeeded", "Failed"))
        output = self.logs(name)
        self.delete(name)
        self.wait_gone(name)
        return output

    def test_an_empty_device_is_formatted_once(self):
        self.volume("formatted", self.device(), mountOptions=["noatime"])
        self.assertRegex(self.run_with("formatted", "echo kept > /v/file; grep ' /v ' /proc/mounts"), "ext4 .*noatime")
        self.assertEqual(self.run_with("formatted", "cat /v/file"), "kept\n")

    def test_a_device_with_a_partition_table_is_not_formatted(self):
        table = bytes(446) + bytes([0, 0, 2, 0, 0x83, 0, 3, 0, 1, 0, 0, 0, 9, 0, 0, 0]) + bytes(48) + b"\x55\xaa"
        device = self.device(table)
        self.volume("partitioned", device)
        self.create(self.user("partitioned", "true"))
        lab.until(lambda: "but is not empty" in self.describe("partitioned"), lambda: self.describe("partitioned"))
        self.assertEqual(Path(device).read_bytes()[:512], table)

    def test_a_block_volume_is_not_formatted(self):
        self.volume("raw", self.device(b"raw data"), volumeMode="Block")
        use = {"volumeDevices": [{"name": "v", "devicePath": "/dev/data"}]}
        self.assertEqual(self.run_with("raw", "head -c 8 /dev/data", use), "raw data")

    def test_mount_options_apply_to_a_directory(self):
        self.volume("guarded", tempfile.mkdtemp(dir=lab.SCRATCH), mountOptions=["noexec"])
        self.assertIn("Permission denied", self.run_with("guarded", "cp /bin/busybox /v/true; /v/true"))

    def test_files_keep_their_owners_in_a_user_namespace(self):
        self.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "mapped"},
                     "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
        context = {"runAsUser": 7, "fsGroup": 8}
        self.assertEqual(self.run_with("mapped", "touch /v/file; stat -c %u:%g /v/file", hostUsers=False, securityContext=context), "7:8\n")
        self.assertEqual(self.run_with("mapped", "stat -c %u:%g /v/file"), "7:8\n")
