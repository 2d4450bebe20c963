"""Sends the same JSON requests to the gateways of etcd and Keelson, and compares the responses.

    [ETCD=PROGRAM] [SEEDS=3] [STEPS=2000] python3 differential_gateway.py
"""

import base64
import contextlib
import hashlib
import json
import unittest

from differential import UNCOMPARED, KeyValueComparison, normalized
from json_side import JSONSide
from members import until

# The method, path and body of requests that the seeded generator does not make.
RAW_REQUESTS = [
    ("POST", "/v3/kv/put", '{"key":"YQ==","value":"/+8="}'),
    ("POST", "/v3beta/kv/range", '{"key":"YQ=="}'),
    ("POST", "/v3alpha/kv/range", '{"key":"YQ=="}'),
    ("POST", "/v3/kv/range?unused=1", ' {\n"k\\u0065y" : "YQ\\u003d=" } '),
    ("POST", "/v3/kv/missing", "{}"),
    ("GET", "/v3/kv/range", ""),
    ("PUT", "/v3/kv/range", '{"key":"YQ=="}'),
    ("OPTIONS", "/v3/kv/range", ""),
    *[("POST", "/v3/kv/range", body) for body in [
        "", "{}", "{", "[]", "text", '{"key":"not base64!"}', '{"key":5}', '{"key":"YQ==","limit":"many"}',
        '{"key":"YQ==","limit":1.5}', '{"key":"YQ==","limit":"9223372036854775808"}', '{"key":"YQ==","limit":true}',
        '{"key":"YQ==","limit":"9223372036854775807"}', '{"key":"YQ==","keys_only":1}',
        '{"key":"YQ==","sort_order":{}}', '{"key":"YQ==","revision":"100"}']],
    ("POST", "/v3/kv/txn", '{"compare":{}}'),
    ("POST", "/v3/kv/txn", '{"success":[{}]}'),
    ("POST", "/v3/kv/txn", '{"compare":[{"key":"YQ==","target":"CREATE","create_revision":0}]}'),
    ("POST", "/v3/kv/put", json.dumps({"key": "YQ==", "value": "AAAA" * 600_000})),
    ("POST", "/v3/lease/grant", '{"ID":"9223372036854775807","TTL":600}'),
    ("POST", "/v3/lease/keepalive", '{"ID":"9223372036854775807"}{"ID":2}\n{"ID":9223372036854775807}'),
    ("POST", "/v3/lease/keepalive", ""),
    ("POST", "/v3/kv/lease/leases", ""),
    ("POST", "/v3/kv/lease/timetolive", '{"ID":2}'),
    ("POST", "/v3/kv/lease/revoke", '{"ID":"9223372036854775807"}'),
    ("POST", "/v3/kv/lease/revoke", '{"ID":"9223372036854775807"}'),
    ("POST", "/v3/election/leader", '{"name":"ZQ=="}'),
    ("POST", "/v3/auth/authenticate", '{"name":"a","password":"b"}'),
]


def raw_response(side, method, path, body):
    """Returns the status and the messages. The text of a parser's or router's error is not compared."""
    with contextlib.closing(side.connect()) as connection:
        connection.request(method, path, body.encode())
        response = connection.getresponse()
        lines = response.read().splitlines()
    result = {"status": response.status}
    if response.status == 200 or b"etcdserver: " in lines[0]:
        result["type"] = lines and response.getheader("Content-Type")
        result["messages"] = [normalized(json.loads(line), UNCOMPARED | {"error"}) for line in lines]
    elif response.status in (400, 500):
        result["code"] = json.loads(lines[0])["code"]
    return result


def events_of(call):
    return [event for response in call.responses for event in response.get("events", [])]


class Gateway(KeyValueComparison):
    side = JSONSide

    def watch(self, sides, requests, request):
        """Compares one watch, up to the last event of two changes that follow its creation."""
        if request["start_revision"] == self.compacted:
            request["start_revision"] += 1
        calls = [side.start("Watch", {"create_request": request}) for side in sides]
        until(lambda: all(call.responses for call in calls), "the watch to be created", pause=0.002)
        change, last = {"key": request["key"] or b"\0"}, 0
        for method, event_type in [("Put", 0), ("DeleteRange", 1)]:
            ours, theirs = [side.ask(method, change) for side in sides]
            self.compare(method, change, ours, theirs)
            if event_type not in request["filters"] and int(ours["header"]["revision"]) >= request["start_revision"]:
                last = ours["header"]["revision"]

        def is_complete(call):
            return (not last or call.responses[-1].get("canceled")
                    or any(event["kv"]["mod_revision"] == last for event in events_of(call)))
        until(lambda: all(map(is_complete, calls)), f"the events of {request}", pause=0.002)
        for call in calls:
            call.close()
        self.compare("Watch", request, *[
            [normalized(response, {"header"}) for response in call.responses if "events" not in response]
            + events_of(call) for call in calls])

    def run_seed(self, seed, steps):
        super().run_seed(seed, steps)
        self.compare_error_forms()
        # etcd3gw parses each chunk as one message.
        self.assertEqual(self.current_sides[0].partial_chunks, 0)

    def test_seeded_calls_get_the_same_responses(self):
        self.run_seeds(first=11, count=1, steps=400)

    def test_many_seeds(self):
        self.run_seeds(first=100, count=6, steps=2000)

    def test_unusual_and_invalid_requests(self):
        sides = self.sides()
        for method, path, body in RAW_REQUESTS:
            request = f"{method} {path} {body[:100]}"
            with self.subTest(request):
                self.compare("HTTP", request, *[raw_response(side, method, path, body) for side in sides])

    def test_a_snapshot_is_streamed_with_its_checksum(self):
        for side in self.sides():
            side.ask("Put", {"key": b"a", "value": b"value" * 50_000})
            call = side.start("Snapshot", {})
            call.join(60)
            data = b"".join(base64.b64decode(response["blob"]) for response in call.responses)
            self.assertIn(b"value" * 50_000, data)
            self.assertEqual(hashlib.sha256(data[:-32]).digest(), data[-32:])


if __name__ == "__main__":
    unittest.main()
