"""Reads with nft, ipvsadm and ip what the kernel holds. A frontend is (protocol, address, port)."""

import collections
import json
import os

from rig import IS_IPV6, NFT_FAMILY, TARGET_PORT, need, run


def endpoints(mode):
    """Returns the sorted endpoints that get new connections, for each frontend that has any."""
    found = collections.defaultdict(list)
    for frontend, endpoint in ipvs_endpoints() if mode == "ipvs" else nftables_endpoints():
        found[frontend].append(endpoint)
    return {frontend: sorted(each) for frontend, each in found.items()}


def refused():
    """Returns the frontends that refuse new connections."""
    return {frontend_of(key) for key in elements("set", "no-endpoints")}


def everything():
    """Returns the lines of all rules and routes of the family under test."""
    ip = "ip -6" if IS_IPV6 else "ip -4"
    commands = ["nft list ruleset", f"{ip} route show table all", f"{ip} rule"]
    lines = [line for command in commands for line in run(*command.split()).stdout.splitlines()]
    return lines + (ipvs_lines() if os.path.exists("/proc/net/ip_vs") else [])


def stray_endpoint(mode, address, endpoint):
    """Returns a command that gives port 80 of a Service one more endpoint."""
    if mode == "ipvs":
        if IS_IPV6:
            address, endpoint = f"[{address}]", f"[{endpoint}]"
        return f"ipvsadm -a -t {address}:80 -r {endpoint}:{TARGET_PORT} -m"
    return (f"nft add element {NFT_FAMILY} keelson-services endpoints "
            f"{{ {address} . tcp . 80 . 1 : {endpoint} . {TARGET_PORT} }}")


def ipvs_lines():
    return run(need("ipvsadm", "ipvsadm"), "--save", "-n").stdout.splitlines()


def ipvs_endpoints():
    def pair(text):
        address, port = text.rsplit(":", 1)
        return address.strip("[]"), int(port)

    for line in ipvs_lines():
        match line.split():
            case ["-a", protocol, frontend, "-r", endpoint, "-m", "-w", weight] if weight != "0":
                yield ({"-t": "tcp", "-u": "udp"}[protocol], *pair(frontend)), pair(endpoint)


def nftables_endpoints():
    for key, value in elements("map", "endpoints"):
        yield frontend_of(key), tuple(value["concat"])


def elements(kind, name):
    listing = json.loads(run(need("nft", "nftables"), "--json", "list", f"{kind}s").stdout)
    found, = (item[kind] for item in listing["nftables"] if item.get(kind, {}).get("name") == name)
    return found.get("elem", [])


def frontend_of(key):
    address, protocol, port, *_ = key["concat"]
    # nft knows the names only where /etc/protocols exists.
    return {6: "tcp", 17: "udp"}.get(protocol, protocol), address, port
