"""Finds the end-to-end suites and their tests."""

import ast
import json
import subprocess
import sys
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from child import MARKER

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
SWIFT_SUITE = "ConformanceTests"
SLICE_SECONDS = 180


class DiscoveryError(Exception):
    """The tests cannot be listed, or some would never run."""


@dataclass(eq=False)
class Suite:
    """Tests that one command runs. suites.toml describes the fields after `imports`."""

    name: str
    path: Path  # A directory of test_*.py files, a script, or the Swift test binary.
    imports: Sequence[str] = ()
    launcher: str = ""
    arguments: Sequence[str] = ()
    environment: dict[str, str] = field(default_factory=dict)
    under: Sequence[str] = ()
    isolate: bool = False
    only: Sequence[str] = ("",)
    omit: Sequence[str] = ()
    exclusive: Sequence[str] = ()
    shared: Sequence[str] = ()
    slow: dict[str, int] = field(default_factory=dict)
    needs: str = ""

    @property
    def is_script(self) -> bool:
        return self.path.suffix == ".py"

    def command(self) -> list[str]:
        if self.name == SWIFT_SUITE:
            return [str(self.path), "--testing-library", "swift-testing"]
        paths = [self.path.parent if self.is_script else self.path, HERE.parent / "containers", *self.imports]
        script = [f"--script={self.path / self.launcher}"] if self.is_script or self.launcher else []
        return [sys.executable, "-Bu", str(HERE / "child.py"), *(f"--path={path}" for path in paths), *script]

    def local_name(self, unittest_id: str) -> str:
        """Returns the name by which the suite's command selects a test."""
        if self.is_script:
            return unittest_id.removeprefix("__main__.").removeprefix(f"{self.path.stem}.")
        return unittest_id


@dataclass
class Test:
    suite: Suite
    local_name: str
    group: str  # The class or test that `slow_seconds` applies to. A group is never split between slices.
    slow_seconds: int = 0
    source: str = ""

    def __post_init__(self) -> None:
        for part, seconds in self.suite.slow.items():
            if part in self.local_name:
                self.group, self.slow_seconds = part, seconds
        self.group = f"{self.suite.name}/{self.group}"

    @property
    def name(self) -> str:
        name = self.local_name.removeprefix(f"{SWIFT_SUITE}.Conformance/").removesuffix("()")
        return f"{self.suite.name}/{name.replace('`', '')}"

    @property
    def is_exclusive(self) -> bool:
        """Whether no other suite may run at the same time. The tests of a slice may assert timing.
        Longer ones would take hours in sequence, so they must tolerate a busy machine."""
        is_listed, is_shared = (any(part in self.local_name for part in parts)
                                for parts in (self.suite.exclusive, self.suite.shared))
        return 0 < self.slow_seconds <= SLICE_SECONDS or is_listed and not is_shared


def listing(suite: Suite, *arguments: str) -> list[str]:
    done = subprocess.run([*suite.command(), *arguments], capture_output=True, text=True, timeout=120, check=False)
    if done.returncode != 0:
        raise DiscoveryError(f"cannot list the tests of {suite.name}:\n{done.stderr}")
    return done.stdout.splitlines()


def checked(suite: Suite, tests: list[Test]) -> list[Test]:
    """Returns the tests that the suite runs, unless its settings name a test that does not exist."""
    for part in [*suite.only, *suite.omit, *suite.exclusive, *suite.shared, *suite.slow]:
        if not any(part in test.local_name for test in tests):
            raise DiscoveryError(f"{suite.name} has no test {part}")
    return [test for test in tests if any(part in test.local_name for part in suite.only)
            and not any(part in test.local_name for part in suite.omit)]


def tests_of(suite: Suite) -> list[Test]:
    files = [suite.path] if suite.is_script else sorted(suite.path.glob("test_*.py"))
    lines = listing(suite, "--list", *(file.stem for file in files))
    records = [json.loads(line.removeprefix(MARKER)) for line in lines if line.startswith(MARKER)]
    for file in files:
        if not any(each["name"].startswith(f"{file.stem}.") for each in records):
            raise DiscoveryError(f"{file} has no test in a unittest.TestCase")
    return checked(suite, [
        Test(suite, suite.local_name(each["name"]), suite.local_name(each["group"]), each["slow"], each["source"])
        for each in records])


def written_tests(file: Path) -> set[str]:
    """Returns the test methods in a file's source, whether or not importing it defines them."""
    try:
        module = ast.parse(file.read_bytes(), file)
    except SyntaxError as error:
        raise DiscoveryError(f"{file}:{error.lineno}: {error.msg}") from None
    if names := names_of_tests(module.body):
        raise DiscoveryError(f"{file}: {names[0]} would never run; make it a method of a unittest.TestCase")
    return {f"{file}:{case.name}.{name}" for case in ast.walk(module) if isinstance(case, ast.ClassDef)
            for name in names_of_tests(ast.walk(case))}


def names_of_tests(nodes: Iterable[ast.AST]) -> list[str]:
    return [node.name for node in nodes
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name.startswith("test_")]


def python_tests(root: Path, settings: dict[str, dict], imports: Sequence[str] = (), area: str = "") -> list[Test]:
    """Returns the tests below `root`, or only those in its subdirectory `area`."""
    settings = {name: value for name, value in settings.items() if name.startswith(area)}
    written = {file: written_tests(file) for file in (root / area).rglob("*.py")}
    paths = {file.parent if file.match("test_*") else file.with_suffix("")
             for file, methods in written.items() if methods or file.match("test_*")}
    suites = []
    for name in sorted({str(path.relative_to(root)) for path in paths} | set(settings) - {SWIFT_SUITE}):
        path = root / name.partition("@")[0]
        suites.append(Suite(name, path if path.is_dir() else path.with_suffix(".py"), imports, **settings.get(name, {})))
    with ThreadPoolExecutor(4) as pool:
        tests = [test for found in pool.map(tests_of, suites) for test in found]
    if unreached := set().union(*written.values()) - {test.source for test in tests}:
        raise DiscoveryError("\n  ".join(["no suite runs these tests:", *sorted(unreached)]))
    return tests


def swift_tests(binary: Path, settings: dict[str, dict]) -> list[Test]:
    suite = Suite(SWIFT_SUITE, binary, **settings[SWIFT_SUITE])
    names = [line for line in listing(suite, "--list-tests") if line.startswith(f"{SWIFT_SUITE}.")]
    return checked(suite, [Test(suite, name, name) for name in names])
