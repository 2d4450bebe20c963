"""The seeded requests of differential_auth.py."""

from differential import KEYS, LEASES, Requests
from json_side import Message

USERS = ["root", "alice", "bob", "Zoë", "alice", "bob", "Zoë"]
ROLES = ["root", *["reader", "writer", "Rôle"] * 4]
PASSWORDS = ["one", "two", "pässword:3"]
# Adjacent, nested, open-ended and single-key ranges over KEYS.
RANGES = [(b"a", b"b"), (b"b", b"c"), (b"a/", b"a0"), (b"a0", b"b\0"), (b"a", b"a/2"), (b"c", b"\0"), (b"\0", b"\0"),
          (b"\0", b"a"), (b"a", b""), (b"b", b""), (b"a/1", b"")]


class AuthRequests(Requests):
    def user(self) -> str:
        return self.dice.choice(["", "nobody"]) if self.rarely(20) else self.dice.choice(USERS)

    def role(self) -> str:
        return self.dice.choice(["", "nothing"]) if self.rarely(20) else self.dice.choice(ROLES)

    def keys(self) -> Message:
        """Returns no inverted range: it has no keys, and etcd's permission check of it is arbitrary."""
        keys = super().keys()
        return keys if keys["range_end"] in (b"", b"\0") or keys["key"] < keys["range_end"] else {**keys, "range_end": b""}

    def permission_range(self) -> Message:
        key, end = (self.key(), self.dice.choice(KEYS)) if self.rarely(8) else self.dice.choice(RANGES)
        return {"key": key, "range_end": end}

    def new_user(self) -> Message:
        name = self.user()
        # Without a password for root, nobody could manage the store.
        if name != "root" and self.rarely(5):
            return {"name": name, "options": {"no_password": True}}
        return {"name": name, "password": self.dice.choice([*PASSWORDS, ""])}

    def grant(self) -> Message:
        permission = {"permType": self.dice.choice([0, 1, 2, 2]), **self.permission_range()}
        return {"name": self.role()} if self.rarely(30) else {"name": self.role(), "perm": permission}

    def management(self) -> tuple[str, Message]:
        user, role = self.user(), self.role()
        weighted = [
            (8, "UserAdd", self.new_user()), (1.5, "UserDelete", {"name": user}), (4, "UserGet", {"name": user}),
            (2, "UserChangePassword", {"name": user, "password": self.dice.choice(PASSWORDS)}), (1, "UserList", {}),
            (12, "UserGrantRole", {"user": user, "role": role}), (5, "UserRevokeRole", {"name": user, "role": role}),
            (6, "RoleAdd", {"name": role}), (1.5, "RoleDelete", {"role": role}), (5, "RoleGet", {"role": role}),
            (1, "RoleList", {}), (16, "RoleGrantPermission", self.grant()),
            (12, "RoleRevokePermission", {"role": role, **self.permission_range()}),
            (2, "AuthStatus", {}), (1, "AuthEnable", {}), (1, "AuthDisable", {}),
        ]
        return self.dice.choices(weighted, [row[0] for row in weighted])[0][1:]

    def data(self) -> tuple[str, Message]:
        lease = {"ID": self.dice.choice(LEASES)}
        weighted = [
            (24, "Put", self.put()), (20, "Range", self.range()), (16, "Txn", self.txn()),
            (6, "DeleteRange", self.delete()), (5, "Watch", self.keys()),
            (5, "LeaseGrant", {**lease, "TTL": 600}), (2, "LeaseRevoke", lease), (4, "LeaseKeepAlive", lease),
            (4, "LeaseTimeToLive", {**lease, "keys": self.rarely(2)}), (2, "LeaseLeases", {}),
            (4, "Lock", {"name": b"b", "lease": lease["ID"]}), (1, "Leader", {"name": b"b"}),
            (1, "Compact", {"revision": self.some_revision()}), (1, "Status", {}), (1, "MemberList", {}),
            (1, "Alarm", {"action": self.dice.choice([0, 2]), "memberID": 7, "alarm": 1}), (0.5, "Hash", {}),
            (0.3, "Defragment", {}), (0.5, "MemberRemove", {"ID": 5}), (0.5, "MoveLeader", {"targetID": 5}),
        ]
        return self.dice.choices(weighted, [row[0] for row in weighted])[0][1:]
