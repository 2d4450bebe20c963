"""Measures the elapsed time, CPU time and memory of a set of processes."""

import contextlib
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

SAMPLE_SECONDS = 0.5
IDLE_CORES = 0.1
SETTLE_SECONDS_MAX = 60


@dataclass
class Usage:
    seconds: float = 0
    # CPU seconds, and the highest PSS in MiB, by process name.
    cpu: dict[str, float] = field(default_factory=dict)
    memory: dict[str, float] = field(default_factory=dict)
    # The PSS of the control plane before it had any workload, in MiB.
    idle_memory: float = 0


class Meter:
    def __init__(self, pids: dict[str, int]) -> None:
        self.pids = pids
        self.settle()
        self.usage = Usage(idle_memory=sum(self.memory().values()))

    def cpu(self) -> dict[str, float]:
        # This is the clock ID that clock_getcpuclockid(3) returns.
        return {name: time.clock_gettime(~pid << 3 | 2) for name, pid in self.pids.items()}

    def memory(self) -> dict[str, float]:
        return {name: int(Path(f"/proc/{pid}/smaps_rollup").read_text().split("Pss:")[1].split()[0]) / 1024
                for name, pid in self.pids.items()}

    def settle(self) -> None:
        """Waits until the processes are idle, so that their deferred work is counted."""
        deadline = time.monotonic() + SETTLE_SECONDS_MAX
        while time.monotonic() < deadline:
            before = sum(self.cpu().values())
            time.sleep(SAMPLE_SECONDS)
            if sum(self.cpu().values()) - before < IDLE_CORES * SAMPLE_SECONDS:
                return

    def sample(self, finished: threading.Event) -> None:
        while True:
            is_last = finished.wait(SAMPLE_SECONDS)
            self.usage.memory = max(self.usage.memory, self.memory(), key=lambda pss: sum(pss.values()))
            if is_last:
                return

    @contextlib.contextmanager
    def measuring(self) -> Iterator[None]:
        self.settle()
        finished = threading.Event()
        sampler = threading.Thread(target=self.sample, args=[finished], daemon=True)
        sampler.start()
        before, start = self.cpu(), time.monotonic()
        try:
            yield
            self.usage.seconds = time.monotonic() - start
            self.settle()
            self.usage.cpu = {name: seconds - before[name] for name, seconds in self.cpu().items()}
        finally:
            finished.set()
            sampler.join()
