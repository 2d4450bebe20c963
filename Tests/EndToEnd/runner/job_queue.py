"""Runs jobs in parallel, as many as the processors have time for."""

import os
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from pathlib import Path

from execution import Job, interrupted

CORES = len(os.sched_getaffinity(0))
SAMPLE_SECONDS = 1.5
# Clusters have deadlines, so they need some spare CPU time. Background jobs use it in the meantime.
BUSY_SHARE_MAX = 0.9


def next_job(pending: list[Job], running: list[Job], limit: int, has_spare_time: bool) -> Job | None:
    """Returns the first pending job that can start now. Only background jobs run beside an exclusive one."""
    if len(running) >= limit:
        return None
    for job in pending:
        peers = [other for other in running if other.is_background == job.is_background]
        if peers and any(each.is_exclusive for each in [job, *peers]):
            continue
        # An emulated guest is often idle at first and needs a whole core later.
        if job.is_guest and sum(other.is_guest for other in running) >= CORES:
            continue
        if len(peers) < CORES or has_spare_time and not job.is_background:
            return job
    return None


def busy_seconds() -> float:
    """Returns the CPU time that our processors have spent on anything but low-priority processes."""
    names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [row[1:9] for row in map(str.split, Path("/proc/stat").read_text().splitlines()) if row[0] in names]
    ticks = sum(int(each) for user, _nice, system, _idle, _iowait, *others in rows for each in (user, system, *others))
    return ticks / os.sysconf("SC_CLK_TCK")


def run(jobs: list[Job], limit: int, run_job: Callable[[Job], None]) -> None:
    # At the start, there are still background jobs to use the time that the exclusive ones leave.
    pending = sorted(jobs, key=lambda job: not job.is_exclusive)
    running: dict[Future, Job] = {}
    sampled, busy = time.monotonic(), busy_seconds()
    # A foreground job's load shows only in the next sample, so each sample allows one more of them.
    has_spare_time, allowed = False, 0
    with ThreadPoolExecutor(limit) as pool:
        while running or pending and not interrupted.is_set():
            if (elapsed := time.monotonic() - sampled) >= SAMPLE_SECONDS:
                previous, sampled, busy = busy, time.monotonic(), busy_seconds()
                has_spare_time = busy - previous < BUSY_SHARE_MAX * CORES * elapsed
                allowed = int(has_spare_time)
            while not interrupted.is_set() and (job := next_job(pending, list(running.values()), limit, allowed > 0)):
                pending.remove(job)
                running[pool.submit(run_job, job)] = job
                allowed -= not job.is_background
            for future in wait(running, SAMPLE_SECONDS / 3, FIRST_COMPLETED).done:
                # Without an immediate replacement, short jobs would end as fast as they start.
                allowed += not running.pop(future).is_background and has_spare_time
                future.result()
