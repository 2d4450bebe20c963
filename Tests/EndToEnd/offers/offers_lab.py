"""The lab of Tests/EndToEnd/containers around two nodes with the add-on `offers`.

    Tests/EndToEnd/run offers/
"""

import contextlib
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab


@contextlib.contextmanager
def cluster_with_offers():
    """Yields the cluster, with the master's URL and CA as `enable` has printed them."""
    with lab.Cluster("--nodes", "2") as cluster:
        hints = cluster.keelson("addon", "enable", "offers").stdout
        cluster.master = re.search(r"The master: +(\S+)", hints)[1]
        cluster.master_ca = re.search(r"Its CA: +(\S+)", hints)[1]
        yield cluster


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster_with_offers))
