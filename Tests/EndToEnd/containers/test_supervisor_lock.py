"""The lock by which commands see whether a cluster's supervisor runs."""

import contextlib
import fcntl
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import lab


class SupervisorLock(lab.Case):
    def test_a_command_that_checks_the_lock_does_not_fail_the_start(self):
        self.cluster.down()
        self.addCleanup(self.cluster.up)
        path = Path(self.cluster.folder, "run/supervise.lock")
        path.parent.mkdir(exist_ok=True)

        def supervisor_shares_the_lock():
            holders = re.findall(rf"READ +(\d+) \w+:\w+:{path.stat().st_ino} ", Path("/proc/locks").read_text())
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                return any(b"\0supervise\0" in Path(f"/proc/{pid}/cmdline").read_bytes() for pid in holders)

        with ThreadPoolExecutor() as pool:
            with open(path, "a") as lock:
                fcntl.flock(lock, fcntl.LOCK_SH)
                started = pool.submit(self.cluster.up)
                lab.until(lambda: started.done() or supervisor_shares_the_lock(), "the supervisor")
            started.result()
