"""Compares `keelson compose` with Docker Compose 2 or later on all Compose files below a directory.

    python3 compare.py KEELSON DOCKER_COMPOSE DIRECTORY

A file passes if `config` agrees and `up --dry-run` accepts it. Files that Docker Compose rejects,
or that mount the Docker socket, are not counted. No container is started.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def differences(ours: Any, theirs: Any, path: str = "") -> Iterator[str]:
    """Yields the fields that differ. An absent field equals an empty one."""
    if isinstance(ours or {}, dict) and isinstance(theirs or {}, dict):
        for key in {**(ours or {}), **(theirs or {})}:
            if not key.startswith("x-"):
                yield from differences((ours or {}).get(key), (theirs or {}).get(key), f"{path}.{key}")
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for pair in zip(ours, theirs):
            yield from differences(*pair, path + "[]")
    elif ours != theirs:
        yield f"{path}: {ours!r}, expected {theirs!r}"


def normalized(text: str) -> dict:
    """Removes the names that only Docker Engine uses, final slashes, and what `links` implies."""
    project = json.loads(text)
    project["name"] = re.sub(r"[^\w-]", "", project["name"])
    for section in "networks", "volumes", "secrets", "configs":
        for key, entry in project.get(section, {}).items():
            if entry.get("name") == (key if entry.get("external") else f"{project['name']}_{key}"):
                del entry["name"]
    for service in project["services"].values():
        for mount in service.get("volumes", []):
            mount["source"] = mount.get("source", "").rstrip("/")
        for link in service.get("links", []):
            service.get("depends_on", {}).pop(link.split(":")[0], None)
    return project


def run(path: Path, program: list[str], *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*program, "-f", path.name, *arguments], cwd=path.parent, capture_output=True,
                          text=True, check=False, env={"HOME": "/home/user", "PWD": str(path.parent)})


def main(keelson: str, peer: str, directory: str) -> bool:
    passed = total = 0
    for path in sorted(Path(directory).resolve().rglob("*compose*.y*ml")):
        expected = run(path, [peer], "config", "--format=json")
        if expected.returncode or "docker.sock" in expected.stdout:
            continue
        config = run(path, [keelson, "compose"], "config", "--format=json")
        up = run(path, [keelson, "compose"], "up", "--dry-run")
        problems = [done.stderr.splitlines()[-1] for done in (config, up) if done.returncode]
        problems = problems or list(differences(normalized(config.stdout), normalized(expected.stdout)))
        for problem in problems:
            print(f"{path}: {problem}")
        passed, total = passed + (not problems), total + 1
    print(f"{passed} of {total} files are accepted and agree")
    return passed >= 0.95 * total > 0


if __name__ == "__main__":
    sys.exit(not main(*sys.argv[1:]))
