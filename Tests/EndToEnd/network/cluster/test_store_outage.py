"""Services keep working while the store is stalled, unreachable or full, and afterwards."""

import contextlib
import json
import os
import re
import signal
import socket
import ssl
import time
from pathlib import Path
from unittest import mock

import isolation
import lab
from places import Place
from test_drain import Client, is_served, server

# Both are longer than a node's lease.
RUNS, STALL_SECONDS = (5, 60) if lab.WHOLE else (1, 12)


class ServiceCase(lab.Case):
    NODES = ("n1", "n2", "n3")

    @classmethod
    def setUpClass(cls):
        """Creates a Service with a single pod for each node, so that no other pod hides a failure."""
        super().setUpClass()
        cls.addresses = []
        for node in cls.NODES:
            service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": node},
                       "spec": {"selector": {"app": node}, "ports": [{"port": 80}]}}
            cls.addresses.append(cls.create(server(node, nodeName=node), service)["spec"]["clusterIP"])
        cls.await_services()

    @classmethod
    def await_services(cls):
        cls.places = {name: Place.of_node(cls.cluster, name) for name in cls.NODES}
        lab.until(lambda: all(is_served(place, address) for place in cls.places.values()
                              for address in cls.addresses), "the Services to respond")

    def store(self, *arguments, **options):
        return self.cluster.keelson("store", *arguments, **options)

    def agent_flag(self, node, flag):
        arguments = Path(f"/proc/{self.cluster.pid(node)}/cmdline").read_text().split("\0")
        return arguments[arguments.index(flag) + 1]

    def status(self):
        return self.cluster.keelson("status", check=False)


class Outages(ServiceCase):
    def heartbeats(self):
        """Returns the lease of each node that has a heartbeat."""
        found = [json.loads(self.store("get", f"/nodes/{node}/heartbeat", "-w", "json").stdout) for node in self.NODES]
        return [pair["lease"] for response in found for pair in response.get("kvs", [])]

    def ready_nodes(self):
        return sum(map(lab.ready, self.get("", "nodes")["items"]))

    def pod_versions(self):
        return [self.wait(node)["metadata"]["resourceVersion"] for node in self.NODES]

    def continue_for(self, seconds):
        end = time.monotonic() + seconds
        lab.until(lambda: time.monotonic() > end, "the end of the period", 2 * seconds)

    @contextlib.contextmanager
    def no_failed_request(self):
        versions = self.pod_versions()
        with mock.patch("test_drain.CONNECTION_SECONDS", 0.025), contextlib.ExitStack() as stack:
            clients = [stack.enter_context(Client(self.places, address)) for address in self.addresses]
            yield
            lab.until(lambda: self.status().returncode == 0 and self.ready_nodes() == 3, "the recovery")
            # The full size outlasts every grace period.
            self.continue_for(25 if lab.WHOLE else 2)
        self.assertEqual([client.failures[:3] for client in clients], [[], [], []])
        self.assertEqual([client.answered for client in clients], [{node} for node in self.NODES])
        self.assertEqual(self.pod_versions(), versions)

    @lab.slow(25)
    def test_no_request_fails_after_the_store_stalls(self):
        leases = self.heartbeats()
        for _ in range(RUNS):
            with self.no_failed_request(), contextlib.ExitStack() as stack:
                for pid in map(self.cluster.pid, ("s1", "s2", "s3")):
                    os.kill(pid, signal.SIGSTOP)
                    stack.callback(os.kill, pid, signal.SIGCONT)
                self.continue_for(STALL_SECONDS)
            self.assertEqual(self.heartbeats(), leases)

    @lab.slow(30)
    def test_no_request_fails_after_a_partition_between_nodes_and_store(self):
        endpoints = ",".join(self.agent_flag(node, "--endpoints") for node in self.NODES)
        ports = ", ".join(set(re.findall(r":(\d+)", endpoints)))
        with self.no_failed_request(), contextlib.ExitStack() as stack:
            lab.run("nft", "-f", "-", input="table inet partition { chain input { "
                    f"type filter hook input priority 0; tcp dport {{ {ports} }} drop; }}; }}\n")
            stack.callback(lab.run, "nft", "delete", "table", "inet", "partition")
            lab.until(lambda: self.ready_nodes() == 0, "all heartbeats to expire")
            self.continue_for(50 if lab.WHOLE else 5)


class Limits(ServiceCase):
    NODES = ("n1",)
    own_host = True
    flags = (f"--quota-backend-bytes={8 << 20}", "--apiserver-flag=tls-min-version=VersionTLS13",
             "--agent-flag=tls-min-version=VersionTLS13")

    def create_config_map(self, size):
        body = {"metadata": {"generateName": "filler-"}, "data": {"k": "x" * size}}
        return self.cluster.ask("POST", self.path("configmaps"), body)[0] == 201

    def servers(self):
        port = self.get("n1", "nodes")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        return {"apiserver-1": ("127.0.0.1", self.cluster.port), "n1": (self.places["n1"].address, port)}

    @lab.slow(35)
    def test_a_full_store_is_reported_keeps_services_up_and_recovers(self):
        lab.until(lambda: not self.create_config_map(500_000), "the store to fill")
        status = self.status()
        self.assertEqual(status.returncode, 1)
        self.assertIn("NOSPACE", status.stdout)
        self.cluster.down()
        self.assertIn("NOSPACE", self.cluster.up().stdout)
        self.await_services()
        self.assertFalse(self.create_config_map(1))
        self.delete("", "configmaps")
        lab.until(lambda: self.status().returncode == 0, "the alarm to clear")
        self.assertTrue(self.create_config_map(1))

    def test_a_node_cannot_fill_the_store(self):
        access = [f"{flag}={self.agent_flag('n1', flag)}" for flag in ("--endpoints", "--cacert", "--cert", "--key")]
        self.addCleanup(self.store, "del", "--prefix", "/nodes/n1/actual/junk/")
        puts = [self.store(*access, "put", f"/nodes/n1/actual/junk/{number}", input="x" * 200_000, check=False)
                for number in range(3)]
        self.assertEqual([put.returncode for put in puts], [0, 0, 1])
        self.assertIn("node quota exceeded", puts[-1].stderr)

    def test_api_server_and_agent_enforce_the_minimum_tls_version(self):
        context = self.cluster.tls_of("kubernetes-admin")
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        for address in self.servers().values():
            with socket.create_connection(address) as plain, self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION"):
                context.wrap_socket(plain, server_hostname="127.0.0.1")

    def test_idle_connections_leave_descriptors_to_api_server_and_agent(self):
        for name, address in self.servers().items():
            pid = self.cluster.pid(name)
            isolation.set_limit(pid, "nofile", 256)
            with contextlib.ExitStack() as stack:
                idle = [stack.enter_context(socket.create_connection(address, 5)) for _ in range(300)]
                self.assertEqual(idle[-1].recv(1), b"")
                self.assertLess(len(os.listdir(f"/proc/{pid}/fd")), 200)
            self.assertEqual(self.cluster.pid(name), pid)
        lab.until(lambda: self.ask_log("n1", {})[0] == 200, "both to accept connections again")
