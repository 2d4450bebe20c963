"""The lab of Tests/EndToEnd/containers with the add-on `marathon`, for the tests of this folder.

    python3 marathon_lab.py [test_x[.Class[.test]] ...]
    python3 marathon_lab.py --run COMMAND...
"""

import contextlib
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
                    "--target", f"{folder}/packages", "marathon==0.13.0"], check=True)


@contextlib.contextmanager
def cluster():
    with lab.Cluster("--nodes", "2") as running:
        running.keelson("addon", "enable", "marathon", f"--set=image={lab.container()['image']}")
        yield running


if __name__ == "__main__":
    sys.path.insert(0, supplies.cached("marathon-0.13.0", install_client) + "/packages")
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster))
