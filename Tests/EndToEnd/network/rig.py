"""A node, its pods and its neighbours as network namespaces, for `keelson proxy --table` alone.

    outside 192.0.2.2 ---- 192.0.2.1 node 198.51.100.1 ---- 198.51.100.2 far (n2, pod 10.244.1.2)
                                       |
                  a 10.244.0.2    b .3    c .4    client .5

One thread is every client and every server, since starting a program is dear under an emulated
kernel. It lives in the node's namespace, which `isolation.run` must have made:

    def trial():
        rig = Rig()
        with Proxy("nftables") as proxy:
            proxy.load(service("web", "10.96.0.20", [rig.a, rig.b]))
            print(rig.ask(rig.client, "10.96.0.20"))    # Arrival(host=a, source='10.244.0.5', ...)
        return 0
    isolation.run(trial)

If the script is given `--ipv6`, everything has the IPv6 address that `own` makes of the one above.
"""

import collections
import contextlib
import http.client
import ipaddress
import json
import os
import re
import select
import socket
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "containers"))
import isolation
from lab import DEADLINE_SECONDS, KEELSON, need, run, until

IS_IPV6 = "--ipv6" in sys.argv
if IS_IPV6:
    sys.argv.remove("--ipv6")


def own(text):
    """Returns an IPv4 address, which may have a prefix length, in the family under test."""
    if not IS_IPV6:
        return text
    address, _, length = text.partition("/")
    suffix = f"/{96 + int(length)}" if length else ""
    return str(ipaddress.ip_address(f"fd00:1:2:3:4:5:{address}")) + suffix


TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
NODE_ADDRESS, SECOND_NODE_ADDRESS, FAR_NODE_ADDRESS = map(
    own, ("192.0.2.1", "198.51.100.1", "198.51.100.2"))
FAMILY, NFT_FAMILY, LOOPBACK, POD_GATEWAY = (
    (socket.AF_INET6, "ip6", "::1", "fe80::1") if IS_IPV6
    else (socket.AF_INET, "ip", "127.0.0.1", "169.254.1.1"))
LINK_PREFIX_LENGTH = 120 if IS_IPV6 else 24
IP_FREEBIND = 15
TARGET_PORT = 8080
OWN_NAMESPACE = "/proc/thread-self/ns/net"

# The server that a client has reached, the address under which it saw the client, and its port.
Arrival = collections.namedtuple("Arrival", "host source port")


class Host:
    """A network namespace: the present one, or a new one beside `home`."""

    def __init__(self, name, address, home=None, node="n1"):
        self.name, self.address, self.node, self.home = name, address, node, home or self
        if home:
            isolation.unshare(isolation.CLONE_NEWNET)
        if IS_IPV6:
            Path("/proc/sys/net/ipv6/conf/default/accept_dad").write_text("0")
        self.namespace = os.open(OWN_NAMESPACE, os.O_RDONLY)
        self.home.enter()

    def __repr__(self):
        return self.name

    def enter(self):
        assert isolation.libc.setns(self.namespace, isolation.CLONE_NEWNET) == 0

    def within(self, function, *arguments, **options):
        self.enter()
        try:
            return function(*arguments, **options)
        finally:
            self.home.enter()

    def socket(self, kind):
        made = self.within(socket.socket, FAMILY, kind)
        made.settimeout(DEADLINE_SECONDS)
        return made

    def ip(self, *commands):
        self.within(run, "ip", "-batch", "-", input="\n".join(commands) + "\n")

    def add_address(self, address, device):
        self.ip(f"address add {address} dev {device}")
        self.await_address(address.partition("/")[0])

    def await_address(self, address):
        """A kernel thread activates a new IPv6 address. Until then, packets for it are dropped."""
        until(lambda: self.within(run, "ip", "-6" if ":" in address else "-4", "route", "show",
                                  "table", "local", address).stdout, f"the address {address}")


class Rig:
    """The namespaces. The node and every pod but `client` serve TCP and UDP on `TARGET_PORT`."""

    def __init__(self):
        need("ip", "iproute2")
        assert not Path("/proc/net/route").read_text().splitlines()[1:], "use isolation.run"
        self.node = Host("node", NODE_ADDRESS)
        self.outside = Host("outside", own("192.0.2.2"), self.node)
        self.far = Host("far", own("10.244.1.2"), self.node, node="n2")
        self.a, self.b, self.c, self.client = pods = [
            Host(name, own(f"10.244.0.{number}"), self.node)
            for number, name in enumerate(("a", "b", "c", "client"), 2)]
        self.wire(pods)
        forwarding = "ipv6/conf/all/forwarding" if IS_IPV6 else "ipv4/ip_forward"
        Path(f"/proc/sys/net/{forwarding}").write_text("1")
        # A datagram is refused by ICMP, of which the kernel would else send one a second.
        for host in (self.node, self.outside):
            host.within(Path("/proc/sys/net/ipv4/icmp_ratemask").write_text, "0")
            host.within(Path("/proc/sys/net/ipv6/icmp/ratemask").write_text, "\n")
        self.servers = {}
        for host in (self.a, self.b, self.c, self.far, self.node):
            self.listen(host, TCP)
            self.listen(host, UDP, address=host.address)

    def wire(self, pods):
        def link(host, name, address):
            namespace = f"/proc/{os.getpid()}/fd/{host.namespace}"
            return [f"link add {name} up type veth peer name eth0 netns {namespace}",
                    f"address add {address} dev {name}"]

        commands = link(self.outside, "uplink", f"{NODE_ADDRESS}/{LINK_PREFIX_LENGTH}")
        commands += link(self.far, "crosslink", f"{SECOND_NODE_ADDRESS}/{LINK_PREFIX_LENGTH}")
        for pod in pods:
            commands += link(pod, f"vethkp{pod}", POD_GATEWAY)
            commands.append(f"route add {pod.address} dev vethkp{pod}")
        self.node.ip(*commands, f"route add default via {self.outside.address}")

        def configure(host, gateway, *addresses):
            host.ip("link set lo up", "link set eth0 up",
                    *(f"address add {address} dev eth0" for address in addresses),
                    f"route add {gateway} dev eth0", f"route add default via {gateway} dev eth0")

        configure(self.outside, NODE_ADDRESS, self.outside.address)
        configure(self.far, SECOND_NODE_ADDRESS, self.far.address, FAR_NODE_ADDRESS)
        for pod in pods:
            configure(pod, POD_GATEWAY, pod.address)
        # A link drops what it is given until the kernel has noticed its carrier.
        until(lambda: run("ip", "link").stdout.count("state UP") == len(pods) + 2, "the links")
        if IS_IPV6:
            for host in (self.node, self.outside, self.far, *pods):
                host.await_address(host.address)

    def listen(self, host, kind=TCP, port=TARGET_PORT, address=""):
        """Returns a server's socket, which serves until it is closed."""
        server = host.socket(kind)
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        # Under IPv6 a local route is not enough to bind an address.
        server.setsockopt(socket.SOL_IP, IP_FREEBIND, IS_IPV6)
        server.bind((address, port))
        if kind == TCP:
            server.listen()
        self.servers[server] = (host, kind, port)
        return server

    def open_servers(self, kind):
        return [server for server, (_, its_kind, _) in self.servers.items()
                if its_kind == kind and server.fileno() >= 0]

    def reached_server(self, client, kind):
        """Waits for a server to have something to read, and raises the client's error instead."""
        ready = select.select([client, *self.open_servers(kind)], [], [], DEADLINE_SECONDS)[0]
        if client in ready:
            client.recv(1)
        assert len(ready) == 1, f"{client} has reached {ready or 'nobody'}"
        return ready[0]

    def connect(self, client, address, port=80, kind=TCP):
        return (Connection if kind == TCP else Flow)(self, client, (address, port))

    def ask(self, client, address, port=80, kind=TCP):
        """Returns the `Arrival` of a new connection that has carried data both ways."""
        with self.connect(client, address, port, kind) as connection:
            return connection.exchange()

    def tally(self, client, target, hundreds):
        """Counts the hosts that TCP connections reach. Making a socket object costs an emulated
        machine more than a handshake, so the clients' are used again and the servers get none."""
        libc, counts, servers = isolation.libc, collections.Counter(), self.open_servers(TCP)
        with contextlib.ExitStack() as stack:
            sockets = [stack.enter_context(client.within(socket.socket, FAMILY))
                       for _ in range(100)]
            for _ in range(hundreds):
                for near in sockets:
                    near.connect(target)
                accepted = []
                while len(accepted) < len(sockets):
                    ready = select.select(servers, [], [], DEADLINE_SECONDS)[0]
                    assert ready, f"a connection to {target} has reached nobody"
                    for server in ready:
                        while (far := libc.accept(server.fileno(), None, None)) >= 0:
                            accepted.append(far)
                            counts[self.servers[server][0]] += 1
                for near in sockets:
                    # An address of no family resets the connection and frees the socket.
                    libc.connect(near.fileno(), bytes(16), 16)
                for far in accepted:
                    os.close(far)
        return counts


class Connection(contextlib.ExitStack):
    """Both ends of a TCP connection."""

    def __init__(self, rig, client, target):
        super().__init__()
        self.near = self.enter_context(client.socket(TCP))
        if error := self.near.connect_ex(target):
            failure = OSError(error, f"from {client} to {target}: {os.strerror(error)}")
            # This is tcpi_total_retrans of struct tcp_info.
            info = self.near.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104)
            failure.repetitions, = struct.unpack_from("I", info, 100)
            self.close()
            raise failure
        server = rig.reached_server(self.near, TCP)
        self.far, (source, *_) = server.accept()
        self.enter_context(self.far)
        host, _, port = rig.servers[server]
        self.arrival = Arrival(host, source, port)

    def exchange(self):
        self.far.settimeout(DEADLINE_SECONDS)
        for sender, receiver in ((self.near, self.far), (self.far, self.near)):
            sender.send(b"x")
            assert receiver.recv(1) == b"x"
        return self.arrival


class Flow(contextlib.ExitStack):
    """A UDP client that keeps its port."""

    def __init__(self, rig, client, target):
        super().__init__()
        self.rig = rig
        self.near = self.enter_context(client.socket(UDP))
        self.near.connect(target)

    def exchange(self):
        self.near.send(b"x")
        server = self.rig.reached_server(self.near, UDP)
        data, source = server.recvfrom(1)
        server.sendto(data, source)
        assert self.near.recv(1) == b"x"
        host, _, port = self.rig.servers[server]
        return Arrival(host, source[0], port)


def service(name, address, endpoints, node_port=None, target_port=TARGET_PORT, **spec):
    """Returns a Service with port 80 of TCP and of UDP, and its EndpointSlice. An endpoint is a
    `Host`, which is ready, or a result of `endpoint`."""
    ports = [{"name": protocol.lower(), "protocol": protocol} for protocol in ("TCP", "UDP")]
    outer = {"port": 80} | ({"nodePort": node_port} if node_port else {})
    metadata = {"name": name, "namespace": "default"}
    return [
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata,
         "spec": {"type": "NodePort" if node_port else "ClusterIP", "clusterIP": address,
                  "ports": [port | outer | {"targetPort": port["name"]} for port in ports],
                  **spec}},
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
         "addressType": "IPv6" if IS_IPV6 else "IPv4",
         "metadata": metadata | {"labels": {"kubernetes.io/service-name": name}},
         "ports": [port | {"port": target_port} for port in ports],
         "endpoints": [endpoint(each) if isinstance(each, Host) else each for each in endpoints]}]


def endpoint(host, serving=True, terminating=False):
    return {"addresses": [host.address], "nodeName": host.node,
            "conditions": {"ready": serving and not terminating, "serving": serving,
                           "terminating": terminating}}


def node(name, address, pods):
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name},
            "spec": {"podCIDR": pods, "podCIDRs": [pods]},
            "status": {"addresses": [{"type": "InternalIP", "address": address}]}}


NODES = [node("n1", NODE_ADDRESS, own("10.244.0.0/24")),
         node("n2", FAR_NODE_ADDRESS, own("10.244.1.0/24"))]


class Proxy:
    """The node's `keelson proxy`, from the start of a `with` block to its end. It trusts `outside`."""

    def __init__(self, mode, *flags):
        # The isolation's /run ends with it.
        folder = Path(tempfile.mkdtemp(dir="/run"))
        self.table, self.log = folder / "table.json", folder / "log"
        self.command = [
            KEELSON, "proxy", "--node=n1", f"--node-ip={NODE_ADDRESS}", f"--table={self.table}",
            "--cluster-cidr", own("10.244.0.0/16"), "--service-cidr", own("10.96.0.0/12"),
            f"--proxy-mode={mode}", "--trusted-cidr", own("192.0.2.0/24"), *flags]
        self.text, self.revision = None, 0
        self.write()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self, *flags, meanwhile=None):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([*self.command, *flags], stdout=log, stderr=log)
        self.revision = 1
        self.wait(meanwhile)

    def stop(self):
        self.process.terminate()
        return self.process.wait(DEADLINE_SECONDS)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def load(self, *services):
        """Replaces the table, and returns when the kernel has it."""
        self.write(*services)
        self.wait()

    def write(self, *services):
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": sum(services, NODES)})
        if text != self.text:
            self.revision += 1
            self.write_text(text)

    def write_text(self, text):
        self.text = text
        self.table.with_suffix(".new").write_text(text)
        self.table.with_suffix(".new").rename(self.table)

    def wait(self, meanwhile=None):
        """Returns when the kernel has the table, and calls `meanwhile` without pause till then."""
        deadline = time.monotonic() + DEADLINE_SECONDS
        while meanwhile and not self.is_current() and time.monotonic() < deadline:
            meanwhile()
        until(self.is_current, lambda: f"revision {self.revision}:\n{self.log.read_text()}")

    def warnings(self):
        return set(re.findall(r".* WARN .*\n", self.log.read_text()))

    def page(self, path):
        connection = http.client.HTTPConnection("127.0.0.1", 10249, DEADLINE_SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", path)
            return connection.getresponse().read().decode()

    def metric(self, name):
        return float(re.search(rf"^{name} (.*)", self.page("/metrics"), re.MULTILINE)[1])

    def is_current(self):
        assert self.process.poll() is None, f"the proxy has ended:\n{self.log.read_text()}"
        return re.search(rf"synced Service rules.* revision={self.revision}\s",
                         self.log.read_text())
