"""Suites and tests, and the tier that each test belongs to."""

import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
# Each tier includes those before it.
TIERS = ("main", "ci", "slow", "whole", "soak")
# A longer test is in the tier "whole".
SLOW_SECONDS_MAX = 180


@dataclass(eq=False)
class Suite:
    """Tests that are started in the same way. suites.toml describes the fields after `imports`."""

    name: str
    path: Path  # A directory of test_*.py files, or a script.
    imports: Sequence[str] = ()
    launcher: str = ""
    swift: str = ""
    target: str = ""
    commands: Sequence[str] = ()
    arguments: Sequence[str] = ()
    environment: dict[str, str] = field(default_factory=dict)
    under: Sequence[str] = ()
    isolate: bool = False
    only: Sequence[str] = ("",)
    omit: Sequence[str] = ()
    tier: str = "main"
    main: Sequence[str] = ("",)
    slow: dict[str, int] = field(default_factory=dict)
    regular: Sequence[str] = ()
    exclusive: dict[str, str] = field(default_factory=dict)
    background: Sequence[str] = ()
    needs: str = ""
    guest: bool = False

    @property
    def is_script(self) -> bool:
        return self.path.suffix == ".py"

    def command(self) -> list[str]:
        if self.swift:
            return [str(PROJECT / self.swift / "keelsonPackageTests.xctest"), "--testing-library", "swift-testing"]
        paths = [self.path.parent if self.is_script else self.path, HERE.parent / "containers", *self.imports]
        script = [f"--script={self.path / self.launcher}"] if self.is_script or self.launcher else []
        return [sys.executable, "-u", str(HERE / "child.py"), *(f"--path={path}" for path in paths), *script]

    def local_name(self, unittest_id: str) -> str:
        """Returns the name by which the suite's command selects a test."""
        if self.is_script:
            return unittest_id.removeprefix("__main__.").removeprefix(f"{self.path.stem}.")
        return unittest_id


@dataclass(eq=False)
class Test:
    """A test, a command, or a Swift target with `count` tests."""

    suite: Suite
    local_name: str
    group: str = ""  # The class or test that `slow_seconds` applies to.
    slow_seconds: int = 0
    source: str = ""
    count: int = 1

    def __post_init__(self) -> None:
        for part, seconds in self.suite.slow.items():
            if part in self.local_name:
                self.group, self.slow_seconds = f"*{part}*", seconds

    def is_in(self, parts: Iterable[str]) -> bool:
        return any(part in self.local_name for part in parts)

    @property
    def name(self) -> str:
        name = self.local_name.partition("/")[2].removesuffix("()") if self.suite.target else self.local_name
        return f"{self.suite.name}/{name.replace('`', '')}"

    @property
    def tier(self) -> str:
        """The first tier that includes the test."""
        if self.suite.needs:
            tier = "whole"
        elif self.slow_seconds and not self.is_in(self.suite.regular):
            tier = "slow" if self.slow_seconds <= SLOW_SECONDS_MAX else "whole"
        else:
            tier = "main" if self.is_in(self.suite.main) else "ci"
        return max(tier, self.suite.tier, key=TIERS.index)

    @property
    def is_exclusive(self) -> bool:
        return self.is_in(self.suite.exclusive)

    @property
    def job_name(self) -> str:
        """Tests with the same job name share a process. These are the tests of a Python file or a Swift
        suite, except that a slow group has its own, so that its result does not depend on the selection."""
        if self.suite.target and not (self.slow_seconds or self.is_exclusive):
            return f"{self.suite.name}/{self.name.split('/')[1]}"
        if self.suite.swift or self.suite.commands:
            return self.name
        file = "" if self.suite.is_script else self.local_name.partition(".")[0]
        name = f"{self.suite.name}/{self.group if self.slow_seconds else file}"
        return f"{name} (exclusive)" if self.is_exclusive else name
