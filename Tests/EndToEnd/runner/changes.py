"""Selects the slow tests for the files that changed."""

import itertools
import subprocess
import sys
from pathlib import Path

import selection
from discovery import DiscoveryError
from suites import PROJECT, Test

RECENT_COMMITS = 20


def changed_paths(repository: Path, base: str | None) -> list[str]:
    """Returns the files that differ from `base`. The default base is the upstream branch. A new
    clone does not differ from that, so it gets the files of the most recent commits."""
    def git(*arguments: str, is_required: bool = False) -> list[str]:
        done = subprocess.run(["git", "-C", repository, *arguments], capture_output=True, text=True,
                              errors="replace", check=False)
        if is_required and done.returncode != 0:
            raise DiscoveryError(f"cannot compare with {base}: {done.stderr.strip()}")
        return [path for path in done.stdout.split("\0") if path]

    if not (base or git("rev-parse", "--git-dir")):
        print(f"Warning: git cannot read the history of {repository}, so no slow test is added", file=sys.stderr)
    names = "--name-only", "--no-renames", "-z"
    paths = git("diff", *names, "--merge-base", base or "@{upstream}", "--", is_required=bool(base))
    if not (paths or base):
        paths = git("diff", *names, "HEAD", "--") + git("log", *names, "--format=", f"-{RECENT_COMMITS}")
    return paths + git("ls-files", "-z", "--others", "--exclude-standard")


def slow_tests(tests: list[Test], paths: list[str], directories: dict[str, list[str]]) -> list[list[Test]]:
    """Returns the affected slow jobs by priority. Each changed directory gets one job before any
    gets a second. Directories with more changed files come first, and then shorter jobs."""
    jobs = sorted(selection.jobs([test for test in tests if test.tier == "slow"]),
                  key=lambda job: (job[0].slow_seconds, job[0].job_name))
    changed = {f"{PROJECT}/{path}" for path in paths}
    candidates = [[job for job in jobs if any(test.source.rpartition(":")[0] in changed for test in job)]]
    # A file counts for the innermost directory that is listed.
    owners = [max((each for each in directories if path.startswith(f"{each}/")), key=len, default="") for path in set(paths)]
    for directory in sorted(set(owners) - {""}, key=lambda each: (-owners.count(each), each)):
        candidates.append([job for job in jobs if any(part in job[0].name for part in directories[directory])])
    interleaved = itertools.chain(*itertools.zip_longest(*candidates))
    return list({job[0].job_name: job for job in interleaved if job}.values())


def within_budget(jobs: list[list[Test]], seconds: float) -> list[Test]:
    selected = []
    for job in jobs:
        if job[0].slow_seconds <= seconds:
            seconds -= job[0].slow_seconds
            selected += job
    return selected


def check(tests: list[Test], directories: dict[str, list[str]]) -> None:
    """Raises an error if changes.toml is out of date."""
    for directory, filters in directories.items():
        if not (PROJECT / directory).is_dir():
            raise DiscoveryError(f"changes.toml: {directory} does not exist")
        selection.matching(tests, filters)
    filters = list(itertools.chain(*directories.values()))
    for test in tests:
        if test.tier == "slow" and not any(part in test.name for part in filters):
            raise DiscoveryError(f"changes.toml: no directory selects the slow test {test.name}")
