"""Runs test_pairs.py with the overlays whose modules only Debian's kernel is known to have.

    python3 ../second_kernel.py --own-time python3 pairs_on_overlays.py [Class[.test] ...]
"""

import contextlib
import errno
import sys

import three_nodes  # It makes the lab importable.

# isort: split
import lab
import test_pairs
from places import UDP


class Overlay(test_pairs.Pairs):
    own_host = True

    @classmethod
    def populate(cls, node):
        test_pairs.carry_only_node_addresses(cls.nodes[node], node)
        super().populate(node)

    def test_the_pod_mtu_leaves_room_for_the_headers(self):
        self.assertEqual([test_pairs.mtu(pod) for pod in self.pods.values()], [self.mtu] * 3)


class WireGuard(Overlay, lab.Case):
    flags, mtu = ("--nodes", "3", "--overlay", "wireguard"), 1440

    def wg(self, node, field):
        with self.nodes[node].entered():
            return lab.run(lab.need("wg", "wireguard-tools"), "show", "keelson-wg", field).stdout.split()

    def test_the_store_has_each_public_key(self):
        for node in self.nodes:
            stored = self.cluster.keelson("store", "get", f"/network/wireguard/{node}", "--print-value-only")
            self.assertEqual(stored.stdout.split(), self.wg(node, "public-key"))

    def test_a_route_around_the_tunnel_drops_pod_traffic(self):
        route = f"{self.pods['n1'].address} via {self.nodes['n1'].address}"
        self.nodes["n2"].ip(f"route add {route}")
        self.addCleanup(self.nodes["n2"].ip, f"route delete {route}")
        with self.nodes["n2"].socket(UDP) as client, self.assertRaises(OSError) as failure:
            client.sendto(b"secret", (self.pods["n1"].address, 7))
        self.assertEqual(failure.exception.errno, errno.EPERM)


if __name__ == "__main__":
    tests = [f"pairs_on_overlays.{name}" for name in sys.argv[1:] or ["WireGuard"]]
    sys.exit(lab.main(tests, str(three_nodes.HERE), contextlib.nullcontext))
