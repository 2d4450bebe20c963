"""Every seventh case of the policies' truth table, and `net check`, where IPVS carries the Services.

    python3 ../second_kernel.py --own-time python3 policies_on_ipvs.py [Class[.test] ...]

Leave KEELSON_WHOLE unset: its 1,000 further pods would take an emulated machine too long.
"""

import sys

import three_nodes  # It makes the lab importable.
import lab
import test_net_check
import test_policies
from policy_scene import TRUSTED, V4, V6


def cluster():
    return lab.Cluster("--nodes", "3", "--dual-stack", "--proxy-mode", "ipvs", TRUSTED)


class Policies(test_policies.TruthTable, lab.Case):
    families, stride = (V4, V6), 7


class NetCheck(test_net_check.Faults, lab.Case):
    family = V4


if __name__ == "__main__":
    tests = [f"policies_on_ipvs.{name}" for name in sys.argv[1:] or ["NetCheck.test_rules", "Policies"]]
    sys.exit(lab.main(tests, str(three_nodes.HERE), cluster))
