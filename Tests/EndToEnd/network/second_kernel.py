#!/usr/bin/env python3
"""Runs a command under Debian's own kernel, which has IPVS whether or not this machine's does.

    second_kernel.py COMMAND...    its output and exit code become ours
    second_kernel.py               only fetches the kernel

With --own-time before the command, the guest's clock counts a nanosecond for each instruction. The
guest then seems to itself a fast machine, which the time limits within a whole cluster need.

With --apparmor after that, the guest has AppArmor enabled and apparmor_parser in its PATH.

QEMU emulates a machine without a network device. The guest sees this machine's files read-only,
under an overlay in its memory, so it finds the same programs and leaves nothing behind.
"""

import hashlib
import lzma
import os
import re
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "containers"))
import isolation
import supplies

INIT = HERE / "second-kernel-init"
SECONDS_MAX = 1800
BOOT_MODULES = ("virtio_pci", "9pnet_virtio", "9p", "overlay")
# Most of the kernel's package drives hardware, so only these parts are kept.
KEPT_MODULES = ("net", "lib", "crypto", "arch/x86/crypto", "fs/9p", "fs/netfs", "fs/fscache",
                "fs/overlayfs", "drivers/virtio", "drivers/net/veth.*", "drivers/net/vxlan",
                "drivers/net/wireguard", "fs/nfs", "fs/nfs_common", "fs/nfsd", "fs/lockd")
# A busy host spoils the calibration of the TSC, and the boot then hangs. The HPET counts real time.
KERNEL_FLAGS = ("console=ttyS0 quiet panic=-1 mitigations=off audit=0 nowatchdog "
                "random.trust_cpu=on cryptomgr.notests tsc=unstable clocksource=hpet "
                "no_timer_check rcupdate.rcu_cpu_stall_timeout=300 "
                # These save the emulator from clearing memory, and from translating code again.
                "init_on_alloc=0 transparent_hugepage=never norandmaps")
# Calibration loops are half of the boot if each nanosecond takes an instruction.
OWN_TIME_KERNEL_FLAGS = "noapictimer acpi=noirq lpj=1000000"
# With ERMS, programs copy memory with an instruction that QEMU emulates byte by byte.
CPU = "max,la57=off,erms=off"


def kernel():
    """Returns the folder that holds vmlinux, initrd and lib/modules."""
    version = hashlib.sha256(INIT.read_bytes() + repr(KEPT_MODULES).encode()).hexdigest()[:12]
    return supplies.cached(f"kernel-{version}", lambda folder: fetch(Path(folder)))


def fetch(folder):
    newest = re.search(r"Depends: (linux-image-\d\S+)",
                       isolation.output("apt-cache depends linux-image-amd64"))
    assert newest, "apt knows no linux-image-amd64: this needs Debian on x86-64, and apt-get update"
    with tempfile.TemporaryDirectory(dir=folder) as scratch:
        tree = Path(scratch)
        subprocess.run(["apt-get", "-qq", "download", newest[1], "busybox-static"],
                       cwd=tree, check=True)
        for package in list(tree.glob("*.deb")):
            subprocess.run(["dpkg-deb", "--extract", package, tree], check=True)
        (folder / "vmlinux").write_bytes(unpacked(next(tree.glob("boot/vmlinuz-*")).read_bytes()))
        busybox, source = next(tree.glob("**/bin/busybox")), next(tree.glob("**/lib/modules/*"))
        modules = folder / "lib/modules" / source.name
        for part in KEPT_MODULES:
            for path in list(source.glob(f"kernel/{part}")):
                os.renames(path, modules / path.relative_to(source))
        subprocess.run([busybox, "depmod", "-b", folder, modules.name], check=True)
        (folder / "initrd").write_bytes(initrd(tree / "initrd", busybox, modules))


def unpacked(image):
    """Returns the ELF file within a bzImage, which the guest would take seconds to unpack. The
    offsets are those of setup_sects and payload_offset in the x86 boot protocol."""
    start = (image[0x1F1] + 1) * 512 + struct.unpack_from("<I", image, 0x248)[0]
    return lzma.LZMADecompressor().decompress(image[start:])


def initrd(root, busybox, modules):
    """Returns an archive with all that the guest needs to reach this machine's files."""
    names = {"modules.dep"}
    for line in (modules / "modules.dep").read_text().splitlines():
        files = line.replace(":", "").split()
        if files and Path(files[0]).name.split(".")[0] in BOOT_MODULES:
            names.update(files)
    copies = {f"lib/modules/{modules.name}/{name}": modules / name for name in names}
    for name, source in {**copies, "init": INIT, "bin/busybox": busybox}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name)
    listing = "\n".join(str(path.relative_to(root)) for path in sorted(root.rglob("*")))
    return subprocess.run([busybox, "cpio", "-o", "-H", "newc"], input=listing.encode(), cwd=root,
                          check=True, capture_output=True).stdout


def run(command, booted_root=None, own_time=False, apparmor=False):
    """Returns the command's exit code. Of the environment, it gets PATH and KEELSON*.

    With `booted_root` the guest sees that folder in place of this machine's files, and the command
    runs once the systemd in it has started."""
    qemu, folder = supplies.need("qemu-system-x86_64", "qemu-system-x86"), kernel()
    environment = [f"{name}={value}" for name, value in os.environ.items()
                   if name == "PATH" or name.startswith("KEELSON")]
    # The guest is about fifteen times slower, and its clock runs on while QEMU waits for a core.
    environment.append("LAB_DEADLINE_SECONDS=300")
    # At their usual rate, the clients would leave no CPU time for the cluster.
    environment.append("LAB_REQUEST_INTERVAL_SECONDS=0.02")
    if apparmor and not booted_root:
        tools = supplies.unpacked("apparmor")
        environment.append(f"PATH={os.environ['PATH']}:{tools}/sbin:{tools}/usr/sbin")
        command = ["sh", "-c", 'mount -t securityfs none /sys/kernel/security && exec "$@"', "-", *command]
    with tempfile.TemporaryDirectory() as scratch:
        job = Path(scratch)
        place = "/" if booted_root else os.getcwd()
        (job / "command").write_text(shlex.join(["env", "-C", place, *environment, *command]))
        if booted_root:
            (job / "job.service").write_text("[Service]\nExecStart=/busybox sh /job/start\n")
        share = "local,security_model=none,multidevs=remap,mount_tag="
        subprocess.run(
            [qemu, "-no-user-config", "-nodefaults", "-no-reboot", "-display", "none", "-m", "4096",
             "-accel", "tcg", "-cpu", CPU, "-kernel", f"{folder}/vmlinux",
             "-initrd", f"{folder}/initrd",
             "-append", f"{KERNEL_FLAGS} apparmor={int(apparmor)} {OWN_TIME_KERNEL_FLAGS if own_time else ''}",
             *(["-icount", "shift=0"] if own_time else []),
             "-serial", f"file:{job}/console", "-serial", "stdio",
             "-virtfs", f"{share}host,readonly=on,path={booted_root or '/'}",
             "-virtfs", f"{share}modules,readonly=on,path={folder}/lib/modules",
             "-virtfs", f"{share}job,path={job}"],
            stdin=subprocess.DEVNULL, check=True, timeout=SECONDS_MAX,
            # A kernel with autogroups shares its time among sessions, and a cluster has dozens.
            start_new_session=True,
            preexec_fn=lambda: isolation.libc.prctl(isolation.PR_SET_PDEATHSIG, signal.SIGKILL))
        if not (job / "status").exists():
            sys.exit(f"the guest ended before the command did:\n{(job / 'console').read_text()}")
        return int((job / "status").read_text())


if __name__ == "__main__":
    kernel()
    # The guest cannot download anything.
    supplies.nfs()
    supplies.postgresql()
    has_own_time = sys.argv[1:2] == ["--own-time"]
    words = sys.argv[2 if has_own_time else 1:]
    has_apparmor = words[:1] == ["--apparmor"]
    words = words[1 if has_apparmor else 0:]
    sys.exit(run(words, own_time=has_own_time, apparmor=has_apparmor) if words else 0)
