"""The truth table of network policies: six pods in three namespaces, and a host outside.

What each peer and each port allows is written down after Kubernetes' documentation, and is not
worked out by any code of Keelson's.
"""

import itertools

from places import TCP, UDP

NODES = {"x/a": "n1", "x/b": "n1", "y/a": "n2", "y/b": "n1", "z/a": "n3", "z/b": "n2"}
PODS = set(NODES)
EVERYBODY = PODS | {"outside"}
PORTS = {(TCP, 80), (TCP, 81), (TCP, 90), (UDP, 80)}


def labels(**wanted):
    return {"matchLabels": wanted}


def expression(key, operator, *values):
    return {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}


def block(cidr, *exceptions):
    return {"ipBlock": {"cidr": cidr, "except": list(exceptions)}}


# Each list of peers stands in a policy of the namespace x, beside whom it names.
PEERS = [
    ([], EVERYBODY),
    ([{"podSelector": {}}], {"x/a", "x/b"}),
    ([{"podSelector": labels(pod="b")}], {"x/b"}),
    ([{"namespaceSelector": {}}], PODS),
    ([{"namespaceSelector": labels(ns="y")}], {"y/a", "y/b"}),
    ([{"namespaceSelector": labels(ns="y"), "podSelector": labels(pod="b")}], {"y/b"}),
    ([{"namespaceSelector": labels(ns="z")}, {"podSelector": labels(pod="b")}], {"z/a", "z/b", "x/b"}),
    ([{"namespaceSelector": expression("ns", "NotIn", "y"), "podSelector": expression("pod", "In", "a", "c")}],
     {"x/a", "z/a"}),
    ([block("10.244.1.0/24"), block("fd00:10:244:1::/64")], {"y/a", "z/b"}),
    ([block("0.0.0.0/0", "10.244.0.0/23"), block("::/0", "fd00:10:244::/63")], {"z/a", "outside"}),
    ([{"podSelector": expression("pod", "DoesNotExist")}], set()),
]
PORT_LISTS = [
    ([], PORTS),
    ([{"port": 80}], {(TCP, 80)}),
    ([{"protocol": "UDP"}, {"port": 90}], {(UDP, 80), (TCP, 90)}),
    ([{"port": 81, "endPort": 90}], {(TCP, 81), (TCP, 90)}),
    # Only pods have named ports.
    ([{"port": "second"}], {(TCP, 81)}),
]


def spec(direction, *rules, pods=labels(pod="a")):
    return {"podSelector": pods, "policyTypes": [direction], direction.lower(): list(rules)}


def cases():
    """Yields policies by their namespaces, with what tells whether a connection is allowed."""
    for (peers, named), (ports, opened) in itertools.product(PEERS, PORT_LISTS):
        is_by_name = ports == [{"port": "second"}]
        yield ([("x", spec("Ingress", {"from": peers, "ports": ports}))],
               lambda client, server, port, named=named, opened=opened:
               server != "x/a" or (client in named and port in opened))
        yield ([("x", spec("Egress", {"to": peers, "ports": ports}))],
               lambda client, server, port, named=named - ({"outside"} if is_by_name else set()), opened=opened:
               client != "x/a" or (server in named and port in opened))
    yield [("y", {"podSelector": {}})], lambda client, server, port: server[0] != "y"
    yield ([("z", {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]})],
           lambda client, server, port: "z" not in (client[0], server[0]))
    yield ([("x", spec("Ingress")), ("x", spec("Ingress", {"ports": [{"port": 80}]})),
            ("x", spec("Ingress", {"from": [{"podSelector": {}}]}))],
           lambda client, server, port: server != "x/a" or client == "x/b" or port == (TCP, 80))
    yield ([("x", spec("Ingress", {"from": PEERS[4][0], "ports": [{"port": 80}]},
                       {"from": PEERS[2][0], "ports": [{"port": 81}]}))],
           lambda client, server, port: server != "x/a" or (client[0], port) == ("y", (TCP, 80))
           or (client, port) == ("x/b", (TCP, 81)))
    yield ([("x", spec("Egress", {"ports": [{"port": 80, "endPort": 81}]})),
            ("y", spec("Ingress", {"ports": [{"port": 81, "endPort": 90}]}, pods={}))],
           lambda client, server, port: (client != "x/a" or port in {(TCP, 80), (TCP, 81)})
           and (server[0] != "y" or port in {(TCP, 81), (TCP, 90)}))
