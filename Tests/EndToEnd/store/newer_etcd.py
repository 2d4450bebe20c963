"""The auth behaviour of etcd 3.6, built on a running 3.4 or 3.5.

Older versions execute some requests that 3.6 rejects, after which the two stores would differ. So
such a request is not sent. Instead, requests without effect ask etcd whether the caller has the
permissions that 3.6 requires, and their error is the response. Each `reason` below is a difference
between Keelson and the older versions.
"""

import base64
import collections
import re
import urllib.request
from collections.abc import Iterator

import grpc
from differential import Side
from json_side import JSONSide, Message, Metadata

ROOT_ONLY = {"Compact", "Defragment", "Hash", "HashKV", "MoveLeader", "AuthStatus"}
ANY_USER = {"Status", "Alarm", "LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive",
            "LeaseLeases"}
DENIED = "PERMISSION_DENIED: etcdserver: permission denied"
KeyRange = tuple[bytes, bytes]


def range_of(request: Message) -> KeyRange:
    return request["key"], request.get("range_end", b"")


class NewerEtcd:
    def __init__(self, side: Side, reasons: collections.Counter) -> None:
        self.side, self.reasons, self.is_enabled = side, reasons, False

    def ask(self, method: str, request: Message, metadata: Metadata = None) -> Message:
        # 3.6 ignores a token while authentication is disabled.
        metadata = metadata if self.is_enabled else None
        for reason, error in self.checks(method, request, metadata):
            if error:
                self.reasons[reason] += 1
                return {"error": error}
        if method == "AuthStatus":
            self.reasons["3.4 has no AuthStatus; its revision is read from the metrics"] += 1
            return self.status(metadata)
        response = self.side.ask(method, request, metadata)
        if "error" in response:
            return response
        self.is_enabled = {"AuthEnable": True, "AuthDisable": False}.get(method, self.is_enabled)
        if method == "RoleGet" and request["role"] == "root":
            self.reasons["3.6 shows the role root with the permission for all keys"] += 1
            read_write = "READWRITE" if isinstance(self.side, JSONSide) else "E_Permission_Type_READWRITE"
            response["perm"] = [{"permType": read_write, "range_end": "AA=="}]
        return response

    def checks(self, method: str, request: Message, metadata: Metadata) -> Iterator[tuple[str, str]]:
        """Yields the reason for each additional check of 3.6, and its error or an empty string."""
        if method == "RoleGrantPermission":
            key, end = range_of(request.get("perm", {"key": b""}))
            if not key or (end not in (b"", b"\0") and end <= key):
                text = "invalid auth management" if "perm" in request else "permission not given"
                yield ("3.6 rejects a missing permission or an empty range",
                       self.root_error(metadata) or f"INVALID_ARGUMENT: etcdserver: {text}")
        if not self.is_enabled:
            return
        if method in ROOT_ONLY or (method == "Alarm" and request["action"]):
            yield "3.6 requires root for compaction and maintenance", self.root_error(metadata)
        if method in ANY_USER:
            yield ("3.6 requires a user for leases, status and alarms",
                   self.root_error(metadata).replace(DENIED, ""))
        reason = "3.6 requires permissions for the keys of a lease"
        if method == "LeaseKeepAlive":
            yield reason, self.permission_error([], self.keys_of(request["ID"]), metadata)
        if method == "LeaseTimeToLive" and request.get("keys"):
            yield reason, self.permission_error(self.keys_of(request["ID"]), [], metadata)
        if method == "LeaseLeases":
            leases = self.side.client.call("LeaseLeases").leases
            yield reason, self.permission_error([key for lease in leases for key in self.keys_of(lease.ID)], [], metadata)
        if method == "Lock" and (error := self.permission_error([], self.keys_of(request["lease"]), metadata)):
            yield reason, "UNKNOWN: " + error.partition(": ")[2]
        # The failure branch of a Txn without comparisons is validated, but never executed.
        if method == "Txn" and not self.error("Txn", {"failure": [{"request_txn": request}]}, metadata):
            reads: list[KeyRange] = []
            writes: list[KeyRange] = []
            self.collect(request, reads, writes)
            yield ("3.6 checks all of a Txn: also nested ones, and the prev_kv and lease of a put",
                   self.permission_error(reads, writes, metadata))

    def collect(self, txn: Message, reads: list[KeyRange], writes: list[KeyRange]) -> None:
        reads += map(range_of, txn["compare"])
        for operation in txn["success"] + txn["failure"]:
            (kind, request), = operation.items()
            if kind == "request_txn":
                self.collect(request, reads, writes)
                continue
            if kind == "request_range" or request["prev_kv"]:
                reads.append(range_of(request))
            if kind != "request_range":
                writes += [range_of(request), *self.keys_of(request.get("lease", 0))]

    def error(self, method: str, request: Message, metadata: Metadata) -> str:
        return Side.ask(self.side, method, request, metadata).get("error", "")

    def root_error(self, metadata: Metadata) -> str:
        return self.error("UserList", {}, metadata)

    def permission_error(self, reads: list[KeyRange], writes: list[KeyRange], metadata: Metadata) -> str:
        operations = [{kind: {"key": key, "range_end": end}}
                      for kind, ranges in [("request_range", reads), ("request_delete_range", writes)]
                      for key, end in set(ranges)]
        return self.error("Txn", {"failure": operations}, metadata) if operations else ""

    def keys_of(self, lease: int) -> list[KeyRange]:
        response = Side.ask(self.side, "LeaseTimeToLive", {"ID": lease, "keys": True}) if lease else {}
        assert "error" not in response, f"etcd must be 3.4.23 or 3.5.1: {response}"
        return [(base64.b64decode(key), b"") for key in response.get("keys", [])]

    def range_ends(self, role: str, key: bytes, root: Metadata) -> list[bytes]:
        """Returns the ends of a role's permissions that start at a key, in etcd's order."""
        try:
            permissions = self.side.client.call("RoleGet", {"role": role}, root if self.is_enabled else None).perm
        except grpc.RpcError:
            return []
        return [permission.range_end for permission in permissions if permission.key == key]

    def status(self, metadata: Metadata) -> Message:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"{self.side.member.client}/metrics", timeout=20) as response:
            [revision] = re.findall(r"(?m)^etcd_debugging_auth_revision (\d+)$", response.read().decode())
        status = {"header": self.side.ask("UserList", {}, metadata)["header"], "authRevision": revision}
        return {**status, "enabled": True} if self.is_enabled else status
