"""The lab of Tests/EndToEnd/containers with the add-on `pipelines`, for the tests of this folder.

    python3 pipeline_lab.py [test_x[.Class[.test]] ...]
    python3 pipeline_lab.py --run COMMAND...

Builds get their base images from a copy of the test registry, at an address that pods reach.
"""

import contextlib
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab
from pipeline_rig import MIRROR, enable


@contextlib.contextmanager
def cluster():
    with lab.Cluster("--nodes", "2") as running, lab.registry(MIRROR):
        enable(running)
        yield running


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster))
