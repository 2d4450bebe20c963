"""Restores backups of a store with authentication, from etcd to Keelson and from Keelson to etcd."""

import subprocess
import unittest

from members import ENVIRONMENT, KEELSON, Case, endpoints, etcdctl, run, until

ROOT, ALICE = "--user=root:root", "--user=alice:chängéd"
SETUP = """
user add root:root
user grant-role root root
user add alice:first
user passwd alice --interactive=false
user add service --no-password
user add deleted:password
user delete deleted
role add unused
role add app
role grant-permission app readwrite app/ --prefix
role grant-permission app read shared
role grant-permission app write z --from-key
user grant-role alice app
user grant-role service app
user grant-role service unused
put shared value
auth enable
"""
QUERIES = ["user list", "user get alice", "user get service", "user get root", "role list", "role get app",
           "role get unused"]


class AuthBackups(Case):
    def fill(self, member):
        for command in SETUP.strip().splitlines():
            subprocess.run(["etcdctl", endpoints([member]), *command.split()], input="chängéd\n".encode(), check=True,
                           stdout=subprocess.DEVNULL, env=ENVIRONMENT, timeout=60)

    def restore(self, source, target, *program):
        path = f"{self.folder}/{source.name}.db"
        etcdctl([source], ROOT, "snapshot", "save", path)
        run(*program, path, *target.identity([target]))
        target.start([target], "--bcrypt-cost=4")
        until(lambda: etcdctl([target], ROOT, "get", "shared", check=False).returncode == 0, f"{target.name} to serve")
        return target

    def restore_in_keelson(self, source):
        return self.restore(source, self.member("restored-keelson"),
                            KEELSON, "store", "snapshot", "restore", "--certificate-roles=none")

    def restore_in_etcd(self, source):
        return self.restore(source, self.member("restored-etcd", program=["etcd"]), "etcdctl", "snapshot", "restore")

    def assert_same_auth(self, source, target):
        for query in QUERIES:
            self.assertEqual(*[etcdctl([member], ROOT, *query.split()).stdout for member in (source, target)], query)
        self.assertEqual(etcdctl([target], ALICE, "get", "shared").stdout, "shared\nvalue\n")
        for key in "app/key", "zz":
            etcdctl([target], ALICE, "put", key, "value")
        for command, error in [("get shared", "user name is empty"), (f"{ALICE} put shared v", "permission denied"),
                               (f"{ALICE} get zz", "permission denied"), (f"{ALICE} user list", "permission denied"),
                               ("--user=alice:first get shared", "invalid user ID or password"),
                               ("--user=deleted:password get shared", "invalid user ID or password"),
                               ("--user=service:any get shared", "no password user")]:
            self.assertIn(error, etcdctl([target], *command.split(), check=False).stderr, command)

    def test_keelson_restores_the_backup_of_etcd(self):
        [source] = self.serving("etcd", program=["etcd", "--bcrypt-cost=4"])
        self.fill(source)
        self.assert_same_auth(source, self.restore_in_keelson(source))

    def test_etcd_restores_the_backup_of_keelson(self):
        [source] = self.serving("keelson", program=[KEELSON, "store", "serve", "--bcrypt-cost=4"])
        self.fill(source)
        self.assert_same_auth(source, self.restore_in_etcd(source))


if __name__ == "__main__":
    unittest.main()
