"""Prints the medians of the runs, and checks them against the targets."""

import statistics
from dataclasses import dataclass

from meter import Usage

CPU_RATIO_MEAN_MAX = 1 / 10
CPU_RATIO_MAX = 1 / 6
MEMORY_RATIO_MAX = 1 / 4
GROWTH_MAX = 1.3


@dataclass
class Medians:
    seconds: float
    cpu_ms_per_item: float
    memory: float
    # The memory that the workload added to an idle control plane.
    kib_per_item: float

    def __init__(self, runs: list[Usage], size: int) -> None:
        self.seconds = statistics.median(run.seconds for run in runs)
        self.cpu_ms_per_item = statistics.median(sum(run.cpu.values()) for run in runs) * 1000 / size
        self.memory = statistics.median(sum(run.memory.values()) for run in runs)
        self.kib_per_item = statistics.median(sum(run.memory.values()) - run.idle_memory for run in runs) * 1024 / size


# By workload and size.
Results = dict[tuple[str, int], Medians]


def print_row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|")


def check(misses: list[str], what: str, ratio: float, limit: float) -> str:
    if ratio > limit:
        misses.append(f"{what}: {ratio:.3f}, above {limit:.3f}")
    return f"{ratio:.2f}"


def compare(keelson: Results, kubernetes: Results) -> list[str]:
    """Prints the two systems side by side. Returns the targets that Keelson missed."""
    misses: list[str] = []
    print("\nKeelson / Kubernetes (ratio)\n")
    print_row("Workload", "Size", "CPU ms per item", "Peak PSS in MiB", "Seconds")
    print_row(*["---"] * 5)
    for (name, size), peer in kubernetes.items():
        own, cells = keelson[name, size], []
        for title, values, digits, limit in [
                ("CPU", (own.cpu_ms_per_item, peer.cpu_ms_per_item), 1, CPU_RATIO_MAX),
                ("memory", (own.memory, peer.memory), 0, MEMORY_RATIO_MAX), ("time", (own.seconds, peer.seconds), 1, 1)]:
            ratio = check(misses, f"{title} ratio of {name} at {size}", values[0] / values[1], limit)
            cells.append(f"{values[0]:.{digits}f} / {values[1]:.{digits}f} ({ratio})")
        print_row(name, size, *cells)
    mean = statistics.geometric_mean(keelson[key].cpu_ms_per_item / peer.cpu_ms_per_item for key, peer in kubernetes.items())
    print("\nGeometric mean of the CPU ratios:", check(misses, "mean CPU ratio", mean, CPU_RATIO_MEAN_MAX))
    return misses


def growth(keelson: Results, small: int, large: int) -> list[str]:
    """Prints how Keelson's cost per item grows. Returns the targets that it missed."""
    misses: list[str] = []
    print(f"\nKeelson's cost per item at {large} / at {small} (ratio)\n")
    print_row("Workload", "CPU ms", "KiB")
    print_row(*["---"] * 3)
    for name in dict.fromkeys(name for name, _ in keelson):
        low, high = keelson[name, small], keelson[name, large]
        print_row(name, *(
            f"{after:.1f} / {before:.1f} ({check(misses, f'{title} growth of {name}', after / before, GROWTH_MAX)})"
            for title, before, after in [("CPU", low.cpu_ms_per_item, high.cpu_ms_per_item),
                                         ("memory", low.kib_per_item, high.kib_per_item)]))
    return misses
