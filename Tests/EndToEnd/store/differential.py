"""Sends the same seeded calls to etcd and to Keelson, and compares the answers field by field.

    [ETCD=PROGRAM] [SEEDS=3] [STEPS=2000] python3 differential.py

Ids, terms, sizes and times are left out of the comparison. What else may differ is in differences.py.
"""

import collections
import os
import random
import unittest

import grpc

from differences import explain
from members import KEELSON, Case, free_url, until
from wire import Call, Client, WatchStream, fields

KEYS = [b"a", b"a/1", b"a/2", b"a0", b"b", b"b\0", b"c", b"\0", b"\xff"]
LEASES = [1, 2, 3, -4]
UNCOMPARED = {"cluster_id", "member_id", "raft_term"}
UNCOMPARED_OF = {
    "Status": {"version", "dbSize", "dbSizeInUse", "leader", "raftIndex", "raftTerm", "raftAppliedIndex"},
    "LeaseTimeToLive": {"TTL"},
    # etcd's sum is over its file, with the ids and indexes in it.
    "Hash": {"hash"},
    **{f"Member{verb}": {"ID", "clientURLs"} for verb in ("List", "Add", "Remove", "Update", "Promote")},
}


class Requests:
    """Makes requests of every shape, of which about one in ten is wrong."""

    def __init__(self, seed):
        self.dice, self.revision, self.values = random.Random(seed), 1, 0

    def rarely(self, one_in=12):
        return self.dice.randrange(one_in) == 0

    def key(self):
        return b"" if self.rarely(80) else self.dice.choice(KEYS)

    def keys(self):
        return {"key": self.key(), "range_end": self.dice.choice([b"", b"", b"\0", self.key(), self.key()])}

    def some_revision(self):
        near = self.revision - self.dice.randrange(-1, 12)
        return self.dice.choice([-1, 0, 1, self.revision - 60] + [near] * 8)

    def range(self):
        request = {**self.keys(), "limit": self.dice.choice([0, 0, 0, 1, 2, 5, -1])}
        for name in ("serializable", "keys_only", "count_only"):
            request[name] = self.rarely(6)
        for name in ("revision", "min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"):
            request[name] = self.some_revision() if self.rarely(4 if name == "revision" else 10) else 0
        if self.rarely(3):
            request.update(sort_order=self.dice.randrange(3), sort_target=self.dice.randrange(5))
        return request

    def put(self):
        self.values += 1
        request = {"key": self.key(), "prev_kv": self.rarely(2), "ignore_value": self.rarely(),
                   "ignore_lease": self.rarely(), "lease": self.dice.choice(LEASES) if self.rarely(4) else 0}
        if not request["ignore_value"] or self.rarely(4):
            request["value"] = b"%d.%d" % (self.dice.randrange(9), self.values) * self.dice.choice([1, 1, 1, 2000])
        return request

    def delete(self):
        return {**self.keys(), "prev_kv": self.rarely(2)}

    def compare(self):
        target = self.dice.randrange(5)
        operand = [("version", self.dice.randrange(4)), ("create_revision", self.some_revision()),
                   ("mod_revision", self.some_revision()), ("value", b"5"), ("lease", self.dice.choice([0, 1, 2]))]
        return {**self.keys(), "result": self.dice.randrange(4), "target": target, **dict([operand[target]])}

    def operation(self, depth):
        if depth < 2 and self.rarely(8):
            return {"request_txn": self.txn(depth + 1)}
        name, make = self.dice.choice([("range", self.range), ("put", self.put), ("put", self.put),
                                       ("delete_range", self.delete)])
        request = make()
        # etcd does not see that a deletion to the end of all keys overlaps a put, and may then crash.
        if name == "delete_range" and request["range_end"] == b"\0":
            request["range_end"] = b"\xff\xff"
        return {f"request_{name}": request}

    def txn(self, depth=0):
        branches = {name: [self.operation(depth) for _ in range(self.dice.randrange(4))]
                    for name in ("success", "failure")}
        return {"compare": [self.compare() for _ in range(self.dice.randrange(3))], **branches}

    def watch(self):
        return {**self.keys(), "start_revision": max(0, self.some_revision()), "prev_kv": self.rarely(2),
                "filters": self.dice.choice([[], [], [0], [1]])}

    def call(self):
        lease = {"ID": self.dice.choice(LEASES)}
        weighted = [
            (30, "Put", self.put), (25, "Range", self.range), (22, "Txn", self.txn), (4, "DeleteRange", self.delete),
            (1.5, "Compact", lambda: {"revision": self.some_revision(), "physical": True}),
            (3, "LeaseGrant", lambda: {**lease, "TTL": self.dice.choice([600, 600, 9000, 2**62])}),
            (1, "LeaseRevoke", lambda: lease), (1, "LeaseKeepAlive", lambda: lease), (1, "LeaseLeases", dict),
            (2, "LeaseTimeToLive", lambda: {**lease, "keys": self.rarely(2)}),
            (1.5, "HashKV", lambda: {"revision": max(0, self.some_revision())}), (0.3, "Hash", dict),
            (1.5, "Watch", self.watch), (0.3, "Status", dict), (0.1, "Defragment", dict),
            (0.4, "Alarm", dict), (1.5, "Member", dict),
        ]
        _, method, make = self.dice.choices(weighted, [row[0] for row in weighted])[0]
        return method, make()


def normalized(value, uncompared):
    if isinstance(value, list):
        return [normalized(item, uncompared) for item in value]
    if not isinstance(value, dict):
        return value
    kept = {name: normalized(item, uncompared) for name, item in value.items() if name not in uncompared}
    # These come from maps, or in the order of ids and times.
    return {name: sorted(item, key=str) if name in ("keys", "leases", "members", "perm") else item
            for name, item in kept.items()}


class Side:
    """One of the two servers, with its watches."""

    def __init__(self, member):
        self.client, self.member = Client(member), member
        self.heard, self.progress = collections.defaultdict(list), 0
        self.stream = WatchStream(self.client, self.take)

    def take(self, response):
        """Servers may pack events into responses as they like."""
        if response.events:
            self.heard[response.watch_id] += map(fields, response.events)
        elif response.created or response.canceled:
            self.heard[response.watch_id].append(normalized(fields(response), {"header"}))
        else:
            self.progress += 1

    def ask(self, method, request, metadata=None):
        try:
            answer = fields(self.client.call(method, request, metadata))
        except grpc.RpcError as error:
            assert error.code() != grpc.StatusCode.UNAVAILABLE or "etcdserver" in error.details(), (
                f"{method} {request} has ended the server: {self.member.log()[-3000:]}")
            return {"error": f"{error.code().name}: {error.details()}"}
        return self.comparable(method, answer)

    def start(self, method, request, metadata=None):
        """Starts a call and does not wait for it. An error is its last response."""
        stream = self.client.stream(method, request, metadata)

        def responses():
            try:
                yield from (self.comparable(method, fields(response)) for response in stream)
            except grpc.RpcError as error:
                yield {"error": f"{error.code().name}: {error.details()}"}
        return Call(responses(), stream.cancel)

    def comparable(self, method, answer):
        # A lease that does not exist has the time -1.
        is_gone = answer.get("TTL") == "-1"
        for member in answer.get("members", []):
            member["peerURLs"] = [url.replace(self.member.peer, "own") for url in member["peerURLs"]]
        return normalized(answer, UNCOMPARED | (set() if is_gone else UNCOMPARED_OF.get(method, set())))

    def close(self):
        self.stream.close()

    def id_of(self, is_learner):
        members = self.client.call("MemberList").members
        return next((member.ID for member in members if member.isLearner == is_learner), 5)


class Comparison(Case):
    """The base class of the tests that compare Keelson with etcd."""

    side = Side

    def setUp(self):
        super().setUp()
        self.compared, self.explained = collections.Counter(), collections.Counter()

    def sides(self, our_flags=(), their_flags=()):
        """Starts both servers anew, and returns them: Keelson first."""
        self.doCleanups()
        Case.setUp(self)
        members = [self.member("ours", program=[KEELSON, "store", "serve", *our_flags]),
                   self.member("theirs", program=[os.environ.get("ETCD", "etcd"), *their_flags])]
        for member in members:
            member.name = "a"
            self.start([member])
        sides = self.current_sides = [self.side(member) for member in members]
        for side in sides:
            self.addCleanup(side.close)
        self.version = sides[1].client.call("Status").version
        return sides

    def compare(self, method, request, ours, theirs):
        self.compared[method] += 1
        if ours == theirs:
            return
        reason = explain(method, request, ours, theirs)
        self.assertTrue(reason, f"{method} {request}\nours:   {ours}\ntheirs: {theirs}"[:6000])
        self.explained[reason] += 1

    def compare_error_forms(self):
        """Compares the HTTP status and the fields of the errors that both gateways have returned."""
        ours, theirs = [side.error_forms for side in self.current_sides]
        for kind in ours.keys() & theirs.keys():
            self.compare("error form", kind, ours[kind], theirs[kind])

    def run_seeds(self, first, count, steps):
        first = int(os.environ.get("FIRST", first))
        for seed in range(first, first + int(os.environ.get("SEEDS", count))):
            with self.subTest(seed=seed):
                self.run_seed(seed, int(os.environ.get("STEPS", steps)))
        print(f"etcd {self.version}: {sum(self.compared.values())} answers of {len(self.compared)} methods compared")
        for reason, count in self.explained.most_common():
            print(f"  {count} differ: {reason}")


class KeyValueComparison(Comparison):
    """A seeded run of KV, watch, lease, cluster and maintenance calls."""

    def compare_watches(self, ours, theirs):
        """Keelson answers a request for progress once it has told all. etcd is then waited for."""
        before = ours.progress
        ours.stream.send(progress_request={})
        until(lambda: ours.progress > before, "progress", pause=0.001)
        for number in sorted({*ours.heard, *theirs.heard}):
            expected = ours.heard.pop(number, [])
            until(lambda: len(theirs.heard[number]) >= len(expected), f"{expected}", seconds=5, pause=0.005)
            self.compare("Watch", self.watches.get(number), expected, theirs.heard.pop(number))

    def watch(self, sides, requests, request):
        self.compare_watches(*sides)
        number = max(self.watches, default=0) + 1
        # etcd 3.4 may lose a deletion at the very revision of a compaction (etcd-io/etcd#18089).
        if request["start_revision"] == self.compacted:
            request["start_revision"] += 1
        self.watches[number] = request
        for side in sides:
            side.stream.send(create_request={**request, "watch_id": number})
        self.compare_watches(*sides)
        # Once the watch has told of a new change, etcd has caught up with it, and no compaction ends it.
        for method in ("Put", "DeleteRange"):
            change = {"key": request["key"] or b"\0"}
            self.compare(method, change, *[side.ask(method, change) for side in sides])
        self.compare_watches(*sides)
        for side in sides:
            side.stream.send(cancel_request={"watch_id": number - 4})
        self.compare_watches(*sides)

    def change_members(self, sides, requests):
        """Only learners come and go, since nobody starts them."""
        method = requests.dice.choice(
            ["MemberAdd", "MemberAdd", "MemberUpdate", "MemberPromote", "MemberRemove", "MemberList", "MoveLeader"])
        urls, answers = [requests.dice.choice(self.nowhere + ["no URL"])], []
        # etcd 3.4 gives a vote to a learner that is updated, and then has no majority.
        is_voter = method in ("MoveLeader", "MemberUpdate") and requests.rarely(2)
        for side in sides:
            number = 5 if method == "MemberUpdate" and not is_voter else side.id_of(not is_voter)
            request = {"MemberAdd": {"peerURLs": urls, "isLearner": True}, "MemberList": {},
                       "MemberUpdate": {"ID": number, "peerURLs": [side.member.peer] if is_voter else urls},
                       "MoveLeader": {"targetID": number}}
            answers.append(side.ask(method, request.get(method, {"ID": number})))
        self.compare(method, urls, *answers)

    def run_out_of_space(self, sides, requests):
        """Raises the alarm for a few calls. No Txn is among them: etcd 3.4 lets a nested one put."""
        get, activate, deactivate = [("Alarm", {"action": action, "memberID": 7, "alarm": 1}) for action in range(3)]
        between = [("Put", requests.put()), ("LeaseGrant", {"ID": 1, "TTL": 600}), ("DeleteRange", requests.delete())]
        for method, request in [activate, get, *between, deactivate, deactivate, get]:
            self.compare(method, request, *[side.ask(method, request) for side in sides])

    def run_seed(self, seed, steps):
        sides, requests = self.sides(), Requests(seed)
        self.watches, self.compacted, self.nowhere = {}, -1, [free_url(), free_url()]
        for _ in range(steps):
            method, request = requests.call()
            if method == "Watch":
                self.watch(sides, requests, request)
            elif method == "Alarm":
                self.run_out_of_space(sides, requests)
            elif method == "Member":
                self.change_members(sides, requests)
            else:
                if method == "Compact":
                    self.compare_watches(*sides)
                ours, theirs = [side.ask(method, request) for side in sides]
                self.compare(method, request, ours, theirs)
                requests.revision = max(requests.revision, int(ours.get("header", {}).get("revision", 0)))
                if method == "Compact" and "error" not in ours:
                    self.compacted = request["revision"]
        self.compare_watches(*sides)
        self.assertGreater(requests.revision, steps // 8)


class Differential(KeyValueComparison):
    def test_seeded_calls_get_the_same_answers(self):
        self.run_seeds(first=1, count=2, steps=2000)

    def test_prev_kv_of_a_key_that_one_txn_puts_and_deletes(self):
        sides = self.sides()
        put, delete = {"request_put": {"key": b"a", "value": b"new"}}, {"request_delete_range": {"key": b"a"}}
        # etcd rejects a put and a deletion of one key, unless each is in its own nested Txn.
        txn = {"success": [{"request_txn": {"success": [operation]}} for operation in (put, delete)]}
        self.watches = {number: {"key": b"a", "prev_kv": True, "start_revision": 2, "watch_id": number}
                        for number in (1, 2)}
        for side in sides:
            side.stream.send(create_request=self.watches[1])
        for method, request in [("Put", {"key": b"a", "value": b"old"}), ("Txn", txn), ("Txn", txn)]:
            self.compare(method, request, *[side.ask(method, request) for side in sides])
        # The second watch reads the same events from the history.
        for side in sides:
            side.stream.send(create_request=self.watches[2])
            until(lambda: len(side.heard[1]) == len(side.heard[2]) == 6, "five events for each watch")
        self.compare_watches(*sides)

    def test_the_merged_chunks_of_a_range_stream_are_the_range(self):
        ours, theirs = self.sides()
        requests, chunk_counts = Requests(1), []
        for batch in range(6):
            puts = [{"request_put": {"key": b"%s/%03d" % (requests.dice.choice(KEYS), number),
                                     "value": b"%d" % batch * requests.dice.choice([1, 1, 1, 30000])}}
                    for number in range(100)]
            self.compare("Txn", batch, *[side.ask("Txn", {"success": puts}) for side in (ours, theirs)])
        requests.revision = 7
        everything = [{"key": b"\0", "range_end": b"\0", "limit": limit} for limit in (0, 10, 11, 300)]
        for request in everything + [requests.range() for _ in range(60)]:
            chunk_counts.append(self.compare_range_stream(ours, theirs, request))
        self.assertGreater(max(chunk_counts), 1)

    def compare_range_stream(self, ours, theirs, request):
        """Returns the number of chunks. etcd 3.7 defines their merge as the response of Range."""
        call = ours.start("RangeStream", request)
        call.join(60)
        *chunks, last = [response.get("range_response", response) for response in call.responses]
        # etcd's sort is not stable, and many of these keys have equal revisions and values.
        expected = (ours if request.get("sort_target") else theirs).ask("Range", request)
        self.assertEqual([set(chunk) for chunk in chunks], [{"kvs"}] * len(chunks))
        if chunks:
            last["kvs"] = [kv for chunk in chunks + [last] for kv in chunk.get("kvs", [])]
        self.compare("RangeStream", request, last, expected)
        return len(chunks) + 1

    def test_a_token_is_ignored_while_there_are_no_users(self):
        ours, theirs = [side.ask("Put", {"key": b"a"}, [("token", "unknown.1")]) for side in self.sides()]
        self.assertEqual(ours, {"header": {"revision": "2"}})
        self.compare("Put", "with a token", ours, theirs)


if __name__ == "__main__":
    unittest.main()
