"""Runs Debian's containerd on a private root, state directory and socket, and compares file trees."""

import contextlib
import hashlib
import http.client
import json
import os
import stat
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Self

import lab
import supplies

OCI = "application/vnd.oci.image."
Tree = dict[bytes, dict[str, Any]]


class Containerd:
    """A containerd that runs for the duration of a `with` block, with all its files in `directory`."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.socket = directory / "containerd.sock"
        self.programs = supplies.containerd()

    def __enter__(self) -> Self:
        # Without these two plugins, containerd reads and writes nothing in /etc/cni and /opt.
        (self.directory / "config.toml").write_text(
            f'version = 2\nroot = "{self.directory}/root"\nstate = "{self.directory}/state"\n'
            'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n'
            f'[grpc]\naddress = "{self.socket}"\n')
        log = self.directory / "containerd.log"
        with log.open("wb") as file:
            self.process = subprocess.Popen(
                [f"{self.programs}/containerd", "--config", self.directory / "config.toml"], stdout=file, stderr=file)
        lab.until(lambda: "successfully booted" in log.read_text(), lambda: f"containerd:\n{log.read_text()}")
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()

    def ctr(self, *arguments: str) -> str:
        return lab.run(f"{self.programs}/ctr", f"--address={self.socket}", *arguments).stdout

    def pull(self, image: str) -> None:
        self.ctr("images", "pull", "--plain-http", image)

    @contextlib.contextmanager
    def mount(self, image: str) -> Iterator[Path]:
        """Mounts a writable snapshot of the image, which is what a container gets as its root."""
        target = self.directory / hashlib.sha256(image.encode()).hexdigest()
        target.mkdir()
        self.ctr("images", "mount", "--rw", image, str(target))
        try:
            yield target
        finally:
            lab.run("umount", str(target))


def push(registry: str, repository: str, layers: list[tuple[bytes, str]], architecture: str) -> str:
    """Pushes an image and returns its name. Each layer is a blob and its diff ID."""
    connection = http.client.HTTPConnection(registry)

    def send(method: str, url: str, body: bytes, media_type: str = "application/octet-stream") -> str:
        connection.request(method, url, body, {"Content-Type": media_type})
        response = connection.getresponse()
        text = response.read()
        assert response.status < 300, f"{method} {url}: {response.status} {text!r}"
        return response.headers["Location"]

    def upload(blob: bytes, kind: str) -> dict[str, object]:
        digest = "sha256:" + hashlib.sha256(blob).hexdigest()
        send("PUT", send("POST", f"/v2/{repository}/blobs/uploads/", b"") + f"&digest={digest}", blob)
        return {"mediaType": OCI + kind, "digest": digest, "size": len(blob)}

    suffixes = {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}
    config = {"os": "linux", "architecture": architecture,
              "rootfs": {"type": "layers", "diff_ids": [diff_id for _, diff_id in layers]}}
    with contextlib.closing(connection):
        manifest = {"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
                    "config": upload(json.dumps(config).encode(), "config.v1+json"),
                    "layers": [upload(blob, "layer.v1.tar" + suffixes.get(blob[:2], "")) for blob, _ in layers]}
        send("PUT", f"/v2/{repository}/manifests/1", json.dumps(manifest).encode(), OCI + "manifest.v1+json")
    return f"{registry}/{repository}:1"


def read_tree(root: Path, since: float, skip: frozenset[bytes] = frozenset()) -> Tree:
    """Returns the metadata and content hash of every file below `root`, except the paths in `skip`.

    A modification time between `since` and now is the time of unpacking, which differs in each run.
    """
    tree: Tree = {}
    names_of_inode: dict[tuple[int, int], list[bytes]] = {}
    base, pending = bytes(root), [b""]
    while pending:
        directory = pending.pop()
        for name in sorted(os.listdir(base + directory + b"/")):
            if (path := directory + b"/" + name) in skip:
                continue
            try:
                status = os.lstat(base + path)
            except FileNotFoundError:
                tree[path] = {"mode": "listed, but does not exist"}
                continue
            tree[path] = file = describe(base + path, status, since)
            if stat.S_ISDIR(status.st_mode):
                pending.append(path)
            else:
                file["names"] = names_of_inode.setdefault((status.st_dev, status.st_ino), [])
                file["names"].append(path)
    return tree


def describe(path: bytes, status: os.stat_result, since: float) -> dict[str, Any]:
    file: dict[str, Any] = {
        "mode": stat.filemode(status.st_mode), "owner": (status.st_uid, status.st_gid), "device": status.st_rdev,
        "modified": "unpacking" if 0 <= status.st_mtime - since + 1 < 86_400 else status.st_mtime_ns,
        "xattrs": {name: os.getxattr(path, name, follow_symlinks=False)
                   for name in os.listxattr(path, follow_symlinks=False)}}
    if not stat.S_ISDIR(status.st_mode):
        file["links"] = status.st_nlink
    if stat.S_ISLNK(status.st_mode):
        file["target"] = os.readlink(path)
    if stat.S_ISREG(status.st_mode):
        with open(path, "rb") as contents:
            file["sha256"] = hashlib.file_digest(contents, "sha256").hexdigest()
    return file


def differences(actual: Tree, expected: Tree) -> list[str]:
    """Returns one line for each field of each path that differs."""
    lines = []
    for path in sorted(actual.keys() | expected.keys()):
        ours, theirs = actual.get(path, {}), expected.get(path, {})
        fields = sorted(ours.keys() | theirs.keys()) if ours and theirs else ["mode"]
        lines += [f"{path!r} {field}: {ours.get(field)!r}, but containerd has {theirs.get(field)!r}"
                  for field in fields if ours.get(field) != theirs.get(field)]
    return lines
