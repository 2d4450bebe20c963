"""Commands of exec and hooks get all their input and outlive their clients, as in Kubernetes."""

import hashlib
import random
import socket
import struct
import subprocess
from urllib.parse import urlencode

import lab
import supervisors


def after(gate, script):
    """Returns a script that waits for the file /tmp/`gate` first."""
    return f"until [ -e /tmp/{gate} ]; do sleep 0.1; done; {script}"


class Commands(lab.Case):
    flags = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        job = f"({after('hook-go', 'seq 50000 && echo done >/tmp/hook')}) &"
        hook = {"postStart": {"exec": {"command": ["sh", "-c", job]}}}
        cls.create(lab.pod("box", main={"lifecycle": hook}))
        cls.wait("box")

    def shell(self, script, pod="box"):
        with supervisors.Session(self.pod_folder(pod), "sh", "-c", script) as session:
            session.receive()
        return session.output.decode().strip()

    def expect(self, script, output):
        lab.until(lambda: self.shell(script) == output,
                  lambda: f"{output!r}, not {self.shell(script)!r}")

    def upload(self, script, data):
        """Sends input and closes, like Python's client: version 4 cannot signal the end of input."""
        query = urlencode({"command": ["sh", "-c", script], "stdin": 1, "stdout": 1}, doseq=True)
        plain = socket.create_connection(("127.0.0.1", self.cluster.port), lab.DEADLINE_SECONDS)
        with self.cluster.tls.wrap_socket(plain, server_hostname="127.0.0.1") as client:
            client.sendall("\r\n".join([
                f"GET {self.path('pods', 'box')}/exec?{query} HTTP/1.1", "Host: localhost",
                "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
                f"Sec-WebSocket-Key: {'A' * 22}==", "Sec-WebSocket-Protocol: v4.channel.k8s.io",
                "", ""]).encode())
            response = b""
            while not response.endswith(b"\x82\x01\x01"):
                response += client.recv(4096) or self.fail(response)
            size = len(data) + 1
            length = bytes([0x80 | size]) if size < 126 else struct.pack(">BQ", 0xff, size)
            mask, channel = bytes(4), bytes(1)
            client.sendall(b"\x82" + length + mask + channel + data + b"\x88\x80" + mask)

    def test_input_is_complete_when_the_client_closes_at_once(self):
        for index, size in enumerate([2, 2, 70_000, 2_000_000, 2_000_000]):
            data = random.Random(index).randbytes(size)
            self.upload(f"md5sum >/tmp/sum{index}", data)
            self.expect(f"cat /tmp/sum{index}", f"{hashlib.md5(data).hexdigest()}  -")

    def test_input_waits_for_a_command_that_reads_late(self):
        data = random.Random(1).randbytes(2_000_000)
        self.upload("sleep 3; tee /tmp/late", data)
        self.expect("md5sum </tmp/late", f"{hashlib.md5(data).hexdigest()}  -")

    def test_a_command_outlives_a_killed_client(self):
        for version in lab.KUBECTLS:
            script = "echo started; " + after(version, f"seq 200000 && echo {version} >/tmp/out")
            command = self.kubectl_command("exec", "box", "--", "sh", "-c", script, version=version)
            with subprocess.Popen(command, stdout=subprocess.PIPE) as client:
                client.stdout.readline()
                client.kill()
            self.shell(f"touch /tmp/{version}")
            self.expect("cat /tmp/out", version)

    @lab.slow(20)
    def test_a_background_job_of_exec_can_write_output(self):
        self.shell(f"({after('job-go', 'seq 50000 && echo done >/tmp/job')}) &")
        self.shell("touch /tmp/job-go")
        self.expect("cat /tmp/job", "done")

    def test_the_background_job_of_a_hook_outlives_the_agent(self):
        supervisors.end(self.cluster.pid("n1"))
        self.shell("touch /tmp/hook-go")
        self.expect("cat /tmp/hook", "done")

    def test_a_probe_that_the_supervisor_runs_is_killed_at_its_timeout(self):
        probe = {"exec": {"command": ["sh", "-c", "echo $$ >>/tmp/pids; exec sleep 3601"]}}
        self.create(lab.pod("slow", main={
            "readinessProbe": probe, "securityContext": {"capabilities": {"add": ["SYS_PTRACE"]}}}))
        self.wait("slow", lab.phase("Running"))
        pid = lab.until(lambda: self.shell("head -n1 /tmp/pids 2>/dev/null", "slow"), "the probe")
        lab.until(lambda: pid not in self.shell("ls /proc", "slow").split(), "the probe's end")
