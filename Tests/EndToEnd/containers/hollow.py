"""Simulated nodes for a cluster that was started with --nodes=0."""

import json
import subprocess
from pathlib import Path
from typing import Any

import lab


def start(case: Any, name: str, *arguments: str) -> subprocess.Popen:
    """Runs a component with the administrator's store certificate until the test class ends."""
    endpoints = ",".join(json.loads(Path(case.cluster.folder, "client.json").read_text())["endpoints"])
    with open(f"{case.cluster.folder}/logs/hollow.log", "a") as log:
        process = case.enterClassContext(subprocess.Popen(
            [lab.KEELSON, name, f"--endpoints={endpoints}", "--cacert=client-ca.crt", "--cert=clients/root.crt",
             "--key=clients/root.key", *arguments], cwd=f"{case.cluster.folder}/pki", stdout=log, stderr=log))
    case.addClassCleanup(process.kill)
    return process


def start_nodes(case: Any, count: int) -> None:
    start(case, "agent", f"--hollow={count}", "--port=0", "--tls-cert-file=agents/hollow.crt",
          "--client-ca-file=agent-ca.crt", "--tls-private-key-file=agents/hollow.key", "--node-lease-duration=10m")
    lab.until(lambda: sum(map(lab.ready, case.get("", "nodes")["items"])) == count,
              lambda: f"the hollow nodes: {case.cluster.log('hollow')}")
