"""Real shells on a terminal complete keelson's commands, flags and the cluster's names."""

import os
import pty
import re
import select
import subprocess
import tempfile
from pathlib import Path

import lab

# Each prints a line's words in brackets in place of running it.
SHELLS = {
    "bash": (["bash", "--norc"], "source <(keelson completion bash)"),
    "zsh": (["zsh", "-f"], "bindkey -e; autoload -U compinit; compinit -uD; source <(keelson completion zsh)"),
    "fish": (["fish", "--no-config", "--private"], "keelson completion fish | source"),
}
CONTROL_A = "\x01"


class Completion(lab.Case):
    def typed(self, shell, lines):
        """Returns what the shell makes of each line, in which tabs ask for completion."""
        command, preamble = SHELLS[shell]
        lab.need(shell, shell)
        folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        Path(folder, "my manifest.yaml").touch()
        ours, theirs = pty.openpty()
        process = subprocess.Popen(["setsid", "--ctty", *command], stdin=theirs, stdout=theirs, stderr=theirs,
                                   cwd=folder, env=self.cluster.environment | {"TERM": "vt100"})
        self.addCleanup(os.close, ours)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        os.close(theirs)

        def enter(keys):
            os.write(ours, f"{keys}\n".encode())
            seen = ""
            while not (found := re.search(r"((?:<[^<>%]*>)+)<END>", seen)):
                self.assertTrue(select.select([ours], [], [], lab.DEADLINE_SECONDS)[0], seen)
                seen += os.read(ours, 65536).decode(errors="replace")
            return re.findall("<(.*?)>", found[1])

        enter(f"{preamble}; printf '<%s>' ready END")
        return [enter(f"keelson {line} END{CONTROL_A}printf '<%s>' ")[1:] for line in lines]

    @lab.slow(40)
    def test_in_every_shell(self):
        self.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}})
        for key in "shop/deep/one", "shop/deep/two", "shop/with space:x":
            self.cluster.keelson("store", "put", key, "x")
        self.cluster.keelson("image", "build", "typed.test/true:1", "--from-host", "true")
        self.addCleanup(self.cluster.keelson, "image", "rm", "typed.test/true:1")
        own, start = self.namespace, self.namespace[:-3]
        expected = {
            "sto\tsnap\tres\t--skip-h\t": ["store", "snapshot", "restore", "--skip-hash-check"],
            "up --runtime=pro\t--overlay v\t": ["up", "--runtime=process", "--overlay", "vxlan"],
            "help autos\t": ["help", "autoscaling"],
            "certs rot\tnod\t": ["certs", "rotate-ca", "node-ca"],
            f"get -n {start}\tconfigm\ts\t-o y\t": ["get", "-n", own, "configmaps", "settings", "-o", "yaml"],
            f"why --namespace={start}\tcm/se\t": ["why", f"--namespace={own}", "cm/settings"],
            "get nodes \t": ["get", "nodes", "n1"],
            "store get sho\td\tt\t": ["store", "get", "shop/deep/two"],
            "store del shop/w\t": ["store", "del", "shop/with space:x"],
            "image rm typed.test/true:\t": ["image", "rm", "typed.test/true:1"],
            "apply -f my\t": ["apply", "-f", "my manifest.yaml"],
            "apply --filename=my\t": ["apply", "--filename=my manifest.yaml"],
            "get --endpoints=127.0.0.1:1 nodes n\t": ["get", "--endpoints=127.0.0.1:1", "nodes", "n"],
        }
        for shell in SHELLS:
            with self.subTest(shell):
                self.assertEqual(dict(zip(expected, self.typed(shell, expected))), expected)
