"""Support for tests that run a client script against a new cluster."""

import os
import sys
import tempfile
import unittest
from pathlib import Path

import isolation
import lab


class ScriptCase(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster = f"{self.scratch}/cluster"
        self.addCleanup(self.down)

    def up(self, *flags: str) -> None:
        lab.run(lab.KEELSON, "up", "--runtime=process", "--members=1", f"--dir={self.cluster}", *flags)

    def down(self) -> None:
        if os.path.exists(self.cluster):
            lab.run(lab.KEELSON, "down", *lab.PURGE, f"--dir={self.cluster}")

    def run_script(self, script: Path, *arguments: str, checks: int | None = None, python: str = sys.executable,
                   timeout: int = 120) -> str:
        """Returns the script's output, which must have `checks` lines that start with `ok`."""
        output = lab.run(python, str(script), *arguments, timeout=timeout).stdout
        print(output)
        if checks is not None:
            self.assertEqual(sum(line.startswith("ok ") for line in output.splitlines()), checks, output)
        return output


def main() -> int:
    """Runs the tests of the main module in new namespaces."""
    # keelson reads these variables as flags.
    for name in [name for name in os.environ if name.startswith("KEELSON_") and name != "KEELSON_OFFLINE"]:
        del os.environ[name]
    return isolation.run(lambda: int(not unittest.main(exit=False).result.wasSuccessful()))
