"""The copies of the history that the API servers keep: gaps, lost disks and limits."""

import json
import os
import shutil
import signal
from pathlib import Path

import lab
from history_lab import Case, manifest


class CopyCase(Case):
    def restart(self, change):
        """Kills the first API server, and changes its files before it starts again."""
        pid = self.cluster.pid("apiserver-1")
        os.kill(pid, signal.SIGSTOP)
        change(Path(f"{self.cluster.folder}/history/apiserver-1"))
        os.kill(pid, signal.SIGKILL)
        lab.until(lambda: self.keelson("history", check=False), "the API server")

    def miss_deletion(self, name):
        def write(_):
            self.keelson("delete", "configmap", name)
            self.missed = self.revision()
            self.cluster.keelson("store", "put", "x", "y")
            self.cluster.keelson("store", "compact", self.revision())

        self.create(manifest("ConfigMap", name, data={"a": "1"}))
        self.keelson("history", f"cm/{name}")
        self.restart(write)

    def authors(self, name):
        page = json.loads(self.keelson("history", f"cm/{name}", "-o", "json", check=False) or "{}")
        return [(each["action"], each["user"]) for each in page.get("items", [])], page.get("gaps")


class TwoServers(CopyCase):
    flags = ("--runtime", "process", "--api-servers", "2")

    def test_an_outage_and_a_lost_disk_are_filled_from_the_other_server(self):
        complete = ([("deleted", "root"), ("created", "kubernetes-admin")], [])
        self.miss_deletion("copied")
        lab.until(lambda: self.authors("copied") == complete, lambda: self.authors("copied"))
        self.restart(shutil.rmtree)
        lab.until(lambda: self.authors("copied") == complete, lambda: self.authors("copied"))
        self.keelson("undo", "cm/copied", "--yes")
        self.assertEqual(self.data("copied"), {"a": "1"})


class OneServer(CopyCase):
    flags = ("--runtime", "process", "--apiserver-flag=history-max-size=1Mi")

    def test_an_outage_is_shown_as_a_gap(self):
        self.miss_deletion("missed")
        self.assertRegex(self.keelson("history", "cm/missed"), r"created\n-- gap: .* were not recorded\n.*<unknown> +deleted")
        self.assertIn("has a gap", self.fails("get", "cm", "--at", self.missed))
        self.keelson("undo", "cm/missed", "--yes")
        self.assertEqual(self.data("missed"), {"a": "1"})

    def test_corruption_is_shown_as_a_gap(self):
        self.create(manifest("ConfigMap", "intact", data={"a": "1"}))
        self.keelson("history", "cm/intact")
        self.restart(lambda directory: [os.truncate(path, 100) for path in directory.glob("*.changes")])
        self.assertIn("a file was corrupted", self.keelson("history"))
        self.assertEqual(self.json("get", "cm/intact", "--at", "now")["data"], {"a": "1"})

    def test_the_size_limit_removes_the_oldest_changes_but_no_current_version(self):
        self.create(manifest("ConfigMap", "quiet", data={"a": "1"}), manifest("ConfigMap", "busy"))
        start = self.revision()
        for number in range(60):
            self.patch("busy", {"data": {"n": str(number), "padding": "x" * 50_000}}, "configmaps")
        self.assertIn("exceeded the size limit", self.fails("get", "cm/busy", "--at", start))
        self.assertLessEqual(sum(path.stat().st_size for path in Path(self.cluster.folder).glob("history/*/*.changes")), 1 << 20)
        self.delete("quiet", "configmaps")
        for name in "quiet", "busy":
            self.keelson("undo", f"cm/{name}", "--yes")
        self.assertEqual((self.data("quiet"), self.data("busy")["n"]), ({"a": "1"}, "58"))


class Retention(CopyCase):
    flags = ("--runtime", "process", "--apiserver-flag=history-retention=1s")

    def test_a_deleted_object_expires(self):
        self.create(manifest("ConfigMap", "brief"))
        self.delete("brief", "configmaps")
        lab.until(lambda: self.authors("brief") == ([], None), "the expiry")
        self.assertIn("have expired", self.keelson("history"))


@lab.slow(30)
class FullDisk(CopyCase):
    flags = ("--runtime", "process")

    def test_status_reports_it_and_recording_continues_without_a_gap(self):
        directory = f"{self.cluster.folder}/history"
        self.cluster.down()
        lab.run("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", directory)
        self.addCleanup(lab.run, "umount", "--lazy", directory)
        self.cluster.up()
        self.keelson("history")
        lab.run("cp", "/dev/zero", f"{directory}/filler", check=False)
        self.create(manifest("ConfigMap", "late", data={"padding": "x" * 50_000}))
        self.assertIn("no space left", self.fails("history"))
        lab.until(lambda: "history is not being recorded" in self.cluster.keelson("status", check=False).stdout, "the finding")
        os.remove(f"{directory}/filler")
        lab.until(lambda: self.authors("late") == ([("created", "kubernetes-admin")], []), lambda: self.authors("late"))
