"""Installs packages from PyPI once, below .build. Call it before entering a network namespace."""

import hashlib
import subprocess
import sys

import supplies

# Compiling every module would take most of the time, and tests import few of them.
INSTALL = ["install", "--quiet", "--disable-pip-version-check", "--no-compile"]


def digest(arguments: tuple[str, ...]) -> str:
    return hashlib.sha256(" ".join([sys.version, *arguments]).encode()).hexdigest()[:12]


def python(*requirements: str) -> str:
    """Returns the interpreter of a virtual environment that has these packages."""
    def fill(target: str) -> None:
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", target], check=True)
        subprocess.run([*supplies.pip(), f"--python={target}/bin/python3", *INSTALL, *requirements], check=True)

    return supplies.cached(f"venv-{digest(requirements)}", fill) + "/bin/python3"


def directory(*arguments: str) -> str:
    """Returns a directory for sys.path, filled by `pip install` with these arguments."""
    return supplies.cached(f"packages-{digest(arguments)}", lambda target: subprocess.run(
        [*supplies.pip(), *INSTALL, "--target", target, *arguments], check=True))


def imported_by_tests() -> str:
    return directory("aiosmtpd==1.4.6", "cryptography==46.0.3", "grpcio==1.86.1", "marathon==0.13.0", "mesoshttp==0.4.2",
                     "protobuf==7.37.1", "PyJWT==2.10.1", "PyYAML==6.0.2", "websocket-client==1.8.0")


def kubernetes_clients() -> str:
    return python("kubernetes==37.0.2", "kubernetes-asyncio==37.3.0", "lightkube==1.0.1", "pykube-ng==23.6.0",
                  "kr8s==0.20.15", "google-auth==2.63.7")


def older_kubernetes_clients() -> dict[str, str]:
    return {version: directory("--no-deps", f"kubernetes=={version}") for version in ("24.2.0", "31.0.0", "34.1.0")}


def dask_operator() -> str:
    return python("dask-kubernetes==2026.3.0", "kopf==1.45.2", "kr8s==0.20.15")


def openstack_clients() -> str:
    return directory("etcd3gw==2.8.0", "tooz==9.2.0")


def patroni() -> str:
    return python("patroni[etcd3]==4.1.6", "psycopg2-binary==2.9.13")
