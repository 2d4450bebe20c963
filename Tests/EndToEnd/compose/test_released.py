"""A project that release 6325264e created. `.ci/whole prepare` builds that release."""

import shutil
import tempfile
import unittest
from pathlib import Path

import lab

RELEASE = Path(__file__).resolve().parents[3] / ".build/releases/6325264e/keelson"
PROJECT = """
services:
  my_db: {image: nginx, expose: [80], volumes: ["my_rows:/named", /anonymous]}
volumes: {my_rows: }
"""


@lab.slow(200)
class Released(unittest.TestCase):
    def test_a_project_keeps_its_data_through_the_upgrade(self):
        def compose(*words):
            return lab.run(program, "compose", "-p", "my_shop", "-f", "-", *words, input=PROJECT, env=cluster.environment).stdout

        def shell(script):
            pod = compose("ps", "-q").strip()
            return lab.run("kubectl", "exec", "-nmy-shop", pod, "--", "sh", "-c", script, env=cluster.environment).stdout

        self.enterContext(lab.another_host())
        cluster, program = lab.Cluster(), shutil.copy(RELEASE, tempfile.mkdtemp(dir=lab.SCRATCH))
        self.addCleanup(cluster.keelson, "down", "--purge")
        lab.run(program, "up", "--nodes=1", env=cluster.environment)
        compose("up", "-d")
        shell("echo rows | tee /named/file /anonymous/file /file")
        Path(shutil.copy(lab.KEELSON, program + ".new")).rename(program)
        lab.run(program, "upgrade", "apply", env=cluster.environment)
        compose("up", "-d")
        self.assertEqual(shell("cat /file"), "rows\n")
        for commands in "restart", "stop; start", "up -d --force-recreate":
            for command in commands.split(";"):
                compose(*command.split())
            self.assertEqual(shell("cat /named/file /anonymous/file"), "rows\nrows\n", commands)
