#!/usr/bin/env python3
"""Compares the time that Keelson and containerd take to pull and unpack one image.

    KEELSON=.build/release/keelson Bench/pullbench.py

The image consists of files from this host's /usr in five gzip layers, and docker-registry serves it on loopback. Each
pull starts with an empty image directory. CPU time includes child processes and the containerd daemon, but not the
registry. After the first pulls, both unpacked trees are read back and compared. The benchmark requires root. The exit
code is 1 if the trees differ, or if Keelson's median wall time is longer than containerd's.
"""

import argparse
import gzip
import hashlib
import json
import os
import resource
import statistics
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "Tests/EndToEnd/containers"))
import containerd_peer
import isolation
import lab
import supplies
from containerd_peer import Containerd, Tree
from fickle_registry import ARCHITECTURE

# The source of each layer and its share of the compressed size. As in most images, one layer dominates.
LAYERS = [("/usr/bin", 0.12), ("/usr/include", 0.02), ("/usr/share", 0.16), ("/usr/lib", 0.55), ("/usr", 0.15)]


class Timing(NamedTuple):
    wall: float
    cpu: float
    # The time that sync(2) takes after the pull, to write what the pull left in the page cache.
    sync: float


def walk(top: str) -> Iterator[str]:
    yield "/usr"
    for directory, subdirectories, files in os.walk(top):
        subdirectories.sort()
        yield directory
        yield from (f"{directory}/{name}" for name in sorted(files))


def write_layers(directory: str, size: int) -> None:
    added: set[str] = set()
    total, target = 0, 0.0
    for number, (source, share) in enumerate(LAYERS):
        target += share * size
        with open(f"{directory}/{number}.tar.gz", "wb") as file:
            with gzip.GzipFile("", "wb", 6, file, 0) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
                for path in walk(source):
                    room = target - total - file.tell()
                    if room <= 0:
                        break
                    if os.path.isdir(path) or (path not in added and os.lstat(path).st_size < 2 * room + (1 << 20)):
                        archive.add(path, recursive=False)
                        added.add(path)
            total += file.tell()
    assert total >= size, f"the files in /usr compress to only {total >> 20} MiB; specify a smaller --mebibytes"


def push_image(directory: Path) -> str:
    layers, unpacked = [], 0
    for path in sorted(directory.glob("*.tar.gz")):
        with gzip.open(path) as stream:
            layers.append((path.read_bytes(), "sha256:" + hashlib.file_digest(stream, "sha256").hexdigest()))
            unpacked += stream.tell()
    print(f"image: {sum(len(blob) for blob, _ in layers) >> 20} MiB compressed, {unpacked >> 20} MiB uncompressed")
    return containerd_peer.push(lab.REGISTRY, "bench", layers, ARCHITECTURE)


def timed(pull: Callable[[], object], daemon: int | None = None) -> Timing:
    def cpu_seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        ticks = Path(f"/proc/{daemon}/stat").read_text().split()[13:17] if daemon else []
        return usage.ru_utime + usage.ru_stime + sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")

    os.sync()
    start, cpu = time.monotonic(), cpu_seconds()
    pull()
    end, cpu = time.monotonic(), cpu_seconds() - cpu
    os.sync()
    return Timing(end - start, cpu, time.monotonic() - end)


def pull_with_keelson(image: str, directory: Path, since: float | None) -> tuple[Timing, Tree]:
    mirrors = {lab.REGISTRY: {"endpoint": [f"http://{lab.REGISTRY}"]}}
    (directory / "registries.yaml").write_text(json.dumps({"mirrors": mirrors}))
    timing = timed(lambda: lab.run(lab.KEELSON, "image", "pull", image, f"--dir={directory}"))
    if since is None:
        return timing, {}
    diff_ids = json.loads((directory / "images/catalog.json").read_text())["images"][0]["diffIDs"]
    lower = ":".join(f"{directory}/images/layers/{each.removeprefix('sha256:')}" for each in reversed(diff_ids))
    (root := directory / "root").mkdir()
    lab.run("mount", "-t", "overlay", "-o", f"lowerdir={lower}", "overlay", str(root))
    tree = containerd_peer.read_tree(root, since)
    lab.run("umount", str(root))
    return timing, tree


def pull_with_containerd(image: str, directory: Path, since: float | None) -> tuple[Timing, Tree]:
    with Containerd(directory) as containerd:
        timing = timed(lambda: containerd.pull(image), containerd.process.pid)
        if since is None:
            return timing, {}
        with containerd.mount(image) as root:
            return timing, containerd_peer.read_tree(root, since)


def measure(layers: Path, rounds: int) -> int:
    pullers = [("keelson", pull_with_keelson), ("containerd", pull_with_containerd)]
    timings: dict[str, list[Timing]] = {name: [] for name, _ in pullers}
    trees: dict[str, Tree] = {}
    since = time.time()
    with lab.registry(lab.REGISTRY):
        image = push_image(layers)
        for number in range(rounds):
            for name, pull in pullers[::-1] if number % 2 else pullers:
                # Files are removed only at the end, because ext4 creates files slowly after many were removed.
                timing, tree = pull(image, Path(tempfile.mkdtemp(dir=lab.SCRATCH)), None if number else since)
                timings[name].append(timing)
                trees.setdefault(name, tree)
    medians = {name: Timing(*map(statistics.median, zip(*values))) for name, values in timings.items()}
    for name, median in medians.items():
        walls = " ".join(f"{timing.wall:.2f}" for timing in timings[name])
        print(f"{name:10}  wall {median.wall:.2f} s ({walls})  CPU {median.cpu:.2f} s  sync afterward {median.sync:.2f} s")
    differences = containerd_peer.differences(trees["keelson"], trees["containerd"])
    print(*differences[:20], f"read back {len(trees['containerd'])} paths: {len(differences)} differences", sep="\n")
    ratio = medians["keelson"].wall / medians["containerd"].wall
    print(f"wall time ratio: {ratio:.2f}; target: at most 1")
    return int(bool(differences) or ratio > 1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mebibytes", type=int, default=400, help="the compressed size of the image")
    parser.add_argument("--rounds", type=int, default=3, help="the number of pulls by each program")
    options = parser.parse_args()
    print(lab.run(f"{supplies.containerd()}/containerd", "--version").stdout, end="", flush=True)
    layers = supplies.cached(f"pullbench-{options.mebibytes}", lambda path: write_layers(path, options.mebibytes << 20))
    lab.IMAGES = supplies.images()
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    with tempfile.TemporaryDirectory(prefix="keelson-pullbench-") as lab.SCRATCH:
        return isolation.run(lambda: measure(Path(layers), options.rounds))


if __name__ == "__main__":
    sys.exit(main())
