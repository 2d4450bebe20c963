"""Runs test_pairs.py with the overlays whose modules only Debian's kernel is known to have.

    python3 ../second_kernel.py --own-time python3 pairs_on_overlays.py [Class[.test] ...]
"""

import contextlib
import errno
import os
import sys
from pathlib import Path

import three_nodes  # It makes the lab importable.

# isort: split
import lab
import test_pairs
from places import UDP, Place


class Overlay(test_pairs.Pairs):
    own_host = True

    @classmethod
    def populate(cls, node):
        test_pairs.carry_only_node_addresses(cls.nodes[node], node)
        super().populate(node)

    def test_the_pod_mtu_leaves_room_for_the_headers(self):
        self.assertEqual([test_pairs.mtu(pod) for pod in self.pods.values()], [self.mtu] * 3)


class Encrypted:
    def test_a_route_around_the_tunnel_drops_pod_traffic(self):
        route = f"{self.pods['n1'].address} via {self.nodes['n1'].address}"
        self.nodes["n2"].ip(f"route add {route}")
        self.addCleanup(self.nodes["n2"].ip, f"route delete {route}")
        with self.nodes["n2"].socket(UDP) as client, self.assertRaises(OSError) as failure:
            client.sendto(b"secret", (self.pods["n1"].address, 7))
        self.assertEqual(failure.exception.errno, errno.EPERM)


class IPIP(Overlay, lab.Case):
    flags, mtu = ("--nodes", "3", "--overlay", "ipip"), 1480


class WireGuard(Encrypted, Overlay, lab.Case):
    flags, mtu = ("--nodes", "3", "--overlay", "wireguard"), 1440

    def wg(self, node, field):
        with self.nodes[node].entered():
            return lab.run(lab.need("wg", "wireguard-tools"), "show", "keelson-wg", field).stdout.split()

    def test_the_store_has_each_public_key(self):
        for node in self.nodes:
            stored = self.cluster.keelson("store", "get", f"/network/wireguard/{node}", "--print-value-only")
            self.assertEqual(stored.stdout.split(), self.wg(node, "public-key"))


class WireGuardWithBridge(Encrypted, test_pairs.Chain, lab.Case):
    version, overlay = "1.0.0", "wireguard"

    @staticmethod
    def plugins(directory):
        return [{"type": "bridge", "isGateway": True, "hairpinMode": True, "mtu": 1440,
                 "capabilities": {"ipRanges": True},
                 "ipam": {"type": "host-local", "dataDir": directory, "routes": [{"dst": "0.0.0.0/0"}]}}]

    @classmethod
    def setUpClass(cls):
        # Services between pods on one bridge require this module.
        lab.run("/sbin/modprobe", "br_netfilter")
        super().setUpClass()
        # The plugin never removes its bridge.
        cls.addClassCleanup(cls.nodes["n1"].ip, "link delete cni0")

    def test_a_machine_outside_the_tunnel_cannot_reach_a_pod(self):
        outside = Place(f"{lab.SCRATCH}/outside", "10.243.0.100")
        os.mknod(outside.path)
        lab.run("unshare", f"--net={outside.path}", "true")
        self.addCleanup(lab.run, "umount", outside.path)
        lab.run(*f"ip link add outside up master keelson0 type veth peer name eth0 netns {outside.path}".split())
        self.addCleanup(lab.run, "ip", "link", "delete", "outside")
        for command in ("link set eth0 up", f"address add {outside.address}/24 dev eth0",
                        f"route add 10.244.0.0/16 via {self.nodes['n2'].address}"):
            outside.ip(command)
        # Otherwise the first node's rules would drop the packet on the bridge, before it reaches n2.
        setting = Path("/proc/sys/net/bridge/bridge-nf-call-iptables")
        self.addCleanup(setting.write_text, setting.read_text())
        setting.write_text("0")
        with self.pods["n2"].socket(UDP, 7) as server, self.nodes["n2"].socket(UDP, 7) as node, \
                outside.socket(UDP) as client, self.pods["n3"].socket(UDP) as peer:
            client.sendto(b"unencrypted", (self.pods["n2"].address, 7))
            client.sendto(b"later", (self.nodes["n2"].address, 7))
            self.assertEqual(node.recv(100), b"later")
            peer.sendto(b"encrypted", (self.pods["n2"].address, 7))
            self.assertEqual(server.recv(100), b"encrypted")


if __name__ == "__main__":
    # Loading the ipip module adds the device tunl0 to every namespace, and nothing can remove it.
    lab.run("unshare", "--net", "ip", "link", "add", "first", "type", "ipip", "local", "192.0.2.1")
    tests = [f"pairs_on_overlays.{name}" for name in sys.argv[1:] or ["IPIP", "WireGuard", "WireGuardWithBridge"]]
    sys.exit(lab.main(tests, str(three_nodes.HERE), contextlib.nullcontext))
