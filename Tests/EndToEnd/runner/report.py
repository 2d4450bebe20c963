"""Formats results for the terminal and for CI logs."""

import re

from execution import Job, Result

SUMMARY_LINES = 60


def line(result: Result) -> str:
    return f"{'FAIL' if result.failure else 'ok':4} {result.seconds:6.1f} s  {result.name}"


def times(jobs: list[Job], seconds: float) -> str:
    """Returns a table with the wall and CPU time of each suite, summed over its jobs."""
    def row(name: str, own: list[Job], wall: float) -> str:
        count = sum(test.count for job in own for test in job.tests)
        return f"{count:6} {wall:7.0f} {sum(job.cpu_seconds for job in own):7.0f}  {name}"

    jobs = [job for job in jobs if job.seconds]
    suites = {name: [job for job in jobs if job.suite.name == name] for name in sorted({job.suite.name for job in jobs})}
    rows = [row(name, own, sum(job.seconds for job in own)) for name, own in suites.items()]
    return "\n".join(["", " tests  wall s   CPU s  suite", *rows, row("all, in parallel", jobs, seconds)])


def excerpt(failure: str, count: int) -> list[str]:
    """Returns `count` lines around the last exception's message, or else the first lines."""
    lines = [each[:400] for each in failure.splitlines() if each.strip(" ^~")]
    frames = [index for index, each in enumerate(lines) if re.match(r' +File ".*", line \d+', each)]
    message = frames[-1] + 2 if frames else 0
    start = max(0, min(message - count // 3, len(lines) - count))
    return lines[start:start + count]


def summary(results: list[Result]) -> str:
    """Returns every failure in full. If that is long, excerpts follow, because a CI service may
    show only the end of a log."""
    failures = [result for result in results if result.failure]
    lines = []
    for result in failures:
        lines += ["", line(result), *result.output.strip().splitlines(), *result.failure.splitlines()]
    if len(lines) > SUMMARY_LINES:
        lines += ["", "Summary of the failures:"]
        for result in failures:
            lines += [line(result), *excerpt(result.failure, max(1, SUMMARY_LINES // len(failures) - 1))]
    passed = sum(result.count for result in results if not result.failure)
    return "\n".join([*lines, f"{passed} passed, {len(failures)} failed"])
