"""`keelson up --restart` replaces every component while pods keep serving."""

import json
import os
import signal
import socket
import struct
import time
from pathlib import Path

import lab
from places import TCP, UDP, Place
from test_drain import is_served, server
from test_renewal import Load

NAME_SERVER = ("10.96.0.10", 53)
QUERY = bytes.fromhex("0001 0100 0001 0000 0000 0000") + b"\3web\7default\3svc\7cluster\5local\0\0\1\0\1"


class Restart(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
                   "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}
        cls.address = cls.create(server("web", nodeName="n2"), service)["spec"]["clusterIP"]
        cls.query = QUERY.replace(b"\7default", bytes([len(cls.namespace)]) + cls.namespace.encode())
        cls.places = [Place.of_node(cls.cluster, name) for name in ("n1", "n3")]
        lab.until(lambda: all(is_served(place, cls.address) for place in cls.places), "the Service")

    def pids(self):
        table = json.loads(Path(self.cluster.folder, "run/processes.json").read_text())
        return {self.cluster.pid(row["name"]) for row in table["processes"]}

    def containers(self):
        return self.get("web")["status"]["containerStatuses"]

    def resolve(self, place, kind):
        """Sends one query without retries, so that each query that a server drops is noticed."""
        with place.socket(kind) as client:
            client.connect(NAME_SERVER)
            client.sendall(struct.pack("!H", len(self.query)) + self.query if kind == TCP else self.query)
            self.assertEqual(socket.inet_ntoa(client.recv(512)[-4:]), self.address)

    def load(self):
        def paced(request):
            # The pause sets the rate of the load.
            return lambda _: (request(), time.sleep(0.002))
        requests = [lambda: self.cluster.call("GET", "/api/v1/namespaces/default")]
        for place in self.places:
            requests += [lambda place=place: self.assertTrue(is_served(place, self.address), "the Service"),
                         lambda place=place: self.resolve(place, UDP), lambda place=place: self.resolve(place, TCP)]
        return Load(*map(paced, requests))

    @lab.slow(15)
    def test_no_request_or_query_fails_and_no_container_restarts(self):
        pids, containers = self.pids(), self.containers()
        with self.load() as load:
            load.pass_a_round()
            self.assertEqual(self.cluster.keelson("up", "--restart").stderr, "")
            load.pass_a_round()
        self.assertEqual(load.failures, [])
        self.assertEqual(self.pids() & pids, set())
        self.assertEqual(self.containers(), containers)

    @lab.slow(40)
    def test_a_store_without_quorum_is_restarted(self):
        pids, containers = self.pids(), self.containers()
        for name in "s1", "s2":
            os.kill(self.cluster.pid(name), signal.SIGSTOP)
        self.assertIn("cannot restart the components one at a time", self.cluster.keelson("up", "--restart").stderr)
        self.assertEqual(self.pids() & pids, set())
        self.assertEqual(self.containers(), containers)
