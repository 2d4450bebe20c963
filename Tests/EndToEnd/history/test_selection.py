"""In one environment, all commands use the same cluster, user and namespace, or refuse to write."""

import contextlib
import itertools
import json
import os
import subprocess
import tempfile
import uuid
from pathlib import Path

import lab
from history_lab import listed, manifest

ADMINISTRATOR = "kubernetes-admin"
USER = "system:serviceaccount:shop:user"
POLICY = manifest("Policy", "all", "audit.k8s.io/v1", omitStages=["RequestReceived"], rules=[{"level": "Metadata"}])
REFUSAL = "nothing was changed"
# One invocation of each command that takes --kubeconfig. NEW is a name that does not exist.
READS = [
    "get configmaps", "get configmaps --at 0s", "why configmap/NEW", "plan --delete configmap/NEW",
    "history configmap/NEW", "blame configmap/NEW", "diff configmap/NEW --from 0s", "undo configmap/NEW --yes",
    "logs NEW", "exec NEW -- true", "top pods", "gone", "rollout status NEW", "pipeline ls", "app rm NEW",
    "net check NEW NEW", "dashboard", "compose ls", "service ls", "stack ls", "secret ls", "network ls", "volume ls",
    "node ls",
]
WRITES = ["apply -f -", "delete configmap NEW --ignore-not-found", "config create NEW -"]
# Docker's commands derive their namespaces from project and stack names.
DOCKER = {"compose", "service", "stack", "secret", "network", "volume", "node", "config"}


class AuditedCluster(lab.Cluster):
    """A cluster with a second user in the namespace `shop`, whose audit log shows what a command did."""

    def __init__(self):
        self.files = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        self.files.chmod(0o755)
        (self.files / "policy.json").write_text(json.dumps(POLICY))
        super().__init__("--runtime=process", f"--apiserver-flag=audit-policy-file={self.files}/policy.json",
                         f"--apiserver-flag=audit-log-path={self.files}/audit/log")

    def __enter__(self):
        super().__enter__()
        self.kubeconfig = str(self.files / "kubeconfig")
        Path(self.kubeconfig).write_text(Path(self.folder, "kubeconfig").read_text())

        def kubectl(arguments):
            return lab.run(lab.KUBECTLS[max(lab.KUBECTLS)], "--kubeconfig", self.kubeconfig, *arguments.split()).stdout

        kubectl("create namespace shop")
        kubectl("create serviceaccount user -n shop")
        kubectl("create clusterrolebinding user --clusterrole=cluster-admin --serviceaccount=shop:user")
        kubectl(f"config set-credentials user --token={kubectl('create token user -n shop')}")
        kubectl("config set-context --current --user=user --namespace=shop")
        return self

    def events(self):
        return [json.loads(line) for line in (self.files / "audit/log").read_text().splitlines(keepends=True)
                if line.endswith("\n")]

    def requests(self):
        """Returns the events of the commands that have run since the last call."""
        marker = f"/version?{uuid.uuid4()}"
        self.ask("GET", marker)
        lab.until(lambda: marker in (self.files / "audit/log").read_text(), "the audit log")
        events = self.events()
        os.truncate(self.files / "audit/log", 0)
        return [event for event in events if event.get("userAgent", "").startswith("keelson")]


class Selection(lab.Case):
    @classmethod
    def setUpClass(cls):
        cls.local, cls.other = (cls.enterClassContext(AuditedCluster()) for _ in range(2))

    def environment(self, variable=None, home=None, directory=None):
        path = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        if home:
            (path / ".kube").mkdir()
            (path / ".kube/config").symlink_to(home.kubeconfig)
        values = {"PATH": os.environ["PATH"], "HOME": str(path), "KUBECONFIG": variable and variable.kubeconfig,
                  "KEELSON_DIR": {"variable": self.local.folder, "missing": f"{path}/missing"}.get(directory)}
        return {name: value for name, value in values.items() if value}

    @contextlib.contextmanager
    def default_directory(self, exists):
        """The lab has its own /var/lib."""
        with contextlib.ExitStack() as stack:
            if exists:
                os.symlink(self.local.folder, "/var/lib/keelson")
                stack.callback(os.remove, "/var/lib/keelson")
            yield

    def run_command(self, command, environment, *flags):
        name = f"new-{uuid.uuid4().hex[:8]}"
        before, _, after = command.replace("NEW", name).partition(" -- ")
        arguments = [*flags, *before.split(), *(["--", after] if after else [])]
        return lab.run(lab.KEELSON, *arguments, env=environment, check=False, input=listed(manifest("ConfigMap", name)))

    def check(self, environment, flags, expected, may_write, commands):
        """`expected` is a cluster, a user and a namespace, or None if there is no cluster."""
        for group in True, False:
            for command in commands:
                if (command.split()[0] in DOCKER) != group:
                    continue
                done = self.run_command(command, environment, *flags)
                if command in WRITES:
                    self.assertEqual(done.returncode == 0, bool(expected and may_write), f"{command}: {done.stderr}")
                    self.assertEqual(REFUSAL in done.stderr, bool(expected and not may_write), command)
            for cluster in self.local, self.other:
                events = cluster.requests()
                if not expected or cluster is not expected[0]:
                    self.assertEqual(events, [])
                    continue
                self.assertEqual({event["user"]["username"] for event in events}, {expected[1]})
                if not group:
                    namespaces = {event["objectRef"].get("namespace") for event in events if "objectRef" in event}
                    queried = {part for event in events for part in event["requestURI"].replace("?", "&").split("&")}
                    namespaces |= {part.removeprefix("namespace=") for part in queried if part.startswith("namespace=")}
                    self.assertEqual(namespaces & {"default", "shop"}, {expected[2]})
                if not may_write:
                    self.assertEqual([event["requestURI"] for event in events if "objectRef" in event
                                      and event["verb"] not in ("get", "list", "watch")], [])

    def environments(self):
        kubeconfigs = None, self.local, self.other
        return list(itertools.product(kubeconfigs, kubeconfigs, (None, "default", "variable", "missing")))

    def test_the_environment(self):
        for index, (variable, home, directory) in enumerate(self.environments()):
            reads = READS if lab.WHOLE else [READS[0], *READS[index % 5::5]]
            kubeconfig = variable or (directory != "missing" and home)
            has_local = directory in ("default", "variable")
            expected = (kubeconfig, USER, "shop") if kubeconfig else None
            if has_local and (not kubeconfig or (directory == "variable" and not variable and home is self.other)):
                expected = self.local, ADMINISTRATOR, "default"
            names = {self.local: "local", self.other: "other", None: None}
            with self.subTest(variable=names[variable], home=names[home], directory=directory), \
                    self.default_directory(directory == "default"):
                self.check(self.environment(variable, home, directory), [], expected,
                           not (has_local and kubeconfig is self.other), reads + WRITES)

    def test_a_flag_decides(self):
        for index, (variable, home, directory) in enumerate(self.environments()):
            choices = {f"--dir={self.local.folder}": (self.local, ADMINISTRATOR, "default"),
                       f"--kubeconfig={self.other.kubeconfig}": (self.other, USER, "shop")}
            if kubeconfig := variable or home:
                choices["--context=keelson"] = kubeconfig, USER, "shop"
            # The reads take turns, because the previous test has shown that they share one rule.
            commands = [READS[index % len(READS)], WRITES[index % 2], WRITES[2]]
            for flag, expected in choices.items():
                with self.subTest(index=index, flag=flag), self.default_directory(directory == "default"):
                    self.check(self.environment(variable, home, directory), [flag], expected, True, commands)

    def test_every_command_with_a_kubeconfig_is_covered(self):
        def complete(*words):
            return [line.split("\t")[0] for line in lab.run(lab.KEELSON, "__complete", *words, check=False).stdout.splitlines()]

        def takes_kubeconfig(name):
            return any("--kubeconfig" in complete(name, *verb, "--kube")
                       for verb in [[], *([word] for word in complete(name, "")[:12])])

        daemons = {"help", "monitor", "marathon-server"}
        self.assertEqual({name for name in complete("") if name not in daemons and takes_kubeconfig(name)},
                         {command.split()[0] for command in READS + WRITES})

    def test_commands_of_the_host_that_change_objects_are_refused_too(self):
        environment = self.environment(self.other, directory="variable")
        for command in "addon enable registry", "demo scaling", "hosts move-claim default/NEW --node n1":
            self.assertIn(REFUSAL, self.run_command(command, environment).stderr)

    def test_a_store_at_the_usual_port_is_not_selected(self):
        self.enterContext(lab.another_host())
        directory = self.enterContext(tempfile.TemporaryDirectory())
        server = self.enterContext(subprocess.Popen([lab.KEELSON, "store", "serve", "--data-dir", directory],
                                                    stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        environment, flag = self.environment(), "--endpoints=127.0.0.1:2379"

        def keys():
            done = lab.run(lab.KEELSON, "store", "get", "", "--prefix", "--keys-only", flag, check=False)
            return done.stdout.split() if done.returncode == 0 else None

        lab.until(lambda: keys() == [], "the store")
        for command in "apply -f -", "get configmaps", "controller-manager", "scheduler":
            self.assertRegex(self.run_command(command, environment).stderr, "there is no (cluster|store) in /var/lib/keelson")
        for name, others in itertools.product(("KEELSON_ENDPOINTS", "ETCDCTL_ENDPOINTS"),
                                              (self.environment(self.other), self.environment(directory="variable"))):
            self.assertIn(REFUSAL, self.run_command("apply -f -", others | {name: "127.0.0.1:2379"}).stderr)
        self.assertEqual(keys(), [])
        self.assertIn("created", self.run_command(f"apply -f - {flag}", self.environment(self.other)).stdout)
        self.assertEqual([key.rpartition("/")[0] for key in keys()], ["/registry/configmaps/default", "/registry/namespaces"])

    def test_only_the_administrator_reaches_the_store_while_the_api_server_is_down(self):
        self.local.keelson("down")
        self.addCleanup(self.local.up)
        self.addCleanup(self.local.keelson, "store", "down")
        self.local.keelson("store", "up")
        self.assertIn("created", self.run_command("apply -f -", self.local.environment).stdout)
        refused = self.run_command("apply -f -", self.environment(self.local, directory="variable"))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("is not responding", refused.stderr)
