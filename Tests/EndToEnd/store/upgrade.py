"""Upgrades three members one by one, while writes go on.

    python3 upgrade.py OLD_KEELSON

OLD_KEELSON is the program of a release that cannot change members.
"""

import os
import sys
import unittest

from members import KEELSON, Case, store, until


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


if __name__ == "__main__":
    OLD = os.path.abspath(sys.argv.pop(1))
    unittest.main()
