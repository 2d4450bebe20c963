"""A store of three members for the tests of etcd's client libraries and applications."""

import sys
import unittest
from pathlib import Path

import isolation

sys.path.append(str(Path(__file__).resolve().parents[1] / "store"))
from members import KEELSON, Case, Member, ask, etcdctl, free_url, until

__all__ = ["PASSWORD", "USER", "ThreeMembers", "etcdctl", "free_url", "main", "until"]

USER, PASSWORD = "application", "secret"


class ThreeMembers(Case):
    def setUp(self) -> None:
        super().setUp()
        self.members: list[Member] = self.serving("a", "b", "c", program=[KEELSON, "store", "serve", "--bcrypt-cost=4"])
        self.root_flags: list[str] = []

    def enable_auth(self, prefix: str) -> None:
        """Enables authentication. USER can read and write only the keys that have this prefix."""
        for command in ["user add root:root", "user grant-role root root", f"user add {USER}:{PASSWORD}",
                        "role add limited", f"role grant-permission limited readwrite {prefix} --prefix",
                        f"user grant-role {USER} limited"]:
            # Members report their versions to the leader shortly after they start.
            until(lambda command=command: self.is_accepted(*command.split()), command)
        etcdctl(self.members, "auth", "enable")
        self.root_flags = ["--user=root:root"]
        for member in self.members:
            self.assertIn("user name is empty", etcdctl([member], "get", prefix, check=False).stderr)

    def is_accepted(self, *arguments: str) -> bool:
        done = etcdctl(self.members, *arguments, check=False)
        self.assertTrue(done.returncode == 0 or "not capable" in done.stderr, done.stderr)
        return done.returncode == 0

    def get(self, key: str) -> dict:
        return ask(self.members, *self.root_flags, "get", key)["kvs"][0]

    def kill_leader(self) -> None:
        statuses = [ask([member], *self.root_flags, "endpoint", "status")[0]["Status"] for member in self.members]
        [leader] = [member for member, status in zip(self.members, statuses, strict=True)
                    if status["leader"] == status["header"]["member_id"]]
        leader.kill()
        self.members.remove(leader)


def main() -> int:
    """Runs the script's tests in new namespaces. Install what they need before this call."""
    return isolation.run(lambda: int(not unittest.main(exit=False).result.wasSuccessful()))
