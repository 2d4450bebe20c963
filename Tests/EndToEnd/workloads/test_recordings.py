"""kubectl prints the same for workloads on Keelson as was recorded from Kubernetes."""

import sys
import unittest

import lab
import transcript


class Recordings(unittest.TestCase):
    def replay(self, corners):
        names = [path.stem for path in transcript.paths([]) if path.stem.endswith("-corners") == corners]
        self.assertTrue(names)
        print(lab.run(sys.executable, "-B", str(transcript.HERE / "replay.py"), *names, timeout=None).stdout)

    def test_common_cases(self):
        self.replay(corners=False)

    @lab.slow(60)
    def test_corner_cases(self):
        self.replay(corners=True)
