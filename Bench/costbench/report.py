"""Prints the medians of the runs, and returns the ratios for the baseline."""

import statistics
from dataclasses import dataclass

from baseline import Figure
from meter import Usage

CPU_TOLERANCE = 1.5
MEAN_TOLERANCE = 1.2
MEMORY_TOLERANCE = 1.25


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


def compare(keelson: Results, kubernetes: Results, groups: dict[str, set[str]]) -> dict[str, Figure]:
    """Prints the two systems side by side, and the mean of each group of workloads that ran completely."""
    figures = {}
    print("\nKeelson / Kubernetes (ratio)\n")
    print_row("Workload", "Size", "CPU ms per item", "Peak PSS in MiB", "Seconds")
    print_row(*["---"] * 5)
    for (name, size), peer in kubernetes.items():
        own = keelson[name, size]
        figures[f"CPU ratio of {name} at {size}"] = Figure(own.cpu_ms_per_item / peer.cpu_ms_per_item, CPU_TOLERANCE)
        figures[f"memory ratio of {name} at {size}"] = Figure(own.memory / peer.memory, MEMORY_TOLERANCE)
        print_row(name, size, *(f"{ours:.{digits}f} / {theirs:.{digits}f} ({ours / theirs:.2f})" for ours, theirs, digits in [
            (own.cpu_ms_per_item, peer.cpu_ms_per_item, 2), (own.memory, peer.memory, 0), (own.seconds, peer.seconds, 2)]))
    for size in sorted({size for _, size in kubernetes}):
        for group, names in groups.items():
            if all((name, size) in kubernetes for name in names):
                mean = statistics.geometric_mean(figures[f"CPU ratio of {name} at {size}"].value for name in names)
                figures[f"mean CPU ratio of {group} at {size}"] = Figure(mean, MEAN_TOLERANCE)
                print(f"\nGeometric mean of the CPU ratios of {group} at {size}: {mean:.3f}")
    return figures


def growth(keelson: Results, small: int, large: int) -> dict[str, Figure]:
    """Prints how Keelson's cost per item grows."""
    figures = {}
    print(f"\nKeelson's cost per item at {large} / at {small} (ratio)\n")
    print_row("Workload", "CPU ms", "KiB")
    print_row(*["---"] * 3)
    for name in dict.fromkeys(name for name, _ in keelson):
        low, high, cells = keelson[name, small], keelson[name, large], []
        for title, before, after in [("CPU", low.cpu_ms_per_item, high.cpu_ms_per_item),
                                     ("memory", low.kib_per_item, high.kib_per_item)]:
            figures[f"{title} growth of {name} from {small} to {large}"] = Figure(after / before, CPU_TOLERANCE)
            cells.append(f"{after:.2f} / {before:.2f} ({after / before:.2f})")
        print_row(name, *cells)
    return figures
