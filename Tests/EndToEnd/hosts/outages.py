"""Ways to break one host. Each fault is a context manager that repairs the host at its end."""

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import shop
from machines import Machine
from test_status import (
    DIRECTORY,
    commands,
    failing,
    hung,
    listener,
    powered_off,
    signal,
)

PODS, SERVICES = "10.244.0.0/16", "10.96.0.0/16"
HAPROXY = "$(cat /run/keelson-ingress-*/haproxy.pid)"


@dataclass
class Scene:
    control: Machine
    # The host to break. It has one tier of the application, at the address `pod`.
    host: Machine
    pod: str
    # The address of the other tier's pod.
    remote: str
    certificate: tuple

    @property
    def link(self) -> str:
        return self.host.run(f"ip -o route get {self.pod}").split()[2]


Fault = Callable[[Scene], contextlib.AbstractContextManager]


def subnet(address: str) -> str:
    return address.rsplit(".", 1)[0] + ".0/24"


def shell(inject: str, repair: str = "true") -> Fault:
    """The commands are formatted with the scene, when the fault is injected."""
    def fault(scene: Scene) -> contextlib.AbstractContextManager:
        names = {"pod": scene.pod, "link": scene.link, "own": subnet(scene.pod), "other": subnet(scene.remote),
                 "address": scene.host.address, "node": scene.host.name}
        return commands(scene.host, inject.format(**names), repair.format(**names))
    return fault


def rule(hook: str, statement: str, priority: int = 0) -> Fault:
    return shell(f"nft 'table ip cut {{{{ chain c {{{{ type filter hook {hook} priority {priority}; {statement}; }}}}; }}}}'",
                 "nft delete table ip cut")


def route(text: str, kind: str = "route") -> Fault:
    return shell(f"ip {kind} add {text}", f"ip {kind} del {text}")


def process(name: str, how: str) -> Fault:
    @contextlib.contextmanager
    def killed(host: Machine, target: str) -> Iterator[None]:
        signal(host, target, "KILL")
        yield

    def fault(scene: Scene) -> contextlib.AbstractContextManager:
        target = name.format(node=scene.host.name)
        return hung((scene.host, target)) if how == "hung" else {"failing": failing, "killed": killed}[how](scene.host, target)
    return fault


def served(days: int, age_days: int, swaps_key: bool = False) -> Fault:
    @contextlib.contextmanager
    def fault(scene: Scene) -> Iterator[None]:
        chain, key = shop.certificate("shop.test", days, age_days)
        shop.store_certificate(scene.control, chain, scene.certificate[1] if swaps_key else key)
        try:
            yield
        finally:
            shop.store_certificate(scene.control, *scene.certificate)
    return fault


def hidden(path: str) -> Fault:
    return shell(f"mv {DIRECTORY}/{path} /tmp/hidden", f"mv /tmp/hidden {DIRECTORY}/{path}")


def taken_port(port: int) -> Fault:
    def fault(scene: Scene) -> contextlib.AbstractContextManager:
        # The proxy restarts haproxy immediately, so it is paused until the port is taken.
        with hung((scene.host, f"{scene.host.name}-proxy")):
            scene.host.run(f"kill -KILL {HAPROXY}")
            return listener(scene.host, port)
    return fault


def full_disk(options: str) -> Fault:
    """Hides the node's directory behind a small file system."""
    return shell(f"mount -t tmpfs -o {options} small {DIRECTORY}/nodes/{{node}}; cat /dev/zero > {DIRECTORY}/nodes/{{node}}/a"
                 f" || true; touch {DIRECTORY}/nodes/{{node}}/b || true", f"umount --lazy {DIRECTORY}/nodes/{{node}}")


NETWORK = {"PodNetworkDown"}
# Each fault with the findings that may report it. `status` may be silent if the client does not notice the fault.
FAULTS = {
    "haproxy is killed": (shell(f"kill -KILL {HAPROXY}"), {"IngressDown"}),
    "haproxy hangs": (shell(f"kill -STOP {HAPROXY}", f"kill -CONT {HAPROXY}"), {"IngressDown"}),
    "haproxy is uninstalled": (shell(f"mount --bind /dev/null $(command -v haproxy); kill -KILL {HAPROXY}",
                                     "umount $(grep -o '/[^ ]*/haproxy' /proc/mounts | tail -1)"), {"IngressDown"}),
    "haproxy's files are deleted": (shell("rm -r /run/keelson-ingress-*"), {"IngressDown"}),
    "DNS is killed": (process("{node}-dns", "killed"), {"DNSDown"}),
    "DNS hangs": (process("{node}-dns", "hung"), {"DNSDown"}),
    "DNS cannot start": (process("{node}-dns", "failing"), {"DNSDown"}),
    "the proxy hangs": (process("{node}-proxy", "hung"), {"ProxyDown"}),
    "the proxy cannot start": (process("{node}-proxy", "failing"), {"ProxyDown"}),
    "the node agent hangs": (process("{node}", "hung"), {"NodeAgentDown"}),
    "the node agent cannot start": (process("{node}", "failing"), {"NodeAgentDown"}),
    "the member cannot start": (process("{node}-store", "failing"), {"MemberDown"}),
    "the host agent cannot start": (process("keeper", "failing"), {"HostAgentDown"}),
    "the host loses power": (lambda scene: powered_off(scene.host), {"HostUnreachable"}),
    "Keelson is stopped": (shell("keelson down", "keelson up"), {"HostStopped"}),

    "port 443 is taken": (taken_port(443), {"IngressDown"}),
    "port 80 is taken": (taken_port(80), {"IngressDown"}),
    "port 443 is dropped": (rule("input", "iifname eth0 tcp dport 443 drop"), {"IngressDown"}),
    "port 443 is rejected": (rule("input", "tcp dport 443 reject with tcp reset"), {"IngressDown"}),
    "responses from port 443 are dropped": (rule("output", "tcp sport 443 oifname eth0 drop"), {"IngressDown"}),
    "the application's port is dropped": (rule("postrouting", "ip daddr {pod} tcp dport 80 drop"), {"IngressBackendUnreachable"}),
    "port 53 is dropped": (rule("input", "udp dport 53 drop"), {"ClusterDNSDown"}),
    "port 53 is rejected": (rule("input", "udp dport 53 reject"), {"ClusterDNSDown"}),
    "the store's ports are dropped": (rule("input", "iifname eth0 tcp dport 2379-2381 drop"),
                                      {"MemberIsolated", "StoreUnreachable", "MemberDown"}),

    "forwarded packets are dropped": (rule("forward", "drop"), NETWORK),
    "forwarded packets are rejected": (rule("forward", "reject"), NETWORK),
    "forwarded TCP is dropped": (rule("forward", "meta l4proto tcp drop"), NETWORK),
    "packets from other pods are dropped": (rule("prerouting", f"iifname eth0 ip saddr {PODS} drop", -400), NETWORK),
    "packets to other pods are dropped": (rule("postrouting", f"oifname eth0 ip daddr {PODS} drop"), NETWORK),
    "the host may not send to pods": (rule("output", f"ip daddr {PODS} drop"), NETWORK),
    "pods may not send to the host": (rule("input", f"ip saddr {PODS} drop"), NETWORK),
    "packets to Services are dropped": (rule("prerouting", f"ip daddr {SERVICES} meta l4proto tcp drop", -400),
                                        {"ServicesDown"}),
    "connections are not tracked": (rule("prerouting", f"ip daddr {SERVICES} meta l4proto tcp notrack", -400),
                                    {"ServicesDown"}),
    "large packets are lost": (rule("forward", "meta length > 150 drop"), NETWORK),
    "the ruleset is flushed": (shell("nft flush ruleset"), {"ServicesDown"}),

    "forwarding is disabled": (shell("echo 0 > /proc/sys/net/ipv4/ip_forward"), NETWORK),
    "a pod's route is deleted": (shell("ip route del {pod}"), NETWORK),
    "a pod's interface is down": (shell("ip link set {link} down"), NETWORK),
    "a pod's interface loses its address": (shell("ip address flush dev {link}"), NETWORK),
    "a pod is routed elsewhere": (route("pref 50 to {pod} prohibit", "rule"), NETWORK),
    "the route to another node is deleted": (shell("ip route del {other}"), NETWORK),
    "another node is a black hole": (route("blackhole {other} metric 1"), NETWORK),
    "another node has a wrong gateway": (route("{other} via 10.50.0.253 metric 1"), NETWORK),
    "a rule precedes Keelson's": (route(f"pref 50 to {PODS} blackhole", "rule"), NETWORK),
    "a VPN takes the default route": (
        shell("ip route add default via 10.50.0.253 table 52; ip route add throw 10.50.0.0/24 table 52"
              "; ip rule add pref 5270 lookup 52", "ip rule del pref 5270; ip route flush table 52"), NETWORK),

    "the disk is full": (full_disk("size=4k"), {"DiskFull"}),
    "the disk has no inodes": (full_disk("size=4m,nr_inodes=2"), {"DiskFull"}),
    "a component's certificate is missing": (hidden("pki/agents/{node}.crt"), {"CertificateInvalid"}),
    "the served certificate has expired": (served(90, 91), {"ServedCertificateInvalid"}),
    "the served certificate is not valid yet": (served(90, -2), {"ServedCertificateInvalid"}),
    "the served certificate has another key": (served(90, 0, swaps_key=True), {"ServedCertificateInvalid"}),
}
