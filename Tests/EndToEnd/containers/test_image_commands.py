"""`keelson image` against registries, skopeo and the kernel's overlayfs. No pod is needed."""

import contextlib
import json
import os
import pty
import random
import shutil
import stat
import struct
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

import lab
from fickle_registry import (
    ARCHITECTURE, Registry, digest, entry, gzipped, hard_link, symlink, tar)

EXIT_42 = {"amd64": "mov $60, %eax; mov $42, %edi; syscall", "arm64": "mov x8, 93; mov x0, 42; svc 0"}


def noise(size=70_000):
    """Returns a layer that no other equals and that gzip does not shrink."""
    return tar(entry("noise", os.urandom(size)))


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        self.images = self.folder / "images"
        self.registry = self.enterContext(Registry())
        self.configure()

    def configure(self, *first_mirrors, only=True):
        (self.folder / "registries.yaml").write_text(json.dumps({
            "mirrors": {"docker.io": {"endpoint": [f"http://{lab.REGISTRY}"]},
                        "*": {"endpoint": [*first_mirrors, self.registry.url]}},
            "disable-default-registry-endpoint": only}))

    def command(self, *arguments):
        return [lab.KEELSON, "image", *map(str, arguments), f"--dir={self.folder}"]

    def image(self, *arguments, **options):
        return lab.run(*self.command(*arguments), **options).stdout

    def start(self, *arguments, **options):
        return subprocess.Popen(self.command(*arguments), stdout=subprocess.DEVNULL, **options)

    def refusal(self, *arguments, **options):
        done = lab.run(*self.command(*arguments), check=False, **options)
        self.assertEqual(done.returncode, 1, done)
        return done.stderr

    def pull(self, *tars, name="app", **options):
        self.registry.image(name, *tars, **options)
        return self.image("pull", f"fickle.test/{name}")

    def ids(self):
        return dict(line.split()[:2] for line in self.image("list").splitlines()[1:])

    def layer(self, contents):
        return self.images / "layers" / digest(contents).removeprefix("sha256:")

    def contents(self):
        return sorted(self.images.glob("*/*"))

    def mount(self, kind, options, place):
        place.mkdir()
        lab.run("mount", "-t", kind, "-o", options, kind, str(place))
        self.addCleanup(lab.run, "umount", str(place))
        return place


class Layers(Case):
    def test_files_are_as_gnu_tar_unpacks_them(self):
        long = "d/" + "ü" * 90
        capability = struct.pack("<5I", 0x02000001, 1 << 10, 0, 0, 0).decode()
        entries = [
            entry("d/", mode=0o1770, uid=7, gid=8, mtime=1000),
            entry("d/su", b"x" * 513, mode=0o6755, uid=3_000_000, gid=5, mtime=2000.25),
            entry("d/ping", b"p", uid=1, pax_headers={
                "SCHILY.xattr.security.capability": capability, "SCHILY.xattr.user.a": "b=\n"}),
            entry(long, b"long"), hard_link("d/twin", long), symlink("link", long, uid=9, mtime=3),
            entry("null", type=tarfile.CHRTYPE, devmajor=1, devminor=3, mode=0o666),
            entry("disk", type=tarfile.BLKTYPE, devmajor=240, devminor=300),
            entry("fifo", type=tarfile.FIFOTYPE), entry("again", b"first"), entry("again", b"2")]
        prefixed = [entry("p" * 90 + "/"), entry("p" * 90 + "/" + "q" * 90)]
        layers = [tar(*entries), tar(*entries, format=tarfile.GNU_FORMAT),
                  tar(*prefixed, format=tarfile.USTAR_FORMAT)]
        self.pull(*layers)

        def facts(path):
            status = path.lstat()
            return ([getattr(status, f"st_{n}") for n in "mode uid gid nlink rdev mtime_ns".split()],
                    path.readlink() if path.is_symlink() else path.is_file() and path.read_bytes(),
                    {name: os.getxattr(path, name) for name in os.listxattr(path)})

        for layer in layers:
            theirs = tempfile.mkdtemp(dir=self.folder)
            lab.run("tar", "-xC", theirs, "--xattrs", "--xattrs-include=*", "--numeric-owner",
                    input=layer, text=False)
            self.assertEqual(*({path.relative_to(root): facts(path) for path in root.rglob("*")}
                               for root in (self.layer(layer), Path(theirs))))

    def test_whiteouts_hide_only_what_lower_layers_have(self):
        lower = tar(*map(entry, "gone tree/old opaque/old before/old after/old kept/old "
                                      "anew/old".split()))
        upper = tar(
            *map(entry, """.wh.gone .wh.tree opaque/new opaque/.wh..wh..opq .wh.before before/
                           before/new after/new .wh.after own .wh.own own/.wh.old
                           .wh.anew anew/deep/new""".split()),
            entry("kept/", pax_headers={"SCHILY.xattr.trusted.overlay.opaque": "y"}),
            symlink("moved", "kept", pax_headers={"SCHILY.xattr.user.misplaced": "y"}),
            entry("moved/.wh.old"), entry("moved/.wh..wh..opq"))
        self.pull(lower, upper)
        root = self.mount(
            "overlay", f"lowerdir={self.layer(upper)}:{self.layer(lower)}", self.folder / "root")
        self.assertEqual(
            sorted(str(path.relative_to(root)) for path in root.rglob("*") if not path.is_dir()),
            ["after/new", "anew/deep/new", "before/new", "kept/old", "opaque/new", "own"])

    def test_no_entry_reaches_beyond_its_layer(self):
        outside = self.folder / "outside"
        outside.mkdir()
        (file := outside / "file").write_text("untouched")
        up = "../" * 20 + str(outside)
        before = [path.stat().st_ctime_ns for path in (outside, file)]
        for code, *entries in [
            (0, entry(f"{up}/file"), entry(f"{outside}/new")),
            (0, entry(f"{outside}/"), symlink("s", up), entry("s/file"), entry("s/.wh..wh..opq")),
            (0, symlink("s", str(file), uid=5), entry("s", b"changed")),
            (0, symlink("s", str(file)), hard_link("h", "s", mode=0o777)),
            (0, symlink("s", str(outside)), entry("s/", mode=0), entry("s/new")),
            (0, entry("d/"), symlink("d", str(outside))),
            (0, symlink("s", str(outside)), entry("s/\u0301new")),
            (0, symlink("s", str(outside)), entry("s/.wh.new")),
            (1, symlink("s", str(outside)), hard_link("h", "s/file")),
            (1, hard_link("h", f"{up}/file")),
            (1, symlink(".", str(outside)), entry("new")),
            (1, entry(".wh...")),
        ]:
            with self.subTest([info.name for info, _ in entries]):
                self.registry.image("app", tar(*entries))
                done = lab.run(*self.command("pull", "fickle.test/app"), check=False)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertEqual([path.stat().st_ctime_ns for path in (outside, file)], before)
        self.assertEqual(stat.S_IMODE(self.images.stat().st_mode), 0o700)

    def test_a_layer_of_an_earlier_release_is_kept_and_inherits_too(self):
        lower, upper = tar(entry("tmp/", mode=0o1777)), tar(entry("tmp/x", b"contents"))
        self.pull(upper, name="old")
        for name in "directories", "metadata":
            shutil.rmtree(self.images / name)
        inode = (self.layer(upper) / "tmp/x").stat().st_ino
        self.pull(lower, upper)
        self.assertEqual((self.layer(upper) / "tmp/x").stat().st_ino, inode)
        self.assertEqual([stat.S_IMODE(path.stat().st_mode) for path in self.images.glob("metadata/*/tmp")], [0o1777])
        self.image("rm", "fickle.test/app", "fickle.test/old")
        self.assertEqual(self.contents(), [])

    def test_a_built_image_has_the_loader_of_a_program_without_libraries(self):
        source = f'void _start(void) {{ __asm__("{EXIT_42[ARCHITECTURE]}"); }}'
        program = self.folder / "bare"
        lab.run(lab.need("gcc", "gcc"), "-xc", "-nostdlib", "-pie", "-o", str(program), "-", input=source)
        self.assertIn("statically linked", lab.run("ldd", str(program)).stdout)
        self.image("build", "bare:1", "--from-host", program)
        [layer] = self.images.glob("layers/*")
        self.assertEqual(lab.run("chroot", str(layer), "/usr/bin/bare", check=False).returncode, 42)

    def test_memory_does_not_grow_with_a_layer(self):
        def peak_kibibytes(size):
            self.registry.image("app", tar(entry("zeros", bytes(size))), pack=bytes)
            command = self.command("pull", "fickle.test/app")
            return int(lab.run(lab.need("time", "time"), "-f", "%M", *command).stderr)
        self.mount("tmpfs", "size=200m", self.images)
        self.assertLess(peak_kibibytes(64 << 20) - peak_kibibytes(1), 16 << 10)


class Pulls(Case):
    def test_an_index_leads_to_this_platform(self):
        ours, foreign = noise(), self.registry.image("app", noise(), architecture="s390x")
        index = self.registry.index(
            "app", s390x=foreign, **{ARCHITECTURE: self.registry.image("app", ours)})
        self.assertIn(index["digest"], self.image("pull", "fickle.test/app"))
        self.assertEqual(list(self.images.glob("layers/*")), [self.layer(ours)])
        self.assertEqual(self.registry.requests[0].query, {"ns": ["fickle.test"]})
        self.assertIn("digest mismatch", self.refusal("pull", "fickle.test/app@" + digest(b"")))

    def test_a_cut_download_resumes_and_its_token_follows_no_redirect(self):
        self.pull(layer := noise(), moods="token redirect cut")
        self.assertEqual(
            [(each.headers["Authorization"], each.headers["Range"])
             for each in self.registry.requests_for(layer)],
            [(token, part) for part in (None, "bytes=20000-", "bytes=40000-", "bytes=60000-")
             for token in ("Bearer for-app", None)])

    def test_a_killed_pull_resumes_and_a_living_one_keeps_its_files(self):
        for mood in "willing", "rangeless":
            self.pull(noise(), name="other")
            self.registry.image("app", layer := noise(), moods="stall")
            part = self.images / "partial" / digest(gzipped(layer)).removeprefix("sha256:")
            with self.start("pull", "fickle.test/app") as pull:
                lab.until(lambda: part.exists() and part.stat().st_size == Registry.PIECE, "a piece")
                self.image("rm", "fickle.test/other")
                pull.kill()
            self.assertEqual(self.ids(), {})
            self.pull(layer, moods=mood)
            self.assertEqual(self.registry.requests_for(layer)[-1].headers["Range"], "bytes=20000-")
            self.image("rm", "fickle.test/app")
            self.assertEqual(self.contents(), [])

    def test_a_spoilt_download_is_begun_again(self):
        self.pull(noise())
        name = digest(gzipped(layer := noise())).removeprefix("sha256:")
        (self.images / "partial" / name).write_bytes(bytes(9))
        self.pull(layer)
        self.assertEqual([each.headers["Range"] for each in self.registry.requests_for(layer)],
                         ["bytes=9-", None])

    def test_pulls_that_are_killed_at_any_moment_leave_no_half_layer(self):
        layers = [tar(*(entry(f"{n}/{m}", b"x") for m in range(100))) for n in range(4)]
        for seed in range(40 if lab.WHOLE else 2):
            self.registry.image("app", *layers)
            with self.start("pull", "fickle.test/app") as pull:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    pull.wait(random.Random(seed).random() / 4)
                pull.kill()
            self.pull(*layers)
            self.assertEqual(len(list(self.images.glob("layers/*/*/*"))), 400, f"seed {seed}")
            self.image("rm", "fickle.test/app")
            self.assertEqual(self.contents(), [], f"seed {seed}")

    def test_processes_share_layers_and_fetch_three_at_once(self):
        shared = [noise(), noise(), noise()]
        for name in "abcd":
            self.registry.image(name, *shared, moods="together", author=name)
        pulls = [self.start("pull", f"fickle.test/{name}") for name in "abcd"]
        self.assertEqual([pull.wait() for pull in pulls], [0] * 4)
        self.assertEqual([len(self.registry.requests_for(layer)) for layer in shared], [1] * 3)
        self.image("rm", "fickle.test/a", "fickle.test/b", self.ids()["fickle.test/c:latest"])
        self.assertEqual(set(self.images.glob("layers/*")), set(map(self.layer, shared)))

    def test_a_layer_must_unpack_to_its_diff_id(self):
        self.pull(known := noise(), name="known")
        for reason, pack in [("diff_id", lambda _: noise()), ("is truncated", lambda tar: tar[:999]),
                             ("gzip exited with code 1", lambda tar: gzipped(tar)[:999])]:
            self.registry.image("app", known, pack=pack)
            self.assertIn(reason, self.refusal("pull", "fickle.test/app"))
        self.assertEqual(list(self.ids()), ["fickle.test/known:latest"])

    def test_mirrors_are_named_and_the_registry_itself_can_be_forbidden(self):
        name = f"{lab.REGISTRY}/busybox"
        lab.run("skopeo", "copy", "--insecure-policy", "--dest-tls-verify=false",
                f"oci:{lab.IMAGES}/oci:busybox", f"docker://{name}")
        self.configure("http://127.0.0.1:1")
        self.assertRegex(self.refusal("pull", name), (
            f"cannot pull {name}:latest: mirror http://127.0.0.1:1: .*Connection refused; "
            f"then mirror {self.registry.url}: manifest for tag latest: not found [^;]*$"))
        self.configure("http://127.0.0.1:1", only=False)
        self.image("pull", name)

    def test_a_full_disk_is_left_free_and_still_lets_images_be_removed(self):
        self.mount("tmpfs", "size=1m", self.images)
        self.pull(noise(), name="small")
        before = self.contents()
        for layer in noise(2 << 20), tar(entry("zeros", bytes(2 << 20))):
            self.registry.image("app", layer)
            self.assertIn("no space left", self.refusal("pull", "fickle.test/app"))
            self.assertEqual(self.contents(), before)
        self.assertRaises(OSError, (self.images / "ballast").write_bytes, bytes(1 << 20))
        self.image("rm", "fickle.test/small")
        self.assertEqual(self.contents(), [])

    def test_only_a_terminal_gets_progress_bars(self):
        self.registry.image("app", noise(1 << 20), noise(1))
        screen, terminal = pty.openpty()
        self.start("pull", "fickle.test/app", stderr=terminal).wait()
        os.close(terminal)
        self.assertRegex(os.read(screen, 1 << 16), rb"\[=+\] 1.0 MiB of 1.0 MiB, 2/2 layers")
        os.close(screen)
        self.assertEqual(lab.run(*self.command("pull", "fickle.test/app")).stderr, "")


class Archives(Case):
    def skopeo(self, *arguments):
        return lab.run("skopeo", "--insecure-policy", *arguments).stdout

    def id_of(self, source):
        return json.loads(self.skopeo("inspect", "--raw", source))["config"]["digest"][7:19]

    def test_skopeos_archives_are_loaded(self):
        docker, oci = self.folder / "docker.tar", self.folder / "oci.tar"
        self.skopeo("copy", f"oci:{lab.IMAGES}/oci:busybox", f"docker-archive:{docker}:a/b:1")
        self.skopeo("copy", f"oci:{lab.IMAGES}/oci:busybox", f"oci-archive:{oci}:latest")
        self.image("load", input=gzipped(docker.read_bytes()), text=False)
        self.assertIn("--name", self.refusal("load", oci))
        self.image("load", "-i", oci, "--name", "c/d:2")
        self.assertEqual(self.ids(), {"docker.io/a/b:1": self.id_of(f"docker-archive:{docker}"),
                                      "docker.io/c/d:2": self.id_of(f"oci-archive:{oci}")})
        self.assertIn("invalid checksum", self.refusal("load", input="no archive" * 99))

    def test_saved_archives_are_read_by_skopeo_and_loaded_again(self):
        self.image("pull", "busybox", "redis")
        ids, archive = self.ids(), self.folder / "saved.tar"
        self.image("save", "busybox", "redis", "-o", archive)
        self.assertIn("not found: run 'keelson image list'", self.refusal("save", "typo", "-o", archive))
        for form in "oci-archive", "docker-archive":
            name = "docker.io/library/redis:latest"
            self.skopeo("copy", f"{form}:{archive}:{name}", f"dir:{self.folder}/copy")
            self.assertEqual(self.id_of(f"dir:{self.folder}/copy"), ids[name])
        self.image("rm", *ids)
        self.image("load", archive)
        self.assertEqual(self.ids(), ids)
