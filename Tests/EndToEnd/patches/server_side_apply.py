"""Compares server-side apply on Keelson ($KEELSON) with kube-apiserver 1.34. It needs root.

Without --peer, the expected responses come from the recording. After every apply the status code,
the conflicting fields, the object and its managed fields must be the same.
"""

import argparse
import difflib
import gzip
import json
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("containers", "workloads")]
import apply_sequences
import isolation
import lab
import real_kubernetes

RECORDING = Path(__file__).resolve().parents[3] / "Fixtures/patches/server-side-apply.json.gz"
# Takes the method, path, body and content type. Returns the status code and the response body.
Client = Callable[[str, str, Any, str], tuple[int, str]]


class Peer(real_kubernetes.Cluster):
    """etcd and kube-apiserver, without controllers or nodes."""

    def __init__(self, programs: str, folder: str, flags: Sequence[str] = ()) -> None:
        self.programs, self.folder, self.processes = programs, folder, {}
        self.kubeconfig = f"{folder}/kubeconfig"
        self.write_credentials()
        self.api = real_kubernetes.API(folder)
        self.start_api_server(self.start_etcd(1), *flags)

    def ask(self, method: str, path: str, body: dict | None, content_type: str) -> tuple[int, str]:
        headers = self.api.headers | {"Content-Type": content_type}
        response = self.api.send((method, path, None if body is None else json.dumps(body).encode(), headers))
        return response.status, response.read().decode()


def outcome(code: int, text: str) -> dict:
    """Returns a response without identifiers, times, and the status that controllers write."""
    body = json.loads(text)
    if code >= 300:
        causes = body.get("details", {}).get("causes", []) if code == 409 else []
        return {"code": code, "conflicts": sorted(f"{c['message']} {c['field']}" for c in causes)}
    body.pop("status", None)
    metadata = body["metadata"]
    for name in ("uid", "resourceVersion", "creationTimestamp"):
        del metadata[name]
    # For this kind alone, kube-apiserver counts every request with an empty list or map in the spec
    # as a change, although it stores the same spec. Keelson does not.
    if body["kind"] == "NetworkPolicy":
        del metadata["generation"]
    metadata["managedFields"] = {
        f"{entry['manager']} {entry['operation']}": entry.get("fieldsV1")
        for entry in metadata.get("managedFields", []) if "subresource" not in entry}
    return {"code": code, "object": body}


def run_sequences(ask: Client, count: int) -> list[list[dict]]:
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    code, text = ask("POST", definitions, apply_sequences.definition(), "application/json")
    assert code == 201, text
    lab.until(lambda: ask("GET", "/apis/example.com/v1/widgets", None, "")[0] == 200, "Widgets")
    return [[outcome(*ask("PATCH", path, body, "application/apply-patch+yaml"))
             for path, body in apply_sequences.sequence(seed)] for seed in range(count)]


def describe(seed: int, expected: list[dict], actual: list[dict]) -> str:
    """Returns the applies of a sequence up to its first difference, and that difference."""
    lines = []
    for (path, body), *pair in zip(apply_sequences.sequence(seed), expected, actual):
        lines.append(f"{path} {json.dumps(body)}")
        if pair[0] != pair[1]:
            texts = [json.dumps(each, indent=1, sort_keys=True).splitlines() for each in pair]
            lines += difflib.unified_diff(*texts, "kube-apiserver", "Keelson", lineterm="")
            break
    return "\n".join(lines)


def compare(options: argparse.Namespace) -> int:
    if options.peer:
        peer = Peer(options.peer, lab.SCRATCH)
        expected = run_sequences(peer.ask, options.sequences)
        peer.kill()
    else:
        expected = json.loads(gzip.decompress(options.recording.read_bytes()))[:options.sequences]
    if options.record:
        options.recording.write_bytes(gzip.compress(json.dumps(expected).encode(), mtime=0))
        return 0
    with lab.Cluster("--runtime=process", "--nodes=0") as cluster:
        actual = run_sequences(cluster.ask, len(expected))
    different = [seed for seed in range(len(expected)) if expected[seed] != actual[seed]]
    for seed in different:
        print(describe(seed, expected[seed], actual[seed]), end="\n\n")
    codes = Counter(each["code"] for outcomes in expected for each in outcomes)
    print(f"{len(different)} of {len(expected)} sequences differ; status codes: {dict(codes)}")
    return 1 if different or not expected else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--peer", type=os.path.abspath, help="directory of kube-apiserver and etcd")
    parser.add_argument("--sequences", type=int, default=150, help="default 150")
    parser.add_argument("--recording", type=Path, default=RECORDING)
    parser.add_argument("--record", action="store_true", help="only write the recording")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="keelson-apply-") as lab.SCRATCH:
        return isolation.run(lambda: compare(options))


if __name__ == "__main__":
    sys.exit(main())
