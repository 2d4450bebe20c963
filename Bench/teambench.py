"""Measures the latency of one team's requests while another team overloads each shared service.

    python3 Tests/EndToEnd/teams/team_lab.py --run python3 Bench/teambench.py [SECONDS [OVERLOAD...]]

The exit code is 1 if a 99th percentile is more than three times that of the quiet cluster.
"""

import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import cache
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[1] / "Tests/EndToEnd" / name) for name in ("teams", "containers", "network/cluster")]
import overloads
from team import Team, resolves

RATIO_MAX = 3
INTERVAL_SECONDS = 0.005


@cache
def measured_requests() -> dict[str, Callable[[], None]]:
    team = Team("b")
    team.deploy()
    browser, (api, headers), resolver = team.browser(), team.connection(), team.dns_client()

    def ingress() -> None:
        assert browser.ask() == "0"

    def get() -> None:
        api.request("GET", "/apis/apps/v1/namespaces/b/deployments/web", None, headers)
        assert b'"Deployment"' in api.getresponse().read()

    def resolve() -> None:
        assert resolves(resolver, "web.b.svc.cluster.local")

    # The time for which the client itself waits for a processor is not the cluster's latency.
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    return {"Ingress": ingress, "API": get, "DNS": resolve}


def percentiles(seconds: float) -> dict[str, float]:
    """Returns the 99th percentile of each request's latency, in milliseconds."""
    requests = measured_requests()
    times: dict[str, list[float]] = {name: [] for name in requests}
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for name, request in requests.items():
            start = time.perf_counter()
            request()
            times[name].append((time.perf_counter() - start) * 1000)
            time.sleep(INTERVAL_SECONDS)
    return {name: sorted(values)[len(values) * 99 // 100] for name, values in times.items()}


def print_row(title: str, milliseconds: dict[str, float]) -> None:
    print(f"{title:18}" + "".join(f"{each:10.2f}" for each in milliseconds.values()), flush=True)


def main(seconds: float, names: list[str]) -> int:
    offender, worst = Team("a"), 0.0
    # In this process, the measurements would wait for the overloads' threads to release Python's global lock.
    with ProcessPoolExecutor(1) as measurer:
        quiet = measurer.submit(percentiles, 3 * seconds).result()
        print(f"{'p99 in ms':18}" + "".join(f"{name:>10}" for name in quiet))
        print_row("quiet", quiet)
        for overload in overloads.ALL:
            if names and overload.__name__ not in names:
                continue
            with overload(offender):
                loaded = measurer.submit(percentiles, seconds).result()
            offender.clear()
            print_row(overload.__name__, loaded)
            worst = max(worst, *(loaded[name] / quiet[name] for name in quiet))
    print(f"The largest ratio is {worst:.1f}; the goal is at most {RATIO_MAX}.")
    return int(worst > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main(float(sys.argv[1]) if sys.argv[1:] else 15, sys.argv[2:]))
