"""While team a overloads a shared service, everything that team b does succeeds, and no process restarts."""

import itertools
import json
import unittest
from pathlib import Path

import lab
import overloads
import web
from team import Team, query, resolves

A, B = Team("a"), Team("b")
VERSIONS = map(str, itertools.count(1))


def pids():
    return {path.name: path.read_text() for path in Path(lab.cluster.folder, "run").glob("*.pid")}


class Overloads(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        B.deploy()
        cls.addClassCleanup(B.clear)
        cls.dns = cls.enterClassContext(B.dns_client())
        cls.start = json.loads(B.kubectl("get", "deployment/web", "-ojson").stdout)["metadata"]["resourceVersion"]
        lab.cluster.keelson("backups", "config", "--volumes")

    def check(self, overload):
        before, version = pids(), next(VERSIONS)
        self.addCleanup(A.clear)
        with overload(A), web.traffic([B.browser()]) as outcomes:
            B.kubectl("set", "env", "deployment/web", f"VERSION={version}")
            B.kubectl("rollout", "status", "deployment/web", f"--timeout={lab.DEADLINE_SECONDS}s")
            B.await_version(version)
            self.assertTrue(all(resolves(self.dns, "web.b.svc.cluster.local") for _ in range(500)))
            lab.until(lambda: query(f'orders_total{{namespace="b"}} == {version}'), "the metrics of the new pod")
            self.assertEqual(query('up{namespace!="a",job!="kubernetes-pods"} == 0'), [])
            diff = B.kubectl("get", "--raw", f"/apis/history.keelson.dev/v1/diff?namespace=b&from={self.start}").stdout
            self.assertIn("deployment.apps/web", diff)
            self.assertRegex(lab.cluster.keelson("dashboard").stdout, "#link=")
            backups = set(Path(lab.cluster.folder).glob("backups/*"))
            lab.cluster.keelson("backups", "run", check=overload is not overloads.deep_volume)
            self.assertTrue(set(Path(lab.cluster.folder).glob("backups/*")) - backups)
        self.assertEqual([each for each in outcomes if not isinstance(each, str)], [])
        self.assertEqual(pids(), before)

    def test_passwords(self):
        self.check(overloads.passwords)

    def test_patterns(self):
        self.check(overloads.patterns)

    def test_reloads(self):
        self.check(overloads.reloads)

    def test_device_selectors(self):
        self.check(overloads.device_selectors)

    def test_series(self):
        self.check(overloads.series)
        # The namespace has used its share, to which the series about its objects belong too.
        A.create(*(lab.pod(f"idle{each}", nodeSelector={"no": "node"}) for each in range(5)))
        A.await_event("series about its objects")

    def test_changes(self):
        self.check(overloads.changes)
        path = f"/apis/history.keelson.dev/v1/diff?namespace=a&from={self.start}"
        self.assertIn("exceeded the size limit", A.kubectl("get", "--raw", path, check=False).stderr)

    def test_workloads(self):
        self.check(overloads.workloads)

    def test_deep_volume(self):
        self.check(overloads.deep_volume)

    def test_sessions(self):
        self.check(overloads.sessions)

    def test_queries(self):
        self.check(overloads.queries)

    def test_ports(self):
        self.check(overloads.ports)
