"""Keelson's own commands meet a host that is not tidy, and users who mistype."""

import os
import re
import socket
import subprocess
import tempfile
from pathlib import Path

import lab


class Commands(lab.Case):
    def folder(self, name):
        """Returns the place of a further cluster, which is stopped after the test."""
        folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH), name)
        folder.mkdir()
        self.addCleanup(self.keelson, "down", folder)
        return folder

    def keelson(self, verb, folder, *flags):
        return lab.run(lab.KEELSON, *verb.split(), "--dir", str(folder), *flags, check=False)

    def up(self, folder):
        return self.keelson("up", folder, "--members=1", "--runtime=process")

    def test_a_purge_leaves_what_was_in_the_folder_before(self):
        folder = self.folder("documents")
        (folder / "thesis.txt").write_text("x")
        self.assertEqual(self.up(folder).returncode, 0)
        self.assertEqual(self.keelson("down", folder, "--purge").returncode, 0)
        self.assertEqual(os.listdir(folder), ["thesis.txt"])

    def test_a_port_that_was_taken_meanwhile_is_named_before_anything_starts(self):
        folder = self.folder("cluster")
        port = int(re.search(r"apiserver-1 .*127.0.0.1:(\d+)", self.up(folder).stdout)[1])
        self.keelson("down", folder)
        with socket.create_server(("127.0.0.1", port)):
            refused = self.up(folder)
        self.assertIn(f"cannot start apiserver-1: port {port} is in use, and the cluster's ports cannot be changed", refused.stderr)
        self.assertNotIn("supervisor", refused.stdout)

    def test_hints_can_be_pasted_whatever_the_folder_is_called(self):
        folder = self.folder("Ada's $cluster, new")
        said = self.keelson("up", folder, "--members=1").stdout
        self.assertIn("runc does not support paths that contain a comma", said)
        lines = re.findall(r"export KUBECONFIG=.*|kubectl get nodes|KEELSON_DIR=.* status", said)
        self.assertEqual(len(lines), 3)
        done = lab.run("sh", "-ec", "\n".join(lines), check=False)
        self.assertRegex(done.stdout, r"(?s)\nn1 .*ContainersUnavailable: .* comma")
        self.assertEqual(done.returncode, 1)

    def test_the_status_tells_of_a_node_that_shuts_down(self):
        folder = self.folder("cluster")
        self.up(folder)
        self.keelson("node shutdown", folder / "nodes/n1")
        lab.until(lambda: (done := self.keelson("status", folder)).returncode == 1
                  and "not ready: node is shutting down" in done.stdout, "the status to tell")

    def test_output_that_a_full_disk_loses_is_an_error(self):
        for words in "get namespaces", "status", "store get /nodes/ --prefix":
            done = lab.run("sh", "-c", f"keelson {words} > /dev/full",
                           env=self.cluster.environment, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("cannot write the output", done.stderr)

    def scheduler(self, authority, *flags):
        pki = f"{self.cluster.folder}/pki"
        process = self.enterContext(subprocess.Popen(
            [lab.KEELSON, "scheduler", "--endpoints=https://127.0.0.1:12379",
             f"--cacert={pki}/{authority}.crt", f"--cert={pki}/clients/root.crt",
             f"--key={pki}/clients/root.key", *flags],
            stderr=(log := self.enterContext(tempfile.NamedTemporaryFile()))))
        self.addCleanup(process.kill)
        return Path(log.name)

    def test_a_component_names_the_address_that_is_taken(self):
        log = self.scheduler("client-ca", "--metrics-address=127.0.0.1:10259")
        lab.until(lambda: "--metrics-address: cannot listen on 127.0.0.1:" in log.read_text(),
                  log.read_text)

    def test_a_component_says_why_it_cannot_reach_the_store(self):
        log = self.scheduler("api-ca", "--metrics-address=127.0.0.1:0")
        lab.until(lambda: "server certificate rejected" in log.read_text(), log.read_text)

    def test_mistyped_words_fail_with_the_nearest_command(self):
        self.assertIn('did you mean "status"?', lab.run("keelson", "stauts", check=False).stderr)
        self.assertEqual(lab.run("keelson", "help", "upp", check=False).returncode, 2)
