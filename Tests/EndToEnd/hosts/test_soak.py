"""Three control plane hosts and a node under pod churn, power failures and partitions.

KEELSON_SOAK_SECONDS sets the minimum duration (default 240), and KEELSON_SOAK_SEED the sequence of faults.

No acknowledged write may be lost, and resource usage must level off. The first third of the run is a warm-up. The
rule for each resource: its minimum in the last third must not exceed its minimum in the second third by more than
a tenth plus the resource's slack. Minimums ignore peaks, so only lasting growth fails. Events would accumulate for an
hour, so the test deletes them. The store compacts only every five minutes, so its disk usage is compared with the maximum.

A power failure resets a process's usage. One control plane host and the node therefore lose power only during the
warm-up, and only these two hosts are measured. None of their processes may restart afterward.
The clients of failed store members move to the measured member, so its descriptors exclude the connections that are
open at both ends. A connection that a client leaks still counts for the client. The member also keeps up to 64 files
open, so a checkpoint segment counts only if it has been deleted or is open more than once.
"""

import collections
import http.client
import json
import os
import random
import threading
import time
import unittest

import lab
import machines
from machines import Machine

SECONDS = int(os.environ.get("KEELSON_SOAK_SECONDS", "240"))
SEED = int(os.environ.get("KEELSON_SOAK_SEED", "1"))
# The write-ahead log grows by 16 MiB at a time, so the slack for disk is one such step.
SLACK = {"memory": 8 << 20, "descriptors": 5, "disk": 16 << 20, "mounts": 10, "links": 3}
KEYS = 200
# An API server caches the changes of this many revisions. The warm-up continues until that cache is full.
CACHED_REVISIONS = 20_000


def growth(second, last):
    """Returns the resources that break the rule. Each argument maps (owner, resource) to its samples."""
    before = {key: (max if key[1] == "disk" else min)(second[key]) for key in last}
    return {key: (before[key], min(last[key])) for key in last if min(last[key]) > 1.1 * before[key] + SLACK[key[1]]}


def connections(host):
    """Returns the host's established TCP connections: the local address, the remote address and the processes."""
    lines = host.run("ss -Htnp state established").replace("[::ffff:", "").replace("]:", ":").splitlines()
    return [(fields[2], fields[3], "".join(fields[4:])) for fields in map(str.split, lines)]


def connected_clients(host, pid, hosts):
    """Counts the connections that the process has accepted and that are still open at the client."""
    ports = {line.split()[3].rpartition(":")[2] for line in host.run("ss -Hltn").splitlines()}
    clients = {(remote, local) for each in hosts for local, remote, _ in connections(each)}
    return sum(f"pid={pid}," in processes and local.rpartition(":")[2] in ports and (local, remote) in clients
               for local, remote, processes in connections(host))


class Ledger(machines.Writer):
    """Overwrites a fixed set of ConfigMaps, so that the data does not grow.

    Each ConfigMap is read before it is written. It must hold the last acknowledged value, or a later attempt.
    """

    def __init__(self, control):
        super().__init__(control)
        self.values, self.lost = {}, []

    def request(self, connection, method, key, body=None):
        path = f"/api/v1/namespaces/default/configmaps/k{key}" + ("?fieldManager=soak" if body else "")
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/apply-patch+yaml"})
        response = connection.getresponse()
        return response.status, response.read()

    def check(self, connection, key):
        """Returns whether the API server responded with the state of the key."""
        status, body = self.request(connection, "GET", key)
        if status not in (200, 404):
            return False
        stored = json.loads(body) if status == 200 else {"data": {"value": -1}, "metadata": {}}
        if int(stored["data"]["value"]) < self.values.get(key, -1):
            self.lost.append((key, self.values[key], stored))
        # With this precondition, a delayed attempt cannot overwrite a later write.
        self.version = stored["metadata"].get("resourceVersion")
        return True

    def connect(self):
        return http.client.HTTPSConnection(machines.API_ADDRESS, 6443, context=self.tls, timeout=2)

    def write(self):
        connection, value = self.connect(), 0
        while not self.is_over:
            value += 1
            key = value % KEYS
            try:
                if self.check(connection, key):
                    status, _ = self.request(connection, "PATCH", key, {
                        "apiVersion": "v1", "kind": "ConfigMap", "data": {"value": str(value)},
                        "metadata": {"name": f"k{key}"} | ({"resourceVersion": self.version} if self.version else {})})
                    if status in (200, 201):
                        self.values[key], self.acknowledged[value] = value, time.monotonic()
            except (OSError, http.client.HTTPException):
                connection.close()
            # This is the pace of the load.
            time.sleep(0.05)
        connection.close()


class Churn:
    """Replaces the pods of a Deployment, one rollout after the other, until the end of a `with` block."""

    def __init__(self, control):
        self.control, self.rollouts, self.is_over = control, 0, threading.Event()
        self.thread = threading.Thread(target=self.run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.thread.join()

    def run(self):
        labels = {"app": "churn"}
        while not self.is_over.wait(3):
            applied = self.control.kubectl("apply", "--request-timeout=5s", "--validate=false", "-f-", check=False, input=json.dumps({
                "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "churn"},
                "spec": {"replicas": 4, "revisionHistoryLimit": 1, "selector": {"matchLabels": labels}, "template": {
                    "metadata": {"labels": labels}, "spec": lab.pod("churn", f"exec sleep {3600 + self.rollouts}")["spec"]}}}))
            status = self.control.kubectl("rollout", "status", "deployment/churn", "--timeout=10s", "--request-timeout=15s", check=False)
            self.rollouts += bool(applied) and "successfully rolled out" in status


@lab.slow(900)
class Soak(machines.Case):
    def measure(self, host, hosts, samples):
        """Adds one sample of each resource, and returns the PIDs of the host's processes."""
        pids = {name: host.pid_of(name) for name in ["supervise", *(file.stem for file in host.disk.glob("run/*.pid"))]}
        for name, pid in pids.items():
            clients = connected_clients(host, pid, hosts) if name.endswith("-store") else 0
            memory, descriptors = host.run(
                f"grep RssAnon /proc/{pid}/status; ls -l /proc/{pid}/fd"
                " | awk '/^l/ && (!/[.]segment$/ || seen[$NF]++)' | wc -l").split()[1::2]
            samples[f"{host.name}/{name}", "memory"].append(int(memory) << 10)
            # If clients move during the sample, it must be too high rather than too low, because minimums decide.
            clients = clients and min(clients, connected_clients(host, pid, hosts))
            samples[f"{host.name}/{name}", "descriptors"].append(int(descriptors) - clients)
        # Files of pods disappear while du runs.
        disk, mounts, links = map(int, host.run(
            "du -sxB1 /var/lib/keelson 2> /dev/null | cut -f1; wc -l < /proc/self/mountinfo; ip -o link | wc -l").split())
        for resource, value in {"disk": disk, "mounts": mounts, "links": links}.items():
            samples[host.name, resource].append(value)
        return pids

    def inject(self, chance, hosts, may_lose_power, ledger):
        writes = chance.randrange(20, 200)
        if chance.random() < 0.5:
            victim = chance.choice(may_lose_power)
            victim.power_off()
            ledger.goes_on(writes)
            victim.power_on()
            victim.run("keelson up")
            return "power failure"
        victim = chance.choice(hosts)
        directions = chance.choice([("input", "output"), ("input",), ("output",)])
        with victim.partitioned([host for host in hosts if host is not victim], directions):
            ledger.goes_on(writes)
        return "partition"

    def test_no_write_is_lost_and_resource_usage_levels_off(self):
        hosts = [self.enterContext(Machine(name, number)) for number, name in enumerate(["c1", "c2", "c3", "n1"], 1)]
        first, node = hosts[0], hosts[3]
        first.run(f"keelson init --api-address {machines.API_ADDRESS}")
        for host in hosts[1:]:
            host.join(first, "node" if host is node else "all")
        first.kubectl("create", "service", "clusterip", "churn", "--tcp=80")
        chance, faults, pids = random.Random(SEED), collections.Counter(), []
        thirds = [collections.defaultdict(list) for _ in range(3)]
        with Ledger(first) as ledger, Churn(first) as churn:
            for third, samples in enumerate(thirds):
                end, rollouts = time.monotonic() + SECONDS / 3, churn.rollouts
                while time.monotonic() < end or int(ledger.version or 0) < CACHED_REVISIONS:
                    faults[self.inject(chance, hosts, hosts[1:3] if third else hosts, ledger)] += 1
                    for host in hosts:
                        lab.until(host.is_sound, host.logs)
                    first.run("keelson store del --prefix /registry/events/")
                    for _ in range(3):
                        ledger.goes_on()
                        measured = [self.measure(host, hosts, samples) for host in (first, node)]
                        pids += [measured] * (third > 0)
                    self.assertEqual(ledger.lost, [], f"seed {SEED}")
                self.assertGreater(churn.rollouts, rollouts, "no rollout finished")
        connection = ledger.connect()
        self.addCleanup(connection.close)
        self.assertTrue(all(ledger.check(connection, key) for key in range(KEYS)))
        print(f"seed {SEED}: {dict(faults)}, {len(ledger.acknowledged)} writes, {churn.rollouts} rollouts,"
              f" longest pause {ledger.longest_pause():.1f} s")
        for key in sorted(thirds[2]):
            print(*key, *(f"{min(samples[key])}..{max(samples[key])}" for samples in thirds if samples[key]))
        self.assertEqual(ledger.lost, [], f"seed {SEED}")
        self.assertEqual(pids, pids[:1] * len(pids), "a process restarted")
        self.assertEqual(growth(thirds[1], thirds[2]), {}, f"seed {SEED}")


class Rule(unittest.TestCase):
    def test_a_leak_fails_and_a_peak_does_not(self):
        key = ("c1/keeper", "descriptors")
        self.assertEqual(growth({key: [20, 22]}, {key: [90, 22]}), {})
        self.assertEqual(growth({key: [20, 22]}, {key: [31, 33]}), {key: (20, 31)})

    def test_steady_growth_fails(self):
        key = ("c1/apiserver-1", "memory")
        self.assertIn(key, growth({key: [50 << 20, 75 << 20]}, {key: [75 << 20, 100 << 20]}))
