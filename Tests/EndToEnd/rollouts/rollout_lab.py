"""The three nodes of Tests/EndToEnd/network/cluster with the add-on `rollouts`, for this folder's tests.

    python3 rollout_lab.py [test_x[.Class[.test]] ...]
    python3 rollout_lab.py --run COMMAND...
"""

import contextlib
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "containers"), str(HERE.parent / "network/cluster")]

import lab
import three_nodes


@contextlib.contextmanager
def cluster():
    with three_nodes.cluster() as made:
        made.keelson("addon", "enable", "rollouts")
        yield made


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster))
