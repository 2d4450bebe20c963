"""Certificates renew themselves and authorities roll over, while the cluster runs and while it is off."""

import contextlib
import glob
import os
import shutil
import signal
import tempfile
import threading
import unittest
from pathlib import Path

import lab

AUTHORITIES = "peer-ca", "client-ca", "node-ca", "api-ca", "agent-ca"


def certificates(cluster, name):
    """Returns the certificates of a file in pki, each as its text."""
    return Path(f"{cluster.folder}/pki/{name}.crt").read_text().split("-----BEGIN CERTIFICATE-----")[1:]


def kubectl(kubeconfig, *words, check=True):
    return lab.run(lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={kubeconfig}", *words, check=check)


class Load:
    """Runs each command again and again. Each run is a new process, with new handshakes."""

    def __init__(self, *commands):
        self.failures, self.rounds, self.is_over = [], [0] * len(commands), False
        self.threads = [threading.Thread(target=self.repeat, args=each) for each in enumerate(commands)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()

    def repeat(self, index, command):
        while not self.is_over:
            try:
                command(self.rounds[index])
            except Exception as failure:
                self.failures.append(str(failure))
            self.rounds[index] += 1

    def pass_a_round(self):
        """Returns once each command has had a whole run."""
        begun = list(self.rounds)
        lab.until(lambda: all(now >= then + 2 for now, then in zip(self.rounds, begun)), "the load")


class WhileRunning(lab.Case):
    flags = "--members=3", "--certificate-validity=30s", f"--ca-validity={'2m' if lab.WHOLE else '1h'}"

    def copy_of_kubeconfig(self):
        return shutil.copy(f"{self.cluster.folder}/kubeconfig", tempfile.mkdtemp(dir=lab.SCRATCH))

    def rotate(self, load, result):
        said = self.cluster.keelson("certs", "rotate-ca").stdout
        self.assertEqual(said.count(result), len(AUTHORITIES), said)
        load.pass_a_round()

    def await_publication(self):
        trusted = [Path(f"{self.cluster.folder}/pki/{name}.crt") for name in ("api-ca", "agent-ca")]
        lab.until(lambda: "".join(path.read_text() for path in trusted) == self.kubectl(
            "get", "configmap/kube-root-ca.crt", r"-ojsonpath={.data.ca\.crt}").stdout, "the pods' ca.crt")

    def connection_error(self, kubeconfig):
        done = kubectl(kubeconfig, "get", "nodes", check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stderr

    def rotate_by_hand(self, load):
        first = {name: certificates(self.cluster, name) for name in AUTHORITIES}
        early = self.copy_of_kubeconfig()
        self.rotate(load, "a new CA was created")
        self.await_publication()
        kubectl(early, "get", "nodes")
        timely = self.copy_of_kubeconfig()
        self.rotate(load, "the new CA now signs")
        kubectl(timely, "get", "nodes")
        self.assertIn("unknown authority", kubectl(early, "get", "nodes", check=False).stderr)
        self.rotate(load, "no longer trusted")
        # With TLS 1.3 the alert follows the handshake, and kubectl sometimes reports only a closed connection.
        lab.until(lambda: "unknown certificate authority" in self.connection_error(timely), "the server's alert", 10)
        for name in AUTHORITIES:
            self.assertEqual(len(certificates(self.cluster, name)), 1)
            self.assertNotEqual(certificates(self.cluster, name), first[name])
        self.await_publication()

    def await_replacement(self, names, seconds):
        known = {name: certificates(self.cluster, name)[0] for name in names}
        lab.until(lambda: all(text not in certificates(self.cluster, name) for name, text in known.items()),
                  lambda: self.cluster.keelson("certs", check=False).stdout, seconds)

    @lab.slow(40)
    def test_no_request_fails(self):
        self.create(lab.pod("talker", "echo hello; exec sleep 3600"))
        self.wait_log("talker", "hello")
        leaves = [path[len(f"{self.cluster.folder}/pki/"):-len(".crt")]
                  for path in glob.glob(f"{self.cluster.folder}/pki/*/*.crt") if ".next" not in path]
        with Load(lambda number: self.kubectl("create", "configmap", f"c{number}"),
                  lambda _: self.assertEqual(self.kubectl("logs", "talker").stdout, "hello\n"),
                  lambda number: self.cluster.keelson("store", "put", f"load/{number}", "x")) as load:
            self.rotate_by_hand(load)
            self.await_replacement(leaves, 30)
            if lab.WHOLE:
                self.await_replacement(AUTHORITIES, 150)
            load.pass_a_round()
        self.assertEqual(load.failures, [])
        self.assertEqual(self.kubectl("get", "configmaps", "-oname").stdout.count("/c"), load.rounds[0])
        print(f"{sum(load.rounds)} requests, ", end="", flush=True)

        # These have kept their connections so far, and have to be let in anew.
        for process in "s2", "n1":
            os.kill(self.cluster.pid(process), signal.SIGKILL)
        lab.until(lambda: self.cluster.keelson("status", check=False).returncode == 0, "the restart of s2")
        self.kubectl("run", "later", "--image=busybox", "--restart=Never", "--", "echo", "hello")
        lab.until(lambda: self.kubectl("logs", "later", check=False).stdout == "hello\n", "a new pod's log")
        lab.until(lambda: self.cluster.keelson("status", check=False).returncode == 0, "a sound cluster")
        self.cluster.tls = self.cluster.tls_of("kubernetes-admin")


class WhileOff(unittest.TestCase):
    def setUp(self):
        self.cluster = lab.Cluster("--runtime=process")
        self.kubeconfig, self.pki = f"{self.cluster.folder}/kubeconfig", Path(self.cluster.folder, "pki")

    @contextlib.contextmanager
    def clock(self, shift):
        """Shifts the wall clock of all that the cluster's commands start."""
        lab.need("faketime", "faketime")
        usual = self.cluster.environment
        self.cluster.environment = usual | {
            "LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME": shift}
        try:
            yield
        finally:
            self.cluster.environment = usual

    def come_back_after(self, years):
        with self.clock(f"-{years}y"):
            self.enterContext(self.cluster)
            self.cluster.keelson("store", "put", "kept", "value")
            self.cluster.keelson("down")
        ended = self.cluster.keelson("certs", check=False)
        self.assertEqual(ended.returncode, 1)
        self.assertRegex(ended.stdout, r"api/kubernetes-admin .* ended")
        before = certificates(self.cluster, "api-ca")
        self.cluster.up()
        kubectl(self.kubeconfig, "wait", "--for=condition=Ready", "node/n1")
        self.assertEqual(self.cluster.keelson("store", "get", "kept").stdout, "kept\nvalue\n")
        self.assertNotIn("ended", self.cluster.keelson("certs").stdout)
        return before, certificates(self.cluster, "api-ca")

    def test_after_two_years_it_comes_back_with_its_authorities(self):
        before, after = self.come_back_after(2)
        self.assertEqual(before, after)

    def test_after_twelve_years_it_comes_back_with_new_ones(self):
        before, after = self.come_back_after(12)
        self.assertTrue(len(after) == 1 and after != before)

    def test_a_clock_that_is_behind_replaces_nothing_and_steps_that_were_cut_short_are_finished(self):
        self.enterContext(self.cluster).keelson("down")
        files = {path: path.read_bytes() for path in self.pki.rglob("*.*")}
        with self.clock("-30y"):
            self.assertIn("correct the clock", self.cluster.keelson("up", check=False).stderr)
        self.assertEqual({path: path.read_bytes() for path in self.pki.rglob("*.*")}, files)

        self.cluster.keelson("certs", "rotate-ca", "api-ca")
        old, new = certificates(self.cluster, "api-ca")
        (self.pki / "api-ca-next.key").rename(self.pki / "api-ca.key")
        shutil.copy(self.pki / "api-ca.key", self.pki / "client-ca-next.key")
        shutil.copy(self.pki / "api-ca.key", self.pki / "clients/root.key")
        self.cluster.up()
        self.assertEqual(certificates(self.cluster, "api-ca"), [new, old])
        self.assertEqual(len(certificates(self.cluster, "client-ca")), 1)
        kubectl(self.kubeconfig, "get", "nodes")

    def test_a_clock_that_was_ahead_leaves_no_authority_that_could_come_to_sign(self):
        self.enterContext(self.cluster).keelson("down")
        with self.clock("+7y"):
            self.assertIn("a new CA was created", self.cluster.keelson("certs", "renew").stdout)
        self.assertIn("not begun", self.cluster.keelson("certs", check=False).stdout)
        self.assertIn("was discarded", self.cluster.up().stdout)
        self.assertIn("a new CA was created", self.cluster.keelson("certs", "rotate-ca").stdout)
        self.cluster.keelson("certs")
        kubectl(self.kubeconfig, "get", "nodes")

    def test_damaged_leaves_are_made_anew_and_half_an_authority_is_never_replaced(self):
        self.enterContext(self.cluster).keelson("down")
        key, leaf = (self.pki / "api-ca.key").read_bytes(), self.pki / "agents/n1.key"
        leaf.write_bytes(b"")
        self.assertEqual(self.cluster.keelson("certs", check=False).returncode, 1)
        (self.pki / "api-ca.crt").rename(self.pki / "mislaid")
        self.assertIn("api-ca.crt is missing", self.cluster.keelson("up", check=False).stderr)
        self.assertEqual((self.pki / "api-ca.key").read_bytes(), key)
        self.assertIn(b"PRIVATE KEY", leaf.read_bytes())

        (self.pki / "api-ca.key").unlink()
        self.assertIn("its key are missing", self.cluster.keelson("certs", "renew", check=False).stderr)
        self.assertRegex(self.cluster.up().stdout, "api-ca +was missing; created a new CA")
        kubectl(self.kubeconfig, "get", "nodes")

        os.chown(f"{self.cluster.folder}/cluster.json", 1000, 1000)
        self.assertIn("as that user", self.cluster.keelson("certs", "renew", check=False).stderr)

    def test_terms_that_cannot_hold_are_refused(self):
        self.addCleanup(shutil.rmtree, self.cluster.folder)
        refused = self.cluster.keelson("up", "--ca-validity=8760h", check=False)
        self.assertEqual(refused.returncode, 2)
        self.assertIn("at least four times", refused.stderr)
