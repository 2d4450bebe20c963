"""Keeps three members under mixed load, with kills, compactions and watchers.

    python3 soak.py [MINUTES]        # 30; give it an optimized build by $KEELSON

The members b and c are killed in turn, and a lives throughout. Its resident memory must grow by less than 1 % in ten
minutes after the tenth, and its allocated heap by less than the same amount.
A watcher at each member folds every event into a chain of hashes, which must end the same.
"""

import hashlib
import itertools
import random
import statistics
import sys
import threading
import time
import unittest
from pathlib import Path

import grpc

from members import KEELSON, Case, run, until
from wire import Client, WatchStream

MINUTES = float(sys.argv.pop(1)) if len(sys.argv) > 1 else 30
KEYS, CALLS_PER_SECOND = 20_000, 200
EVERYTHING = {"key": b"\0", "range_end": b"\0"}


class Watcher:
    """Follows one member, and goes on where it was when that comes back."""

    def __init__(self, member):
        self.client, self.stream = Client(member), None
        self.revision, self.count, self.chain, self.fault = 1, 0, b"", None

    def keep_open(self):
        assert not self.fault, self.fault
        if not self.stream or not self.stream.is_alive():
            self.stream = WatchStream(self.client, self.take)
            self.stream.send(create_request={**EVERYTHING, "start_revision": self.revision + 1})

    def take(self, response):
        if response.canceled:
            self.fault = f"a watch was ended: {response}"
        for event in response.events:
            if event.kv.mod_revision > self.revision + 1:
                self.fault = f"revision {event.kv.mod_revision} follows {self.revision}"
            self.chain = hashlib.sha256(self.chain + event.SerializeToString()).digest()
            self.revision, self.count = event.kv.mod_revision, self.count + 1


class Load(threading.Thread):
    def __init__(self, clients):
        super().__init__(daemon=True)
        self.clients, self.dice, self.is_wanted = clients, random.Random(1), True
        self.answered = self.failed = 0

    def key(self):
        return b"k/%05d" % self.dice.randrange(KEYS)

    def put(self):
        return {"key": self.key(), "value": self.dice.randbytes(self.dice.choice([100, 300, 2000]))}

    def step(self, client):
        number = self.dice.randrange(100)
        if number < 45:
            client.call("Put", self.put(), timeout=2)
        elif number < 60:
            compare = {"key": self.key(), "target": 0, "result": 1, "version": 1}
            client.call("Txn", {"compare": [compare], "success": [{"request_put": self.put()}],
                                "failure": [{"request_range": {"key": self.key()}}]}, timeout=2)
        elif number < 64:
            client.call("DeleteRange", {"key": self.key()}, timeout=2)
        elif number < 67:
            lease = client.call("LeaseGrant", {"TTL": 5}, timeout=2).ID
            client.call("Put", {**self.put(), "lease": lease}, timeout=2)
        else:
            limit = 500 if number < 69 else 1
            client.call("Range", {"key": self.key(), "range_end": b"\0", "limit": limit}, timeout=2)

    def run(self):
        began = time.monotonic()
        while self.is_wanted:
            try:
                self.step(self.dice.choice(self.clients))
                self.answered += 1
            except grpc.RpcError:
                self.failed += 1
            # This sets the pace, and waits for nothing.
            time.sleep(max(0, began + (self.answered + self.failed) / CALLS_PER_SECOND - time.monotonic()))


def resident_kibibytes(member):
    with open(f"/proc/{member.process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS:"))


class Soak(Case):
    def test_memory_stays_and_all_watchers_agree(self):
        library, report = f"{self.folder}/report_heap.so", Path(self.folder, "heap")
        run("clang", "-shared", "-fPIC", "-o", library, str(Path(__file__).with_name("report_heap.c")))
        program = "env", f"LD_PRELOAD={library}", f"HEAP_REPORT={report}", KEELSON, "store", "serve"
        cluster = [self.member("a", program=program), self.member("b"), self.member("c")]
        flags = ("--auto-compaction-retention", "30s")
        for member in cluster:
            member.start(cluster, *flags)
        for member in cluster:
            member.await_health()
        load, watchers = Load([Client(member) for member in cluster]), [Watcher(member) for member in cluster]
        for watcher in watchers:
            watcher.keep_open()
        # All keys exist from the start, so that the data does not grow.
        for first in range(0, KEYS, 100):
            puts = [{**load.put(), "key": b"k/%05d" % number} for number in range(first, first + 100)]
            load.clients[0].call("Txn", {"success": [{"request_put": put} for put in puts]})
        load.start()
        samples, heap, victims, began = [], [], itertools.cycle(cluster[1:]), time.monotonic()
        for second in range(1, int(60 * MINUTES) + 1):
            time.sleep(max(0, began + second - time.monotonic()))
            samples.append(resident_kibibytes(cluster[0]))
            heap.append(int(report.read_text().split()[-1]))
            if second % 40 == 20:
                victim = next(victims)
                self.lead(victim, cluster, load.clients)
                victim.kill()
                victim.start(cluster, *flags)
            if second % 60 == 0:
                print(f"minute {second // 60}: {statistics.mean(samples[-60:]):.0f} KiB, heap {min(heap[-60:])} KiB", flush=True)
            for watcher in watchers:
                watcher.keep_open()
        load.is_wanted = False
        load.join()
        self.assert_agreement(watchers, load.clients[0])
        print(f"{load.answered} calls answered, {load.failed} failed at a member that was killed")
        self.assertGreater(load.answered, 10 * load.failed)
        for start in range(1200, len(samples) - 599, 600):
            earlier, later = slice(start - 600, start), slice(start, start + 600)
            before, after = statistics.mean(samples[earlier]), statistics.mean(samples[later])
            # The heap grows until each checkpoint, so a leak shows in its minimum.
            growth = min(heap[later]) - min(heap[earlier])
            print(f"resident in ten minutes: {before:.0f}, then {after:.0f} KiB; allocated heap {growth:+} KiB")
            self.assertLess(growth, 0.01 * before)
            self.assertLess(after, 1.01 * before)

    def lead(self, victim, cluster, clients):
        """Makes the victim the leader, if another one is."""
        target = clients[cluster.index(victim)].call("Status").header.member_id
        for client in clients:
            status = client.call("Status")
            if status.leader == status.header.member_id != target:
                return client.call("MoveLeader", {"targetID": target})

    def assert_agreement(self, watchers, client):
        until(lambda: not client.call("LeaseLeases").leases, "the leases to end")
        revision = client.call("Put", {"key": b"last"}).header.revision

        def have_all():
            for watcher in watchers:
                watcher.keep_open()
            return all(watcher.revision == revision for watcher in watchers)
        until(have_all, "the last event at every watcher")
        print(f"revision {revision}; events and chains: {[(w.count, w.chain.hex()[:16]) for w in watchers]}")
        self.assertEqual(len({watcher.chain for watcher in watchers}), 1)


if __name__ == "__main__":
    unittest.main()
