"""Fetches a Debian 12 by debootstrap, once, from the mirror that apt uses."""

import os
import runpy
import sys
from pathlib import Path

import lab
import supplies

PACKAGE = Path(__file__).resolve().parents[3] / "Fixtures/package"
sys.path.append(str(PACKAGE))


def root(*further, suite="bookworm"):
    """Returns the least Debian with systemd, the packages that Keelson asks for, and `further` ones. The
    folder is not to be changed."""
    build = runpy.run_path(str(PACKAGE / "build"))
    packages = ["systemd-sysv", *build["run_time_packages"](), *further]

    def fill(folder):
        target, mirror = f"{folder}/root", supplies.mirror()
        for command in ([lab.need("debootstrap", "debootstrap"), "--variant=minbase", suite, target, mirror],
                        ["chroot", target, "apt-get", "install", "-y", "--no-install-recommends", *packages],
                        ["chroot", target, "apt-get", "clean"]):
            lab.run(*command, timeout=None, env=os.environ | {"DEBIAN_FRONTEND": "noninteractive"})
        Path(target, "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")

    return supplies.cached("+".join(["debian" if suite == "bookworm" else suite, *packages]), fill) + "/root"


def host_root() -> str:
    return root("iproute2", "iptables", "openssh-server", "haproxy", "docker-registry", "apache2-utils")


def firewall_root() -> str:
    return root(
        "apparmor", "busybox", "curl", "docker-registry", "docker.io", "firewalld", "iproute2", "iptables", "ufw")
