#!/usr/bin/env python3
"""Writes calls.tsv: the same calls to a real etcd, through its JSON gateway and through gRPC.

    unshare -n sh -c 'ip link set lo up; python3 record.py PATH_OF_ETCD'

Each protocol gets a new etcd with the same identity, so the responses are equal. Needs PyPI's grpcio and protobuf.
"""

import contextlib
import importlib.util
import json
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import grpc
from google.protobuf import json_format, message_factory

DIRECTORY = Path(__file__).parent
KV, LEASE, AUTH = "/etcdserverpb.KV/", "/etcdserverpb.Lease/", "/etcdserverpb.Auth/"
MAINTENANCE, ELECTION = "/etcdserverpb.Maintenance/", "/v3electionpb.Election/"
LEADER = {"name": "ZQ==", "key": "ZS83", "rev": "8", "lease": "7"}
NESTED = {"request_txn": {"success": [{"request_range": {"key": "Yg=="}}]}}

# The HTTP path, the gRPC path, the request type and the request, with fields in the order of their numbers.
CALLS: list[tuple[str, str, str, dict[str, Any]]] = [
    ("lease/grant", LEASE + "LeaseGrant", "LeaseGrant", {"TTL": 600, "ID": "7"}),
    ("lease/grant", LEASE + "LeaseGrant", "LeaseGrant", {"TTL": "600", "ID": -9223372036854775808}),
    ("kv/put", KV + "Put", "Put", {"key": "YQ==", "value": "+/+/AA==", "lease": 7}),
    ("kv/put", KV + "Put", "Put", {"key": "YQ==", "value": "eHk=", "prevKv": True, "ignore_lease": True}),
    ("kv/put", KV + "Put", "Put", {"key": "Yg==", "value": "", "lease": "-9223372036854775808", "prev_kv": False}),
    ("kv/range", KV + "Range", "Range", {"key": "bm9uZQ==", "range_end": None, "other": [{"a": [1.5e3, "\n"]}]}),
    ("kv/range", KV + "Range", "Range", {"key": "AA==", "rangeEnd": "AA==", "sort_order": "DESCEND", "sort_target": 3}),
    ("kv/range", KV + "Range", "Range", {"key": "AA==", "range_end": "AA==", "limit": 1, "keys_only": True}),
    ("kv/txn", KV + "Txn", "Txn", {
        "compare": [{"target": "CREATE", "key": "Yw==", "create_revision": 0},
                    {"result": "NOT_EQUAL", "target": "VALUE", "key": "YQ==", "value": ""}],
        "success": [{"request_put": {"key": "Yw==", "value": "eHh4" * 60}}, NESTED], "failure": []}),
    ("kv/txn", KV + "Txn", "Txn", {"compare": [{"key": "YQ==", "version": 9, "range_end": "eg=="}]}),
    ("kv/deleterange", KV + "DeleteRange", "DeleteRange", {"key": "Yg==", "range_end": "ZA==", "prev_kv": True}),
    ("watch", "/etcdserverpb.Watch/Watch", "Watch", {"create_request": {
        "key": "YQ==", "range_end": "eg==", "start_revision": 2, "prev_kv": True, "watch_id": 3}}),
    ("watch", "/etcdserverpb.Watch/Watch", "Watch", {"create_request": {
        "key": "Yg==", "start_revision": 2, "filters": ["NOPUT"]}}),
    ("lease/keepalive", LEASE + "LeaseKeepAlive", "LeaseKeepAlive", {"ID": 7}),
    ("lease/keepalive", LEASE + "LeaseKeepAlive", "LeaseKeepAlive", {"ID": 8}),
    ("kv/lease/timetolive", LEASE + "LeaseTimeToLive", "LeaseTimeToLive", {"ID": 8, "keys": True}),
    ("lease/revoke", LEASE + "LeaseRevoke", "LeaseRevoke", {"ID": -9223372036854775808}),
    ("lease/leases", LEASE + "LeaseLeases", "LeaseLeases", {}),
    ("cluster/member/list", "/etcdserverpb.Cluster/MemberList", "MemberList", {"linearizable": True}),
    ("maintenance/hash", MAINTENANCE + "Hash", "Hash", {}),
    ("kv/compaction", KV + "Compact", "Compaction", {"revision": 2, "physical": True}),
    ("lock/lock", "/v3lockpb.Lock/Lock", "Lock", {"name": "bA==", "lease": 7}),
    ("election/campaign", ELECTION + "Campaign", "Campaign", {"name": "ZQ==", "lease": 7, "value": "dg=="}),
    ("election/proclaim", ELECTION + "Proclaim", "Proclaim", {"leader": LEADER, "value": "dw=="}),
    ("election/observe", ELECTION + "Observe", "Leader", {"name": "ZQ=="}),
    ("auth/role/add", AUTH + "RoleAdd", "AuthRoleAdd", {"name": 'r"\\\x01é😀'}),
    ("auth/role/add", AUTH + "RoleAdd", "AuthRoleAdd", {"name": "w"}),
    ("auth/role/grant", AUTH + "RoleGrantPermission", "AuthRoleGrantPermission",
     {"name": "w", "perm": {"permType": "READWRITE", "key": "YQ==", "range_end": "Yg=="}}),
    ("auth/role/get", AUTH + "RoleGet", "AuthRoleGet", {"role": "w"}),
    ("auth/role/list", AUTH + "RoleList", "AuthRoleList", {}),
    ("auth/user/add", AUTH + "UserAdd", "AuthUserAdd", {"name": "u", "options": {"no_password": True}}),
    ("auth/status", AUTH + "AuthStatus", "AuthStatus", {}),
    ("maintenance/alarm", MAINTENANCE + "Alarm", "Alarm",
     {"action": "ACTIVATE", "memberID": "18446744073709551615", "alarm": "NOSPACE"}),
]


@contextlib.contextmanager
def etcd() -> Iterator[grpc.Channel]:
    with tempfile.TemporaryDirectory() as directory, grpc.insecure_channel("127.0.0.1:2379") as channel:
        process = subprocess.Popen([sys.argv[1], "--data-dir", directory], stderr=subprocess.DEVNULL)
        try:
            grpc.channel_ready_future(channel).result(timeout=60)
            yield channel
        finally:
            process.kill()
            process.wait()


def with_enum_numbers(value: Any, field: Any) -> Any:
    """Replaces enum names, which have a prefix in the descriptor pool."""
    if isinstance(value, list):
        return [with_enum_numbers(item, field) for item in value]
    if field.enum_type and isinstance(value, str):
        return field.enum_type.values_by_name[f"{field.enum_type.name}_{value}"].number
    return message_with_enum_numbers(value, field.message_type) if isinstance(value, dict) else value


def message_with_enum_numbers(message: dict[str, Any], descriptor: Any) -> dict[str, Any]:
    fields = descriptor.fields_by_name
    return {name: with_enum_numbers(value, fields[name]) if name in fields else value
            for name, value in message.items()}


def main() -> None:
    specification = importlib.util.spec_from_file_location("messages", DIRECTORY / "../etcd-messages/generate.py")
    assert specification and specification.loader
    messages = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(messages)
    pool, _ = messages.build_pool()
    rows = []
    with etcd():
        for path, _, _, request in CALLS:
            url = f"http://127.0.0.1:2379/v3/{path}"
            with urllib.request.urlopen(url, json.dumps(request).encode(), 20) as body:
                # The first response of a watch has no events.
                lines = [body.readline() for _ in range(2 if path == "watch" else 1)]
            rows.append([f"/v3/{path}", json.dumps(request), lines[-1].decode().rstrip("\n")])
    with etcd() as channel:
        for row, (path, method, name, request) in zip(rows, CALLS, strict=True):
            descriptor = pool.FindMessageTypeByName(f"all.{name}Request")
            message = message_factory.GetMessageClass(descriptor)()
            json_format.ParseDict(message_with_enum_numbers(request, descriptor), message, ignore_unknown_fields=True)
            encoded = message.SerializeToString()
            call = channel.stream_stream(method)(iter([encoded]), timeout=20)
            responses = [next(call) for _ in range(2 if path == "watch" else 1)]
            call.cancel()
            row += [encoded.hex(), responses[-1].hex()]
    version = subprocess.run([sys.argv[1], "--version"], capture_output=True, text=True, check=True).stdout.split()[2]
    header = f"# Written by record.py with etcd {version}: path, JSON request and response, protobuf request and response.\n"
    (DIRECTORY / "calls.tsv").write_text(header + "".join("\t".join(row) + "\n" for row in rows))


main()
