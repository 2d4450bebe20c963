"""The lab of Tests/EndToEnd/containers around two nodes with the add-on `offers`.

    python3 offers_lab.py [test_x[.Class[.test]] ...]

PyPI's `mesoshttp` is fetched once, before the lab is closed.
"""

import contextlib
import re
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab
import supplies


def install_client(folder):
    subprocess.run([sys.executable, "-m", "venv", folder], check=True)
    subprocess.run([f"{folder}/bin/pip", "install", "--quiet", "--disable-pip-version-check",
                    "--target", f"{folder}/packages", "mesoshttp==0.4.2"], check=True)


@contextlib.contextmanager
def cluster_with_offers():
    """Yields the cluster, with the master's URL and CA as `enable` has printed them."""
    with lab.Cluster("--nodes", "2") as cluster:
        hints = cluster.keelson("addon", "enable", "offers").stdout
        cluster.master = re.search(r"The master: +(\S+)", hints)[1]
        cluster.master_ca = re.search(r"Its CA: +(\S+)", hints)[1]
        yield cluster


if __name__ == "__main__":
    sys.path.insert(0, supplies.cached("mesoshttp-0.4.2", install_client) + "/packages")
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster_with_offers))
