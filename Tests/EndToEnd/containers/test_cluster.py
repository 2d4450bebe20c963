"""`keelson up` and `down` with containers, and the agent as a client of the API servers."""

import base64
import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import isolation
import lab


def remains(folder, before):
    """Returns what is new since `before`, but for the processes and mounts of the shared cluster."""
    found = isolation.inventory()
    return sorted(line for line in found
                  if folder in line or (line not in before and lab.cluster.folder not in line))


class Life(lab.Case):
    """One cluster through its life, since each start costs seconds."""

    flags = ("--nodes", "2", "--api-servers", "2", "--cluster-cidr", "10.90.0.0/16")

    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(lab.another_host())
        cls.before = isolation.inventory()
        super().setUpClass()

    def test_from_up_to_purge(self):
        self.host = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (self.host / "inner").mkdir()
        self.nodes_have_ranges_and_share_images()
        if lab.WHOLE:
            self.tokens_come_from_the_server_that_lives()
        self.another_runtime_is_for_new_pods_only()
        self.down_leaves_only_data_and_up_goes_on()
        self.an_agent_flag_brings_a_network_that_lets_no_pod_go()
        self.purge_needs_no_agent_and_no_supervisor()

    def keeper(self, name, node, port):
        """Returns a pod that counts its starts and holds every kind of thing on the host."""
        script = ("trap 'echo stopped > /host/$HOSTNAME; exit' TERM; echo >> /disk/starts;"
                  "echo start $(wc -l < /disk/starts); sleep 3600 & wait")
        mounts = [{"name": "disk", "mountPath": "/disk"}, {"name": "memory", "mountPath": "/memory"},
                  {"name": "host", "mountPath": "/host", "subPath": "inner"}]
        return lab.pod(
            name, script, nodeName=node, shareProcessNamespace=node == "n2",
            main={"volumeMounts": mounts, "ports": [{"containerPort": 80, "hostPort": port}]},
            volumes=[{"name": "disk", "emptyDir": {}},
                     {"name": "memory", "emptyDir": {"medium": "Memory"}},
                     {"name": "host", "hostPath": {"path": str(self.host)}}])

    def nodes_have_ranges_and_share_images(self):
        self.create(self.keeper("one", "n1", 9101))
        self.assertRegex(self.wait("one")["status"]["podIP"], r"^10\.90\.0\.")
        second = self.keeper("two", "n2", 9102)
        second["spec"]["containers"][0]["imagePullPolicy"] = "Never"
        self.create(second)
        self.assertRegex(self.wait("two")["status"]["podIP"], r"^10\.90\.1\.")
        # It gives each process two seconds to answer, which a busy machine may miss.
        status = lambda: self.cluster.keelson("status", check=False)
        healthy = lab.until(lambda: (done := status()).returncode == 0 and done.stdout, status)
        self.assertRegex(healthy, r"agent n2 .*1 of 1 pods run.*containers in 10\.90\.1\.0/24")

    def tokens_come_from_the_server_that_lives(self):
        first = self.cluster.pid("apiserver-1")
        os.kill(first, signal.SIGSTOP)
        try:
            # This goes to the store directly.
            pod = lab.pod("late", "cp /run/token/token /host/token", nodeName="n1",
                          metadata={"namespace": self.namespace}, serviceAccountName="default",
                          restartPolicy="Never")
            pod["spec"]["volumes"] = [
                {"name": "host", "hostPath": {"path": str(self.host)}},
                {"name": "token",
                 "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}]
            pod["spec"]["containers"][0]["volumeMounts"] = [
                {"name": "host", "mountPath": "/host"}, {"name": "token", "mountPath": "/run/token"}]
            self.cluster.keelson("apply", "-f", "-", input=json.dumps(pod))
            lab.until((self.host / "token").exists, "a token from the second API server")
        finally:
            os.kill(first, signal.SIGCONT)
        self.delete("late")
        self.wait_gone("late")

    def another_runtime_is_for_new_pods_only(self):
        self.cluster.up("--runtime", "process")
        self.create(lab.pod("bare", f"ls {self.host}; exec sleep 3600", nodeName="n1"))
        self.wait_log("bare", "inner\n")
        self.assertEqual(self.wait_log("one", "start"), "start 1\n")

    def down_leaves_only_data_and_up_goes_on(self):
        self.wait_log("two", "start 1")
        self.cluster.down()
        self.assertEqual(remains(self.cluster.folder, self.before), [])
        self.assertEqual((self.host / "inner/one").read_text(), "stopped\n")
        self.cluster.up()
        for name in ("one", "two"):
            self.wait_log(name, "start 2")
        self.wait("bare", lambda pod: lab.ready(pod) and lab.status(pod)["restartCount"] == 1)

    def an_agent_flag_brings_a_network_that_lets_no_pod_go(self):
        cni = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        result = json.dumps({"cniVersion": "1.0.0", "ips": [{"address": "10.91.0.2/24"}]})
        (cni / "clingy").write_text(f"#!/bin/sh\n[ $CNI_COMMAND = ADD ] && echo '{result}'\n")
        (cni / "clingy").chmod(0o755)
        (cni / "net.conflist").write_text(
            json.dumps({"cniVersion": "1.0.0", "name": "net", "plugins": [{"type": "clingy"}]}))
        self.cluster.up("--runtime", "containers", "--agent-flag", f"cni-conf-dir={cni}",
                        "--agent-flag", f"cni-bin-dir={cni}")
        self.create(lab.pod("held"))
        self.assertEqual(self.wait("held")["status"]["podIP"], "10.91.0.2")
        self.assertIn("INFO PodNetworkNotTested", self.cluster.keelson("status", check=False).stdout)

    def purge_needs_no_agent_and_no_supervisor(self):
        folder = self.cluster.folder
        os.mkdir(f"{folder}/nodes/n1/bound")
        lab.run("mount", "--bind", str(self.host), f"{folder}/nodes/n1/bound")
        for pattern in ("run/supervise.lock", "run/n*.pid", "nodes/*/pods/*/lock"):
            for path in glob.glob(f"{folder}/{pattern}"):
                os.kill(int(Path(path).read_text().split()[0]), signal.SIGKILL)
        done = self.cluster.down(*lab.PURGE, "--dir", f"{os.path.relpath(folder)}/")
        self.assertRegex(done.stderr, "^Warning: cannot clean up .* on this host: pod .*clingy.*\n$")
        self.assertFalse(os.path.exists(folder))
        self.assertEqual(remains(folder, self.before), [])
        self.assertEqual(sorted(os.listdir(self.host / "inner")), ["one", "two"])


class Calls(lab.Case):
    def test_a_token_is_bound_to_its_pod_and_node(self):
        made = self.create(lab.pod(
            "token", "cat /var/run/secrets/kubernetes.io/serviceaccount/token; echo; exec sleep 60"))
        payload = self.wait_log("token", "\n").split(".")[1]
        claims = json.loads(base64.urlsafe_b64decode(payload + "=="))["kubernetes.io"]
        self.assertEqual(claims["pod"], {"name": "token", "uid": made["metadata"]["uid"]})
        self.assertEqual(claims["node"]["name"], "n1")

    def test_a_node_gets_no_token_of_an_account_that_its_pods_do_not_use(self):
        self.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "other"}})
        pki = f"{self.cluster.folder}/pki"
        refused = lab.run(
            lab.KUBECTLS[max(lab.KUBECTLS)], "create", "token", "other", "-n", self.namespace,
            f"--server=https://127.0.0.1:{self.cluster.port}", "--kubeconfig=/dev/null",
            f"--certificate-authority={pki}/api-ca.crt", f"--client-certificate={pki}/api/n1.crt",
            f"--client-key={pki}/api/n1.key", check=False)
        self.assertIn("no relationship found between node 'n1' and this object", refused.stderr)

    def test_repeated_events_are_counted_in_one(self):
        self.create(lab.pod("failing", "exit 1"))
        starts = lambda: [event for event in self.events("failing") if event["reason"] == "Started"]
        lab.until(lambda: any(event["count"] >= 3 for event in starts()),
                  lambda: self.describe("failing"))
        (event,) = starts()
        self.assertEqual(event["source"], {"component": "kubelet", "host": "n1"})
        self.assertEqual(event["involvedObject"]["fieldPath"], "spec.containers{main}")
        waits = lambda: [event for event in self.events("failing") if event["reason"] == "BackOff"]
        lab.until(lambda: any(event["count"] >= 2 for event in waits()),
                  lambda: self.describe("failing"))
        self.assertEqual(len(waits()), 1)


class Runtimes(lab.Case):
    def runtime_of_agent(self, folder, *flags):
        """Starts an agent that finds no store, and returns the runtime that it notes."""
        command = [lab.KEELSON, "agent", "--node", "alone", "--dir", folder,
                   "--endpoints", "127.0.0.1:1", *flags]
        with tempfile.NamedTemporaryFile(dir=lab.SCRATCH) as file:
            log = Path(file.name)
            with subprocess.Popen(command, stderr=file) as agent:
                try:
                    lab.until(lambda: "node agent started" in log.read_text(), log.read_text)
                finally:
                    agent.kill()
        return Path(folder, "runtime").read_text().strip()

    def test_a_node_folder_remembers_its_runtime(self):
        folder = f"{lab.SCRATCH}/node-alone"
        self.assertEqual(self.runtime_of_agent(folder), "containers")
        self.assertEqual(self.runtime_of_agent(folder, "--runtime", "process"), "process")
        self.assertEqual(self.runtime_of_agent(folder), "process")

    def test_a_released_node_folder_keeps_processes(self):
        folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        shutil.unpack_archive(Path(__file__).parent / "../../../Fixtures/released/cluster-1.tar.gz", folder)
        shutil.rmtree(f"{folder}/nodes/n1/pods")
        self.assertEqual(self.runtime_of_agent(f"{folder}/nodes/n1"), "process")

    def test_up_without_runc_says_what_helps_and_purge_leaves_the_disk_mounted(self):
        folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        lab.run("mount", "-t", "tmpfs", "-o", "size=1g", "disk", folder)
        self.addCleanup(lab.run, "umount", folder)
        hide = "".join(f"mount --bind /dev/null {lab.need(name, name)} && " for name in ("runc", "crun")) + 'exec "$@"'
        said = lab.run("unshare", "--mount", "sh", "-c", hide, "-", lab.KEELSON, "up",
                       "--dir", folder, "--members", "1", "--nodes", "0").stdout
        lab.run(lab.KEELSON, "down", "--purge", "--dir", folder)
        self.assertEqual((os.path.ismount(folder), os.listdir(folder)), (True, []))
        self.assertRegex(said, "containers cannot start: .*apt-get install .*runc")

    def test_an_invalid_registries_file_starts_no_cluster(self):
        cluster = lab.Cluster()
        Path(cluster.folder, "registries.yaml").write_text("mirrors: [")
        self.assertIn("every image pull would fail", cluster.keelson("up", check=False).stderr)
        self.assertFalse(Path(cluster.folder, "cluster.json").exists())

    def test_crun_replaces_runc_only_on_cgroups_that_it_supports(self):
        folder = tempfile.mkdtemp(dir=lab.SCRATCH)
        hide = f'mount --bind /dev/null {lab.need("runc", "runc")} && exec "$@"'
        said = lab.run("unshare", "--mount", "sh", "-c", hide, "-", lab.KEELSON, "up",
                       "--dir", folder, "--members", "1", "--nodes", "0").stdout
        lab.run(lab.KEELSON, "down", "--purge", "--dir", folder)
        is_hybrid = lab.run("cat", "/sys/fs/cgroup/unified/cgroup.controllers", check=False).stdout.strip()
        self.assertRegex(said, "crun does not support .* hybrid cgroups" if is_hybrid else "runtime +containers\n")

    def test_flags_that_make_no_sense_are_refused_before_anything_is_made(self):
        folder = f"{lab.SCRATCH}/never"
        for command, text in {
            "up --runtime docker": '"containers" or "process"',
            "up --cluster-cidr 10.1.0.0/24": "from 8 to 17",
            "up --node-cidr 10.1.0.0/28": "from 8 to 25",
            "up --proxy-mode iptables": "auto, ipvs, nftables",
            "up --ipvs-scheduler fair": "rr, wrr",
            "up --trusted-cidr 192.0.2.1": "expected a CIDR range",
            "up --overlay gre": "none, vxlan",
            "up --agent-flag restart-backof=1s": "did you mean --restart-backoff",
            "up --agent-flag cluster-dns=here": "expected IP addresses",
            "up --agent-flag node=x": "--node is managed by keelson up",
            "up --agent-flag port": "NAME=VALUE",
            "agent --node a --pod-cidr 10.1.0.0": "--pod-cidr",
            "agent --node a --api-servers 127.0.0.1:1": "must be used together",
        }.items():
            with self.subTest(command):
                done = lab.run(lab.KEELSON, *command.split(), "--dir", folder, check=False)
                self.assertIn(text, done.stderr)
                self.assertEqual(done.returncode, 2)
                self.assertFalse(os.path.exists(folder))


class Demo(lab.Case):
    flags = ("--demo",)
    own_host = True

    def test_runs_containers_of_an_image_that_no_registry_has(self):
        pods = self.cluster.call("GET", "/api/v1/namespaces/default/pods")["items"]
        self.assertEqual([lab.ready(pod) for pod in pods], [True] * 10)
        for pod in pods:
            self.assertRegex(pod["status"]["podIP"], r"^10\.244\.[01]\.")
            self.assertIn("keelson-demo:1", lab.status(pod)["image"])
