"""Measures the CPU use of an idle worker node in a cluster of four hosts.

    KEELSON=.build/release/keelson python3 Bench/idlebench.py [SECONDS]

It needs root, and runs on the machines of Tests/EndToEnd/hosts. To compare two releases, run it for both at the same time.
"""

import contextlib
import os
import sys
import time
from collections import defaultdict
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "Tests/EndToEnd/hosts"))
import machines
from machines import Machine

SECONDS = int(sys.argv[1]) if len(sys.argv) > 1 else 120
WARM_UP_SECONDS = 40


def cpu_seconds(host: Machine) -> dict[str, float]:
    """Returns the CPU time of each Keelson component so far, including that of its exited children."""
    result: dict[str, float] = defaultdict(float)
    for process in Path(f"/proc/{host.pid}/root/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            program, *arguments = (process / "cmdline").read_text().split("\0")
            if Path(program).name != "keelson":
                continue
            own = sum(int(path.read_text().split()[0]) for path in process.glob("task/*/schedstat")) / 1e9
            children = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[13:15]))
            result[arguments[0]] += own + children / os.sysconf("SC_CLK_TCK")
    return result


def measure() -> int:
    with Machine("c1", 1) as control, Machine("n1", 2) as first, Machine("n2", 3) as second, Machine("n3", 4) as third:
        control.run("keelson init")
        for node in first, second, third:
            node.join(control, "node")
        time.sleep(WARM_UP_SECONDS)
        before = cpu_seconds(first)
        time.sleep(SECONDS)
        after = cpu_seconds(first)
        assert before.keys() == after.keys(), "a component has started or stopped"
        control.run("keelson status")
    shares = {name: 100 * (after[name] - before[name]) / SECONDS for name in sorted(after)}
    for name, share in (shares | {"total": sum(shares.values())}).items():
        print(f"{name:12} {share:.3f} % of a core")
    return 0


sys.exit(machines.main(measure))
