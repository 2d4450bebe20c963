"""Decides which tests run, and which of them share a process."""

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from discovery import DiscoveryError
from suites import TIERS, Test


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
            raise DiscoveryError(f"no test matches {part!r} in the selected tiers; --list shows the names and tiers")
    return [test for test in tests if not filters or any(part in test.name for part in filters)]


def in_tier(tests: list[Test], tier: str) -> list[Test]:
    return [test for test in tests if TIERS.index(test.tier) <= TIERS.index(tier)]


def named(tests: list[Test], filters: Sequence[str]) -> list[Test]:
    """Returns the regular tests that each filter matches, or all of its tests if none is regular."""
    selected: set[Test] = set()
    for part in filters or [""]:
        matches = matching(tests, [part])
        selected.update(in_tier(matches, "ci") or matches)
    return [test for test in tests if test in selected]


def jobs(tests: list[Test]) -> list[list[Test]]:
    """Returns the tests of each process."""
    found = defaultdict(list)
    for test in tests:
        found[test.job_name].append(test)
    return list(found.values())
