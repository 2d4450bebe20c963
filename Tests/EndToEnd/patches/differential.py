#!/usr/bin/env python3
"""Compares creates, updates, patches, applies and deletes of all built-in kinds with kube-apiserver.

It needs root. Without --peer, the expected responses come from the recording. After every request the
status code, the object and its managed fields must be the same, except as write_differences.py explains.
"""

import argparse
import difflib
import gzip
import json
import os
import random
import re
import signal
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any

import write_differences
import write_sequences as sequences
from server_side_apply import Client, Peer, isolation, lab

RECORDING = sequences.ROOT / "Fixtures/patches/writes.json.gz"
METHODS = ["update", "merge", "strategic", "json", "apply"]
# The values that a server chooses.
GENERATED = [
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "UID"), (r"kube-api-access-\w{5}", "kube-api-access"),
    (r"\b10\.96\.\d+\.\d+\b", "CLUSTER-IP"), (r'(odePort": )3[0-2]\d{3}\b', r"\g<1>30000"),
    (r"\b(?!2026-01-02T03)\d{4}-\d\d-\d\dT[\d:]+Z", "TIME")]
Step = dict[str, Any]


def outcome(code: int, text: str) -> dict[str, Any]:
    text = json.dumps(json.loads(text))
    for pattern, replacement in GENERATED:
        text = re.sub(pattern, replacement, text)
    body = json.loads(text)
    if body["kind"] == "Status":
        return {"code": code, "message": body.get("message", "")}
    metadata = body["metadata"]
    del metadata["resourceVersion"]
    metadata["managedFields"] = {f"{entry['manager']} {entry['operation']}": entry.get("fieldsV1")
                                 for entry in metadata.get("managedFields", []) if "subresource" not in entry}
    return {"code": code, "object": body}


def update(ask: Client, path: str, query: str, body: dict[str, Any]) -> tuple[int, str]:
    """Retries after a concurrent write, because an API server sets the status of some kinds itself."""
    def current_version() -> str:
        return str(json.loads(ask("GET", path, None, "")[1])["metadata"]["resourceVersion"])
    while True:
        version = current_version()
        code, text = ask("PUT", path + query, body | {"metadata": body["metadata"] | {"resourceVersion": version}}, "application/json")
        if code != 409 or current_version() == version:
            return code, text


def run_sequence(ask: Client, kind: str, seed: int) -> list[Step]:
    rng = random.Random(f"{kind} {seed}")
    document = sequences.sample(kind, seed)
    collection = sequences.COLLECTIONS[kind]
    path = f"{collection}/{document['metadata']['name']}"
    steps: list[Step] = []
    for _ in range(8):
        code, _ = ask("GET", path, None, "")
        method = rng.choice(METHODS if code == 200 else ["create", "create", "apply"])
        new, operation = sequences.changed(document, kind, rng)
        verb, body, content_type = sequences.write(method, document, new, operation)
        query = f"?fieldManager={rng.choice('ab')}" + "&force=true" * (method == "apply" and rng.random() < 0.7)
        if method == "update":
            result = outcome(*update(ask, path, query, body))
        else:
            result = outcome(*ask(verb, (collection if verb == "POST" else path) + query, body, f"application/{content_type}"))
        steps.append({"request": f"{method} {json.dumps(operation)}"} | result)
        if result["code"] < 300:
            document = new
    steps.append({"request": "delete"} | outcome(*ask("DELETE", path, None, "")))
    ask("PATCH", path, {"metadata": {"finalizers": None}}, "application/merge-patch+json")
    return steps


def run_all(ask: Client, kinds: list[str], seeds: range) -> dict[str, list[list[Step]]]:
    for path, name in ("", sequences.NAMESPACE), (f"/{sequences.NAMESPACE}/serviceaccounts", "default"):
        code, text = ask("POST", f"/api/v1/namespaces{path}", {"metadata": {"name": name}}, "application/json")
        assert code == 201, text
    return {kind: [run_sequence(ask, kind, seed) for seed in seeds] for kind in kinds
            if ask("GET", sequences.COLLECTIONS[kind], None, "")[0] == 200}


def difference(kind: str, expected: Step, actual: Step) -> list[str]:
    """Returns the lines that differ. The wording of an error is not compared."""
    if expected["code"] != actual["code"]:
        return [f"{sign} {step['code']} {step.get('message', '')[:400]}" for sign, step in (("-", expected), ("+", actual))]
    objects = [write_differences.normalized(kind, step.get("object")) for step in (expected, actual)]
    if objects[0] == objects[1]:
        return []
    texts = [json.dumps(each, indent=1, sort_keys=True).splitlines() for each in objects]
    contents = [each and each | {"metadata": each["metadata"] | {"generation": 0, "managedFields": {}}} for each in objects]
    return list(difflib.unified_diff(texts[0], texts[1], lineterm="", n=2))[2:] + [write_differences.SAME] * (contents[0] == contents[1])


def report(expected: dict[str, list[list[Step]]], actual: dict[str, list[list[Step]]], seeds: range) -> int:
    counts: Counter[str] = Counter()
    unexplained: list[str] = []
    for kind, runs in expected.items():
        for seed, theirs, ours in zip(seeds, runs, actual[kind], strict=True):
            for index, pair in enumerate(zip(theirs, ours, strict=True)):
                if lines := difference(kind, *pair):
                    accepted = [step["request"] for step in theirs[:index] if step["code"] < 300]
                    reason = write_differences.reason("\n".join([kind.split("/")[-1], *accepted, pair[0]["request"], *lines]))
                    counts[reason or "UNEXPLAINED"] += 1
                    if not reason:
                        unexplained += ["", f"{kind}, seed {seed}: {pair[0]['request']}", *lines]
                    # The servers now have different objects.
                    break
                counts[f"equal responses with status {pair[0]['code']}"] += 1
    print(f"{len(expected)} kinds, {len(seeds)} sequences each", *(f"{n:6} {text}" for text, n in sorted(counts.items())), sep="\n")
    # The runner shows only the end of a failed test's output.
    print(*unexplained, sep="\n")
    return 1 if counts["UNEXPLAINED"] or not counts else 0


def stop_controllers(cluster: lab.Cluster) -> None:
    """Leaves only the store and the API server, as the peer has. The supervisor would restart the others."""
    supervisor = Path(f"/proc/{cluster.pid('apiserver-1')}/stat").read_text().rpartition(")")[2].split()[1]
    os.kill(int(supervisor), signal.SIGKILL)
    for path in Path(cluster.folder).glob("run/*.pid"):
        if path.stem.startswith(("controller-manager", "scheduler")):
            os.kill(cluster.pid(path.stem), signal.SIGKILL)


def compare(options: argparse.Namespace) -> int:
    assert sequences.SAMPLES.keys() == sequences.COLLECTIONS.keys(), "kinds.yaml needs one sample of each kind"
    seeds = range(options.first, options.first + options.sequences)
    if options.peer:
        peer = Peer(options.peer, lab.SCRATCH, write_differences.PEER_FLAGS)
        expected = run_all(peer.ask, list(sequences.SAMPLES), seeds)
        peer.kill()
    else:
        recorded = json.loads(gzip.decompress(options.recording.read_bytes()))
        expected = {kind: runs[seeds.start:seeds.stop] for kind, runs in recorded.items()}
    if options.record:
        options.recording.write_bytes(gzip.compress(json.dumps(expected).encode(), mtime=0))
        return 0
    with lab.Cluster("--runtime=process", "--nodes=0") as cluster:
        stop_controllers(cluster)
        actual = run_all(cluster.ask, list(expected), seeds)
    return report(expected, actual, seeds)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--peer", type=os.path.abspath, help="directory of kube-apiserver and etcd")
    parser.add_argument("--sequences", type=int, default=6, help="for each kind; default 6, as in the recording")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--recording", type=Path, default=RECORDING)
    parser.add_argument("--record", action="store_true", help="only write the recording")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="keelson-writes-") as lab.SCRATCH:
        return int(isolation.run(lambda: compare(options)))


if __name__ == "__main__":
    sys.exit(main())
