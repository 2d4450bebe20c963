"""The lab of Tests/EndToEnd/containers around `keelson up --nodes 3`, for the tests of this folder.

    python3 three_nodes.py [test_x[.Class[.test]] ...]
    python3 three_nodes.py --run COMMAND...

`OUTSIDE` is the host's default gateway, and leads nowhere. The run ends with `keelson down --purge`
and fails if that leaves a namespace, link, route, rule, table, IPVS service or address.
"""

import contextlib
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "containers"))

import lab
import places
from policy_scene import TRUSTED

OUTSIDE = None  # It is set before a test is imported.


@contextlib.contextmanager
def cluster():
    global OUTSIDE
    with places.outside() as OUTSIDE, lab.Cluster("--nodes", "3", "--members", "3", TRUSTED) as made:
        yield made


if __name__ == "__main__":
    # Tests import this file by its name, and must find the same globals.
    import three_nodes
    sys.exit(lab.main(sys.argv[1:], str(HERE), three_nodes.cluster))
