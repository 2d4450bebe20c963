"""The results that a run saves for later runs: durations, and the tests that passed."""

import hashlib
import json
from collections.abc import Iterable
from pathlib import Path

from execution import Job
from suites import HERE, Test

DURATIONS = HERE.parent / "durations.json"
# The order of shorter jobs does not matter.
RECORDED_SECONDS_MIN = 30


def longest_first(jobs: list[Job]) -> list[Job]:
    recorded = json.loads(DURATIONS.read_text())
    return sorted(jobs, key=lambda job: (-recorded.get(job.name, job.tests[0].slow_seconds), -sum(test.count for test in job.tests)))


def save_durations(jobs: list[Job]) -> None:
    merged = json.loads(DURATIONS.read_text()) | {job.name: round(job.seconds) for job in jobs}
    durations = {name: seconds for name, seconds in merged.items() if seconds >= RECORDED_SECONDS_MIN}
    DURATIONS.write_text(json.dumps(durations, indent=0, sort_keys=True) + "\n")


def digest(paths: Iterable[Path], settings: object) -> str:
    """Returns a hash of the settings, and of the names and contents of these files and directories."""
    total = hashlib.sha256(repr(settings).encode())
    for path in paths:
        for file in sorted([path, *path.rglob("*")]):
            if file.is_file() and "__pycache__" not in file.parts:
                with file.open("rb") as content:
                    total.update(bytes(file) + hashlib.file_digest(content, "sha256").digest())
    return total.hexdigest()[:16]


class Passes:
    """A file of results. A test has passed if its latest job did, including the job's cleanup."""

    def __init__(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
        self.path = path

    def remaining(self, tests: list[Test]) -> list[Test]:
        # The result is last, so that a truncated line is no pass.
        latest = dict(line.rpartition(" ")[::2] for line in self.path.read_text().splitlines())
        return [test for test in tests if latest.get(json.dumps(test.name)) != "ok"]

    def add(self, job: Job) -> None:
        result = "ok" if job.has_passed else "failed"
        with self.path.open("a") as file:
            file.write("".join(f"{json.dumps(test.name)} {result}\n" for test in job.tests))
