"""Volumes that nodes make for claims, on real containers and loop devices."""

import os
import shutil
import signal
import tempfile
import time
import unittest.mock
from pathlib import Path

import lab
from supplies import need

MIB = 1 << 20
CLAIMS = "persistentvolumeclaims"


def setUpModule():
    need("mke2fs", "e2fsprogs")
    need("losetup", "mount")


def wish(size):
    return {"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}}


def claim(name, size="32Mi"):
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            **wish(size)}


def pod(name, script, source=None):
    """Returns a pod that is not root and works in its volume, by default the claim of its name."""
    source = source or {"persistentVolumeClaim": {"claimName": name}}
    return lab.pod(
        name, f"trap exit TERM; cd /v; {script}; echo done; sleep 3600 & wait",
        main={"volumeMounts": [{"name": "v", "mountPath": "/v"}]},
        volumes=[{"name": "v", **source}], securityContext={"runAsUser": 7, "runAsGroup": 7})


def holders(folder):
    """Returns the mounts and the loop devices of all that lies in a folder."""
    lines = Path("/proc/self/mountinfo").read_text() + lab.run("losetup", "--list").stdout
    return [line for line in lines.splitlines() if str(folder) in line]


class Case(lab.Case):
    def start(self, name, script, source=None):
        """Starts a pod, and returns the lines that its script prints."""
        self.create(pod(name, script, source))
        return self.output(name)

    def output(self, name):
        return self.wait_log(name, "done\n").splitlines()[:-1]

    def stop(self, name):
        self.delete(name)
        self.wait_gone(name)

    def volume(self, name):
        return self.get(self.get(name, CLAIMS)["spec"]["volumeName"], "persistentvolumes")

    def folder(self, name):
        return Path(self.volume(name)["spec"]["local"]["path"]).parents[1]

    def wait_removed(self, folder):
        lab.until(lambda: not self.get(folder.name, "persistentvolumes"), f"the end of {folder}")
        self.assertFalse(folder.exists())
        lab.until(lambda: not holders(folder.name), lambda: f"the end of {holders(folder.name)}")

    def wait_event(self, name, text):
        lab.until(lambda: any(text in event["message"] for event in self.events(name)),
                  lambda: f"{text!r} among {self.events(name)}")

    def wait_capacity(self, name, size):
        lab.until(lambda: self.get(name, CLAIMS)["status"]["capacity"] == {"storage": size},
                  lambda: f"{size} after {self.events(name)}")


class Claims(Case):
    @lab.slow(25)
    def test_a_claim_is_full_at_its_size_outlives_its_pod_and_grows(self):
        self.create(claim("data", "1Gi"))
        # Reserved blocks count as written ones do.
        *listing, refusal, taken = self.start("data", """ls -A; echo precious >note
            fallocate -l 950M most; cat /dev/zero 2>&1 >rest; du -sm . | cut -f1; rm rest""")
        self.assertEqual(listing, [])
        self.assertIn("No space left on device", refusal)
        self.assertIn(int(taken), range(951, 1025))
        folder = self.folder("data")
        self.assertGreaterEqual((folder / "image").stat().st_blocks * 512, 1024 * MIB)

        self.patch("data", wish("2Gi"), CLAIMS)
        lab.until(lambda: any(event["reason"].startswith("FileSystemResize")
                              for event in self.events("data")), "growth, or the wish for a restart")
        self.stop("data")
        self.wait_capacity("data", "2Gi")
        self.assertEqual(self.start("data", "fallocate -l 900M more && cat note"), ["precious"])

        self.delete("data", CLAIMS)
        self.assertEqual(self.kubectl("exec", "data", "--", "cat", "/v/note").stdout, "precious\n")
        self.stop("data")
        self.wait_removed(folder)

    def test_a_retained_volume_serves_another_claim(self):
        self.create(claim("old"))
        self.start("old", "echo precious >note")
        folder = self.folder("old")

        def change(**spec):
            self.patch(folder.name, {"spec": spec}, "persistentvolumes")

        change(persistentVolumeReclaimPolicy="Retain")
        self.delete("old", CLAIMS)
        self.stop("old")
        lab.until(lambda: self.get(folder.name, "persistentvolumes")["status"]["phase"] == "Released",
                  "the volume's release")
        change(claimRef={"name": "new", "uid": None}, persistentVolumeReclaimPolicy="Delete")
        self.create(claim("new"))
        self.assertEqual(self.start("new", "cat note"), ["precious"])

    def test_an_ephemeral_volume_goes_with_its_pod(self):
        source = {"ephemeral": {"volumeClaimTemplate": wish("1Mi")}}
        self.assertEqual(self.start("brief", "touch file; ls", source), ["file"])
        folder = self.folder("brief-v")
        self.delete("brief", propagationPolicy="Foreground")
        self.wait_removed(folder)
        self.wait_gone("brief")

    def test_a_namespace_goes_with_its_claims(self):
        class Doomed(Case):
            cluster, namespace = self.cluster, "doomed-claims"

        doomed, names = Doomed(), ["a", "b", "c"]
        self.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": doomed.namespace}})
        lab.until(lambda: doomed.get("default", "serviceaccounts"), "the service account")
        doomed.create(claim("unused"), *map(claim, names), *(pod(name, "date >f") for name in names))
        for name in names:
            doomed.output(name)
        folders = [doomed.folder(name) for name in names]
        start = time.monotonic()
        self.delete(doomed.namespace, "namespaces")
        lab.until(lambda: not self.get(doomed.namespace, "namespaces"), "the namespace's end")
        seconds = time.monotonic() - start
        for folder in folders:
            self.wait_removed(folder)
        lab.measured("namespace-deletion", seconds)


@lab.slow(15)
class Misfortunes(Case):
    """The agent finds stand-ins before the real programs, in a folder that begins empty."""

    flags = ()

    @classmethod
    def setUpClass(cls):
        cls.programs = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        with unittest.mock.patch.dict(os.environ, PATH=f"{cls.programs}:{os.environ['PATH']}"):
            super().setUpClass()

    def stand_in(self, program, script):
        path = self.programs / program
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
        self.addCleanup(path.unlink, missing_ok=True)
        return path

    def kill_agent_after(self, program, action):
        """Kills the agent when the program has done its work, before the agent hears of it."""
        path = self.stand_in(program, f'{shutil.which(program)} "$@" || exit; rm $0; exec sleep 60')
        action()
        lab.until(lambda: not path.exists(), f"a run of {program}")
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)

    def test_a_copy_that_would_fill_the_disk_waits_for_room(self):
        volumes = Path(self.cluster.folder, "nodes/n1/volumes")
        volumes.mkdir(exist_ok=True)
        lab.run("mount", "-t", "tmpfs", "-o", "size=132m", "tmpfs", str(volumes))
        self.addCleanup(lab.run, "umount", "--lazy", str(volumes))
        self.stand_in("resize2fs", f'[ -f "$1" ] && exec {shutil.which("resize2fs")} "$1"')
        self.create(claim("tight", "64Mi"))
        self.start("tight", f"yes | head -c {40 * MIB} >most; sync most")
        self.stop("tight")
        self.patch("tight", wish("96Mi"), CLAIMS)
        self.wait_event("tight", "not enough disk space to copy")
        lab.run("mount", "-o", "remount,size=256m", str(volumes))
        self.wait_capacity("tight", "96Mi")
        folder = self.folder("tight")
        self.assertEqual((folder / "files/data/most").stat().st_size, 40 * MIB)
        self.delete("tight", CLAIMS)
        self.wait_removed(folder)

    def test_a_killed_agent_loses_and_leaks_nothing(self):
        for name in ["mke2fs", "mount"]:
            self.kill_agent_after(
                name, lambda: self.create(claim(name), pod(name, "echo precious >note")))
            self.output(name)
            self.stop(name)
            self.kill_agent_after("resize2fs", lambda: self.patch(name, wish("99Mi"), CLAIMS))
            self.wait_capacity(name, "99Mi")
            self.assertEqual(self.start(name, "fallocate -l 64M f && cat note"), ["precious"])
            folder = self.folder(name)
            self.assertEqual(sorted(os.listdir(folder)), ["files", "image", "size"])
            self.assertEqual(list(folder.parent.glob(".pvc-*")), [])
            self.stop(name)
            self.delete(name, CLAIMS)
            self.wait_removed(folder)

    def test_data_is_back_after_the_cluster_was_down_and_a_loss_is_told(self):
        self.create(claim("kept"), claim("lost"))
        self.start("kept", "echo life >>note; wc -l note")
        self.start("lost", "true")
        lost = self.folder("lost")
        self.cluster.down()
        lab.until(lambda: not holders(lost.parent), lambda: f"the end of {holders(lost.parent)}")
        shutil.rmtree(lost)
        self.cluster.up()
        self.wait_log("kept", "2 note")
        self.wait_event("lost", "is missing: restore that directory")
        self.assertFalse(lost.exists())

    def test_a_node_that_cannot_mount_gives_a_folder_and_says_so(self):
        self.stand_in("mount", "echo no loop device >&2; exit 32")
        self.create(claim("plain"))
        self.assertEqual(self.start("plain", "touch file; ls"), ["file"])
        self.wait_event("plain", "whose size is not enforced: mount failed: no loop device")
        self.assertIn("keelson.dev/size-not-enforced", self.volume("plain")["metadata"]["annotations"])
