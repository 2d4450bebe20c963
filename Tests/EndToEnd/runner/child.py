"""Lists or runs unittest tests in a suite's own process, and prints each as a JSON record.

Records go to standard output, which also crosses the namespaces and QEMU guests that suites start.
"""

import argparse
import importlib
import inspect
import json
import os
import runpy
import sys
import threading
import time
import unittest
from pathlib import Path

MARKER = "@end-to-end "


def emit(**record: object) -> None:
    os.write(1, f"\n{MARKER}{json.dumps(record)}\n".encode())


class Result(unittest.TextTestResult):
    """Emits a record after each test. The time of a test includes the setup that preceded it."""

    previous = time.monotonic()
    emitted: frozenset[int] = frozenset()

    def emit_result(self, name: str) -> None:
        problems = [each for each in self.errors + self.failures + self.skipped if id(each) not in self.emitted]
        self.emitted |= set(map(id, problems))
        failure = "\n".join(f"{test}\n{text}" for test, text in problems)
        now = time.monotonic()
        emit(name=name, seconds=now - self.previous, failure=failure)
        self.previous = now

    def startTest(self, test: unittest.TestCase) -> None:
        super().startTest(test)
        # Otherwise, an exception in another thread is only printed.
        threading.excepthook = lambda error: self.addError(test, error[:3])

    def addExpectedFailure(self, test: unittest.TestCase, err: tuple) -> None:
        self.addFailure(test, err)

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        # An interrupted test has no result.
        if not isinstance(sys.exception(), KeyboardInterrupt):
            self.emit_result(test.id())

    def addSkip(self, test: unittest.TestCase, reason: str) -> None:
        super().addSkip(test, f"a skipped test counts as failed: {reason}")

    def addError(self, test: unittest.TestCase, err: tuple) -> None:
        super().addError(test, err)
        # stopTest is not called for an error in setUpClass or tearDownClass.
        if not isinstance(test, unittest.TestCase):
            self.emit_result(test.id())


def list_tests(module: str) -> None:
    for name, case in sorted(vars(importlib.import_module(module)).items()):
        if not (inspect.isclass(case) and issubclass(case, unittest.TestCase)):
            continue
        for method in unittest.defaultTestLoader.getTestCaseNames(case):
            function = inspect.unwrap(getattr(case, method))
            is_awaited = issubclass(case, unittest.IsolatedAsyncioTestCase)
            if (inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function)
                    or inspect.iscoroutinefunction(function) and not is_awaited):
                sys.exit(f"{module}.{name}.{method} would pass without running; remove `async` or `yield`")
            own_seconds = getattr(function, "slow_seconds", 0)
            emit(name=f"{module}.{name}.{method}",
                 group=f"{module}.{name}.{method}" if own_seconds else f"{module}.{name}",
                 slow=own_seconds or getattr(case, "slow_seconds", 0),
                 source=f"{Path(inspect.getfile(function)).resolve()}:{function.__qualname__}")


def run_tests(script: str | None, arguments: list[str]) -> int:
    unittest.TextTestRunner.resultclass = Result  # type: ignore[assignment]
    sys.argv = [script or "unittest", *arguments]
    try:
        if script:
            runpy.run_path(script, run_name="__main__")
        else:
            unittest.main(module=None)
    except SystemExit as stop:
        if isinstance(stop.code, str):
            raise
        return int(stop.code or 0)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--path", action="append", default=[], help="a directory to import from")
    parser.add_argument("--script", help="the script that calls unittest")
    parser.add_argument("--list", action="store_true", help="list the tests of the named modules")
    parser.add_argument("--isolate", action="store_true", help="run in new namespaces")
    parser.add_argument("arguments", nargs="*")
    options = parser.parse_args()
    sys.path[:1] = options.path
    if options.list:
        del sys.argv[1:]
        if options.script:
            # It extends the import path for its tests.
            importlib.import_module(Path(options.script).stem)
        for module in options.arguments:
            list_tests(module)
        return 0
    if options.isolate:
        return importlib.import_module("isolation").run(lambda: run_tests(options.script, options.arguments))
    return run_tests(options.script, options.arguments)


if __name__ == "__main__":
    sys.exit(main())
