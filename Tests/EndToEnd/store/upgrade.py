"""Upgrades three members.

    python3 upgrade.py OLD_KEELSON Class

For Live, OLD_KEELSON is the program of the last release. For Stopped, it is that of an older one.
"""

import os
import sys
import unittest

from members import KEELSON, Case, etcdctl, store, until


class Live(Case):
    def test_no_write_is_lost_whichever_version_leads(self):
        cluster = self.serving("a", "b", "c", program=(OLD, "store", "serve"))
        writer = self.writer(cluster)
        for count, member in enumerate(cluster, 1):
            member.kill()
            member.program = (KEELSON, "store", "serve")
            member.start(cluster)
            member.await_health()
            for leader in cluster[count - 1:count + 1]:
                until(lambda leader=leader: store(cluster, "move-leader", leader.name, check=False).returncode == 0, "a new leader")
                writer.goes_on()
        self.assert_nothing_lost(writer, cluster)


class Stopped(Case):
    def test_the_data_opens_and_takes_a_member_and_users(self):
        cluster = self.serving("a", "b", "c", program=(OLD, "store", "serve"))
        writer = self.writer(cluster)
        writer.goes_on()
        for member in cluster:
            member.kill()
        for member in cluster:
            member.program = (KEELSON, "store", "serve", "--bcrypt-cost=4")
            member.start(cluster)
        for member in cluster:
            member.await_health()
        writer.goes_on()
        newcomer = self.member("d")
        until(lambda: store(cluster, "member", "add", "d", "--peer-urls", newcomer.peer, check=False).returncode == 0, "the addition")
        cluster = [*cluster, newcomer]
        newcomer.start(cluster, "--initial-cluster-state", "existing")
        newcomer.await_health()
        until(lambda: etcdctl(cluster, "user", "add", "root:root", check=False).returncode == 0, "the first user")
        self.assert_nothing_lost(writer, cluster)
        for command in ["user grant-role root root", "role add reader", "role grant-permission reader read w/ --prefix",
                        "user add alice:secret", "user grant-role alice reader", "auth enable"]:
            etcdctl(cluster, *command.split())
        self.assert_auth_is_enforced(cluster, writer.acknowledged)

    def assert_auth_is_enforced(self, cluster, keys):
        for member in cluster:
            def read():
                return etcdctl([member], "--user=alice:secret", "get", "w/", "--prefix", "--keys-only", check=False)
            self.assertEqual(set(keys) - set(until(lambda: read().stdout.split(), "alice to read")), set())
            self.assertIn("user name is empty", etcdctl([member], "get", "w/1", check=False).stderr)
            denied = etcdctl([member], "--user=alice:secret", "put", "w/1", "v", check=False)
            self.assertIn("permission denied", denied.stderr)


if __name__ == "__main__":
    OLD = os.path.abspath(sys.argv.pop(1))
    unittest.main()
