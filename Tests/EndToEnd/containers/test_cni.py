"""Keelson as a CNI plugin and as a CNI runtime (CNI specification 1.1)."""

import contextlib
import itertools
import json
import os
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import lab
from places import UDP, Place

DEBIAN = "/usr/lib/cni"
ETH_P_ARP = 0x0806


def ready_condition(case):
    conditions = (case.get("n1", "nodes") or {}).get("status", {}).get("conditions", [])
    return next((each for each in conditions if each["type"] == "Ready"), {})


def transfer_seconds(client, server, size):
    """Returns how long the server takes to receive `size` bytes in UDP datagrams, one at a time."""
    with server.socket(UDP, 7) as listener, client.socket(UDP) as sender:
        start = time.monotonic()
        for _ in range(size // 1000):
            sender.sendto(bytes(1000), (server.address, 7))
            listener.recv(1000)
        return time.monotonic() - start


class Driver(unittest.TestCase):
    """A runtime that calls plugins in an empty network namespace, and validates every response."""

    def setUp(self):
        lab.need(f"{DEBIAN}/bridge", "containernetworking-plugins")
        self.directory = tempfile.mkdtemp(dir=lab.SCRATCH)
        self.host = self.namespace("host")
        self.host.ip("link set lo up")
        self.addCleanup(self.remove_filter_files, set(Path("/run").glob("keelson-filter-*")))

    def remove_filter_files(self, earlier):
        """The tests delete their namespaces without a DEL for each pod."""
        for path in set(Path("/run").glob("keelson-filter-*")) - earlier:
            shutil.rmtree(path)

    def namespace(self, name):
        place = Place(f"{self.directory}/{name}", None)
        os.mknod(place.path)
        lab.run("unshare", f"--net={place.path}", "true")
        self.addCleanup(lab.run, "umount", place.path, check=False)
        return place

    def keelson(self, **settings):
        return {"type": "keelson", "dataDir": self.directory, "podCIDRs": ["10.7.0.0/24"], **settings}

    def call(self, command, plugin, pod=None, version="1.1.0", code=None, text=None, **variables):
        """Returns the plugin's response. `code` is the error code that it must fail with."""
        environment = {"PATH": os.environ["PATH"], "CNI_COMMAND": command, "CNI_PATH": DEBIAN}
        if pod:
            environment |= {"CNI_CONTAINERID": Path(pod.path).name, "CNI_NETNS": pod.path, "CNI_IFNAME": "eth0"}
        program = lab.KEELSON if plugin["type"] == "keelson" else f"{DEBIAN}/{plugin['type']}"
        with self.host.entered():
            done = subprocess.run(
                [program], env=environment | variables, capture_output=True, text=True, timeout=60, check=False,
                input=text or json.dumps({"cniVersion": version, "name": "lab", **plugin}))
        self.assertEqual(done.returncode == 0, code is None, done)
        if code is None and command not in ("ADD", "VERSION"):
            return self.assertEqual(done.stdout, "")
        response = json.loads(done.stdout)
        self.assertEqual((response["cniVersion"], response.get("code")), (version, code), response)
        self.assertTrue(code is None or response["msg"])
        return response

    def add(self, plugins, pod, version="1.1.0", **variables):
        previous = {}
        for plugin in plugins:
            previous = {"prevResult": self.call("ADD", plugin | previous, pod, version, **variables)}
        result = previous["prevResult"]
        for entry in result["ips"]:
            interface = result["interfaces"][entry["interface"]]
            (actual,) = pod.ip(f"address show {interface['name']}")
            self.assertEqual((interface["sandbox"], interface["mac"]), (pod.path, actual["address"]))
            self.assertIn(entry["address"], [f"{each['local']}/{each['prefixlen']}" for each in actual["addr_info"]])
            self.assertEqual("version" in entry, version < "1")
        pod.address = result["ips"][0]["address"].split("/")[0]
        return previous

    def nft(self, command):
        with self.host.entered():
            return lab.run("nft", command).stdout

    def state(self):
        return ([link["ifname"] for link in self.host.ip("link")], self.host.ip("route"), self.nft("list tables"))


class Plugin(Driver):
    def test_add_check_and_delete_in_every_version(self):
        plugin, before = self.keelson(), self.state()
        versions = self.call("VERSION", plugin)["supportedVersions"]
        self.assertEqual(versions, ["0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"])
        for version in versions:
            pod = self.namespace(f"pod{version}")
            previous = self.add([plugin], pod, version, CNI_IFNAME="net1")
            self.call("ADD", plugin, pod, version, code=100, CNI_IFNAME="net1")
            self.call("CHECK", plugin | previous, pod, version, code=1 if version < "0.4" else None, CNI_IFNAME="net1")
            for _ in range(2):
                self.call("DEL", plugin, pod, version, CNI_IFNAME="net1", CNI_NETNS="")
            self.assertEqual(self.state(), before)

    def test_check_reports_what_is_missing(self):
        plugin = self.keelson(podCIDRs=["10.7.0.0/24", "fd07::/64"])
        for number, (damage, message) in enumerate([
                (lambda pod: pod.ip("route delete default"), "IPv4 default route"),
                (lambda pod: pod.ip("-6 address flush dev eth0 scope global"), "the address fd07::"),
                (lambda pod: self.host.ip(f"route delete {pod.address}"), "the host's route"),
                (lambda pod: pod.ip("link set eth0 down"), "missing or down"),
                (lambda pod: self.nft("flush ruleset"), "nftables table")]):
            pod = self.namespace(f"pod{number}")
            previous = self.add([plugin], pod)
            self.call("CHECK", plugin | previous, pod)
            damage(pod)
            self.assertIn(message, self.call("CHECK", plugin | previous, pod, code=100)["msg"])

    def test_gc_removes_only_stale_attachments_of_its_network(self):
        plugin, before = self.keelson(), self.state()
        other = self.keelson(name="other", podCIDRs=["10.8.0.0/24"])
        kept, stale, foreign = (self.namespace(name) for name in ("kept", "stale", "foreign"))
        for settings, pod in (plugin, kept), (plugin, stale), (other, foreign):
            self.add([settings], pod)
        self.assertEqual(stale.reach(kept), stale.address)
        self.call("STATUS", plugin)
        self.call("GC", plugin, code=7)
        self.call("GC", plugin | {"cni.dev/valid-attachments": [{"containerID": "kept", "ifname": "eth0"}]})
        self.assertEqual([len(pod.ip("link show type veth")) for pod in (kept, stale, foreign)], [1, 0, 1])
        for settings in plugin, other:
            self.call("GC", settings | {"cni.dev/valid-attachments": []})
        self.assertEqual(self.state(), before)

    def test_invalid_requests_get_the_specified_codes_and_change_nothing(self):
        plugin, pod, before = self.keelson(), self.namespace("pod"), self.state()
        self.call("ADD", plugin, pod, "9.0.0", code=1)
        self.call("STATUS", plugin, None, "1.0.0", code=1)
        self.call("ADD", plugin, pod, code=3, CNI_NETNS=f"{self.directory}/absent")
        self.call("MOVE", plugin, pod, code=4)
        for variable in {"CNI_CONTAINERID": "a/b"}, {"CNI_IFNAME": "e" * 16}, {"CNI_NETNS": self.host.path}:
            self.assertIn(*variable, self.call("ADD", plugin, pod, code=4, **variable)["msg"])
        self.call("ADD", plugin, pod, code=6, text="{")
        for setting in {"name": ".."}, {"podCIDRs": []}, {"mtu": 1}, {"mode": "x"}, {"clusterCIDRs": ["x"]}:
            self.assertIn(*setting, self.call("ADD", plugin | setting, pod, code=7)["msg"])
        self.call("ADD", plugin | {"podCIDRs": ["10.7.0.0/31"]}, pod, code=100)
        self.assertEqual(self.state(), before)

    def test_chained_with_the_plugins_of_debian(self):
        ports = [{"hostPort": 8050, "containerPort": 7, "protocol": "tcp"}]
        chain = [self.keelson(runtimeConfig={"portMappings": ports}),
                 {"type": "tuning", "dataDir": self.directory, "sysctl": {"net.core.somaxconn": "77"}},
                 {"type": "bandwidth", "runtimeConfig": {"bandwidth": {"ingressRate": 8000000, "ingressBurst": 160000}}}]
        pod, before = self.namespace("pod"), self.state()
        previous = self.add(chain, pod, "1.0.0")
        self.host.reach(pod, ("127.0.0.1", 8050))
        with self.host.entered():
            self.assertIn("rate 8Mbit", lab.run("tc", "qdisc").stdout)
        for command, plugins in ("CHECK", chain), ("DEL", chain[::-1]):
            for plugin in plugins:
                self.call(command, plugin | previous, pod, "1.0.0")
        self.assertEqual(self.state(), before)


class Bridge(Driver):
    PODS = 6

    def broadcasts(self, name, *more):
        """Returns the number of ARP broadcasts that pods receive while each connects to all others."""
        subnet = f"10.9.{len(more)}.0/24"
        chain = [{"type": "bridge", "bridge": name, "isGateway": True, "name": name,
                  "ipam": {"type": "host-local", "subnet": subnet, "dataDir": self.directory}}, *more]
        pods = [self.namespace(f"{name}{number}") for number in range(self.PODS)]
        results = [self.add(chain, pod, "1.0.0") for pod in pods]
        listeners = []
        for pod in pods:
            with pod.entered():
                listeners.append(self.enterContext(socket.socket(
                    socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, socket.htons(ETH_P_ARP))))
        for client, server in itertools.combinations(pods, 2):
            self.assertEqual(client.reach(server), client.address)
        self.host.ip(f"neighbor flush dev {name}")
        self.host.reach(pods[0])
        count = 0
        for listener in listeners:
            with contextlib.suppress(BlockingIOError):
                while True:
                    packet, sender = listener.recvfrom(100)
                    source, target = struct.unpack_from("14x4s6x4s", packet)
                    count += sender[2] == socket.PACKET_BROADCAST and source != target
        for pod, previous in zip(pods, results):
            for plugin in more:
                self.call("CHECK", plugin | previous, pod, "1.0.0")
            for plugin in chain[::-1]:
                self.call("DEL", plugin | previous, pod, "1.0.0")
        return count

    def test_arp_suppression_delivers_each_request_to_one_pod(self):
        pairs = self.PODS * (self.PODS - 1) // 2
        suppression = {"type": "keelson", "mode": "arp-suppression", "dataDir": self.directory}
        self.assertGreaterEqual(self.broadcasts("plain"), pairs * (self.PODS - 1))
        # One request for each pair of pods, and one from the host.
        self.assertEqual(self.broadcasts("quiet", suppression), pairs + 1)
        self.assertEqual(self.nft("list tables"), "")


class BuiltInNetwork(lab.Case):
    def test_bandwidth_annotations_cause_a_warning(self):
        self.create(lab.pod("limited", metadata={"annotations": {"kubernetes.io/egress-bandwidth": "1M"}}))
        lab.until(lambda: ("Warning", "BandwidthNotEnforced") in [
            (event["type"], event["reason"]) for event in self.events("limited")], "the warning")


@lab.slow(20)
class Runtime(lab.Case):
    own_host = True

    @classmethod
    def setUpClass(cls):
        lab.need(f"{DEBIAN}/bandwidth", "containernetworking-plugins")
        cls.directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        cls.flags = (f"--agent-flag=cni-conf-dir={cls.directory}", f"--agent-flag=cni-bin-dir={cls.directory},{DEBIAN}")
        super().setUpClass()

    def configure(self, version, *plugins):
        keelson = {"type": "keelson", "dataDir": str(self.directory), "capabilities": {"ipRanges": True}}
        draft = self.directory / "draft"
        draft.write_text(json.dumps({"cniVersion": version, "name": "lab", "plugins": [keelson, *plugins]}))
        draft.rename(self.directory / "lab.conflist")

    def wait_node(self, status, message=""):
        lab.until(lambda: (found := ready_condition(self)).get("status") == status and message in found["message"],
                  lambda: f"Ready={status} with {message!r}: {ready_condition(self)}")

    def reasons(self, name):
        return {event["reason"]: event["message"] for event in self.events(name)}

    def test_the_bandwidth_plugin_limits_both_directions(self):
        self.configure("1.0.0", {"type": "bandwidth", "capabilities": {"bandwidth": True}})
        limits = {"kubernetes.io/ingress-bandwidth": "1M", "kubernetes.io/egress-bandwidth": "2M"}
        self.create(lab.pod("limited", metadata={"annotations": limits}), lab.pod("free"),
                    lab.pod("invalid", metadata={"annotations": {"kubernetes.io/egress-bandwidth": "fast"}}))
        limited, free = (Place.of_pod(self, name) for name in ("limited", "free"))
        # Each transfer is one second of traffic in addition to the burst.
        self.assertGreater(transfer_seconds(free, limited, 150_000), 1)
        self.assertGreater(transfer_seconds(limited, free, 280_000), 1)
        self.assertNotIn("BandwidthNotEnforced", self.reasons("limited"))
        self.wait("invalid", lambda pod: "invalid annotation kubernetes.io/egress" in json.dumps(pod["status"]))
        for name in "limited", "free", "invalid":
            self.delete(name)
            self.wait_gone(name)

    def test_status_gc_and_check(self):
        (self.directory / "lab.conflist").unlink(missing_ok=True)
        self.wait_node("False", "has no .conflist")
        self.configure("1.1.0", {"type": "recorder"})
        self.wait_node("False", "the CNI plugin recorder was not found")
        draft = self.directory / "draft"
        draft.write_text(f"""#!/usr/bin/python3
import json, os, sys
request, command = json.load(sys.stdin), os.environ["CNI_COMMAND"]
with open("{self.directory}/" + command, "w") as file:
    json.dump([os.environ.get("CNI_CONTAINERID"), request], file)
if command == "STATUS" and not os.path.exists("{self.directory}/started"):
    print(json.dumps(dict(code=50, msg="the daemon is starting")))
    sys.exit(1)
if command == "ADD":
    print(json.dumps(request["prevResult"]))
""")
        draft.chmod(0o755)
        draft.rename(self.directory / "recorder")
        self.wait_node("False", "the daemon is starting")
        (self.directory / "started").touch()
        self.wait_node("True")

        self.create(lab.pod("intact"), lab.pod("broken"))
        intact, broken = (Place.of_pod(self, name) for name in ("intact", "broken"))
        ids = sorted(os.readlink(f"{self.pod_folder(name)}/sandbox/id") for name in ("intact", "broken"))
        since = ready_condition(self)["lastTransitionTime"]
        broken.ip("route delete default")
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        self.assertIn("default route", lab.until(lambda: self.reasons("broken").get("NetworkCheckFailed"), "CHECK"))
        self.assertNotIn("NetworkCheckFailed", self.reasons("intact"))
        container, request = json.loads((self.directory / "GC").read_text())
        self.assertIsNone(container)
        self.assertEqual(request["cni.dev/valid-attachments"], [{"containerID": each, "ifname": "eth0"} for each in ids])
        Place("/proc/thread-self/ns/net", None).reach(intact)
        self.assertEqual(ready_condition(self)["lastTransitionTime"], since)
