"""A Service whose ports times endpoints are millions of SRV records."""

import json
import resource
import tempfile
import unittest

from name_rig import Server, dig


class LargeServices(unittest.TestCase):
    def test_an_srv_query_builds_no_more_than_a_message_holds(self):
        ports = [{"name": f"p{i}", "port": i + 1} for i in range(2000)]
        table = self.enterContext(tempfile.NamedTemporaryFile("w"))
        json.dump({"apiVersion": "v1", "kind": "List", "items": [
            {"kind": "Service", "metadata": {"name": "a"}, "spec": {"clusterIP": "None", "ports": ports}},
            {"kind": "EndpointSlice", "metadata": {"name": "a", "labels": {"kubernetes.io/service-name": "a"}},
             "ports": ports, "endpoints": [{"addresses": [f"10.244.{i >> 7}.{1 + (i & 127)}"]} for i in range(1000)]}]},
            table)
        table.flush()
        with Server(f"--table={table.name}") as server:
            resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (256 << 20, 256 << 20))
            self.assertEqual(dig("+ignore", "a.default.svc.cluster.local", "SRV").status, "NOERROR")
            self.assertEqual(len(dig("_p7._tcp.a.default.svc.cluster.local", "SRV").answer), 1000)
