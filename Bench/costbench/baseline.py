"""Compares results with those in `baseline.json`. Lower values are better."""

import json
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).with_name("baseline.json")


class Figure(NamedTuple):
    value: float
    # How many times its baseline the value may be. It covers the noise of a shared machine.
    tolerance: float


def check(figures: dict[str, Figure], updates: bool) -> int:
    """Returns the exit code: 1 if a figure became worse. With `updates`, saves the figures instead."""
    baseline: dict[str, float] = json.loads(FILE.read_text())
    if updates:
        baseline |= {name: float(f"{figure.value:.3g}") for name, figure in figures.items()}
        FILE.write_text(json.dumps(baseline, indent=1, sort_keys=True) + "\n")
        return 0
    if unknown := [name for name in figures if name not in baseline]:
        print(f"not compared, because {FILE.name} does not have them: {'; '.join(unknown)}")
    worse = [name for name, figure in figures.items() if name in baseline and figure.value > baseline[name] * figure.tolerance]
    for name in worse:
        print(f"worse: {name}: {figures[name].value:.3g}, and the baseline is {baseline[name]}")
    return 1 if worse else 0
