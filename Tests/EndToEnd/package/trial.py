"""Tries what `build` has made, on a Debian 12 that has neither Swift nor anything else of ours.

    python3 trial.py [Class[.test] ...]

It needs root, and takes some minutes. The first run fetches that Debian by debootstrap, from the mirror
that apt uses. The trials themselves have no way out.
"""

import contextlib
import os
import re
import runpy
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "containers"), str(HERE.parent / "network")]
import bootstrap
import debian13
import isolation
import lab
import postgresql
import second_kernel
import supplies

BUILD = runpy.run_path(str(bootstrap.PACKAGE / "build"))
MANUAL = HERE.parents[2] / "Sources/Programs/Manual/Pages"
# dpkg keeps its own books there.
UNCOMPARED = ("var/lib/dpkg", "var/log", "var/cache", "var/lib/kubelet")
ROOT = None  # The folder of debootstrap, which is not to be changed.


def built(pattern, architecture="amd64"):
    found = list(BUILD["TARGET"].glob(pattern.replace("*", f"*{architecture}")))
    assert found, f"{BUILD['TARGET']}/{pattern} is missing: run Fixtures/package/build {architecture}"
    return found[0]


def add_example(root):
    """Adds the README's example as /trial/example.sh, with kubectl and the images that it needs."""
    trial = root / "trial"
    shutil.copy(supplies.kubectl(max(supplies.KUBECTL_WHEELS)), root / "usr/local/bin/kubectl")
    shutil.copytree(f"{supplies.images()}/registry", trial / "registry")
    (trial / "registry.yaml").write_text(
        "{version: '0.1', storage: {filesystem: {rootdirectory: /trial/registry}}, http: {addr: '127.0.0.1:5000'}}")
    example = re.search(r"## Run an application.*?```sh\n(.*?)^keelson down",
                        (HERE.parents[2] / "README.md").read_text(), re.M | re.S)[1]
    example = re.sub(r"^```\n.*?^```sh\n", "", example, flags=re.M | re.S)
    (trial / "example.sh").write_text(re.sub(
        r"^(.*?) +# prints: (.*)$", lambda line: "await " + shlex.quote(f"{line[1]} | grep '{line[2]}'"),
        example, flags=re.M))


class WithoutSystemd(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")), "root")
        lab.run("cp", "-a", ROOT, str(self.root))
        (self.root / "trial").mkdir()
        shutil.copy(built("*.deb"), self.root / "trial/keelson.deb")
        shutil.copy(built("*.tar.gz"), self.root / "trial/keelson.tar.gz")

    def files(self):
        paths = {str(path.relative_to(self.root)) for path in self.root.rglob("*")}
        return {path for path in paths if not path.startswith(UNCOMPARED)}

    @contextlib.contextmanager
    def host(self):
        """Yields a function that runs a shell's line in the root, and returns its output."""
        # runc cannot work below a chroot, so the root is that of a mount namespace.
        enter = ("mount --rbind . . && cd $PWD && mount -t proc proc proc && mount -t tmpfs run run"
                 " && mount --rbind /sys sys && mount --rbind /dev dev && pivot_root . mnt"
                 " && umount --lazy /mnt && echo && exec cat")
        with lab.nothing_left(isolation.inventory), subprocess.Popen(
                ["unshare", "--mount", "--uts", "sh", "-c", enter], cwd=self.root,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            self.assertEqual(holder.stdout.readline(), b"\n")
            yield lambda line: lab.run(
                "nsenter", f"--target={holder.pid}", "--mount", "--uts", "sh", "-ec", line,
                env={"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "HOME": "/root"}).stdout

    def run_main_job(self, shell):
        said = shell("if command -v swift; then exit 1; fi; keelson up --demo")
        self.assertRegex(said, r"runtime +containers\n")
        self.assertIn("proxy and DNS ready", said)
        self.assertEqual(shell("keelson get pods").count("Running"), 10)

    def test_the_package_runs_the_main_job_and_leaves_its_data_until_it_is_purged(self):
        before = self.files()
        with self.host() as shell:
            shell("dpkg --install /trial/keelson.deb")
            self.run_main_job(shell)
            shell("keelson store put kept value; dpkg --remove keelson")
        left = self.files() - before
        self.assertEqual({path for path in left if not path.startswith("var/lib/keelson/")}, {"var/lib/keelson"})
        with self.host() as shell:
            shell("dpkg --install /trial/keelson.deb; keelson up")
            self.assertEqual(shell("keelson store get kept"), "kept\nvalue\n")
            shell("dpkg --purge keelson")
        self.assertEqual(self.files(), before)

    def test_a_purge_spares_what_is_mounted_and_what_is_not_ours(self):
        with self.host() as shell:
            shell("dpkg --install /trial/keelson.deb; cd /var/lib; mkdir -p keelson/nodes/disk; touch keelson/notes"
                  "; mount --bind /trial keelson/nodes/disk")
            self.assertIn("unmount them", shell("! dpkg --purge keelson 2>&1"))
            shell("umount /var/lib/keelson/nodes/disk; dpkg --purge keelson; test -e /trial/keelson.deb")
        self.assertEqual(os.listdir(self.root / "var/lib/keelson"), ["notes"])

    def test_the_archive_runs_the_main_job_and_needs_no_library(self):
        with self.host() as shell:
            shell("tar -C /usr/local -xf /trial/keelson.tar.gz")
            self.run_main_job(shell)
            # This root has only the program, and names a resolver that it lacks.
            shell("mkdir -p /bare/etc /bare/proc; cd /bare; mount -t proc proc proc; cp /usr/local/bin/keelson ."
                  "; echo 'hosts: resolve' > etc/nsswitch.conf; echo 127.0.0.1 member.test > etc/hosts")
            self.assertEqual(shell(
                "chroot /bare /keelson store serve 2> /dev/null & trap 'kill $!; wait' EXIT"
                "; chroot /bare /keelson store put --endpoints=http://member.test:2379 key value"), "OK\n")
            shell("keelson down --purge")

    def test_man_shows_every_page_of_the_manual_with_its_commands_as_they_are(self):
        lab.run("dpkg-deb", "--extract", str(built("*.deb")), str(self.root))
        self.assertIn("Unicode", (self.root / "usr/share/doc/keelson/copyright").read_text())
        for page in MANUAL.glob("*/*.md"):
            name = page.parent.name if page.stem == "README" else page.stem
            shown = lab.run(lab.need("man", "man-db"), "--warnings", f"--manpath={self.root}/usr/share/man",
                            f"keelson-{name}", env=os.environ | {"MANWIDTH": "200", "LC_ALL": "C.UTF-8"})
            self.assertEqual(shown.stderr, "", page.name)
            self.assertNotRegex(shown.stdout, "[\x01\x02]", page.name)
            for block in re.findall(r"^ *```\w*\n(.*?)^ *```", page.read_text(), re.M | re.S):
                for line in block.splitlines():
                    self.assertIn(line.strip(), shown.stdout, page.name)


class InGuest(unittest.TestCase):
    def original(self):
        return ROOT

    def setUp(self):
        scratch = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.root = scratch / "root"
        for directory in "root", "upper/trial", "work":
            (scratch / directory).mkdir(parents=True)
        lab.run("mount", "-t", "overlay", "root", str(self.root),
                "-o", f"lowerdir={self.original()},upperdir={scratch}/upper,workdir={scratch}/work")
        self.addCleanup(lab.run, "umount", str(self.root))
        shutil.copy(HERE / "steps.sh", self.root / "trial")
        # The guest would need half a minute to decompress the package. WithoutSystemd installs the original.
        lab.run("dpkg-deb", "--raw-extract", str(built("*.deb")), f"{scratch}/package")
        lab.run("dpkg-deb", "-Znone", "--build", f"{scratch}/package", f"{self.root}/trial/keelson.deb")


class UnderSystemd(InGuest):
    def test_the_units_are_started_killed_and_started_again(self):
        unit = re.search(r"```ini\n(.*?)```", (MANUAL / "operations/nodes.md").read_text(), re.S)[1]
        (self.root / "trial/keelson-node-shutdown.service").write_text(unit)
        shutil.copy(HERE / "under-systemd", self.root / "trial")
        self.assertEqual(second_kernel.run(["/trial/under-systemd"], booted_root=self.root, own_time=True), 0)


class BesideFirewalls(InGuest):
    """The guest has systemd, cgroup v2, AppArmor and IPVS."""

    def original(self):
        return FIREWALLS_ROOT

    def check(self, firewall):
        shutil.copy(HERE / "beside-firewall", self.root / "trial")
        add_example(self.root)
        self.assertEqual(second_kernel.run(
            ["/trial/beside-firewall", firewall], booted_root=self.root, own_time=True, apparmor=True), 0)

    def test_docker(self):
        self.check("docker")

    def test_ufw(self):
        self.check("ufw")

    def test_firewalld(self):
        self.check("firewalld")


class OnDebian13(InGuest):
    def original(self):
        return f"{debian13.amd64_root()}/root"

    def test_postgresql_needs_no_recovery_after_a_reboot_beside_firewalld(self):
        lab.SCRATCH = self.enterContext(tempfile.TemporaryDirectory())
        add_example(self.root)
        for name in "across-reboot", "postgres.yaml":
            shutil.copy(HERE / name, self.root / "trial")
        (self.root / "trial/postgres.tar").write_bytes(postgresql.image("pg_ctl"))
        (self.root / "etc/systemd/system/trial.service").write_text(
            "[Unit]\nSuccessAction=poweroff\nFailureAction=poweroff\n[Service]\nExecStart=/trial/across-reboot\n"
            "StandardOutput=file:/dev/ttyS0\nStandardError=inherit\n[Install]\nWantedBy=multi-user.target\n")
        lab.run("chroot", str(self.root), "systemctl", "enable", "trial")
        lab.run("chroot", str(self.root), "systemctl", "mask", "serial-getty@ttyS0", "docker-registry")
        self.assertIn("s: passed", debian13.boot("amd64", self.root, Path(debian13.amd64_root(), "kernel"))[-5000:])


class OnARM64(unittest.TestCase):
    def test_the_demo_runs_and_a_store_from_x86_opens(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")), "root")
        lab.run("cp", "-a", f"{debian13.arm64_root()}/root", str(root))
        for name in "trial", "usr/local":
            (root / name).mkdir(exist_ok=True)
        lab.run("sha256sum", "--check", "SHA256SUMS", cwd=BUILD["TARGET"])
        lab.run("sh", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -C "$1" -x ./usr', str(built("*.deb", "arm64")), str(root))
        lab.run("tar", "-C", str(root / "usr/local"), "-xf", str(built("*.tar.gz", "arm64")))
        shutil.copy(HERE / "on-arm64", root / "usr/sbin/init")
        store = [lab.KEELSON, "store", "--endpoints=http://127.0.0.1:2379"]
        with subprocess.Popen([lab.KEELSON, "store", "serve", f"--data-dir={root}/trial/store"], stderr=subprocess.DEVNULL) as member:
            try:
                lab.until(lambda: lab.run(*store, "put", "key", "written on x86-64", check=False).returncode == 0, "the store")
                for number in range(20):
                    lab.run(*store, "put", f"large-{number}", input=str(number) * 200_000)
                hashes = lab.run(*store, "endpoint", "hashkv", "--write-out=json").stdout
            finally:
                member.terminate()
        (root / "trial/hash").write_text(re.search(r'"hash":\d+', hashes)[0])
        self.assertIn("the trial has passed", debian13.boot("arm64", root, Path(debian13.arm64_root(), "kernel"))[-5000:])


if __name__ == "__main__":
    second_kernel.kernel()
    supplies.images()
    supplies.kubectl(max(supplies.KUBECTL_WHEELS))
    supplies.postgresql()
    debian13.amd64_root()
    debian13.arm64_root()
    ROOT = bootstrap.root()
    FIREWALLS_ROOT = bootstrap.firewall_root()
    sys.exit(isolation.run(lambda: int(not unittest.main(exit=False, verbosity=2).result.wasSuccessful())))
