"""A project's folder, and the commands that a user would type in it."""

import contextlib
import tempfile
import textwrap
import unittest
from pathlib import Path
from urllib.request import urlopen

import lab

MIRROR = "10.243.0.1:5001"  # Pods reach the lab's host here.


@contextlib.contextmanager
def builds():
    """Lets the cluster build images, on top of those of a test registry at MIRROR."""
    with lab.registry(MIRROR):
        lab.cluster.keelson("addon", "enable", "pipelines", f"--set=mirror=http://{MIRROR}")
        yield


def page(address):
    """Returns what the server says, as soon as it answers."""
    def ask():
        with contextlib.suppress(OSError), urlopen(f"http://{address}", timeout=2) as answer:
            return answer.read().decode()
    return lab.until(ask, f"an answer from {address}")


def objects(namespace, plural):
    return lab.cluster.call("GET", f"/api/v1/namespaces/{namespace}/{plural}")["items"]


class ProjectCase(unittest.TestCase):
    """Each test has an empty project, of which nothing may be left after `down -v`."""

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH), "shop")
        self.folder.mkdir()

    def tearDown(self):
        said = self.compose("-p", "shop", "down", "-v").stderr
        self.assertEqual(lab.cluster.ask("GET", "/api/v1/namespaces/shop")[0], 404, said)

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(textwrap.dedent(text).lstrip())

    def compose(self, *arguments, **options):
        return lab.cluster.keelson("compose", *arguments, cwd=self.folder, **options)

    def refusal(self, *arguments):
        done = self.compose(*arguments, check=False)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stderr

    def kubectl(self, *arguments, **options):
        return lab.run("kubectl", "-n", "shop", *arguments, env=lab.cluster.environment, **options)

    def pod(self, service):
        return self.compose("ps", "-q", service).stdout.strip()

    def shell(self, service, script):
        return self.kubectl("exec", self.pod(service), "--", "sh", "-c", script).stdout.strip()
