"""Sockets and `ip` within the lab's network namespaces: the host, its pods, and an outside."""

import contextlib
import ipaddress
import json
import os
import socket

import isolation
import lab

TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM


def of_version(version, addresses):
    (address,) = (each for each in addresses if ipaddress.ip_address(each).version == version)
    return address


class Place:
    """A network namespace, and the address by which the others know it. Its sockets are of that
    address's family."""

    def __init__(self, path, address):
        self.path, self.address = path, address

    @staticmethod
    def of_pod(case, name, version=4):
        address = of_version(version, (each["ip"] for each in case.wait(name)["status"]["podIPs"]))
        return Place(f"{case.pod_folder(name)}/sandbox/net", address)

    @staticmethod
    def of_node(cluster, name, version=4):
        def reported():
            code, text = cluster.ask("GET", f"/api/v1/nodes/{name}")
            return code == 200 and json.loads(text).get("status", {}).get("addresses")
        # `up` waits for an agent's heartbeat, and the Node follows from that.
        addresses = lab.until(reported, f"the addresses of {name}")
        address = of_version(
            version, (each["address"] for each in addresses if each["type"] == "InternalIP"))
        pin = f"{cluster.folder}/run/{name}.net"
        return Place(pin if os.path.exists(pin) else f"{cluster.folder}/run/host.net", address)

    @contextlib.contextmanager
    def entered(self):
        with open("/proc/thread-self/ns/net") as home, open(self.path) as there:
            assert isolation.libc.setns(there.fileno(), isolation.CLONE_NEWNET) == 0
            try:
                yield
            finally:
                assert isolation.libc.setns(home.fileno(), isolation.CLONE_NEWNET) == 0

    def socket(self, kind, port=0, protocol=0, address=""):
        family = socket.AF_INET6 if ":" in (self.address or "") else socket.AF_INET
        with self.entered():
            made = socket.socket(family, kind, protocol)
        made.settimeout(10)
        made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        made.bind((address, port))
        return made

    def ip(self, command):
        with self.entered():
            return json.loads(lab.run("ip", "-json", *command.split()).stdout or "[]")

    def reach(self, server, at=None, kind=TCP):
        """Talks to port 7 of a place, directly or by dialling `at`, and waits for its answer.
        Returns the address under which the server saw this client."""
        # A node would else answer its own pods' datagrams from the address of their gateway.
        address = server.address if kind == UDP else ""
        with server.socket(kind, 7, address=address) as listener, self.socket(kind) as client:
            if kind == TCP:
                listener.listen()
            client.connect(at or (server.address, 7))
            if kind == TCP:
                accepted, sender = listener.accept()
                with accepted:
                    accepted.send(b"answer")
            else:
                client.send(b"question")
                _, sender = listener.recvfrom(100)
                listener.sendto(b"answer", sender)
            assert client.recv(100) == b"answer"
            return sender[0]

    def lead_loopback_to(self, gateway):
        """Makes packets for 127.0.0.1 leave by eth0, to try the host's guard against them."""
        with self.entered(), open("/proc/sys/net/ipv4/conf/eth0/route_localnet", "w") as file:
            file.write("1")
        self.ip("address flush dev lo")
        self.ip(f"route add 127.0.0.1 via {gateway}")


HOST = Place("/proc/1/ns/net", "192.0.2.1")
OUTSIDE_MTU = 1400


@contextlib.contextmanager
def outside():
    """Yields a namespace that is the host's default gateway, and itself leads nowhere."""
    place = Place(f"{lab.SCRATCH}/outside", "192.0.2.2")
    os.mknod(place.path)
    lab.run("unshare", f"--net={place.path}", "true")
    HOST.ip(f"link add uplink mtu {OUTSIDE_MTU} type veth peer name eth0 netns {place.path}")
    try:
        for end, device in (HOST, "uplink"), (place, "eth0"):
            end.ip(f"address add {end.address}/24 dev {device}")
            end.ip(f"link set {device} up")
        HOST.ip(f"route add default via {place.address}")
        place.ip(f"route add 10.244.0.0/16 via {HOST.address}")
        yield place
    finally:
        HOST.ip("link delete uplink")
        lab.run("umount", place.path)
        os.remove(place.path)
