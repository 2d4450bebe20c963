"""Runs the tests of one process, and turns its output into results."""

import contextlib
import json
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from child import MARKER
from discovery import PROJECT, SWIFT_SUITE, Test

CLEANUP_SECONDS = 30
interrupted = threading.Event()


@dataclass
class Result:
    name: str
    seconds: float
    failure: str = ""
    output: str = ""


class Job:
    """One process of a suite. It is stopped if no test finishes within the timeout."""

    def __init__(self, tests: list[Test], log: Path, timeout: float) -> None:
        self.tests, self.suite, self.log = tests, tests[0].suite, log
        self.timeout = timeout + 2 * tests[0].slow_seconds
        self.progress = time.monotonic()
        self.problem = ""

    def results(self) -> Iterator[Result]:
        return self.swift_results() if self.suite.name == SWIFT_SUITE else self.python_results()

    def swift_results(self) -> Iterator[Result]:
        test, = self.tests
        output = "".join(self.lines(["--filter", "^" + re.escape(test.local_name)]))
        if not self.problem and ("Test run with 1 test " not in output or "➜ Test" in output):
            self.problem = "the test did not run"
        details = re.sub(r"(?m)^(◇|✘ Suite|✘ Test run|↳ Testing Library|↳ Target Platform).*\n", "", output)
        yield Result(test.name, time.monotonic() - self.progress, self.problem and f"{details}{self.problem}")

    def python_results(self) -> Iterator[Result]:
        pending = [test.local_name for test in self.tests]
        isolate = ["--isolate"] if self.suite.isolate else []
        output, has_failed = "", False
        for line in self.lines([*isolate, "--", *self.suite.arguments, *pending]):
            if not line.startswith(MARKER):
                output += line
                continue
            record = json.loads(line.removeprefix(MARKER))
            name = self.suite.local_name(record["name"])
            if name in pending:
                pending.remove(name)
            yield Result(f"{self.suite.name}/{name}", record["seconds"], record["failure"], output)
            has_failed = has_failed or bool(record["failure"])
            output, self.progress = "", time.monotonic()
        if pending or (self.problem and not has_failed):
            missing = f"; {len(pending)} tests have no result, starting with {pending[0]}" if pending else ""
            # The stack of an interrupted suite stays in its log.
            details = "" if interrupted.is_set() else output.strip()
            yield Result(self.suite.name, time.monotonic() - self.progress,
                         f"{details}\n{self.problem or 'exit status 0'}{missing}")

    def lines(self, arguments: list[str]) -> Iterator[str]:
        """Runs the process and yields its output. A pipe would stay open if a daemon inherited it."""
        with open(self.log, "ab") as writer, open(self.log, errors="replace") as reader:
            process = subprocess.Popen(
                [*self.suite.under, *self.suite.command(), *arguments], cwd=PROJECT, start_new_session=True,
                env=os.environ | self.suite.environment, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
            partial, status = "", None
            while status is None:
                if interrupted.wait(0.1) or time.monotonic() - self.progress > self.timeout:
                    self.problem = "interrupted" if interrupted.is_set() else f"timed out after {self.timeout:g} s"
                    stop(process)
                status = process.poll()
                *complete, partial = (partial + reader.read()).split("\n")
                yield from (f"{line}\n" for line in complete)
        if status != 0 and not self.problem:
            self.problem = f"exit status {status}"
        if not partial.startswith(MARKER):
            yield partial


def stop(process: subprocess.Popen) -> None:
    # SIGINT makes a Python suite print its stack and stop its cluster.
    for number in signal.SIGINT, signal.SIGKILL:
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, number)
            process.wait(CLEANUP_SECONDS)
