"""Runs the tests of one process, and turns its output into results."""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from child import MARKER
from suites import HERE, PROJECT, Test

CLEANUP_SECONDS = 30
# A kernel with autogroups shares time among sessions first, so the session's priority is lowered too.
LOW_PRIORITY = ["sh", "-c", '[ ! -w /proc/self/autogroup ] || echo 19 > /proc/self/autogroup; exec nice -n 19 "$@"', "-"]
ISOLATED = [sys.executable, str(HERE.parent / "containers/isolation.py")]
# A background job may get no CPU time until the other jobs have finished.
BACKGROUND_TIMEOUT_FACTOR = 6
interrupted = threading.Event()


@dataclass
class Result:
    name: str
    seconds: float
    failure: str = ""
    output: str = ""
    count: int = 1


class Job:
    """One process of a suite. It is stopped if no test finishes within the timeout."""

    def __init__(self, tests: list[Test], log: Path, timeout: float) -> None:
        self.tests, self.suite, self.log = tests, tests[0].suite, log
        self.name, self.is_exclusive = tests[0].job_name, tests[0].is_exclusive
        self.is_background = tests[0].is_in(self.suite.background)
        self.is_guest = self.suite.guest or any("second_kernel" in word for word in self.suite.under)
        self.timeout = timeout * (BACKGROUND_TIMEOUT_FACTOR if self.is_background else 1) + 2 * tests[0].slow_seconds
        self.progress = self.seconds = self.cpu_seconds = 0.0
        self.problem, self.has_passed = "", False

    def results(self) -> Iterator[Result]:
        if not (PROJECT / self.suite.needs).exists():
            yield Result(self.name, 0, f"{self.suite.needs} is missing: run `.ci/whole prepare`")
            return
        run = self.swift_results if self.suite.swift else self.command_results if self.suite.commands else self.python_results
        has_failed = False
        for result in run():
            has_failed |= bool(result.failure)
            yield result
        self.has_passed = not has_failed

    def command_results(self) -> Iterator[Result]:
        output = "".join(self.lines(["bash", "-ec", self.tests[0].local_name]))
        yield Result(self.name, self.seconds, self.problem and f"{output}{self.problem}")

    def swift_results(self) -> Iterator[Result]:
        count = sum(test.count for test in self.tests)
        ending = "" if self.suite.target else "."
        pattern = "|".join(f"^{re.escape(test.local_name + ending)}" for test in self.tests)
        isolated = ISOLATED if self.suite.isolate else []
        output = "".join(self.lines([*isolated, *self.suite.command(), "--no-parallel", "--filter", pattern]))
        if not self.problem and (f"Test run with {count} test" not in output or "➜ Test" in output):
            self.problem = f"not all of its {count} tests ran"
        details = re.sub(r"(?m)^(◇|✔|✘ Suite|✘ Test run|↳ Testing Library|↳ Target Platform).*\n", "", output)
        if "Test run with" not in output:
            details += "".join(re.findall(r"(?m)^◇ Test.*\n", output)[-1:])
        yield Result(self.name, self.seconds, self.problem and f"{details}{self.problem}", count=count)

    def python_results(self) -> Iterator[Result]:
        pending = [test.local_name for test in self.tests]
        isolate = ["--isolate"] if self.suite.isolate else []
        output, has_failed = "", False
        for line in self.lines([*self.suite.command(), *isolate, "--", *self.suite.arguments, *pending]):
            if line.startswith("@killed-cpu "):
                self.cpu_seconds += float(line.split()[1])
                continue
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
            yield Result(self.name, time.monotonic() - self.progress,
                         f"{details}\n{self.problem or 'exit status 0'}{missing}")

    def lines(self, command: list[str]) -> Iterator[str]:
        """Runs the process and yields its output. A pipe would stay open if a daemon inherited it."""
        start = self.progress = time.monotonic()
        priority = LOW_PRIORITY if self.is_background else []
        self.log.write_text("")
        with open(self.log, "ab") as writer, open(self.log, errors="replace") as reader:
            process = subprocess.Popen(
                [*priority, *self.suite.under, *command], cwd=PROJECT, start_new_session=True,
                env=os.environ | self.suite.environment, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
            partial, status = "", None
            while status is None:
                if interrupted.wait(0.1) or time.monotonic() - self.progress > self.timeout:
                    self.problem = "interrupted" if interrupted.is_set() else f"timed out after {self.timeout:g} s"
                    stop(process)
                status, self.seconds = self.poll(process), time.monotonic() - start
                *complete, partial = (partial + reader.read()).split("\n")
                yield from (f"{line}\n" for line in complete)
        if status != 0 and not self.problem:
            self.problem = f"exit status {status}"
        if not partial.startswith(MARKER):
            yield partial

    def poll(self, process: subprocess.Popen) -> int | None:
        """Like Popen.poll, but also records the CPU time of the process and its descendants."""
        if process.returncode is None:
            pid, status, usage = os.wait4(process.pid, os.WNOHANG)
            if pid:
                process.returncode = os.waitstatus_to_exitcode(status)
                self.cpu_seconds += usage.ru_utime + usage.ru_stime
        return process.returncode


def stop(process: subprocess.Popen) -> None:
    # SIGINT makes a Python suite print its stack and stop its cluster.
    for number in signal.SIGINT, signal.SIGKILL:
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, number)
            process.wait(CLEANUP_SECONDS)
