"""Installs packages from PyPI once, below .build. Call it before entering a network namespace."""

import hashlib
import subprocess
import sys

import supplies

INSTALL = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check"]


def digest(arguments: tuple[str, ...]) -> str:
    return hashlib.sha256(" ".join([sys.version, *arguments]).encode()).hexdigest()[:12]


def python(*requirements: str) -> str:
    """Returns the interpreter of a virtual environment that has these packages."""
    def fill(target: str) -> None:
        subprocess.run([sys.executable, "-m", "venv", target], check=True)
        if requirements:
            subprocess.run([f"{target}/bin/python3", *INSTALL, *requirements], check=True)

    return supplies.cached(f"venv-{digest(requirements)}", fill) + "/bin/python3"


def directory(*arguments: str) -> str:
    """Returns a directory for sys.path, filled by `pip install` with these arguments."""
    return supplies.cached(f"packages-{digest(arguments)}", lambda target: subprocess.run(
        [python(), *INSTALL, "--target", target, *arguments], check=True))
