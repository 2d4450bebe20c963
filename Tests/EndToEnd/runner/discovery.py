"""Finds the suites and their tests."""

import ast
import dataclasses
import json
import os
import subprocess
from collections import Counter
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from child import MARKER
from suites import Suite, Test


class DiscoveryError(Exception):
    """The tests cannot be listed, or some would never run."""


def listing(suite: Suite, *arguments: str) -> list[str]:
    done = subprocess.run([*suite.command(), *arguments], env=os.environ | suite.environment if suite.swift else None,
                          capture_output=True, text=True, timeout=120, check=False)
    if done.returncode != 0:
        raise DiscoveryError(f"cannot list the tests of {suite.name}:\n{done.stderr}")
    return done.stdout.splitlines()


def checked(suite: Suite, tests: list[Test]) -> list[Test]:
    """Returns the tests that the suite runs, unless its settings name a test that does not exist."""
    if not (isinstance(suite.exclusive, dict) and all(suite.exclusive.values())):
        raise DiscoveryError(f'{suite.name}: give a reason for each exclusive test, as {{ NAME = "REASON" }}')
    for part in [*suite.only, *suite.omit, *suite.main, *suite.slow, *suite.regular, *suite.exclusive, *suite.background]:
        if not any(part in test.local_name for test in tests):
            raise DiscoveryError(f"{suite.name} has no test {part}")
    return [test for test in tests if test.is_in(suite.only) and not test.is_in(suite.omit)]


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
    methods = Counter(f"{file}:{case.name}.{name}" for case in ast.walk(module) if isinstance(case, ast.ClassDef)
                      for name in names_of_tests(ast.walk(case)))
    if repeated := [name for name, count in methods.items() if count > 1]:
        raise DiscoveryError(f"{repeated[0]} is defined twice, so the first would never run")
    return set(methods)


def names_of_tests(nodes: Iterable[ast.AST]) -> list[str]:
    return [node.name for node in nodes
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name.startswith("test_")]


def python_tests(root: Path, settings: dict[str, dict], imports: Sequence[str] = (), area: str = "") -> list[Test]:
    """Returns the tests below `root`, or only those in its subdirectory `area`."""
    for name, values in settings.items():
        if unknown := values.keys() - {each.name for each in dataclasses.fields(Suite)}:
            raise DiscoveryError(f"suites.toml: {name} has the unknown key {min(unknown)}")
    settings = {name: value for name, value in settings.items()
                if name.startswith(area) and not value.keys() & {"swift", "commands"}}
    written = {file: written_tests(file) for file in (root / area).rglob("*.py")}
    paths = {file.parent if file.match("test_*") else file.with_suffix("")
             for file, methods in written.items() if methods or file.match("test_*")}
    suites = []
    for name in sorted({str(path.relative_to(root)) for path in paths} | set(settings)):
        path = root / name.partition("@")[0]
        suites.append(Suite(name, path if path.is_dir() else path.with_suffix(".py"), imports, **settings.get(name, {})))
    with ThreadPoolExecutor(4) as pool:
        tests = [test for found in pool.map(tests_of, suites) for test in found]
    if unreached := set().union(*written.values()) - {test.source for test in tests}:
        raise DiscoveryError("\n  ".join(["no suite runs these tests:", *sorted(unreached)]))
    return tests


def swift_tests(suite: Suite) -> list[Test]:
    """Returns each test of the suite's target, or one entry for each target if it names none."""
    names = listing(suite, "--list-tests")
    if suite.target:
        return checked(suite, [Test(suite, name) for name in names if name.startswith(f"{suite.target}.")])
    counts = Counter(name.partition(".")[0] for name in names)
    return checked(suite, [Test(suite, target, count=count) for target, count in counts.items()])


def command_tests(suite: Suite) -> list[Test]:
    return checked(suite, [Test(suite, command) for command in suite.commands])
