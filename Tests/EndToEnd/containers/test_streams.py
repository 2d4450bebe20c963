"""Stock kubectl reaches into containers: 1.27 by SPDY, the newer ones by WebSocket."""

import contextlib
import functools
import hashlib
import os
import pathlib
import random
import re
import select
import socket
import subprocess
import tempfile
import termios
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import lab

NOISE = random.Random(1).randbytes(3 << 20)
WEB, CHECKSUM, ENDLESS, DEAF, WEB_V6, CLOSED = range(8080, 8086)
SERVERS = f"""
    mkdir /tmp/www; hostname > /tmp/www/index.html
    httpd -p 127.0.0.1:{WEB} -h /tmp/www; httpd -p '[::1]:{WEB_V6}' -h /tmp/www
    nc -ll -p {CHECKSUM} -e md5sum & nc -ll -p {DEAF} -e sleep 3600 &
    nc -ll -p {ENDLESS} -e sh -c 'while echo x; do sleep 0.1; done' &
    until [ $(netstat -ltn | grep -c LISTEN) = 5 ]; do sleep 0.05; done; echo listening; wait"""

# The sockets between a client and a container hold less than this together.
BUFFERED_BYTES_MAX = 96 << 20


class Kubectl:
    """One version of kubectl, with a name of its own for what it creates."""

    def __init__(self, case, version):
        self.name = "v" + version.replace(".", "-")
        self.run = functools.partial(case.kubectl, version=version)
        self.command = functools.partial(case.kubectl_command, version=version)

    def shell(self, script, *flags, **options):
        return self.run("exec", "-q", "deployment/web", *flags, "--", "sh", "-c", script, **options)

    @contextlib.contextmanager
    def started(self, *arguments, prefix=(), **options):
        with subprocess.Popen([*prefix, *self.command(*arguments)], **options) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextlib.contextmanager
    def on_terminal(self, *arguments):
        master, slave = os.openpty()
        termios.tcsetwinsize(master, (24, 80))
        with open(master), open(slave), self.started(
                *arguments, prefix=("setsid", "--ctty"),
                stdin=slave, stdout=slave, stderr=slave) as process:
            yield Screen(master, process)

    @contextlib.contextmanager
    def forwarding(self, target, *ports):
        """Yields kubectl's output and the local ports."""
        with self.started("port-forward", "--address=127.0.0.1", target, *(f":{p}" for p in ports),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            screen = Screen(process.stdout.fileno(), process)
            yield screen, *(int(screen.expect(r"127.0.0.1:(\d+) ->")[1]) for _ in ports)


class Screen:
    """The output of a running kubectl, and its keyboard where it has a terminal."""

    def __init__(self, descriptor, process):
        self.descriptor, self.process, self.unread = descriptor, process, ""

    def type(self, text):
        os.write(self.descriptor, text.encode())

    def expect(self, pattern):
        def found():
            if select.select([self.descriptor], [], [], 0)[0]:
                self.unread += os.read(self.descriptor, 1 << 16).decode(errors="replace")
            return re.search(pattern, self.unread)
        match = lab.until(found, lambda: f"{pattern!r} in {self.unread!r}")
        self.unread = self.unread[match.end():]
        return match

    def exit_code(self):
        return self.process.wait(lab.DEADLINE_SECONDS)


def with_each_kubectl(test):
    """Runs a test with all versions at once."""
    @functools.wraps(test)
    def run_all(self):
        with ThreadPoolExecutor(len(lab.KUBECTLS)) as pool:
            runs = {each: pool.submit(test, self, Kubectl(self, each)) for each in lab.KUBECTLS}
        for version, run in runs.items():
            with self.subTest(kubectl=version):
                run.result()
    return run_all


def connect(port):
    return socket.create_connection(("127.0.0.1", port), lab.DEADLINE_SECONDS)


def page(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=lab.DEADLINE_SECONDS) as answer:
        return answer.read().decode().strip()


def fill(file):
    """Writes zeros until none is taken for a second, and returns how many were."""
    os.set_blocking(file.fileno(), False)
    count = 0
    while select.select([], [file], [], 1)[1]:
        count += os.write(file.fileno(), bytes(1 << 16))
        assert count < BUFFERED_BYTES_MAX, "nothing holds the writer back"
    return count


class Streams(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        labels = {"app": "web"}
        template = {"metadata": {"labels": labels}, "spec": lab.pod("web", SERVERS)["spec"]}
        cls.create(
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
             "spec": {"selector": {"matchLabels": labels}, "template": template}},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": WEB}]}})
        cls.web = lab.until(lambda: cls.get("")["items"], "a pod")[0]["metadata"]["name"]
        cls.wait_log(cls.web, "listening")
        cls.wait(cls.web)

    @with_each_kubectl
    def test_exec_keeps_the_outputs_apart_and_tells_the_exit_code(self, kubectl):
        done = kubectl.shell("echo 'é & +%'; echo trouble >&2; exit 42", check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr),
                         (42, "é & +%\n", "trouble\ncommand terminated with exit code 42\n"))
        missing = kubectl.run("exec", self.web, "--", "nowhere", check=False)
        self.assertNotEqual(missing.returncode, 0)
        self.assertIn("executable file not found", missing.stderr)

    @with_each_kubectl
    def test_exec_passes_input_to_its_end_or_until_the_command_ends(self, kubectl):
        self.assertTrue(kubectl.shell("cat", "-i", input=NOISE, text=False).stdout == NOISE)
        early = kubectl.shell("head -c 9", "-i", input=NOISE, text=False)
        self.assertEqual(early.stdout, NOISE[:9])

    @with_each_kubectl
    def test_exec_is_held_back_by_a_client_that_does_not_read_and_loses_nothing(self, kubectl):
        with kubectl.started("exec", "-iq", self.web, "--", "cat",
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            count = fill(process.stdin)
            output, _ = process.communicate(timeout=lab.DEADLINE_SECONDS)
            self.assertEqual((len(output), process.returncode), (count, 0))

    @with_each_kubectl
    def test_exec_has_a_terminal_that_follows_the_window(self, kubectl):
        script = "trap 'exit 7' INT; while :; do stty size; sleep 0.1; done"
        with kubectl.on_terminal("exec", "-it", self.web, "--", "sh", "-c", script) as screen:
            screen.expect("24 80")
            termios.tcsetwinsize(screen.descriptor, (50, 132))
            screen.expect("50 132")
            screen.type("\x03")
            self.assertEqual(screen.exit_code(), 7)

    @with_each_kubectl
    def test_attach_feeds_the_container_and_hears_it_to_its_end(self, kubectl):
        name = f"attach-{kubectl.name}"
        self.create(lab.pod(name, "tr a-z A-Z; echo over >&2", restartPolicy="Never",
                            main={"stdin": True, "stdinOnce": True}))
        self.wait(name)
        done = kubectl.run("attach", "-iq", name, input="hello\n")
        self.assertEqual((done.stdout, done.stderr), ("HELLO\n", "over\n"))

    @with_each_kubectl
    def test_cp_copies_a_folder_both_ways(self, kubectl):
        folder = pathlib.Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        (folder / "there").mkdir()
        (folder / "there/noise").write_bytes(NOISE)
        kubectl.run("cp", f"{folder}/there", f"{self.web}:/tmp/{kubectl.name}")
        kubectl.run("cp", f"{self.web}:/tmp/{kubectl.name}", f"{folder}/back")
        self.assertTrue((folder / "back/noise").read_bytes() == NOISE)

    @with_each_kubectl
    def test_run_gives_a_terminal_and_removes_the_pod(self, kubectl):
        name = f"run-{kubectl.name}"
        with kubectl.on_terminal("run", "-it", "--rm", "--restart=Never", "--image=busybox", name,
                                 "--", "sh", "-c", "read code; tty; exit $code") as screen:
            screen.expect("command prompt")
            screen.type("5\n")
            screen.expect("/dev/pts/0")
            self.assertEqual(screen.exit_code(), 5)
        self.wait_gone(name)

    @with_each_kubectl
    def test_debug_adds_a_container_that_sees_its_target(self, kubectl):
        with kubectl.on_terminal("debug", "-it", self.web, "--image=busybox", "--target=main",
                                 "-c", kubectl.name, "--", "sh", "-c", "read line; ps") as screen:
            screen.expect("command prompt")
            screen.type("\n")
            screen.expect("httpd")
            self.assertEqual(screen.exit_code(), 0)
        self.assertIn("httpd", kubectl.run("logs", self.web, "-c", kubectl.name).stdout)

    def test_patch_resizes_a_container_as_exec_sees_it(self):
        self.create(lab.pod("sized", main={"resources": {"limits": {"memory": "64Mi"}}}))
        self.wait("sized")
        self.kubectl("patch", "pod/sized", "--subresource=resize", "--patch",
                     "spec: {containers: [{name: main, resources: {limits: {memory: 96Mi}}}]}")
        script = "cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes"
        lab.until(lambda: int(self.kubectl("exec", "sized", "--", "sh", "-c", script).stdout)
                  == 96 << 20, lambda: self.describe("sized"))

    @with_each_kubectl
    def test_port_forward_reaches_localhost_by_pod_deployment_and_service(self, kubectl):
        for target, remote in ((self.web, WEB_V6), ("deployment/web", WEB), ("service/web", 80)):
            with kubectl.forwarding(target, remote) as (_, port), ThreadPoolExecutor(2) as pool:
                self.assertEqual(set(pool.map(page, [port] * 8)), {self.web})

    @with_each_kubectl
    def test_port_forward_passes_a_half_close_on_and_names_a_closed_port(self, kubectl):
        with kubectl.forwarding(self.web, CHECKSUM, CLOSED) as (screen, checksum, closed):
            with connect(checksum) as client, client.makefile() as answer:
                client.sendall(NOISE)
                client.shutdown(socket.SHUT_WR)
                self.assertEqual(answer.read(), f"{hashlib.md5(NOISE).hexdigest()}  -\n")
            with connect(closed):
                screen.expect(f"127.0.0.1:{CLOSED}: connect: connection refused")

    def test_port_forward_outlives_a_client_that_leaves_and_waits_for_a_slow_pod(self):
        kubectl = Kubectl(self, max(lab.KUBECTLS))
        with kubectl.forwarding(self.web, ENDLESS, WEB, DEAF) as (_, endless, web, deaf):
            with connect(endless) as client:
                client.shutdown(socket.SHUT_WR)
                self.assertEqual(client.recv(2), b"x\n")
            if lab.WHOLE:
                lab.until(lambda: f":{ENDLESS} " not in kubectl.shell("netstat -tn").stdout,
                          "the end of the connection that was left")
            self.assertEqual(page(web), self.web)
            with connect(deaf) as client:
                fill(client)

    def test_port_forward_reaches_the_host_only_for_a_pod_in_its_network(self):
        self.create(lab.pod("on-host", hostNetwork=True),
                    lab.pod("over", "true", restartPolicy="Never"))
        self.wait("on-host")
        self.wait("over", lab.phase("Succeeded"))
        with socket.create_server(("127.0.0.1", 0)) as server:
            query = f"portforward?ports={server.getsockname()[1]}"
            self.assertIn(b"connection refused", self.hear(f"{self.web}/{query}", b"refused"))
            self.assertIn(b"is not running", self.hear(f"over/{query}", b"running"))
            self.assertFalse(select.select([server], [], [], 0)[0])
            self.hear(f"on-host/{query}", b"101 Switching")
            lab.until(lambda: select.select([server], [], [], 0)[0], "a connection")

    def test_a_websocket_reads_a_log_and_runs_a_command_as_a_browser_would(self):
        log = f"{self.web}/log?container=main"
        command = f"{self.web}/exec?container=main&command=echo&command=hi&stdout=1"
        close = b"\x88\x02\x03\xe8"
        for path, subprotocol, messages in (
                (log, "binary.k8s.io", b"\x82\x0alistening\n"),
                (log, "base64.binary.k8s.io", b"\x81\x10bGlzdGVuaW5nCg=="),
                (command, "channel.k8s.io", b"\x82\x01\x01\x82\x04\x01hi\n")):
            heard = self.hear(path, close, subprotocol)
            self.assertEqual(heard.partition(b"\r\n\r\n")[2], messages + close)
        self.assertIn(b"HTTP/1.1 400", self.hear(log, close, ahead="too early"))

    def hear(self, path, end, subprotocol="v4.channel.k8s.io", ahead=""):
        """Opens a WebSocket where kubectl would not, and returns what comes until `end` has."""
        with self.cluster.tls.wrap_socket(
                connect(self.cluster.port), server_hostname="127.0.0.1") as client:
            client.sendall("\r\n".join([
                f"GET {self.path('pods', path)} HTTP/1.1", "Host: localhost", "Connection: Upgrade",
                "Upgrade: websocket", "Sec-WebSocket-Version: 13",
                f"Sec-WebSocket-Key: {'A' * 22}==", f"Sec-WebSocket-Protocol: {subprotocol}",
                "", ahead]).encode())
            heard = b""
            while end not in heard and (part := client.recv(1 << 16)):
                heard += part
            return heard
