"""A server of the differential tests that receives its requests through the JSON gateway."""

import base64
import contextlib
import http.client
import json
import random
import socket
from collections.abc import Iterator
from typing import Any

import grpc
from differential import Side
from google.protobuf.descriptor import Descriptor, FieldDescriptor
from members import Member
from wire import METHODS, Call

Message = dict[str, Any]
Metadata = list[tuple[str, str]] | None

PATHS = {
    "Range": "kv/range", "Put": "kv/put", "DeleteRange": "kv/deleterange", "Txn": "kv/txn",
    "Compact": "kv/compaction", "Watch": "watch", "LeaseGrant": "lease/grant", "LeaseRevoke": "lease/revoke",
    "LeaseKeepAlive": "lease/keepalive", "LeaseTimeToLive": "lease/timetolive", "LeaseLeases": "lease/leases",
    **{f"Member{verb}": f"cluster/member/{verb.lower()}" for verb in ("Add", "Remove", "Update", "List", "Promote")},
    **{name: f"maintenance/{name.lower()}" for name in ("Alarm", "Status", "Defragment", "Hash", "HashKV", "Snapshot")},
    "MoveLeader": "maintenance/transfer-leadership",
    **{f"Auth{verb}": f"auth/{verb.lower()}" for verb in ("Enable", "Disable", "Status")},
    **{f"{noun}{verb}": f"auth/{noun}/{verb}".lower()
       for noun in ("User", "Role") for verb in ("Add", "Get", "List", "Delete")},
    "Authenticate": "auth/authenticate", "UserChangePassword": "auth/user/changepw",
    "UserGrantRole": "auth/user/grant", "UserRevokeRole": "auth/user/revoke",
    "RoleGrantPermission": "auth/role/grant", "RoleRevokePermission": "auth/role/revoke",
    **{name: f"lock/{name.lower()}" for name in ("Lock", "Unlock")},
    **{name: f"election/{name.lower()}" for name in ("Campaign", "Proclaim", "Leader", "Observe", "Resign")},
}
STREAMS = {"Watch", "LeaseKeepAlive", "Snapshot", "Observe"}
CODE_NAMES = {code.value[0]: code.name for code in grpc.StatusCode}


def spelled(message: Message, descriptor: Descriptor, dice: random.Random) -> Message:
    """Returns a message as JSON values, in a random one of the spellings that protobuf's mapping allows."""
    result: Message = {"unknown": [{"a": 1}]} if dice.randrange(20) == 0 else {}
    for name, value in message.items():
        field = descriptor.fields_by_name[name]
        key = dice.choice([field.name, field.json_name])
        if field.is_repeated:
            result[key] = [spelled_value(item, field, dice) for item in value]
        elif value or field.has_presence or dice.randrange(3) == 0:
            result[key] = spelled_value(value, field, dice)
        elif field.type != field.TYPE_ENUM and dice.randrange(6) == 0:
            result[key] = None
    return result


def spelled_value(value: Any, field: FieldDescriptor, dice: random.Random) -> Any:
    match field.type:
        case field.TYPE_MESSAGE:
            return spelled(value, field.message_type, dice)
        case field.TYPE_BYTES:
            return base64.b64encode(value).decode()
        case field.TYPE_INT64 | field.TYPE_UINT64:
            return dice.choice([value, str(value)])
        case field.TYPE_ENUM:
            # The descriptors of these tests prefix each value's name with that of its enum.
            name = field.enum_type.values_by_number[value].name
            return dice.choice([value, name.removeprefix(f"{field.enum_type.name}_")])
    return value


def chunks(response: http.client.HTTPResponse) -> Iterator[bytes]:
    """Yields the chunks of a body as the server framed them, which http.client does not expose."""
    if not response.chunked:
        yield response.read()
        return
    while size := int(response.fp.readline() or b"0", 16):
        yield response.fp.read(size + 2)[:-2]


class JSONSide(Side):
    """Responses are compared as the server spelled them. The form of each error is kept in `error_forms`."""

    def __init__(self, member: Member) -> None:
        super().__init__(member)
        self.dice, self.version = random.Random(0), self.client.call("Status").version
        self.error_forms: dict[tuple[str, bool], Message] = {}
        self.partial_chunks = 0
        self.connection = self.connect()

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.member.client.removeprefix("http://"), timeout=60)

    def close(self) -> None:
        self.connection.close()
        super().close()

    def send(self, connection: http.client.HTTPConnection, method: str, request: Message, metadata: Metadata) -> None:
        body = json.dumps(spelled(request, METHODS[method][1].DESCRIPTOR, self.dice), indent=self.dice.choice([None, 1]))
        headers = {"Authorization": dict(metadata)["token"]} if metadata else {}
        connection.request("POST", f"/v3/{PATHS[method]}", body.encode(), headers)

    def ask(self, method: str, request: Message, metadata: Metadata = None) -> Message:
        # Before 3.6, etcd's gateway has one path for both hashes.
        if method in ("Hash", "HashKV") and self.version < "3.6":
            return super().ask(method, request, metadata)
        self.send(self.connection, method, request, metadata)
        response = self.connection.getresponse()
        return self.decoded(method, response.status, response.read())

    def start(self, method: str, request: Message, metadata: Metadata = None) -> Call:
        connection = self.connect()
        self.send(connection, method, request, metadata)
        own_socket = connection.sock

        def responses() -> Iterator[Message]:
            with contextlib.closing(connection), contextlib.suppress(OSError), connection.getresponse() as response:
                lines = self.lines(response) if method in STREAMS else [response.read()]
                yield from (self.decoded(method, response.status, line) for line in lines)

        def cancel() -> None:
            with contextlib.suppress(OSError):
                own_socket.shutdown(socket.SHUT_RDWR)
        return Call(responses(), cancel)

    def lines(self, response: http.client.HTTPResponse) -> Iterator[bytes]:
        rest = b""
        for chunk in chunks(response):
            self.partial_chunks += response.status == 200 and not (chunk.endswith(b"\n") and chunk.count(b"\n") == 1)
            *complete, rest = (rest + chunk).split(b"\n")
            yield from complete
        if rest and response.status != 200:
            yield rest

    def decoded(self, method: str, status: int, body: bytes) -> Message:
        assert body.startswith(b"{"), f"{method}: {status} {body!r}"
        message = json.loads(body)
        is_stream_error = method in STREAMS and isinstance(message.get("error"), dict)
        if status == 200 and not is_stream_error:
            return self.comparable(method, message["result"] if method in STREAMS else message)
        error = message["error"] if is_stream_error else message
        code = CODE_NAMES[error.get("grpc_code", error.get("code"))]
        self.error_forms[code, is_stream_error] = {"status": status, "fields": sorted(error)}
        return {"error": f"{code}: {error['message']}"}
