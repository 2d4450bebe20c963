"""Sends the same seeded calls of several users to etcd and Keelson, over gRPC and JSON.

    [ETCD=PROGRAM] [SEEDS=3] [STEPS=2000] python3 differential_auth.py

newer_etcd.py adds the checks of etcd 3.6 to the older version that runs here.
"""

import base64
import collections
import json
import pathlib
import tempfile
import unittest

from auth_requests import PASSWORDS, AuthRequests
from differential import Comparison, normalized
from json_side import JSONSide
from members import run, until
from newer_etcd import DENIED, NewerEtcd

CHEAP_HASHES = ["--bcrypt-cost", "4"]
INVALID_TOKEN = "UNAUTHENTICATED: etcdserver: invalid auth token"

# The metadata has one item for each server, because each issues its own tokens.
Caller = collections.namedtuple("Caller", "name metadata")
ANONYMOUS = Caller("no token", [None, None])
UNKNOWN = Caller("an unknown token", [[("token", "unknown.1")]] * 2)


class AuthComparison(Comparison):
    def start_servers(self, our_flags=(), their_flags=()):
        ours, theirs = self.sides([*CHEAP_HASHES, *our_flags], [*CHEAP_HASHES, *their_flags])
        self.etcd = NewerEtcd(theirs, self.explained)
        self.servers, self.passwords, self.root = [ours, self.etcd], {}, ANONYMOUS

    def jwt_flags(self, ttl="10m"):
        """Returns the flags for RS256 tokens. The keys outlive a restart of the servers."""
        private_key, self.public_key = f"{self.keys_directory}/private.pem", f"{self.keys_directory}/public.pem"
        run("openssl", "genrsa", "-traditional", "-out", private_key, "2048")
        run("openssl", "rsa", "-in", private_key, "-pubout", "-out", self.public_key)
        return ["--auth-token", f"jwt,pub-key={self.public_key},priv-key={private_key},sign-method=RS256,ttl={ttl}"]

    @classmethod
    def setUpClass(cls):
        cls.keys_directory = cls.enterClassContext(tempfile.TemporaryDirectory())

    def ask_both(self, method, request, caller):
        return [server.ask(method, request, metadata)
                for server, metadata in zip(self.servers, caller.metadata, strict=True)]

    def call(self, method, request, caller=None):
        """Compares one call, by default as root, and returns etcd's response."""
        caller = caller or self.root
        ours, theirs = self.ask_both(method, request, caller)
        self.compare(method, {**request, "caller": caller.name, "is_enabled": self.etcd.is_enabled}, ours, theirs)
        if "error" not in theirs:
            if "password" in request:
                self.passwords[request["name"]] = request["password"]
            if self.etcd.is_enabled and method in ("AuthEnable", "UserChangePassword"):
                self.root = self.log_in("root")
        return theirs

    def log_in(self, name, password=None):
        request = {"name": name, "password": self.passwords.get(name, "") if password is None else password}
        responses = self.ask_both("Authenticate", request, ANONYMOUS)
        tokens = [response.pop("token", None) for response in responses]
        self.compare("Authenticate", request, *responses)
        self.assertEqual(bool(tokens[0]), bool(tokens[1]))
        return tokens[0] and Caller(name, [[("token", token)] for token in tokens])

    def enable(self):
        self.call("UserAdd", {"name": "root", "password": "root"})
        self.call("UserGrantRole", {"user": "root", "role": "root"})
        self.call("AuthEnable", {})

    def add_alice(self):
        """Adds a user who may read and write the keys that start with "a", and logs her in."""
        self.call("RoleAdd", {"name": "a"})
        self.call("RoleGrantPermission", {"name": "a", "perm": {"permType": 2, "key": b"a", "range_end": b"b"}})
        self.call("UserAdd", {"name": "alice", "password": "one"})
        self.call("UserGrantRole", {"user": "alice", "role": "a"})
        return self.log_in("alice")

    def start_both(self, method, request, caller):
        metadata = caller.metadata if self.etcd.is_enabled else [caller.metadata[0], None]
        calls = [side.start(method, request, each) for side, each in zip(self.current_sides, metadata, strict=True)]
        for call in calls:
            self.addCleanup(call.close)
        return calls

    def await_responses(self, calls, count):
        until(lambda: all(len(call.responses) >= count for call in calls), f"{count} responses", pause=0.002)


class Seeded(AuthComparison):
    def watch(self, request, caller):
        key, end = request["key"] or b"\0", request["range_end"]
        calls = self.start_both("Watch", {"create_request": request}, caller)
        self.await_responses(calls, 1)
        count = 1
        if not any(call.responses[0].get("canceled", "error" in call.responses[0]) for call in calls):
            self.call("Put", {"key": key})
            self.await_responses(calls, count := 2)
        for call in calls:
            call.close()
        may_read = not self.etcd.is_enabled or not self.etcd.permission_error([(key, end)], [], caller.metadata[1])
        ours, theirs = [normalized(call.responses[:count], {"header"}) for call in calls]
        self.assertEqual("canceled" not in ours[0], may_read, f"{request} as {caller.name}: {ours}")
        self.compare("Watch", {**request, "may_read": may_read}, ours, theirs)

    def manage(self, method, request, caller):
        """Omits a grant that etcd would store twice. A scenario below covers that difference."""
        if method == "RoleGrantPermission" and "perm" in request:
            key, end = request["perm"]["key"], request["perm"]["range_end"]
            if end in self.etcd.range_ends(request["name"], key, self.root.metadata[1])[1:]:
                return
        self.call(method, request, caller)

    def use_data(self, requests, caller):
        method, request = requests.data()
        if method == "Watch":
            self.watch(request, caller)
            return
        response = self.call(method, request, caller)
        if method == "Lock" and "key" in response:
            self.call("Unlock", {"key": base64.b64decode(response["key"])}, caller)
        requests.revision = max(requests.revision, int(response.get("header", {}).get("revision", 0)))
        if self.etcd.is_enabled and caller.name != "root":
            self.outcomes[response.get("error", "success")] += 1

    def run_seed(self, seed, steps):
        # etcd always has simple tokens here. Keelson's JWTs stay valid for exactly as long as those do.
        self.start_servers(self.jwt_flags() if seed % 2 == 0 else [])
        requests, callers, self.outcomes = AuthRequests(seed), [], collections.Counter()
        for _ in range(60):
            self.manage(*requests.management(), ANONYMOUS)
        for _ in range(steps):
            # Old tokens stay in use, also after a password change, a deletion or AuthDisable.
            caller = requests.dice.choice([ANONYMOUS, UNKNOWN, self.root, *callers, *callers[-4:] * 5])
            match requests.dice.choices(["data", "manage", "log in"], [60, 25, 15])[0]:
                case "data":
                    self.use_data(requests, caller)
                case "manage":
                    self.manage(*requests.management(), caller if requests.rarely(4) else self.root)
                case "log in":
                    password = requests.dice.choice(PASSWORDS) if requests.rarely(6) else None
                    callers = [*callers[-12:], *filter(None, [self.log_in(requests.user(), password)])]
            if not self.etcd.is_enabled and requests.rarely(20):
                self.enable()
        for outcome in "success", DENIED, INVALID_TOKEN:
            self.assertGreater(self.outcomes[outcome], steps // 100, self.outcomes)
        if self.side is JSONSide:
            self.compare_error_forms()


class Auth(Seeded):
    def test_seeded_calls_get_the_same_responses(self):
        self.run_seeds(first=1, count=1, steps=600)

    def test_many_seeds(self):
        self.run_seeds(first=100, count=6, steps=2000)


class AuthAsJSON(Seeded):
    side = JSONSide

    def test_seeded_calls_get_the_same_responses(self):
        self.run_seeds(first=2, count=1, steps=450)

    def test_many_seeds(self):
        self.run_seeds(first=200, count=4, steps=2000)


class Scenarios(AuthComparison):
    def test_a_watch_is_canceled_when_its_permission_is_revoked(self):
        self.start_servers()
        self.enable()
        calls = self.start_both("Watch", {"create_request": {"key": b"a"}}, self.add_alice())
        self.await_responses(calls, 1)
        self.call("RoleAdd", {"name": "unrelated"})
        self.call("Put", {"key": b"a", "value": b"permitted"})
        self.await_responses(calls, 2)
        self.call("UserRevokeRole", {"name": "alice", "role": "a"})
        self.call("Put", {"key": b"a", "value": b"secret"})
        self.await_responses(calls, 3)
        ours, theirs = [normalized(call.responses, {"header"}) for call in calls]
        self.compare("Watch", "before the revocation", ours[:2], theirs[:2])
        self.compare("Watch", "after the revocation", ours[2:], theirs[2:])
        self.assertNotIn("events", ours[-1])

    def test_a_second_grant_for_a_range_replaces_the_first(self):
        self.start_servers()
        self.call("RoleAdd", {"name": "a"})
        for kind, end in (0, b""), (2, b"b"), (0, b"b"):
            self.call("RoleGrantPermission", {"name": "a", "perm": {"permType": kind, "key": b"a", "range_end": end}})
        ours, theirs = self.ask_both("RoleGet", {"role": "a"}, ANONYMOUS)
        self.assertCountEqual(ours["perm"], [{"key": "YQ=="}, {"key": "YQ==", "range_end": "Yg=="}])
        self.compare("RoleGet", "after a second grant", ours, theirs)

    def test_an_election_needs_permissions_for_its_keys(self):
        self.start_servers()
        self.enable()
        alice = self.add_alice()
        self.call("LeaseGrant", {"ID": 1, "TTL": 600}, alice)
        for name in b"a", b"b":
            leader = {"name": name, "key": name + b"/1", "rev": 2, "lease": 1}
            for method, request in [("Campaign", {"name": name, "lease": 1}), ("Leader", {"name": name}),
                                    ("Proclaim", {"leader": leader, "value": b"v"}), ("Resign", {"leader": leader})]:
                for caller in ANONYMOUS, UNKNOWN, alice:
                    is_permitted = caller is alice and name == b"a"
                    self.assertEqual("error" not in self.call(method, request, caller), is_permitted)
        self.call("Campaign", {"name": b"b", "lease": 1, "value": b"secret"})
        for call in self.start_both("Observe", {"name": b"b"}, alice):
            until(lambda call=call: not call.is_alive(), "Observe to end")
            self.assertEqual([response for response in call.responses if "error" not in response], [])

    def test_jwts_are_signed_and_outlive_only_changes_of_roles(self):
        flags = self.jwt_flags()
        self.start_servers(flags, flags)
        self.enable()
        alice = self.add_alice()
        tokens = [token for [(_, token)] in alice.metadata]
        for token in tokens:
            self.assert_signed(token, "alice")
        self.assertNotIn("error", self.call("Put", {"key": b"a"}, alice))
        # The claims of root with the signature for alice.
        parts = [(root.rpartition(".")[0], token.rpartition(".")[2])
                 for [(_, root)], token in zip(self.root.metadata, tokens, strict=True)]
        altered = Caller("an altered JWT", [[("token", ".".join(each))] for each in parts])
        self.assertEqual(self.call("Range", {"key": b"a"}, altered), {"error": INVALID_TOKEN})
        for method, request, expected in [("RoleAdd", {"name": "b"}, None),
                                          ("UserChangePassword", {"name": "alice", "password": "two"}, INVALID_TOKEN)]:
            self.call(method, request)
            ours, theirs = self.ask_both("Range", {"key": b"a"}, alice)
            self.assertEqual(ours.get("error"), expected)
            self.compare("Range", "with an older JWT", ours, theirs)

    def test_a_jwt_expires(self):
        flags = self.jwt_flags(ttl="2s")
        self.start_servers(flags, flags)
        self.enable()
        until(lambda: self.ask_both("UserList", {}, self.root) == [{"error": INVALID_TOKEN}] * 2, "the expiry")

    def assert_signed(self, token, user):
        header, claims, signature = [base64.urlsafe_b64decode(part + "==") for part in token.split(".")]
        self.assertEqual((json.loads(header)["alg"], json.loads(claims)["username"]), ("RS256", user))
        pathlib.Path(self.folder, "signed").write_text(token.rpartition(".")[0])
        pathlib.Path(self.folder, "signature").write_bytes(signature)
        run("openssl", "dgst", "-sha256", "-verify", self.public_key, "-signature", f"{self.folder}/signature",
            f"{self.folder}/signed")


if __name__ == "__main__":
    unittest.main()
