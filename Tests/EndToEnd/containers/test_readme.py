"""Runs the shell commands of the README and of the chapter Getting started, as they are written."""

import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import lab

ROOT = Path(__file__).resolve().parents[3]
CHAPTER = ROOT / "Sources/Programs/Manual/Pages/getting-started"
# A private /var/lib lets the commands use the default cluster directory.
PROLOGUE = """
for name in apt dpkg; do mount --mkdir --bind /var/lib/$name "$HOME/var-lib/$name"; done
mount --rbind "$HOME/var-lib" /var/lib
exec 2>&1
trap 'set +ev; kill $(jobs -p); keelson down --purge -y; unset KEELSON_DIR; keelson down --purge -y' EXIT
prints() {
  local deadline=$((SECONDS + DEADLINE))
  until eval "$1" > "$HOME/output" 2>&1 && grep -qF -- "$2" "$HOME/output"; do
    [ $SECONDS -lt $deadline ] || { cat "$HOME/output"; echo "expected: $2"; return 1; }
    sleep 0.1
  done
  cat "$HOME/output"
}
""".replace("DEADLINE", str(int(lab.DEADLINE_SECONDS)))


def blocks(page):
    return re.findall(r"^```sh\n(.*?)^```", page.read_text(), re.MULTILINE | re.DOTALL)


class Pages(unittest.TestCase):
    def run_commands(self, blocks):
        """Runs the blocks in one shell. A command with the comment `prints: TEXT` is repeated until it does."""
        self.enterContext(lab.another_host())
        home = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        home.chmod(0o755)
        for directory in home / "var-lib/keelson", home / "keelson-sidecars":
            directory.mkdir(parents=True)
            (directory / "registries.yaml").write_text(json.dumps({
                "mirrors": {"docker.io": {"endpoint": [f"http://{lab.REGISTRY}"]}},
                "disable-default-registry-endpoint": True}))
        (home / ".build").mkdir()
        (home / ".build/release").symlink_to(Path(lab.KEELSON).parent)
        (home / "Fixtures").symlink_to(ROOT / "Fixtures")
        (home / "Sources").mkdir()
        shutil.copy(ROOT / "Sources/run", home / "Sources")
        script = re.sub(r"^(.*?) +# prints: (.*)$", lambda line: "prints " + shlex.join(line.groups()),
                        "".join(blocks), flags=re.MULTILINE)
        done = subprocess.run(
            ["unshare", "--mount", "bash", "-e", "-o", "pipefail", "-c", PROLOGUE + "set -v\n" + script],
            cwd=home, env={"HOME": str(home), "PATH": os.environ["PATH"]}, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, text=True, timeout=600, check=False)
        print(done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout[-3000:])
        return done.stdout

    def test_the_readme(self):
        first, tests, *others = blocks(ROOT / "README.md")
        self.assertEqual((first, tests), ("Sources/run\n", "Tests/run\n"))
        # The caller of this test has built Keelson, so the script gets a swift that does nothing.
        output = self.run_commands(["swift() { :; }; export -f swift\n", first, *others])
        self.assertRegex(output, r"runtime +containers\n")
        self.assertIn("Timings:", output)
        self.assertRegex(output, r"https://\S+/page/")
        self.assertIn("\n/actual/greeting\nHELLO\n", output)
        for row in r"agent n1 .* running", r"n1-proxy .* running", r"scheduler-\d+ .* leader":
            self.assertRegex(output.split("keelson-sidecars", 1)[1], row)

    def test_the_tutorial(self):
        self.run_commands(blocks(CHAPTER / "README.md"))

    def test_a_single_host_cluster(self):
        self.run_commands(blocks(CHAPTER / "up.md"))

    @lab.slow(60)
    def test_the_demos_and_samples(self):
        self.run_commands(blocks(CHAPTER / "demo.md"))
