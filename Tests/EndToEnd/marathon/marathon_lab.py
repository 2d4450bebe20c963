"""The lab of Tests/EndToEnd/containers with the add-on `marathon`, for the tests of this folder.

    Tests/EndToEnd/run marathon/
    python3 marathon_lab.py --run COMMAND...
"""

import contextlib
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab


@contextlib.contextmanager
def cluster():
    with lab.Cluster("--nodes", "2") as running:
        running.keelson("addon", "enable", "marathon", f"--set=image={lab.container()['image']}")
        yield running


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster))
