"""Runs OpenStack's etcd3gw and tooz, which use the JSON gateway, on a store of three members."""

import base64
import importlib
import itertools
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import lab
import pypi
from three_members import ThreeMembers, main, until


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Etcd3gw(ThreeMembers):
    def setUp(self):
        super().setUp()
        self.one, self.other = [
            importlib.import_module("etcd3gw").client("127.0.0.1", int(member.client.rpartition(":")[2]))
            for member in self.members[:2]]

    def test_keys_and_transactions(self):
        self.assertEqual(len(self.one.members()), 3)
        self.assertIn("version", self.one.status())
        self.assertEqual(self.one.get("k/1"), [])
        self.assertTrue(self.one.put("k/1", b"\xff\0"))
        self.assertEqual(self.other.get("k/1"), [b"\xff\0"])
        self.assertEqual([self.one.create("k/2", value) for value in ("a", "b")], [True, False])
        self.assertEqual([self.other.replace("k/2", "a", value) for value in ("c", "d")], [True, False])
        found = self.one.get_prefix("k/", sort_order="descend", sort_target="key")
        self.assertEqual([(kv["key"], value) for value, kv in found], [(b"k/2", b"c"), (b"k/1", b"\xff\0")])
        response = self.one.transaction({
            "compare": [{"key": encoded("k/2"), "result": "GREATER", "target": "VERSION", "version": 2}],
            "success": [{"request_delete_range": {"key": encoded("k/2")}}],
            "failure": [{"request_range": {"key": encoded("k/2")}}]})
        self.assertNotIn("succeeded", response)
        self.assertEqual(response["responses"][0]["response_range"]["kvs"][0]["value"], encoded("c"))
        self.assertEqual([self.one.delete("k/1"), self.one.delete("k/1")], [True, False])
        self.assertTrue(self.one.delete_prefix("k/"))
        self.assertEqual(self.other.get_all(), [])

    def test_leases_and_locks(self):
        lease, expiring = self.one.lease(ttl=600), self.one.lease(ttl=2)
        self.one.put("kept", "v", lease=lease)
        self.one.put("expiring", "v", lease=expiring)
        self.assertEqual((lease.keys(), lease.refresh()), ([b"kept"], 600))
        self.assertGreater(lease.ttl(), 500)
        until(lambda: not self.other.get("expiring"), "the lease to expire")
        self.assertEqual(expiring.refresh(), -1)
        self.assertTrue(lease.revoke())
        self.assertEqual(self.other.get("kept"), [])
        first, second = self.one.lock("job", ttl=600), self.other.lock("job", ttl=600)
        self.assertEqual([first.acquire(), second.acquire(), first.is_acquired()], [True, False, True])
        self.assertEqual([first.release(), second.acquire(), first.is_acquired()], [True, True, False])

    def test_watches(self):
        self.one.put("w/0", "before")
        events, cancel = self.other.watch_prefix("w/", start_revision=1)
        large = b"x" * 1000
        self.one.put("w/1", large)
        self.one.put("elsewhere", "v")
        self.one.delete("w/0")
        with ThreadPoolExecutor() as pool:
            try:
                found = pool.submit(list, itertools.islice(events, 3)).result(timeout=40)
            finally:
                cancel()
        self.assertEqual([(event.get("type"), event["kv"]["key"], event["kv"].get("value")) for event in found],
                         [(None, b"w/0", b"before"), (None, b"w/1", large), ("DELETE", b"w/0", None)])


@lab.slow(20)
class Tooz(ThreeMembers):
    def coordinator(self, name, member, start_heart=True):
        url = f"etcd3+{member.client}?membership_timeout=4&lock_timeout=4"
        coordinator = importlib.import_module("tooz.coordination").get_coordinator(url, name)
        coordinator.start(start_heart=start_heart)
        self.addCleanup(coordinator.stop)
        return coordinator

    def test_a_lock_is_held_until_it_is_released_or_its_lease_expires(self):
        one, other = self.coordinator(b"one", self.members[0]), self.coordinator(b"other", self.members[1])
        first, second = one.get_lock(b"job"), other.get_lock(b"job")
        self.assertTrue(first.acquire(blocking=False))
        # Longer than the lease, which the heartbeat renews.
        end = time.monotonic() + 6
        until(lambda: self.assertFalse(second.acquire(blocking=False)) or time.monotonic() > end, "6 s", pause=0.3)
        self.assertTrue(first.release())
        self.assertTrue(second.acquire(blocking=False))
        self.assertTrue(second.release())
        silent = self.coordinator(b"silent", self.members[2], start_heart=False)
        self.assertTrue(silent.get_lock(b"job").acquire(blocking=False))
        self.assertFalse(first.acquire(blocking=False))
        self.assertTrue(first.acquire(blocking=40))
        self.assertTrue(first.release())

    def test_a_group_loses_members_that_leave_or_stop_their_heartbeat(self):
        one, other = self.coordinator(b"one", self.members[0]), self.coordinator(b"other", self.members[1])
        silent = self.coordinator(b"silent", self.members[2], start_heart=False)
        one.create_group(b"workers").get()
        self.assertEqual(list(other.get_groups().get()), [b"workers"])
        for coordinator in one, other, silent:
            coordinator.join_group(b"workers", {"cores": 2}).get()
        self.assertEqual(one.get_members(b"workers").get(), {b"one", b"other", b"silent"})
        other.update_capabilities(b"workers", {"cores": 4}).get()
        self.assertEqual(one.get_member_capabilities(b"workers", b"other").get(), {"cores": 4})
        until(lambda: one.get_members(b"workers").get() == {b"one", b"other"}, "the silent member to expire")
        other.leave_group(b"workers").get()
        self.assertEqual(one.get_members(b"workers").get(), {b"one"})


if __name__ == "__main__":
    sys.path.append(pypi.openstack_clients())
    sys.exit(main())
