"""Tests of the API servers with Python's client libraries."""

import json
import subprocess
import sys
from pathlib import Path

import lab
import pypi
import script_case

HERE = Path(__file__).resolve().parent


class Libraries(script_case.ScriptCase):
    def test_they_see_every_change_once_and_correct_responses(self) -> None:
        self.up("--nodes=1", "--api-servers=2")
        self.run_script(HERE / "same_answers.py", self.cluster, checks=1)
        self.run_script(HERE / "kubernetes_client.py", self.cluster, "first", checks=6, python=PYTHON)
        self.run_script(HERE / "lightkube_client.py", self.cluster, "second", checks=5, python=PYTHON)

    @lab.slow(40)
    def test_they_list_and_watch_every_kind_and_read_logs(self) -> None:
        libraries = ["kubernetes", "kubernetes_asyncio", "lightkube", "pykube", "kr8s"]
        for version, directory in pypi.older_kubernetes_clients().items():
            # The script reports the name of the directory as the version.
            Path(self.scratch, version).symlink_to(directory)
            libraries.append(f"kubernetes:{self.scratch}/{version}")
        self.up("--nodes=1")
        self.run_script(HERE / "every_kind.py", self.cluster, *libraries, checks=8, python=PYTHON, timeout=180)


class Watchers(script_case.ScriptCase):
    @lab.slow(20)
    def test_each_sees_every_change_once_while_api_servers_are_killed(self) -> None:
        self.up("--nodes=0", "--api-servers=2")
        endpoints = ",".join(json.loads(Path(self.cluster, "client.json").read_text())["endpoints"])
        agents = self.enterContext(subprocess.Popen(
            [lab.KEELSON, "agent", "--hollow=5", "--seed=4", f"--endpoints={endpoints}", "--cacert=client-ca.crt",
             "--cert=clients/root.crt", "--key=clients/root.key"],
            cwd=f"{self.cluster}/pki", stderr=subprocess.DEVNULL))
        self.addCleanup(agents.kill)
        output = self.run_script(
            HERE / "watchers.py", self.cluster, "--watchers=100", "--pods=500", "--namespaces=10", "--rate=50",
            "--seconds=8", "--kills=2", "--memory-mib=400", f"--scratch={self.scratch}")
        self.assertIn("100 saw every change once and in order", output)


if __name__ == "__main__":
    PYTHON: str = pypi.kubernetes_clients()
    sys.exit(script_case.main())
