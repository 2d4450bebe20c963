#!/usr/bin/env python3
"""Checks how long failovers and other operations take. The machine must be otherwise idle.

    Bench/latencybench.py [NAME...]

It runs the end-to-end tests that print each duration, one at a time and at full size.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

RUNNER = Path(__file__).resolve().parents[1] / "Tests/EndToEnd/run"

# The bound in seconds, and the tests that measure the duration.
BOUNDS: dict[str, tuple[float, list[str]]] = {
    "balancer-host-loss": (2, ["hosts/test_join.Joined.test_hosts_announce"]),
    # An address that moved only when a lease expired would take at least 6.6 s.
    "balancer-move": (1, ["test_the_address_leaves_a_node"]),
    "blue-green-switch": (0.1, ["test_switching_to_and_fro"]),
    "canary-abort": (10, ["test_a_canary_that_begins_to_fail"]),
    "dashboard-frame": (0.1, ["addons/test_page_load.Crowd.test_every_view"]),
    "dashboard-update": (0.5, ["addons/test_page_load.Crowd.test_changes"]),
    "demo": (60, ["keelson up/runs the demo"]),
    "dns-update": (1, ["test_names_follow_a_service"]),
    "host-loss": (3, ["test_the_loss_of_any_one_host", "test_an_api_server_goes_on", "hosts/test_fleet.", "hosts/test_time."]),
    "leader-loss": (2, ["continues after its leader is killed"]),
    "leader-transfer": (0.9, ["leadership is transferred when the leader shuts down"]),
    "member-shutdown": (5, ["closes its client streams gracefully"]),
    "namespace-deletion": (5, ["test_a_namespace_goes_with_its_claims"]),
    "namespace-undo": (30, ["history/test_undo."]),
    "policy-update": (1, ["test_the_truth_table_holds", "test_changed_labels_count"]),
    "process-start": (2, ["a program that keeps running becomes ready"]),
    # One connection timeout would take 5 s.
    "pull-without-ipv6": (5, ["test_unresponsive_ipv6_addresses"]),
    "restore": (60, ["test_postgresql_survives_the_loss_of_all"]),
    "settings-update": (4.5, ["test_running_stopped_and_joining_hosts"]),
    "status": (10, ["hosts/test_status."]),
}


def main(names: list[str]) -> int:
    if unknown := set(names) - BOUNDS.keys():
        sys.exit(f"unknown name {min(unknown)!r}; choose from: {', '.join(BOUNDS)}")
    logs = tempfile.mkdtemp(prefix="keelson-latency-")
    tests = [test for name in names for test in BOUNDS[name][1]]
    # The suites for IPVS are emulated.
    done = subprocess.run([RUNNER, "--tier=whole", "--jobs=1", "--exclude=ipvs/", f"--logs={logs}", *tests], check=False)
    output = "\n".join(log.read_text(errors="replace") for log in Path(logs).iterdir())
    has_failed = done.returncode != 0
    for name in names:
        samples = [float(text) for text in re.findall(rf"(?m)^@measured {name} (\S+)$", output)]
        longest, bound = max(samples, default=float("inf")), BOUNDS[name][0]
        has_failed |= longest >= bound
        print(f"{'ok' if longest < bound else 'FAIL':4} {name:20} longest of {len(samples):3}: {longest:7.3f} s, bound {bound} s")
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:] or list(BOUNDS)))
