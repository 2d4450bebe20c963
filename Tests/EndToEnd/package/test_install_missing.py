"""Tests of Fixtures/package/install-missing, with apt and dpkg on a temporary root and repository."""

import hashlib
import os
import tempfile
import unittest
from pathlib import Path

import lab

SCRIPT = Path(__file__).resolve().parents[3] / "Fixtures/package/install-missing"


class InstallMissing(unittest.TestCase):
    def setUp(self):
        self.root = root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "etc/apt", "var/lib/dpkg", "var/lib/apt/lists", "var/cache/apt/archives", "var/log/apt":
            (root / name).mkdir(parents=True)
        (root / "var/lib/dpkg/status").touch()
        (root / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{root} ./\n")
        (root / "apt.conf").write_text(
            f'Dir "{root}"; APT::Sandbox::User "root"; DPkg::Options {{ "--root={root}"; "--log=/dev/null"; }};')
        self.publish("runc")
        self.publish("service")
        self.publish("nftables", Recommends="service")

    def publish(self, name, version="1", is_installed=False, **fields):
        fields = {"Package": name, "Version": version, "Architecture": "all", "Maintainer": "-", "Description": "-", **fields}
        control = "".join(f"{key}: {value}\n" for key, value in fields.items())
        tree, package = self.root / f"{name}_{version}", self.root / f"{name}_{version}.deb"
        (tree / "DEBIAN").mkdir(parents=True)
        (tree / "DEBIAN").chmod(0o755)
        (tree / "DEBIAN/control").write_text(control)
        lab.run("dpkg-deb", "--build", str(tree), str(package))
        with (self.root / "Packages").open("a") as index:
            index.write(f"{control}Filename: ./{package.name}\nSize: {package.stat().st_size}\n"
                        f"SHA256: {hashlib.sha256(package.read_bytes()).hexdigest()}\n\n")
        if is_installed:
            lab.run("dpkg", f"--root={self.root}", "--log=/dev/null", "--install", str(package))

    def install(self, **options):
        return lab.run(str(SCRIPT), "-", input="# A comment\nrunc\n\nnftables\n",
                       env=os.environ | {"APT_CONFIG": f"{self.root}/apt.conf"}, **options)

    def installed(self):
        return lab.run("dpkg-query", f"--root={self.root}", "--show", "--showformat=${Package}=${Version} ").stdout.split()

    def test_dockers_runc_is_kept_and_a_second_run_does_nothing(self):
        self.publish("containerd.io", is_installed=True, Provides="runc", Conflicts="runc", Replaces="runc")
        self.install()
        self.assertEqual(self.installed(), ["containerd.io=1", "nftables=1"])
        self.assertEqual(self.install().stdout, "")

    def test_a_conflict_is_an_error_and_changes_nothing(self):
        self.publish("other", is_installed=True, Conflicts="runc")
        done = self.install(check=False)
        self.assertEqual((done.returncode, self.installed()), (1, ["other=1"]))
        self.assertIn("removed no package", done.stderr)

    def test_an_installed_package_is_not_upgraded(self):
        self.publish("runc", version="0.9", is_installed=True)
        self.install()
        self.assertEqual(self.installed(), ["nftables=1", "runc=0.9"])
