"""Prepares the build for arm64 on an x86-64 machine.

The installed Swift compiler generates the code. Debian provides the libraries: the C library and OpenSSL come
from Debian 13, and Swift's own from Debian unstable, because Debian 13's Swift is too old.
"""

import json
import shutil
import subprocess
from pathlib import Path

TRIPLE = "aarch64-unknown-linux-gnu"
LIBRARIES = ("libc6", "libc6-dev", "linux-libc-dev", "libssl-dev", "libssl3t64", "libstdc++-14-dev", "libstdc++6",
             "libgcc-14-dev", "libgcc-s1", "libzstd-dev", "zlib1g-dev", "gcc-14-base", "libzstd1", "zlib1g")
# The packages whose copyright files cover the statically linked binary.
STATIC_LIBRARIES = ("libc6", "libssl3t64", "gcc-14-base", "libzstd1", "zlib1g")
# The packages that the dynamically linked binary needs.
DEPENDS = "libc6 (>= 2.41), libgcc-s1, libssl3t64 (>= 3.5), libstdc++6 (>= 14)"


def apt(directory: Path, suite: str, architecture: str) -> list[str]:
    """Returns the options with which apt uses only one suite of Debian, and none of this machine's packages."""
    mirror = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"], text=True).split()[0]
    (directory / "lists/partial").mkdir(parents=True, exist_ok=True)
    (directory / "sources.list").write_text(
        f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirror} {suite} main\n")
    settings = {"Dir::Etc::SourceList": directory / "sources.list", "Dir::Etc::SourceParts": "-",
                "Dir::State::Lists": directory / "lists", "Dir::State::status": "/dev/null", "Dir::Cache": directory,
                "APT::Architecture": architecture, "APT::Architectures": architecture, "APT::Sandbox::User": "root",
                "Acquire::Languages": "none"}
    options = [f"-o{name}={value}" for name, value in settings.items()]
    subprocess.run(["apt-get", "-qq", *options, "update", "--error-on=any"], check=True)
    return options


def download(directory: Path, suite: str, *packages: str) -> list[Path]:
    subprocess.run(["apt-get", "-qq", *apt(directory, suite, "arm64"), "download", *packages], cwd=directory, check=True)
    return sorted(directory.glob("*.deb"))


def fill(root: Path) -> None:
    downloads = root / "downloads"
    for package in download(downloads / "libraries", "trixie", *LIBRARIES):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
    (root / "lib").symlink_to("usr/lib")
    (package,) = download(downloads / "swift", "unstable", "swiftlang")
    with subprocess.Popen(["dpkg-deb", "--fsys-tarfile", package], stdout=subprocess.PIPE) as files:
        subprocess.run(["tar", "-x", "-C", downloads, "--wildcards", "*/lib/swift_static/*"],
                       stdin=files.stdout, check=True)
    resources = next(downloads.glob("usr/**/swift_static")).rename(root / "usr/lib/swift_static")
    shutil.rmtree(downloads)
    # Only the compiler that wrote a binary module can read it. Another one compiles the module's interface.
    for module in resources.glob("linux/*.swiftmodule/*.swiftmodule"):
        module.unlink()


def sysroot(directory: Path) -> Path:
    """Returns the directory with the libraries for arm64. The first call downloads about 550 MB."""
    root = directory / "sysroot"
    if not (root / "complete").exists():
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir(parents=True)
        fill(root)
        (root / "complete").touch()
    return root


def toolchain() -> Path:
    """Returns the directory of Swift's programs."""
    return Path(json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["paths"]["runtimeResourcePath"],
                "../../bin").resolve()


def swift_flags(directory: Path) -> list[str]:
    """Returns the flags for `swift build`."""
    root = sysroot(directory)
    resources = root / "usr/lib/swift_static"
    (resources / "clang").unlink(missing_ok=True)
    (resources / "clang").symlink_to(toolchain().parent / "lib/swift/clang")
    destination = directory / "destination.json"
    destination.write_text(json.dumps({
        "version": 1, "sdk": str(root), "toolchain-bin-dir": str(toolchain()), "target": TRIPLE, "extra-cc-flags": [],
        "extra-cpp-flags": [],
        "extra-swiftc-flags": ["-sdk", str(root), "-resource-dir", str(resources), "-use-ld=lld", "-DSWIFT_6_2_LIBRARY"]}))
    return ["--destination", str(destination), "--scratch-path", str(directory / "build")]
