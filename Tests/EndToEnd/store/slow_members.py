"""Members that are new, or whose disk hangs.

    python3 slow_members.py [Class[.test] ...]
"""

import contextlib
import json
import re
import shutil
import subprocess
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import wire
from members import Case, ask, etcdctl, until

assert shutil.which("strace"), "strace is missing (Debian package strace): run `Tests/run download`"


def page(member, path, body=None, headers=None):
    """Returns the status and the body of an HTTP response."""
    request = urllib.request.Request(member.client + path, body, headers or {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def status(member):
    return ask([member], "endpoint", "status")[0]["Status"]


def leader_of(cluster):
    return next((member for member in cluster if (own := status(member)).get("leader") == own["header"]["member_id"]), None)


class HungDisk(Case):
    def hang(self, member):
        """Delays the member's syncs by ten minutes, until the returned process ends."""
        tracer = self.enterContext(subprocess.Popen(
            ["strace", "-f", "-p", str(member.process.pid), "-o", "/dev/null", "-e", "trace=fsync,fdatasync",
             "-e", "inject=fsync,fdatasync:delay_enter=600000000"], stderr=subprocess.PIPE, text=True))
        self.addCleanup(tracer.kill)
        self.assertIn("attached", tracer.stderr.readline())
        return tracer

    def test_a_leader_hands_over_and_its_clients_move(self):
        cluster = self.serving("a", "b", "c")
        hung = until(lambda: leader_of(cluster), "a leader")
        tracer = self.hang(hung)
        writer = self.writer(cluster)
        until(lambda: leader_of(cluster) not in (None, hung), "another leader")
        for path in "/health", "/readyz":
            self.assertEqual([page(member, path)[0] for member in cluster],
                             [503 if member is hung else 200 for member in cluster])
        self.assertEqual(page(hung, "/livez")[0], 200)
        self.assertIn("disk is not responding", status(hung)["errors"][0])
        self.assertNotEqual(etcdctl([hung], "endpoint", "health", "--command-timeout=1s", check=False).returncode, 0)
        self.assertIn("a disk write is overdue", hung.log())
        tracer.kill()
        until(lambda: page(hung, "/readyz")[0] == 200, "the member to be ready again")
        self.assertIn("slow fdatasync", hung.log())
        self.assert_nothing_lost(writer, cluster)

    def test_a_leader_is_unhealthy_if_its_only_follower_cannot_write(self):
        cluster = self.serving("a", "b", "c")
        leader = until(lambda: leader_of(cluster), "a leader")
        hung, stopped = (member for member in cluster if member is not leader)
        self.hang(hung)
        stopped.kill()
        self.assertNotEqual(etcdctl([leader], "put", "a", "1", "--command-timeout=1s", check=False).returncode, 0)
        until(lambda: "not committing" in page(leader, "/health")[1], "the leader to be unhealthy")
        until(lambda: "disk is not responding" in page(hung, "/health")[1], "the follower to be unhealthy")


class NoLeader(Case):
    def test_a_request_that_requires_a_leader_fails_as_soon_as_there_is_none(self):
        first, second = self.serving("a", "b")
        second.kill()
        until(lambda: not status(first).get("leader"), "the leader to be gone")
        code, body = page(first, "/v3/kv/put", b'{"key": "YQ=="}', {"Grpc-Metadata-hasleader": "true"})
        self.assertEqual((code, json.loads(body)["message"]), (503, "etcdserver: no leader"))


def anonymous_memory(member):
    return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{member.process.pid}/status").read_text())[1]) << 10


class Joining(Case):
    def first_status(self, member):
        def response():
            with contextlib.suppress(urllib.error.URLError):
                return json.loads(page(member, "/v3/maintenance/status", b"{}")[1])
        return until(response, "a status", pause=0.001)

    def test_the_first_status_has_the_revision_of_the_cluster(self):
        [first] = self.serving("a")
        etcdctl([first], "put", "a", "1")
        second = self.member("b")
        etcdctl([first], "member", "add", "b", "--learner", "--peer-urls", second.peer)
        # The longer timeout makes the result independent of the machine's speed.
        second.start([first, second], "--initial-cluster-state=existing", "--election-timeout=10000")
        self.assertEqual(self.first_status(second)["header"]["revision"], "2")

    def test_a_member_that_cannot_find_a_leader_reports_its_status(self):
        first, second = self.member("a"), self.member("b")
        first.start([first, second], "--heartbeat-interval=20", "--election-timeout=200")
        self.assertEqual(self.first_status(first)["errors"], ["etcdserver: no leader"])

    def test_a_snapshot_is_not_kept_in_memory(self):
        [first] = self.serving("a")
        client = wire.Client(first)
        self.addCleanup(client.channel.close)
        for number in range(200):
            client.call("Put", {"key": b"k%d" % number, "value": bytes(1 << 20)})
        second = self.member("b")
        etcdctl([first], "member", "add", "b", "--learner", "--peer-urls", second.peer)
        second.start([first, second], "--initial-cluster-state=existing")
        samples = []
        until(lambda: samples.append(anonymous_memory(second)) or "installed a Raft snapshot" in second.log(),
              "the snapshot", pause=0.005)
        self.assertLess(max(samples), 60 << 20)
        found = etcdctl([second], "get", "k", "--prefix", "--keys-only", "--consistency=s").stdout
        self.assertEqual(len(found.split()), 200)


if __name__ == "__main__":
    unittest.main()
