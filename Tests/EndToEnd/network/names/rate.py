"""Measures how many questions `keelson dns` answers in a second of CPU, among 10,000 Services.

    KEELSON=.build/release/keelson python3 rate.py    fails below 20,000
"""

import json
import socket
import sys
from pathlib import Path

from name_rig import SERVER, UPSTREAM, Server, Upstream, isolated, lab, query

SERVICES, QUESTIONS, WINDOW, GOAL = 10_000, 20_000, 50, 20_000
# The pattern of the names, and the RCODE of their responses.
LOADS = {"services": ("s{}.default.svc.cluster.local", 0),
         "missing names": ("m{}.default.svc.cluster.local", 3), "cached": ("www.example.test", 0)}


def measure(server, pattern, code):
    queries = [query(pattern.format(number % SERVICES), number) for number in range(QUESTIONS)]
    before = server.metric("process_cpu_seconds_total")
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(lab.DEADLINE_SECONDS)
        client.connect((SERVER, 53))
        for number in range(QUESTIONS + WINDOW):
            if number < QUESTIONS:
                client.send(queries[number])
            if number >= WINDOW:
                assert client.recv(512)[3] & 15 == code
    return QUESTIONS / (server.metric("process_cpu_seconds_total") - before)


def main():
    table = Path("/run/table.json")
    table.write_text(json.dumps({"kind": "List", "items": [
        {"kind": "Service", "metadata": {"name": f"s{number}"},
         "spec": {"clusterIP": f"10.96.{1 + number // 256}.{number % 256}"}}
        for number in range(SERVICES)]}))
    with (Upstream({"www.example.test": ["192.0.2.7"]}),
          Server(f"--table={table}", f"--forward={UPSTREAM}") as server):
        rates = {name: measure(server, *load) for name, load in LOADS.items()}
    for name, rate in rates.items():
        print(f"{name}: {rate:,.0f} questions in a second of CPU")
    return 0 if min(rates.values()) >= GOAL else 1


if __name__ == "__main__":
    sys.exit(isolated(main))
