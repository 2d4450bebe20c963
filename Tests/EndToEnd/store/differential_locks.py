"""Runs the same seeded contenders for locks and elections on etcd and Keelson, over gRPC and JSON.

    [ETCD=PROGRAM] [SEEDS=3] [STEPS=2000] python3 differential_locks.py

After each step, the keys in etcd determine which blocked calls must return. All others must still block.
"""

import base64
import collections
import random
import unittest

from differential import Comparison
from json_side import JSONSide
from members import until

LEASES = [1, 2, 3, 255, -4]
# Locks and elections share their keys, so both services get every name. "a/b" is inside the prefix of "a".
NAMES = [b"a", b"a", b"a", b"a/b", b"b", b""]
EVERYTHING = {"key": b"\0", "range_end": b"\0"}

Waiter = collections.namedtuple("Waiter", "method request revision calls")


def soon(holds, what):
    return until(holds, what, seconds=20, pause=0.002)


def key_of(name, lease):
    return b"%s/%x" % (name, lease)


def keys_in(side):
    return {base64.b64decode(kv["key"]): kv for kv in side.ask("Range", EVERYTHING).get("kvs", [])}


def queue_of(name, keys):
    """Returns the contenders for a name, oldest first."""
    found = [kv for key, kv in keys.items() if key.startswith(name + b"/")]
    return sorted(found, key=lambda kv: int(kv["create_revision"]))


class Locks(Comparison):
    def call(self, method, request):
        ours, theirs = [side.ask(method, request) for side in self.current_sides]
        self.compare(method, request, ours, theirs)
        return theirs

    def contend(self):
        name, lease = self.dice.choice(NAMES), self.dice.choice(LEASES)
        method, request = self.dice.choice([("Lock", {}), ("Campaign", {"value": b"%d" % self.dice.randrange(3)})])
        request.update(name=name, lease=lease)
        key = key_of(name, lease)
        # The arrival of a second call for one key could not be observed.
        if key in self.waiters:
            return
        calls = [side.start(method, request) for side in self.current_sides]
        for side, call in zip(self.current_sides, calls, strict=True):
            self.addCleanup(call.close)
            soon(lambda side=side, call=call: call.responses or (key not in self.keys and key in keys_in(side)), key)
        revision = int(keys_in(self.current_sides[1]).get(key, {}).get("create_revision", 0))
        self.waiters[key] = Waiter(method, request, revision, calls)
        self.seen["blocked"] += self.is_blocked(self.waiters[key], self.keys)

    def cancel(self):
        if candidates := [key for key in self.waiters if key in self.keys]:
            key = self.dice.choice(candidates)
            for call in self.waiters.pop(key).calls:
                call.close()
            soon(lambda: all(key not in keys_in(side) for side in self.current_sides), f"the deletion of {key}")
            self.seen["canceled"] += 1

    def unlock(self):
        holders = [base64.b64decode(queue[0]["key"]) for name in NAMES if (queue := queue_of(name, self.keys))]
        self.call("Unlock", {"key": self.dice.choice([*holders * 4, *self.keys, b"a/missing", b""])})

    def as_leader(self):
        """Proclaims or resigns, usually as one of the latest leaders."""
        leader = self.dice.choice([*self.leaders[-3:] * 3, None, {"key": b"a/1", "rev": 1, "lease": 1}])
        method, request = self.dice.choice([("Resign", {}), ("Proclaim", {"value": b"%d" % self.dice.randrange(99)})])
        response = self.call(method, {**request, "leader": leader} if leader else request)
        self.seen[method] += "error" not in response

    def observe(self):
        name = self.dice.choice(NAMES)
        for call in self.observers.pop(name, []):
            call.close()
        self.observers[name] = [side.start("Observe", {"name": name}) for side in self.current_sides]
        for call in self.observers[name]:
            self.addCleanup(call.close)

    def is_blocked(self, waiter, keys):
        return any(int(kv["create_revision"]) < waiter.revision for kv in queue_of(waiter.request["name"], keys))

    def compare_waiters(self):
        for key, waiter in list(self.waiters.items()):
            if self.is_blocked(waiter, self.keys):
                # A waiter that has lost its key may fail before its turn.
                early = [response for call in waiter.calls for response in call.responses
                         if key in self.keys or "error" not in response]
                self.assertEqual(early, [], f"{key} must block")
                continue
            soon(lambda calls=waiter.calls: all(call.responses for call in calls), f"{waiter} to return")
            ours, theirs = [call.responses[0] for call in waiter.calls]
            has_lost_key = waiter.revision > 0 and key not in self.keys
            self.compare(waiter.method, {**waiter.request, "has_lost_key": has_lost_key}, ours, theirs)
            if "leader" in theirs:
                self.leaders.append({"name": waiter.request["name"], "key": key, "rev": waiter.revision,
                                     "lease": waiter.request["lease"]})
            del self.waiters[key]

    def compare_observers(self):
        for name, calls in self.observers.items():
            if queue := queue_of(name, self.keys):
                soon(lambda calls=calls, leader=queue[0]: all(
                    call.responses and call.responses[-1].get("kv") == leader for call in calls), f"{queue[0]}")
            self.compare("Observe", name, *[call.responses for call in calls])

    def run_seed(self, seed, steps):
        ours, theirs = self.sides()
        self.dice, self.seen = random.Random(seed), collections.Counter()
        self.keys, self.waiters, self.observers, self.leaders = {}, {}, {}, []
        for lease in LEASES:
            self.call("LeaseGrant", {"ID": lease, "TTL": 600})
        actions = {
            self.contend: 40, self.unlock: 14, self.as_leader: 18, self.cancel: 6, self.observe: 4,
            lambda: self.call("Leader", {"name": self.dice.choice(NAMES)}): 5,
            lambda: self.call("LeaseRevoke", {"ID": self.dice.choice(LEASES)}): 4,
            lambda: self.call("LeaseGrant", {"ID": self.dice.choice(LEASES), "TTL": 600}): 12,
        }
        for action in self.dice.choices(list(actions), list(actions.values()), k=steps):
            action()
            self.keys = keys_in(theirs)
            self.compare_waiters()
            self.compare_observers()
            self.assertEqual(keys_in(ours), self.keys)
        self.assertTrue(all(self.seen[name] for name in ("blocked", "canceled", "Proclaim", "Resign")), self.seen)

    def test_seeded_contenders_get_the_same_responses(self):
        self.run_seeds(first=1, count=1, steps=200)

    def test_many_seeds(self):
        self.run_seeds(first=100, count=5, steps=600)

    def test_a_call_without_a_lease_gets_one_of_60_seconds(self):
        for side in self.sides():
            for method in "Lock", "Campaign":
                side.ask(method, {"name": method.encode()})
                [kv] = queue_of(method.encode(), keys_in(side))
                self.assertEqual(base64.b64decode(kv["key"]), key_of(method.encode(), int(kv["lease"])))
                self.assertEqual(side.ask("LeaseTimeToLive", {"ID": int(kv["lease"])})["grantedTTL"], "60")


class LocksAsJSON(Locks):
    side = JSONSide


if __name__ == "__main__":
    unittest.main()
