"""Emulated Debian 13 machines with a disk, for x86-64 and arm64. They have no network device."""

import lzma
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import bootstrap
import cross
import lab
import second_kernel
import supplies

# The arm64 kernel has the page size of the Raspberry Pi 5.
KERNELS = {"amd64": "linux-image-cloud-amd64", "arm64": "linux-image-arm64-16k"}
MACHINES = {"amd64": ["qemu-system-x86_64", "-cpu", second_kernel.CPU],
            "arm64": ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a76"]}
INIT = """#!/busybox sh
for module in /modules/*; do /busybox insmod $module; done
/busybox mount -t devtmpfs dev /dev
until /busybox mount -t ext4 /dev/vda /root; do /busybox sleep 0.1; done
exec /busybox switch_root /root /sbin/init
"""


def extract(directory: Path, architecture: str, *arguments: str) -> None:
    """Unpacks packages without running their scripts. `arguments` are those of apt-get."""
    with tempfile.TemporaryDirectory(dir=directory.parent) as scratch:
        options = cross.apt(Path(scratch), "trixie", architecture)
        images = subprocess.check_output(["apt-cache", *options, "depends", KERNELS[architecture]], text=True)
        kernel = re.findall(r"Depends: (linux-image-\d\S+)", images)
        Path(scratch, "archives/partial").mkdir(parents=True, exist_ok=True)
        for command in (["download", *kernel, "busybox-static"], *([list(arguments)] if arguments else [])):
            subprocess.run(["apt-get", "-qq", *options, *command], cwd=scratch, check=True)
        for package in Path(scratch).rglob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", package, directory], check=True)
    for drivers in directory.glob("usr/lib/modules/*/kernel/drivers/*"):
        if drivers.name not in ("virtio", "block", "net"):
            shutil.rmtree(drivers)
    lab.run(lab.need("depmod", "kmod"), "-b", str(directory / "usr"), next(directory.glob("usr/lib/modules/*")).name)


def amd64_root() -> str:
    """Returns an installed system with systemd and firewalld as Debian configures it."""
    def fill(directory: str) -> None:
        root = Path(directory, "root")
        shutil.copytree(bootstrap.root("busybox", "curl", "docker-registry", "firewalld", "iproute2", "kmod", "udev",
                                       suite="trixie"), root, symlinks=True, ignore=shutil.ignore_patterns("dev"))
        (root / "dev").mkdir()
        extract(Path(directory, "kernel"), "amd64")
        shutil.copytree(f"{directory}/kernel/usr/lib/modules", root / "usr/lib/modules", symlinks=True, dirs_exist_ok=True)
    return supplies.cached("debian13-amd64", fill)


def arm64_root() -> str:
    """Returns the unpacked packages that Keelson needs. Installing them would take an emulator a long time."""
    def fill(directory: str) -> None:
        root = Path(directory, "root")
        extract(root, "arm64", "install", "--download-only", "--no-install-recommends", "-y", "base-files", "dash", "coreutils",
                "bash", "libc-bin", "util-linux", "mount", "kmod",
                "libssl3t64", "libstdc++6", *(bootstrap.PACKAGE / "depends").read_text().split())
        Path(directory, "kernel").symlink_to("root")
    return supplies.cached("debian13-arm64", fill)


def initrd(kernel: Path, directory: Path) -> bytes:
    """Returns an archive that mounts the disk."""
    version = next(kernel.glob("usr/lib/modules/*")).name
    listing = lab.run("modprobe", "-d", str(kernel / "usr"), "-S", version, "--show-depends", "-a",
                      "crc32c", "virtio_pci", "virtio_blk", "ext4").stdout
    for name in "modules", "dev", "root":
        (directory / name).mkdir(parents=True)
    for index, path in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", listing, re.MULTILINE))):
        (directory / f"modules/{index:02}.ko").write_bytes(lzma.decompress(Path(path).read_bytes()))
    shutil.copy(kernel / "usr/bin/busybox", directory)
    (directory / "init").write_text(INIT)
    (directory / "init").chmod(0o755)
    return subprocess.run("find . | busybox cpio -o -H newc", shell=True, cwd=directory, check=True, capture_output=True).stdout


def boot(architecture: str, root: Path, kernel: Path, seconds: int = 3600) -> str:
    """Runs a machine with a copy of `root` until it powers off, and returns the output of its console."""
    program, *machine = MACHINES[architecture]
    console = "ttyS0" if architecture == "amd64" else "ttyAMA0"
    flags = f"{second_kernel.KERNEL_FLAGS} {second_kernel.OWN_TIME_KERNEL_FLAGS} console={console} panic=0 systemd.show_status=0"
    with tempfile.TemporaryDirectory(dir="/var/tmp") as scratch:
        lab.run("mkfs.ext4", "-q", "-d", str(root), f"{scratch}/disk", "8G", timeout=None)
        Path(scratch, "initrd").write_bytes(initrd(kernel, Path(scratch, "files")))
        # The guest's clock counts instructions, so that its timeouts do not depend on the emulator's speed.
        with subprocess.Popen(
                ["timeout", str(seconds), lab.need(program, "qemu-system-arm" if architecture == "arm64" else "qemu-system-x86"), *machine,
                 "-no-user-config", "-nodefaults", "-display", "none", "-m", "3072", "-accel", "tcg", "-icount", "shift=0,sleep=off",
                 "-kernel", next(kernel.glob("boot/vmlinuz-*")), "-initrd", f"{scratch}/initrd", "-append", flags,
                 "-drive", f"file={scratch}/disk,format=raw,if=virtio,cache=unsafe", "-serial", "stdio"],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace") as qemu:
            lines = []
            for line in qemu.stdout or []:
                print(line, end="", flush=True)
                lines.append(line)
            return "".join(lines)
