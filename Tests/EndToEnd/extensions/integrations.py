"""Tests with webhooks, an OIDC issuer, an extension API server and the operator of dask-kubernetes."""

import shutil
import sys
from pathlib import Path

import lab
import pypi
import script_case
import supplies

HERE = Path(__file__).resolve().parent


class Servers(script_case.ScriptCase):
    @lab.slow(15)
    def test_external_tokens_and_extension_servers_work_and_are_audited(self) -> None:
        self.run_script(HERE / "access.py", lab.KEELSON, KUBECTL, self.cluster, self.scratch, checks=11, timeout=180)

    def test_webhooks_see_each_write_once_and_can_refuse_it(self) -> None:
        self.up("--nodes=1")
        self.run_script(HERE / "webhooks.py", self.cluster, lab.KEELSON, self.scratch, checks=11)


class Operator(script_case.ScriptCase):
    @lab.slow(10)
    def test_its_definitions_and_samples_are_applied_checked_printed_and_deleted(self) -> None:
        python = pypi.dask_operator()
        self.up("--nodes=0")
        bundles = Path(self.scratch, "bundles")
        bundles.mkdir()
        arguments = [self.cluster, str(bundles), "--kubectl", KUBECTL]
        empty = lab.run(python, HERE / "bundles.py", *arguments, check=False)
        self.assertEqual(empty.returncode, 1)
        self.assertIn("has a CustomResourceDefinition", empty.stdout + empty.stderr)

        operator, = Path(python).parents[1].glob("lib/*/site-packages/dask_kubernetes/operator")
        for part in "deployment/helm/dask-kubernetes-operator/crds", "controller/tests/resources":
            shutil.copytree(operator / part, bundles / "dask" / part)
        output = self.run_script(HERE / "bundles.py", *arguments, python=python)
        self.assertRegex(output, "^ok dask: 4 definitions.* 4 objects")

    @lab.slow(60)
    def test_one_peer_works_at_a_time_while_api_servers_are_killed(self) -> None:
        python = pypi.dask_operator()
        self.up("--nodes=0", "--api-servers=2")
        self.run_script(HERE / "dask_operator.py", self.cluster, self.scratch, checks=4, python=python, timeout=240)


if __name__ == "__main__":
    supplies.need("openssl", "openssl")
    KUBECTL: str = supplies.kubectl("1.37")
    sys.exit(script_case.main())
