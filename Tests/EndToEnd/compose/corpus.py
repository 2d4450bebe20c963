"""The compose files of Debian's source package docker-compose, and that program's view of them."""

import functools
import os
import re
import subprocess
from pathlib import Path

import lab
import supplies

# The package's own tests set these variables before they read their files.
VARIABLES = {
    "environment-interpolation": {"IMAGE": "busybox", "HOST_PORT": "80", "LABEL_VALUE": "a"},
    "tagless-image": {"IMAGE_ID": "busybox"},
}


def folder():
    """Returns the unpacked package. apt gets lists of its own, so the host's stay as they are."""
    def fetch(target):
        Path(target, "own.list").write_text(f"deb-src {supplies.mirror()} bookworm main\n")
        Path(target, "lists/partial").mkdir(parents=True)
        apt = ["apt-get", "-qq", f"-oDir::Etc::sourceparts={target}", f"-oDir::Cache={target}",
               f"-oDir::State::lists={target}/lists"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "source", "--download-only", "docker-compose"], check=True, cwd=target)
        archive, = Path(target).glob("*.orig.tar.*")
        subprocess.run(["tar", "xf", archive, "--strip-components=1"], check=True, cwd=target)
    return Path(supplies.cached("docker-compose-source", fetch))


def run(path, *command):
    """Runs a command beside the file, with the variables that the file needs."""
    variables = lab.cluster.environment | VARIABLES.get(path.parent.name, {})
    return lab.run(*command, cwd=path.parent, env=variables, check=False, timeout=600)


@functools.cache
def valid_files():
    """Returns the text of `docker-compose config` for each file that it accepts. CORPUS_ONLY may
    hold a regular expression that narrows the paths."""
    program = supplies.need("docker-compose", "docker-compose")
    copy = Path(lab.SCRATCH, "corpus")
    lab.run("cp", "-a", str(folder() / "tests/fixtures"), str(copy))
    texts = {}
    for path in sorted(copy.rglob("*.y*ml")):
        if re.search(os.environ.get("CORPUS_ONLY", ""), str(path)):
            done = run(path, program, "-f", path.name, "config")
            if done.returncode == 0:
                texts[path] = done.stdout
    return texts
