"""Measures a rebuild after a change to the last layer, relative to the first build of the image.

    KEELSON=.build/release/keelson Tests/EndToEnd/pipelines/pipeline_lab.py --run python3 Bench/imagebench.py

The image installs and byte-compiles this host's Python standard library at three optimization
levels, and then copies one application file. Debian's buildah with its own cache is the peer. It
runs on the host, and starts no pod and pushes nothing.
"""

import os
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

DOCKERFILE = """FROM scratch
COPY root /
RUN ["/usr/bin/python3", "-m", "compileall", "-qf", "-o0", "-o1", "-o2", "/usr/lib/python3.11"]
COPY app.py /
CMD ["/usr/bin/python3", "/app.py"]
"""


def run(*command: str) -> str:
    done = subprocess.run(command, input="", capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def measure(name: str, *command: str) -> None:
    seconds = []
    for version in range(4):
        Path("app.py").write_text(f"print({version})")
        start = time.monotonic()
        run(*command)
        seconds.append(time.monotonic() - start)
    rebuild = sorted(seconds[1:])[1]
    print(f"{name}: first build {seconds[0]:.1f} s, median rebuild {rebuild:.1f} s, ratio {rebuild / seconds[0]:.2f}")


def main() -> None:
    compose = os.path.abspath(os.environ["KEELSON"]), "compose"
    with tempfile.TemporaryDirectory() as context, tempfile.TemporaryDirectory() as storage:
        os.chdir(context)
        shutil.copytree("/usr/lib/python3.11", "root/usr/lib/python3.11",
                        ignore=shutil.ignore_patterns("__pycache__", "config-*"))
        run("cp", "-L", "--parents", "/usr/bin/python3", *re.findall(r"(/\S+) \(", run("ldd", "/usr/bin/python3")), "root")
        Path("Dockerfile").write_text(DOCKERFILE)
        Path("compose.yaml").write_text("{name: bench, services: {app: {build: .}}}")
        measure("keelson", *compose, "build")
        assert run(*compose, "run", "--rm", "-T", "app") == "3\n"
        run(*compose, "down", "-v")
        measure("buildah", "unshare", "-m", "buildah", f"--root={storage}/root", f"--runroot={storage}/run",
                "--storage-driver=overlay", "build", "--layers", "--isolation=chroot", ".")


if __name__ == "__main__":
    main()
