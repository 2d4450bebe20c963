"""Finds and kills a pod's supervisor, and speaks to it as the agent does."""

import contextlib
import json
import os
import select
import signal
import socket
import struct

import lab

OPEN, INPUT, INPUT_END, RESIZE, OUTPUT, ERRORS, EXITED, FAILED = range(1, 9)


def read(path):
    """Returns a file's text, which is empty while there is no such file."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as file:
        return file.read()
    return ""


def pid(folder):
    """Returns the pid of the supervisor that holds a pod's folder, or None."""
    holder = read(f"{folder}/lock").strip()
    return int(holder) if holder and folder in read(f"/proc/{holder}/cmdline") else None


def record(folder, container="main"):
    """Returns a container's entry in the record, or {} while it has none."""
    entries = json.loads(read(f"{folder}/record") or "{}").get("containers", [])
    return next((entry for entry in entries if entry["name"] == container), {})


def end(victim, number=signal.SIGKILL):
    """Signals a process and waits for its end."""
    with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(victim)) as handle:
        signal.pidfd_send_signal(handle.fileno(), number)
        assert select.select([handle], [], [], lab.DEADLINE_SECONDS)[0], f"{victim} lives on"


class Session(contextlib.AbstractContextManager):
    """An exec on a pod's socket, or without a command an attach."""

    def __init__(self, folder, *command, container="main", stdin=False, size=None):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(lab.DEADLINE_SECONDS)
        with contextlib.chdir(folder):
            lab.until(lambda: self.socket.connect_ex("streams") == 0, "a supervisor")
        self.file = self.socket.makefile("rb")
        self.output = bytearray()
        # A length below 128 is its own varint.
        words = b"".join(struct.pack("b", len(word)) + word.encode() for word in (container, *command))
        sizes = [(RESIZE, struct.pack(">HH", *size))] if size else []
        self.send((OPEN, bytes([stdin, True, True, bool(size)]) + words), *sizes)

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def send(self, *frames):
        self.socket.sendall(b"".join(struct.pack(">BI", kind, len(payload)) + payload
                                     for kind, payload in frames))

    def receive(self, until=None):
        """Gathers output up to the text `until`, or else returns the exit code or the failure."""
        while until is None or until not in self.output:
            kind, length = struct.unpack(">BI", self.file.read(5))
            payload = self.file.read(length)
            if kind in (EXITED, FAILED):
                assert until is None, f"ended with {payload} after {self.output}"
                return int.from_bytes(payload) if kind == EXITED else payload.decode()
            self.output += payload
