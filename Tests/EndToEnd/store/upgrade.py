"""Upgrades three members one by one, while writes go on.

    python3 upgrade.py OLD_KEELSON Class

For Upgrade, OLD_KEELSON is the program of a release that cannot change members. For UpgradeToAuth, it
is that of a release without users.
"""

import os
import sys
import unittest

from members import KEELSON, Case, etcdctl, store, until
from wire import Client


class Upgrade(Case):
    def test_members_change_only_once_the_last_one_is_new(self):
        cluster = self.serving("a", "b", "c", program=(OLD, "store", "serve"))
        writer = self.writer(cluster)
        newcomer = self.member("d")

        def add():
            return store(cluster[:1], "member", "add", "d", "--peer-urls", newcomer.peer, check=False)

        for member in cluster:
            if member is not cluster[0]:
                self.assertIn("not capable", add().stderr)
            member.kill()
            member.program = (KEELSON, "store", "serve")
            member.start(cluster)
            member.await_health()
            writer.goes_on()
        until(lambda: add().returncode == 0, "the addition")
        newcomer.start(cluster + [newcomer], "--initial-cluster-state", "existing")
        newcomer.await_health()
        self.assert_nothing_lost(writer, cluster + [newcomer])


class UpgradeToAuth(Case):
    def test_auth_is_refused_until_the_last_member_is_new(self):
        cluster = self.serving("a", "b", "c", program=(OLD, "store", "serve"))
        writer = self.writer(cluster)
        for count, member in enumerate(cluster, 1):
            member.kill()
            member.program = (KEELSON, "store", "serve", "--bcrypt-cost=4")
            member.start(cluster)
            member.await_health()
            writer.goes_on()
            if old := cluster[count:]:
                # The leader decides, and may be old or new.
                for leader in old[0], member:
                    until(lambda: store(cluster, "move-leader", leader.name, check=False).returncode == 0, "a new leader")
                    self.assert_auth_is_refused(cluster[:count])
                    self.assert_lock_and_election_work(member, old[0])
                writer.goes_on()
                self.assertEqual([each.process.poll() for each in old], [None] * len(old))
        until(lambda: etcdctl(cluster, "user", "add", "root:root", check=False).returncode == 0, "the first user")
        self.assert_nothing_lost(writer, cluster)
        for command in ["user grant-role root root", "role add reader", "role grant-permission reader read w/ --prefix",
                        "user add alice:secret", "user grant-role alice reader", "auth enable"]:
            etcdctl(cluster, *command.split())
        self.assert_auth_is_enforced(cluster, writer.acknowledged)
        for member in cluster:
            member.kill()
        for member in cluster:
            member.start(cluster)
        self.assert_auth_is_enforced(cluster, writer.acknowledged)

    def assert_auth_is_refused(self, members):
        for member in members:
            for command in "user add root:root", "role add reader", "auth enable":
                self.assertIn("etcdserver: not capable", etcdctl([member], *command.split(), check=False).stderr, command)

    def assert_lock_and_election_work(self, new, old):
        client = Client(new)
        first, second = [client.call("LeaseGrant", {"TTL": 600}).ID for _ in range(2)]

        def contenders():
            return len(etcdctl([old], "get", "lock/", "--prefix", "--keys-only").stdout.split())

        key = client.call("Lock", {"name": b"lock", "lease": first}).key
        waiting = client.stream("Lock", {"name": b"lock", "lease": second})
        until(lambda: contenders() == 2, "the second contender")
        self.assertFalse(waiting.done())
        etcdctl([old], "del", key.decode())
        client.call("Unlock", {"key": next(waiting).key})
        self.assertEqual(contenders(), 0)

        leader = client.call("Campaign", {"name": b"election", "lease": first, "value": b"one"}).leader
        client.call("Proclaim", {"leader": leader, "value": b"two"})
        self.assertEqual(client.call("Leader", {"name": b"election"}).kv.value, b"two")
        self.assertEqual(etcdctl([old], "get", leader.key.decode(), "--print-value-only").stdout, "two\n")
        client.call("Resign", {"leader": leader})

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
