"""Compares the files that a container sees with those that containerd unpacks from the same image."""

import concurrent.futures
import os
import shutil
import struct
import tarfile
import tempfile
import time
from pathlib import Path

import containerd_peer
import isolation
import lab
from fickle_registry import (
    ARCHITECTURE,
    digest,
    entry,
    gzipped,
    hard_link,
    symlink,
    tar,
)

# The runtime mounts these in every container. No image in this file uses them.
MOUNT_POINTS = frozenset([b"/dev", b"/etc", b"/proc", b"/sys", b"/tools"])
GNU, USTAR = tarfile.GNU_FORMAT, tarfile.USTAR_FORMAT
CAPABILITY = struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0).decode()
# user::rwx, user:7:r-x, group::r-x, mask::r-x, other::---
ACL = (struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *each) for each in [
    (1, 7, 0), (2, 5, 7), (4, 5, 0), (16, 5, 0), (32, 0, 0)])).decode()


def xattrs(**values):
    return {f"SCHILY.xattr.{name.replace('_', '.', 1)}": value for name, value in values.items()}


def files(names):
    return tar(*(entry(name, b"" if name.endswith("/") or ".wh." in name else name.encode()) for name in names.split()))


def sparse(version):
    """Returns a layer in which GNU tar has stored sparse files."""
    with tempfile.TemporaryDirectory(dir=lab.SCRATCH) as directory:
        for name, size, offsets in [("middle", 1 << 20, [8192, 500_000]), ("edges", 90_001, [0, 90_000]),
                                    ("hole", 70_000, []), ("many", 1 << 20, range(0, 1 << 20, 8192))]:
            with open(f"{directory}/{name}", "wb") as file:
                file.truncate(size)
                for offset in offsets:
                    os.pwrite(file.fileno(), b"x", offset)
        layer = lab.run("tar", "-cC", directory, "--format=pax", f"--sparse-version={version}", "--mtime=@9",
                        "--hole-detection=raw", *os.listdir(directory), text=False).stdout
    assert b"GNU.sparse." in layer
    return layer


def with_signed_checksum(layer):
    header = layer[:148] + b" " * 8 + layer[156:512]
    return layer[:148] + b"%06o\0 " % sum(struct.unpack("512b", header)) + layer[156:]


def single_layer_shapes():
    long = "d/" + "ü" * 90
    return {
        "modes": tar(*(entry(f"f{mode:o}", mode=mode) for mode in (0, 0o400, 0o666, 0o1777)), entry("d/", mode=0)),
        "set-id-bits": tar(entry("u", mode=0o4755, uid=5), entry("g", mode=0o2755, gid=6), entry("d/", mode=0o7777)),
        "owners": tar(entry("big", uid=3_000_000, gid=4_000_000), entry("named", uid=7, uname="root"), symlink("l", "x", uid=9)),
        "owners-base-256": tar(entry("big", uid=3_000_000, gid=2**31 - 1), format=GNU),
        "times": tar(entry("a", mtime=1000), entry("b", mtime=2000.25), symlink("l", "a", mtime=3), entry("d/", mtime=4)),
        "times-out-of-range": tar(entry("early", mtime=-5), entry("late", mtime=1 << 34), entry("far", mtime=1 << 32)),
        "times-of-revisited-directories": tar(entry("a/", mtime=1), entry("b/", mtime=2), entry("a/x"), entry("b/y")),
        "directory-after-its-files": tar(entry("d/e/f"), entry("d/", mode=0o700, uid=3, mtime=5)),
        "directory-twice": tar(entry("d/", uid=1, pax_headers=xattrs(user_a="1")), entry("d/f"), entry("d/", mode=0o711, mtime=7)),
        "root-entry": tar(entry("./", mode=0o700, uid=5), entry("./f")),
        "implicit-parents": files("a/b/c/d"),
        "implicit-below-set-group-id": tar(entry("d/", mode=0o2775, gid=50), entry("d/e/f")),
        "capabilities": tar(entry("ping", b"p", uid=1, pax_headers=xattrs(security_capability=CAPABILITY))),
        "user-xattrs": tar(entry("f", pax_headers=xattrs(user_a="b=\n", user_c="\0")), entry("d/", pax_headers=xattrs(user_d="e"))),
        "ignored-xattrs": tar(entry("f", pax_headers=xattrs(trusted_a="b", com_apple="c"))),
        "acl": tar(entry("f", mode=0o750, pax_headers=xattrs(system_posix_acl_access=ACL))),
        "devices": tar(entry("null", type=tarfile.CHRTYPE, devmajor=1, devminor=3, mode=0o666),
                       entry("disk", type=tarfile.BLKTYPE, devmajor=240, devminor=300), entry("fifo", type=tarfile.FIFOTYPE)),
        "symbolic-links": tar(symlink("absolute", "/a//b/"), symlink("up", "../../x"), symlink("loop", "loop")),
        "files-through-links": tar(entry("usr/lib/"), symlink("lib", "usr/lib"), symlink("abs", "/lib/../lib"),
                                   entry("lib/a"), entry("lib/d/", mtime=5), entry("lib/d/e")),
        "files-through-dangling-link": tar(symlink("l", "/made/here"), entry("l/f")),
        "hard-links": tar(entry("a", b"1"), hard_link("b", "a"), hard_link("d/c", "/b")),
        "hard-link-metadata": tar(entry("a", b"1", mode=0o600, mtime=1), hard_link("b", "a", mode=0o4755, uid=4, mtime=2)),
        "hard-link-to-symbolic-link": tar(entry("f", mode=0o600), symlink("l", "f"), hard_link("h", "l", mode=0o777)),
        "hard-link-target-replaced": tar(entry("a", b"old"), hard_link("b", "a"), entry("a", b"new")),
        "replaced-entries": tar(entry("f", b"1"), entry("f/"), entry("d/"), entry("d/x"), entry("d", b"2"), symlink("l", "d"), entry("l", b"3")),
        "names-not-utf-8": tar(entry("caf\udce9", b"1"), entry("caf\udce8", b"2"), entry("\udcff/x"),
                               symlink("l", "caf\udce9"), hard_link("h", "caf\udce8"), format=GNU),
        "names-not-utf-8-in-pax": tar(entry("caf\udce9", b"1"), entry("caf\udce8", b"2")),
        "names-canonically-equivalent": tar(entry("\u00e9/", mtime=1), entry("\u00e9/a"), entry("e\u0301/", mtime=2), entry("e\u0301/b")),
        "names-with-punctuation": tar(*map(entry, ["a b", "a\nb", "a\\b", "a:b,c", "-a", "...", "d/\u0301"])),
        "names-not-normalized": files("/abs ./dot a//b a/./c a/../up"),
        "long-names-pax": tar(entry(long, b"1"), hard_link("h", long), symlink("l", long), entry("n" * 255)),
        "long-names-gnu": tar(entry(long, b"1"), hard_link("h", long), symlink("l", long), format=GNU),
        "long-names-ustar": tar(entry("p" * 90 + "/" + "q" * 90), format=USTAR),
        "deep": files("d/" * 200 + "f"),
        "sizes": tar(*(entry(f"f{size}", os.urandom(size)) for size in (0, 1, 511, 512, 513, 65_536, 300_001))),
        "no-end-of-archive": tar(entry("f", b"x" * 512))[:1024],
        "signed-checksum": with_signed_checksum(tar(entry("é"), format=GNU)),
        "global-pax-header": tarfile.TarInfo.create_pax_global_header({"comment": "x", "uid": "5"}) + files("f"),
        "old-directory-type": tar(entry("d/", type=tarfile.AREGTYPE), entry("d/f", type=tarfile.AREGTYPE)),
        "whiteouts-in-lowest-layer": files("d/ d/.wh.none d/kept d/.wh..wh..opq .wh.top"),
        **{f"sparse-{version[::2]}": sparse(version) for version in ("0.0", "0.1", "1.0")},
    }


def layered_shapes():
    base = tar(entry("tmp/", mode=0o1777), entry("tmp/old"), entry("home/", mode=0o711, mtime=8),
               entry("home/app/", mode=0o750, uid=1000, gid=1000, pax_headers=xattrs(user_owner="app")),
               entry("srv/", mode=0o2775, gid=50), symlink("scratch", "tmp"), entry("file", b"1", uid=3))
    other = tar(entry("tmp/", mode=0o700, uid=9))
    shared, tree = files("tmp/x"), files("d/ d/a d/e/ d/e/b f")
    return {
        # One layer on three different bases, and without a base.
        "inherit-mode": [base, shared],
        "inherit-from-another-base": [other, shared],
        "inherit-from-nearest-layer": [base, other, files("unrelated"), shared],
        "inherit-nothing": [shared],
        "inherit-owner-and-xattrs": [base, files("home/app/app.jar")],
        "inherit-twice": [base, files("home/app/a"), files("home/app/lib/b")],
        "inherit-then-explicit": [base, shared, other],
        "inherit-then-explicit-parent": [base, files("home/app/a"), tar(entry("home/", uid=4, mtime=6))],
        "inherit-then-deleted": [base, files("tmp/x home/app/a"), files(".wh.tmp home/.wh.app")],
        "inherit-then-replaced": [base, shared, tar(symlink("tmp", "home"))],
        "inherit-then-opaque-parent": [base, files("home/app/a"), files("home/ home/.wh..wh..opq")],
        "inherit-after-deletion": [base, files(".wh.tmp"), shared],
        "inherit-for-whiteout": [base, files("tmp/.wh.old")],
        "inherit-for-opaque": [base, files("tmp/.wh..wh..opq tmp/new")],
        "inherit-group": [base, files("srv/new/deeper/f")],
        "inherit-through-link": [base, files("scratch/x")],
        "inherit-over-file": [base, files("file/x")],
        "inherit-name-not-utf-8": [tar(entry("\udce9/", uid=1), entry("\udce8/", uid=2)), tar(entry("\udce9/a"), entry("\udce8/b"))],
        "explicit-directory-overrides": [base, tar(entry("home/"), entry("home/app/", mtime=3))],
        "whiteout-file": [tree, files(".wh.f d/ d/.wh.a")],
        "whiteout-directory": [tree, files(".wh.d")],
        "whiteout-then-recreated": [tree, files(".wh.d"), files("d/ d/new")],
        "whiteout-name-not-utf-8": [tar(entry("\udce9"), entry("\udce8")), tar(entry(".wh.\udce9"))],
        "whiteout-of-hard-link": [tar(entry("a", b"1"), hard_link("b", "a")), files(".wh.a")],
        "opaque-first": [tree, files("d/ d/.wh..wh..opq d/new")],
        "opaque-last": [tree, files("d/ d/e/ d/e/new d/.wh..wh..opq")],
        "opaque-root": [tree, files(".wh..wh..opq new")],
        "opaque-xattr-is-ignored": [tree, tar(entry("d/", pax_headers={"SCHILY.xattr.trusted.overlay.opaque": "y"}))],
        "type-changes": [tree, files("d f/ f/x")],
        "repeated-layer": [tree, files(".wh.f"), tree],
        "empty-layer": [tree, tar(), files("g")],
        "forty-layers": [base, *(files(f"tmp/{number} top") for number in range(39))],
    }


def zstd(layer):
    return lab.run("zstd", "-c", input=layer, text=False).stdout


class Unpacking(lab.Case):
    def push(self, name, layers, compress=gzipped, architecture=ARCHITECTURE):
        blobs = [(compress(layer), digest(layer)) for layer in layers]
        return containerd_peer.push(lab.REGISTRY, f"shapes/{name}", blobs, architecture)

    def start(self, name):
        """Starts a pod from an image that need not contain a program."""
        self.create(lab.pod(
            name, None, f"shapes/{name}:1", hostNetwork=True, automountServiceAccountToken=False,
            main={"command": ["/tools/busybox", "sh", "-c", "/tools/busybox sleep 3600; :", f"shape={name}"],
                  "volumeMounts": [{"name": "tools", "mountPath": "/tools/busybox", "readOnly": True}]},
            volumes=[{"name": "tools", "hostPath": {"path": shutil.which("busybox")}}]))

    def tree_of_pod(self, name):
        self.wait(name, lambda pod: lab.ready(pod) or lab.waiting("ErrImagePull", "ImagePullBackOff")(pod))
        self.assertTrue(lab.ready(self.get(name)), self.describe(name))
        pid = lab.until(lambda: next((pid for pid, command in isolation.processes().items()
                                      if command.endswith(f" shape={name}")), None), f"the process of {name}")
        root = Path(f"/proc/{pid}/root")
        tree = containerd_peer.read_tree(root, self.since, MOUNT_POINTS)
        self.delete(name, gracePeriodSeconds=0)
        return tree | self.root_of(root)

    def tree_of_containerd(self, image):
        self.containerd.pull(image)
        with self.containerd.mount(image) as root:
            return containerd_peer.read_tree(root, self.since) | self.root_of(root)

    def root_of(self, root):
        status = root.stat()
        return {b"/": {"mode": status.st_mode, "owner": (status.st_uid, status.st_gid)}}

    def setUp(self):
        self.since = time.time()
        self.containerd = self.enterContext(containerd_peer.Containerd(Path(tempfile.mkdtemp(dir=lab.SCRATCH))))

    def compare(self, images):
        for name in images:
            self.start(name)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            expected = {name: pool.submit(self.tree_of_containerd, image) for name, image in images.items()}
            for name in images:
                with self.subTest(name):
                    self.assertEqual(containerd_peer.differences(self.tree_of_pod(name), expected[name].result()), [])
        print(f"compared {len(images)} images")

    @lab.slow(15)
    def test_tar_entries(self):
        self.compare({name: self.push(name, [layer]) for name, layer in single_layer_shapes().items()})

    @lab.slow(35)
    def test_layers(self):
        self.compare({name: self.push(name, layers) for name, layers in layered_shapes().items()})

    def test_compression(self):
        formats = {"uncompressed": bytes, "zstd": zstd, "zstd-frames": lambda layer: zstd(layer[:700]) + zstd(layer[700:]),
                   "gzip-members": lambda layer: gzipped(layer[:700]) + gzipped(layer[700:])}
        self.compare({name: self.push(name, [files(f"{name} d/ d/f")], compress) for name, compress in formats.items()})

    def test_a_manifest_with_the_wrong_architecture_runs(self):
        for architecture in "386", "s390x":
            self.push(name := f"for-{architecture}", [files(name)], architecture=architecture)
            self.start(name)
            self.assertIn(f"/{name}".encode(), self.tree_of_pod(name))
