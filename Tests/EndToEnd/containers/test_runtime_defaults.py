"""Image volumes, the default seccomp profile and probes behave as under containerd and the kubelet."""

import errno
import hashlib
import json
import shutil
from pathlib import Path

import lab
from supplies import need
from test_confinement import archive

# Prints the errno of each call. The denied calls have invalid arguments, so they have no effect.
CALLS = r"""
#include <errno.h>
#include <linux/sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
void show(long result) { printf("%d ", result < 0 ? errno : 0); }
int main(void) {
  show(socket(AF_INET, SOCK_STREAM, 0));
  show(socket(AF_NETLINK, SOCK_RAW, 0));
  show(syscall(SYS_clone3, 0L, 0L));
  show(syscall(SYS_clone, (long)(CLONE_NEWUSER | CLONE_FS), 0L, 0L, 0L, 0L));
  show(syscall(SYS_keyctl, -1L));
  show(socket(AF_VSOCK, -1, 0));
  show(socket(AF_ALG, -1, 0));
}
"""


class Defaults(lab.Case):
    def output(self, name, script, **fields):
        self.create(lab.pod(name, f"exec 2>&1; {script}", restartPolicy="Never", **fields))
        self.wait(name, lab.phase("Succeeded", "Failed"))
        return self.logs(name)

    def load(self, name, files, volumes):
        layer = archive({"bin/sh": Path(shutil.which("busybox")).read_bytes(), **files})
        config = {"os": "linux", "config": {"Volumes": {path: {} for path in volumes}},
                  "architecture": self.get("n1", "nodes")["status"]["nodeInfo"]["architecture"],
                  "rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
        manifest = [{"Config": "config", "RepoTags": [f"{name}:latest"], "Layers": ["layer"]}]
        path = Path(lab.SCRATCH, f"{name}.tar")
        path.write_bytes(archive({"layer": layer, "config": json.dumps(config).encode(),
                                  "manifest.json": json.dumps(manifest).encode()}))
        self.cluster.keelson("image", "load", str(path))

    def test_an_image_volume_is_a_directory_of_the_node_with_the_images_files(self):
        files = {"seed/a/file": b"seeded\n", "seed/link": "/etc/passwd", "real/file": b"hidden",
                 "deep/alias": "/real", "top": "/"}
        self.load("volumes", files, ["/data", "/seed", "/deep/alias", "/top", "/bin/sh"])
        script = """touch /data/new /seed/a/new; cat /seed/a/file; readlink /seed/link; ls /real
            stat -c '%u %a' /data /seed/a/file; grep -cE ' /(data|seed) ' /proc/mounts"""
        for name, host_users in ("shared", True), ("mapped", False):
            output = self.output(name, script, image="volumes", hostUsers=host_users,
                                 volumes=[{"name": "v"}],
                                 main={"volumeMounts": [{"name": "v", "mountPath": "/real"}]})
            self.assertEqual(output, "seeded\n/etc/passwd\n0 755\n0 755\n2\n", self.describe(name))

    def test_runtime_default_allows_namespaces_only_with_sys_admin(self):
        def unshare(name, profile, **context):
            return self.output(name, "unshare -Ur id -u", main={
                "securityContext": {"seccompProfile": profile, **context}})

        default = {"type": "RuntimeDefault"}
        user = {"runAsUser": 1000, "capabilities": {"drop": ["ALL"]}}
        self.assertEqual(unshare("unconfined", {"type": "Unconfined"}, **user), "0\n")
        self.assertIn("Operation not permitted", unshare("user", default, **user))
        self.assertIn("Operation not permitted", unshare("root", default))
        self.assertEqual(unshare("admin", default, capabilities={"add": ["SYS_ADMIN"]}), "0\n")
        builds = {"type": "Localhost", "localhostProfile": "keelson.dev/builds"}
        self.assertEqual(unshare("no-build", builds, **user), "")
        self.assertIn("hostUsers: false", json.dumps(self.get("no-build")["status"]))

    def test_runtime_default_filters_clone_keyrings_and_address_families(self):
        program = Path(lab.SCRATCH, "calls")
        lab.run(need("clang", "clang"), "-static", "-xc", "-o", str(program), "-", input=CALLS)
        self.load("calls", {"calls": program.read_bytes()}, [])
        output = self.output("calls", "/calls", image="calls",
                             securityContext={"seccompProfile": {"type": "RuntimeDefault"}})
        self.assertEqual(list(map(int, output.split())), [0, 0, errno.ENOSYS] + [errno.EPERM] * 4)

    def test_only_the_readiness_probe_runs_during_termination(self):
        def probe(script):
            return {"exec": {"command": ["sh", "-c", script]}, "periodSeconds": 1,
                    "timeoutSeconds": 10, "failureThreshold": 1}

        self.create(lab.pod(
            "draining", "trap 'touch /a; sleep 3; touch /r; sleep 999' TERM; sleep 999 & wait",
            main={"livenessProbe": probe("! test -e /a"), "readinessProbe": probe("! test -e /r")},
            terminationGracePeriodSeconds=600))
        self.wait("draining")
        self.delete("draining")
        self.addCleanup(self.delete, "draining", gracePeriodSeconds=1)
        self.wait("draining", lambda pod: not lab.status(pod)["ready"])
        lab.until(lambda: "Readiness probe failed" in str(self.events("draining")), "the event")
        self.assertNotIn("Liveness", str(self.events("draining")))

    def test_an_oversized_expansion_fails_only_its_container(self):
        env = [{"name": f"A{n}", "value": (f"$(A{n - 1})" if n else "x") * 10} for n in range(6)]
        self.create(lab.pod("large", containers=[lab.container(env=env), lab.container("other")]))
        pod = self.wait("large", lab.waiting("CreateContainerConfigError"))
        self.assertIn("env[5]", lab.status(pod)["state"]["waiting"]["message"])
        self.wait("large", lambda pod: lab.status(pod, "other")["ready"])
