"""A cluster with two nodes, an Ingress controller and a monitor, and the teams `a` and `b`.

    python3 team_lab.py [test_x[.Class[.test]] ...]
    python3 team_lab.py --run COMMAND...

The teams are created with the manifest of the manual's page `teams`.
"""

import contextlib
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / name) for name in ("containers", "network/cluster")]

import lab

PAGE = HERE.parents[2] / "Sources/Programs/Manual/Pages/security/teams.md"
BLOCKS = re.findall(r"^```sh\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
FLAGS = ("--nodes=2", "--ingress=kubernetes.io/hostname=n2", "--load-balancer-pool=nodes",
         "--apiserver-flag=history-max-size=4Mi")


def create_team(environment: dict[str, str], name: str) -> None:
    (manifest,) = [block for block in BLOCKS if "kind: ResourceQuota" in block]
    lab.run("bash", "-ec", manifest.replace("TEAM=shop", f"TEAM={name}"), env=environment)


@contextlib.contextmanager
def cluster() -> Iterator[lab.Cluster]:
    with lab.Cluster(*FLAGS) as made:
        made.keelson("addon", "enable", "monitoring", "--set=interval=2s", "--set=max-series=20000", "--set=authentication=none")
        for name in "a", "b":
            create_team(made.environment, name)
        os.environ["KUBECONFIG"] = made.environment["KUBECONFIG"]
        yield made


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), cluster))
