"""An image with Debian's PostgreSQL."""

import hashlib
import io
import json
import re
import tarfile
from pathlib import Path

import lab
import supplies
from fickle_registry import entry, tar


def image(*tools: str) -> bytes:
    """Returns an image in the format of `docker save`, with the server, psql and further tools."""
    root, programs = Path(supplies.postgresql()), "usr/lib/postgresql/15/bin"
    binaries = [root / programs / name for name in ("postgres", "initdb", "psql", *tools)]
    libraries = set(re.findall(r"(/\S+) \(0x", lab.run("ldd", *map(str, binaries)).stdout))
    users = Path(f"{lab.SCRATCH}/passwd")
    users.write_text("postgres:x:999:999::/:/bin/sh\n")
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", dereference=True) as archive:
        for path in *binaries, root / "usr/lib/postgresql/15/lib", root / "usr/share/postgresql/15":
            archive.add(path, str(path.relative_to(root)), filter=lambda each: None if "bitcode" in each.name else each)
        for path in libraries:
            archive.add(path, path[1:])
        archive.add(users, "etc/passwd")
        for name in "sh", "rm":
            archive.add(supplies.need("busybox", "busybox-static"), f"bin/{name}")
    config = {"architecture": lab.run("dpkg", "--print-architecture").stdout.strip(), "os": "linux",
              "config": {"User": "999:999", "Env": [f"PATH=/bin:/{programs}", "PGDATA=/data/db", "PGHOST=127.0.0.1"]},
              "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer.getvalue()).hexdigest()]}}
    manifest = [{"Config": "config.json", "RepoTags": ["postgres:15"], "Layers": ["layer.tar"]}]
    files = {"manifest.json": json.dumps(manifest).encode(), "config.json": json.dumps(config).encode(),
             "layer.tar": layer.getvalue()}
    return tar(*(entry(name, contents) for name, contents in files.items()))
