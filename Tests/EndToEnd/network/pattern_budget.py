"""Every run of a user's regular expression in haproxy is charged to the budget of its namespace first."""

import itertools
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig import need

SCRIPTS = Path(__file__).resolve().parents[3] / "Sources/DataPlane/NodeNetworkCore/Ingress/Scripts"
# Prints the charges, the runs and the result of one match. The budget accepts a fixed number of charges.
PROBE = """
local budget, Pattern = require("budget"), require("pattern")
local run, accepted = Pattern.run, {accepted}
function budget.report() end
function budget.charge()
  accepted = accepted - 1
  print(accepted >= 0 and "charged" or "refused")
  return accepted >= 0
end
function Pattern.run(...)
  print("run")
  return run(...)
end
local request = {{}}
local matches = Pattern.new("/([a-z]+-?)*/v[0-9]$", "start", {{}}):matches(request, "{path}")
print(request.has_failed and "failed" or matches and "match" or "mismatch")
"""


def steps(path, accepted):
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "probe.lua").write_text(PROBE.format(path=path, accepted=accepted))
        Path(directory, "haproxy.cfg").write_text(f"global\n  lua-prepend-path {SCRIPTS}/?.lua\n  lua-load probe.lua\n")
        done = subprocess.run(["haproxy", "-c", "-q", "-f", "haproxy.cfg"], cwd=directory, capture_output=True, text=True, check=False)
    return done.stdout.split()


class PatternBudget(unittest.TestCase):
    def test_each_run_is_charged_and_a_refused_charge_fails_the_request(self):
        need("haproxy", "haproxy")
        # The longer paths exceed one, two and all of the step limits.
        paths = {"/a/v1": "match", "/a/x": "mismatch", **{f"/{'a' * count}!/v1": "mismatch" for count in (10, 14)},
                 f"/{'a' * 40}!/v1": "failed"}
        for (path, result), accepted in itertools.product(paths.items(), range(7)):
            with self.subTest(path=path, accepted=accepted):
                actual = steps(path, accepted)
                ending = ["refused", "failed"] if "refused" in actual else [result]
                self.assertEqual(actual, ["charged", "run"] * actual.count("run") + ending)


if __name__ == "__main__":
    unittest.main()
