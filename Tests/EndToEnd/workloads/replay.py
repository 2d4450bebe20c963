"""Runs scripts on Keelson with hollow nodes, and fails unless it answers as recorded. It needs root.

    python3 -B replay.py [SCRIPT...]     the program is $KEELSON, or .build/release/keelson

Scripts named *-corners run only if they are named, or with KEELSON_WHOLE.
"""

import difflib
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "containers"))
import isolation
import lab
import supplies
import transcript
from differences import DIFFERENCES


def expected_steps(path):
    steps = transcript.read(path)
    for difference in (each for each in DIFFERENCES if each.script == path.stem):
        uses = 0
        for step in steps:
            text = "".join(f"{line}\n" for line in step.output)
            text, count = re.subn(difference.recorded, difference.keelson, text)
            step.output, uses = text.splitlines(), uses + count
        assert uses, f"{path.name} no longer has {difference.recorded!r}: mend differences.py"
    return steps


def outcome(step, shell, seconds):
    """Returns the step's output, once it is as expected or there is no use in waiting longer."""
    start = time.monotonic()
    while (output := shell.run(step)) != step.output and step.is_repeated:
        if (waited := time.monotonic() - start) > seconds:
            break
        # Each attempt costs a start of kubectl.
        time.sleep(min(0.1 + waited / 2, 2))
    return output


def failures(path, shell):
    found, start = [], time.monotonic()
    for step in expected_steps(path):
        # After a failure the rest is only run to tell more.
        output = outcome(step, shell, 5 if found else lab.DEADLINE_SECONDS)
        if output != step.output:
            lines = difflib.unified_diff(step.output, output, "Kubernetes", "Keelson", lineterm="")
            found.append("\n".join([f"{path.name}:{step.line}: {step.command}", *lines]))
    print(f"{path.name}: {'FAILED' if found else 'ok'} ({time.monotonic() - start:.0f} s)")
    return found


def start_nodes(cluster):
    """Starts the hollow nodes, which end with the process namespace."""
    with open(f"{cluster.folder}/logs/hollow.log", "w") as log:
        subprocess.Popen(
            [lab.KEELSON, "agent", f"--hollow={transcript.NODES}",
             "--endpoints=https://127.0.0.1:12379", "--cacert=client-ca.crt",
             "--cert=clients/root.crt", "--key=clients/root.key", "--port=0",
             "--tls-cert-file=agents/hollow.crt", "--tls-private-key-file=agents/hollow.key",
             "--client-ca-file=agent-ca.crt",
             # However slow the machine is, no node may count as lost.
             "--node-lease-duration=10m"],
            cwd=f"{cluster.folder}/pki", stdout=log, stderr=log)
    lab.until(lambda: transcript.NODES == sum(
        map(lab.ready, cluster.call("GET", "/api/v1/nodes")["items"])),
        lambda: f"the hollow nodes: {cluster.log('hollow')}")


def replay_all(paths, kubectl):
    with lab.Cluster("--runtime=process", "--nodes=0",
                     "--horizontal-pod-autoscaler-sync-period=1s") as cluster:
        def call(method, path, body=None):
            kind = "merge-patch+json" if method == "PATCH" else "json"
            return cluster.call(method, path, body, f"application/{kind}")

        start_nodes(cluster)
        transcript.prepare(call, [path.stem for path in paths])
        kubeconfig = cluster.environment["KUBECONFIG"]
        shells = [transcript.Shell(path.stem, kubectl, kubeconfig, lab.SCRATCH) for path in paths]
        with ThreadPoolExecutor(len(paths)) as pool:
            found = sum(pool.map(failures, paths, shells), [])
    print(*found, sep="\n\n")
    return 1 if found else 0


def main(*names):
    supplies.need("ip", "iproute2")
    supplies.need("openssl", "openssl")
    kubectl = supplies.kubectl(transcript.KUBECTL)
    paths = [path for path in transcript.paths(names)
             if names or lab.WHOLE or not path.stem.endswith("-corners")]
    with tempfile.TemporaryDirectory(prefix="keelson-replay-") as lab.SCRATCH:
        return isolation.run(lambda: replay_all(paths, kubectl))


if __name__ == "__main__":
    sys.exit(__doc__ if {"-h", "--help"} & set(sys.argv) else main(*sys.argv[1:]))
