"""Decides which tests run, and which of them share a process."""

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from discovery import SLICE_SECONDS, SWIFT_SUITE, DiscoveryError, Test

# An estimate for one test that is not marked as slow.
REGULAR_SECONDS = 5


def name_part(root: Path, argument: str) -> str:
    """Returns the start of the test names for a path below `root`, and any other argument unchanged."""
    path = Path(argument).resolve()
    if argument.endswith(".py") and not path.exists():
        path = root / argument
    if not (path.exists() and root in path.parents):
        return argument
    return str(path.relative_to(root).with_suffix("")) + ("." if path.match("test_*.py") else "/")


def matching(tests: list[Test], filters: Sequence[str]) -> list[Test]:
    for part in filters:
        if not any(part in test.name for test in tests):
            raise DiscoveryError(f"no test matches {part!r}; --list shows the names")
    return [test for test in tests if not filters or any(part in test.name for part in filters)]


def slices(tests: list[Test]) -> dict[str, int]:
    """Returns the slice number, from 1, of each slow group that fits in a slice."""
    groups = {test.group: test.slow_seconds for test in tests
              if 0 < test.slow_seconds <= SLICE_SECONDS and not test.suite.needs}
    totals = [0] * -(-sum(groups.values()) // SLICE_SECONDS)
    numbers = {}
    for group in sorted(groups, key=lambda group: (-groups[group], group)):
        shortest = totals.index(min(totals))
        totals[shortest] += groups[group]
        numbers[group] = shortest + 1
    return numbers


def schedule(test: Test, numbers: dict[str, int]) -> str:
    """Returns the kind of run that includes the test."""
    if test.group in numbers:
        return f"slice {numbers[test.group]}"
    return "whole" if test.slow_seconds or test.suite.needs else "regular"


def jobs(tests: list[Test]) -> list[list[Test]]:
    """Returns the tests of each process, longest first. A slow group gets its own process and
    cluster, so that its result does not depend on the other tests in its slice."""
    found = defaultdict(list)
    for test in tests:
        is_alone = test.slow_seconds or test.suite.name == SWIFT_SUITE
        found[test.suite, test.is_exclusive, test.group if is_alone else ""].append(test)
    return sorted(found.values(), key=lambda job: job[0].slow_seconds or len(job) * REGULAR_SECONDS, reverse=True)
