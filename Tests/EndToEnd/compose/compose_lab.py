"""The lab of Tests/EndToEnd/containers around `keelson up --nodes 2`, for the tests of this folder.

    python3 compose_lab.py [test_x[.Class[.test]] ...]
    python3 compose_lab.py --run COMMAND...

CI runs test_projects. test_builds takes longer. test_corpus fetches Debian's source package
docker-compose, and needs the binary package of that name.
"""

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import corpus
import lab
import supplies

if __name__ == "__main__":
    names = sys.argv[1:]
    if not names or any(name.startswith("test_corpus") for name in names):
        corpus.folder()  # The lab has no way out.
    supplies.postgresql()
    sys.exit(lab.main(names, str(HERE), lambda: lab.Cluster("--nodes", "2")))
