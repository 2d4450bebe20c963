"""Does to real members what the manual's pages `members` and `backups` tell.

    python3 operations.py [Class[.test] ...]
"""

import json
import os
import subprocess
import unittest

from members import (ENVIRONMENT, KEELSON, Case, ask, etcdctl, free_url, run, store, until)

EXISTING = ("--initial-cluster-state", "existing")


def id_of(member, cluster):
    found = [entry for entry in ask(cluster, "member", "list")["members"] if entry["peerURLs"] == [member.peer]]
    return f"{found[0]['ID']:x}"


class Members(Case):
    def test_a_lost_disk_is_replaced_by_one_command(self):
        cluster = self.serving("a", "b", "c")
        a, b, c = cluster
        writer = self.writer(cluster)
        c.lose_disk()
        c.start(cluster)
        self.assertEqual(c.process.wait(30), 1)
        self.assertIn("member replace c", c.log())
        store([a, b], "member", "replace", "c")
        c.start(cluster)
        c.await_health()
        # Only a voter can take the lead.
        until(lambda: store(cluster, "move-leader", "c", check=False).returncode == 0, "c to lead")
        a.kill()
        self.assert_nothing_lost(writer, [b, c])

    def test_a_member_gets_a_new_address(self):
        cluster = self.serving("a", "b", "c")
        a, b, c = cluster
        writer = self.writer(cluster)
        identifier, c.peer = id_of(c, cluster), free_url()
        etcdctl([a], "member", "update", identifier, "--peer-urls", c.peer)
        for member in (c, b):
            member.kill()
            member.start(cluster)
            member.await_health()
        a.kill()
        self.assert_nothing_lost(writer, [b, c])

    def test_three_grow_to_five_and_back(self):
        cluster = self.serving("a", "b", "c")
        writer = self.writer(cluster)
        d, e = self.member("d"), self.member("e")
        told = etcdctl(cluster, "member", "add", "d", "--peer-urls", d.peer).stdout
        self.assertIn('ETCD_INITIAL_CLUSTER_STATE="existing"', told)
        d.start(cluster + [d], *EXISTING)
        d.await_health()
        cluster.append(d)
        store(cluster, "member", "add", "e", "--learner", "--peer-urls", e.peer)
        refused = etcdctl(cluster, "member", "promote", id_of(e, cluster), check=False)
        self.assertIn("can only promote a learner member which is in sync", refused.stderr)
        e.start(cluster + [e], *EXISTING)
        until(lambda: store(cluster, "member", "promote", "e", check=False).returncode == 0, "the promotion")
        e.await_health()
        cluster.append(e)
        for member in cluster[:2]:
            etcdctl([e], "member", "remove", id_of(member, cluster))
            self.assertEqual(member.process.wait(30), 0)
            cluster.remove(member)
            writer.goes_on()
        self.assertEqual(sorted(entry["name"] for entry in ask(cluster, "member", "list")["members"]), ["c", "d", "e"])
        self.assert_nothing_lost(writer, cluster)

    def test_a_single_member_takes_back_an_addition_under_a_wrong_address(self):
        cluster, nowhere = self.serving("a"), free_url()
        store(cluster, "member", "add", "b", "--peer-urls", nowhere)
        etcdctl(cluster, "put", "k", "v")
        store(cluster, "member", "remove", nowhere)
        self.assertEqual(len(ask(cluster, "member", "list")["members"]), 1)

    def test_the_last_survivor_becomes_a_cluster_again(self):
        a, b, c = self.serving("a", "b", "c")
        # What a member has answered itself, and read back, is in its log.
        writer = self.writer([c])
        writer.stop()
        revision = ask([c], "get", "w/1")["header"]["revision"]
        a.lose_disk()
        b.lose_disk()
        c.kill()
        c.start([a, b, c], "--force-new-cluster")
        c.await_health()
        self.assertGreater(ask([c], "put", "k", "v")["header"]["revision"], revision + 10**9)
        self.assertIn("has been compacted", etcdctl([c], "get", "k", "--rev", str(revision), check=False).stderr)
        store([c], "member", "add", "a", "--peer-urls", a.peer)
        a.start([a, c], *EXISTING)
        a.await_health()
        # The flag was forgotten in a service file.
        c.kill()
        c.start([a, b, c], "--force-new-cluster")
        c.await_health()
        self.assert_keys(writer.acknowledged, [a, c])


class Backups(Case):
    def fill(self, members):
        """Writes history, a deletion, a large value and a lease, and compacts a part of it."""
        lease = f"{ask(members, 'lease', 'grant', '600')['ID']:x}"
        for key, value in [("a", "1"), ("b", "1"), ("a", "2"), ("gone", "1"), ("large", "x" * 100_000)]:
            etcdctl(members, "put", key, value)
        etcdctl(members, "del", "gone")
        etcdctl(members, "put", "leased", "1", "--lease", lease)
        etcdctl(members, "compact", "--physical", "4")
        return lease

    def assert_alike(self, one, other, lease):
        for revision in range(4, 9):
            found = [ask([member], "get", "", "--from-key", "--rev", str(revision))["kvs"] for member in (one, other)]
            self.assertEqual(*found)
        self.assertEqual(*[ask([member], "endpoint", "hashkv")[0]["HashKV"]["hash"] for member in (one, other)])
        self.assertIn("attached keys([leased])", etcdctl([other], "lease", "timetolive", "--keys", lease).stdout)

    def assert_same_status(self, path):
        theirs, ours = [json.loads(run(*program, "snapshot", "status", "-w", "json", path).stdout)
                        for program in (["etcdctl"], [KEELSON, "store"])]
        for field in ("hash", "revision", "totalSize"):
            self.assertEqual(ours[field], theirs[field], field)

    def test_etcd_restores_ours(self):
        [ours], path = self.serving("ours"), f"{self.folder}/backup.db"
        lease = self.fill([ours])
        etcdctl([ours], "snapshot", "save", path)
        self.assert_same_status(path)
        theirs = self.member("theirs", program=["etcd"])
        run("etcdctl", "snapshot", "restore", path, *theirs.identity([theirs]))
        refused = run(*ours.program, *theirs.identity([theirs]), "--listen-peer-urls", theirs.peer,
                      "--listen-client-urls", theirs.client, "--advertise-client-urls", theirs.client, check=False)
        self.assertIn("is one of etcd", refused.stderr)
        self.start([theirs])
        self.assert_alike(ours, theirs, lease)

    def test_we_restore_etcds_once_the_roles_are_named(self):
        [theirs], path = self.serving("theirs", program=["etcd"]), f"{self.folder}/backup.db"
        lease = self.fill([theirs])
        store([theirs], "snapshot", "save", path)
        self.assert_same_status(path)
        ours = self.member("ours")
        restore = [KEELSON, "store", "snapshot", "restore", path, *ours.identity([ours])]
        self.assertIn("--certificate-roles", run(*restore, check=False).stderr)
        self.assertFalse(os.path.exists(ours.directory))
        run(*restore, "--certificate-roles", "none", "--bump-revision", "0")
        self.start([ours])
        self.assert_alike(theirs, ours, lease)

    def test_three_members_go_back_in_place_and_repeat_no_revision(self):
        cluster, path = self.serving("a", "b", "c"), f"{self.folder}/backup.db"
        etcdctl(cluster, "put", "k", "saved")
        store(cluster, "snapshot", "save", path)
        revision = ask(cluster, "put", "k", "later")["header"]["revision"]
        restore = [KEELSON, "store", "snapshot", "restore", path, "--in-place", "--data-dir"]
        self.assertIn("in use", run(*restore, cluster[0].directory, check=False).stderr)
        for member in cluster:
            member.kill()
            run(*restore, member.directory)
        self.assertIn("already restored", run(*restore, cluster[0].directory, check=False).stderr)
        # One that has lost its directory meanwhile is restored by flags, and still fits.
        cluster[2].lose_disk()
        run(KEELSON, "store", "snapshot", "restore", path, *cluster[2].identity(cluster))
        self.start(cluster)
        self.assertEqual(etcdctl(cluster, "get", "k").stdout, "k\nsaved\n")
        self.assertGreater(ask(cluster, "put", "k", "again")["header"]["revision"], revision)

    def test_a_damaged_backup_is_refused(self):
        cluster, path = self.serving("a"), f"{self.folder}/backup.db"
        self.fill(cluster)
        store(cluster, "snapshot", "save", path)
        with open(path, "r+b") as file:
            file.seek(os.path.getsize(path) // 2)
            file.write(b"damage")
        refused = run(KEELSON, "store", "snapshot", "restore", path, "--data-dir", f"{self.folder}/new", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("does not match its SHA-256", refused.stderr)


class Starts(Case):
    def test_a_file_of_etcds_options_is_taken_and_moot_ones_warn(self):
        member = self.member("a")
        with open(f"{self.folder}/etcd.yaml", "w") as file:
            file.write(f"name: a\ndata-dir: {member.directory}\nsnapshot-count: 10000\nwal-dir:\n"
                       f"listen-peer-urls: {member.peer}\ninitial-advertise-peer-urls: {member.peer}\n"
                       f"listen-client-urls: {member.client}\nadvertise-client-urls: {member.client}\n"
                       f"initial-cluster: a={member.peer}\nclient-transport-security:\n  auto-tls: false\n")
        with open(member.log_path, "w") as log:
            member.process = subprocess.Popen(
                [*member.program, "--config-file", f"{self.folder}/etcd.yaml"], stderr=log, env=ENVIRONMENT)
        member.await_health()
        self.assertIn("--snapshot-count has no effect", member.log())

    def test_a_log_that_nobody_reads_stalls_nothing(self):
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        os.set_blocking(writer, False)
        with self.assertRaises(BlockingIOError):
            while True:
                os.write(writer, b"x")
        os.set_blocking(writer, True)
        member = self.member("a")
        member.start([member], log=writer)
        os.close(writer)
        member.await_health()
        self.assertEqual(etcdctl([member], "put", "k", "v").stdout, "OK\n")


if __name__ == "__main__":
    unittest.main()
