"""The lab of Tests/EndToEnd/containers around `keelson up --nodes 3`, for the tests of Swarm's verbs.

    python3 swarm_lab.py [test_x[.Class[.test]] ...]
    python3 swarm_lab.py --run COMMAND...
"""

import http.client
import shlex
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "containers"))

import lab

NODES = {"n1": "10.243.0.1", "n2": "10.243.0.2", "n3": "10.243.0.3"}


def fetch(address, port, path="/"):
    """Returns the text of one answer over a new connection, or else the error."""
    connection = http.client.HTTPConnection(address, port, timeout=10)
    try:
        connection.request("GET", path)
        return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        return f"{address}: {error!r}"
    finally:
        connection.close()


class Case(unittest.TestCase):
    maxDiff = None

    def keelson(self, line, **options):
        """Runs a command that has to succeed, and returns the lines that it prints."""
        return lab.cluster.keelson(*shlex.split(line), **options).stdout.splitlines()

    def refused(self, line, complaint, code=1, **options):
        done = lab.cluster.keelson(*shlex.split(line), check=False, **options)
        self.assertRegex(done.stderr, complaint)
        self.assertEqual(done.returncode, code)

    def assert_columns(self, line, titles):
        self.assertRegex(self.keelson(line)[0], "^" + titles.replace(",", " {3,}") + "$")

    def running(self, service, field="Node"):
        """Returns a field of each task that is meant to run."""
        template = "{{.%s}}" % field
        line = f"service ps {service} -f desired-state=running --format {template}"
        return sorted(self.keelson(line))

    def await_answer(self, port, text, path="/"):
        for address in NODES.values():
            lab.until(lambda: fetch(address, port, path) == text,
                      lambda: f"{text!r}, not {fetch(address, port, path)!r}")


if __name__ == "__main__":
    sys.exit(lab.main(sys.argv[1:], str(HERE), lambda: lab.Cluster("--nodes", "3")))
