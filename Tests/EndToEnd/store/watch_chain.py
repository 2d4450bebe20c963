"""Watchers receive a million events in order, although their members are killed."""

import hashlib
import unittest

import grpc
from members import Case, until
from wire import Client, WatchStream

TRANSACTIONS, PUTS = 8000, 125


class Watcher:
    def __init__(self, member):
        self.client, self.stream, self.revision, self.chain = Client(member), None, 1, hashlib.sha256()

    def resume(self):
        if not self.stream or not self.stream.is_alive():
            self.stream = WatchStream(self.client, self.take)
            self.stream.send(create_request={"key": b"k", "range_end": b"l", "start_revision": self.revision + 1})
        return self.revision

    def take(self, response):
        self.chain.update(b"".join(event.kv.key + event.kv.value for event in response.events))
        if response.events:
            self.revision = response.events[-1].kv.mod_revision


class Chain(Case):
    def test_a_million_events_have_the_hash_of_the_writes(self):
        def write(number, puts):
            """The comparison makes a repeated request harmless."""
            try:
                return client.call("Txn", {"compare": [{"key": b"k0", "version": number}],
                                           "success": [{"request_put": put} for put in puts]})
            except grpc.RpcError:
                return None

        members = self.serving("a", "b", "c")
        client, watchers, written = Client(members[0]), [Watcher(member) for member in members], hashlib.sha256()
        for number in range(TRANSACTIONS):
            puts = [{"key": b"k%d" % index, "value": b"=%d;" % number} for index in range(PUTS)]
            until(lambda number=number, puts=puts: write(number, puts), "a write")
            written.update(b"".join(put["key"] + put["value"] for put in puts))
            if number % 100 == 0:
                for watcher in watchers:
                    watcher.resume()
            if number % 1300 == 1250:
                members[number % 3].kill()
                members[number % 3].start(members)
        until(lambda: all(watcher.resume() > TRANSACTIONS for watcher in watchers), "the last event")
        self.assertEqual([watcher.chain.digest() for watcher in watchers], [written.digest()] * 3)


if __name__ == "__main__":
    unittest.main()
