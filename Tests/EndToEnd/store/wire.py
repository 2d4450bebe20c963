"""etcd's calls by Google's gRPC and protobuf libraries (PyPI: grpcio, protobuf)."""

import importlib.util
import queue
import re
import threading

import grpc
from google.protobuf import json_format, message_factory

from members import ROOT

_specification = importlib.util.spec_from_file_location("messages", f"{ROOT}/Fixtures/etcd-messages/generate.py")
_messages = importlib.util.module_from_spec(_specification)
_specification.loader.exec_module(_messages)
POOL, _ = _messages.build_pool()


def kind(name):
    return message_factory.GetMessageClass(POOL.FindMessageTypeByName("all." + name))


def read_methods():
    """Returns the path, the request's type and the response's type of each of etcd's methods."""
    methods, package = {}, None
    with open(_messages.SCHEMA) as schema:
        for line in schema:
            if line.startswith("package "):
                package = line.split()[1]
            if line.startswith("service ") and package in ("etcdserverpb", "v3lockpb", "v3electionpb"):
                service = line.split()[1].rstrip(":")
                for name, request, response in re.findall(r"(\w+)\((?:stream )?(\w+)\) -> (?:stream )?(\w+)", line):
                    methods[name] = (f"/{package}.{service}/{name}", kind(request), kind(response))
    return methods


METHODS = read_methods()


def fields(message):
    """Returns a message as a dictionary. Bytes are in base64, and numbers of 64 bits are text."""
    return json_format.MessageToDict(message, preserving_proto_field_name=True)


class Client:
    def __init__(self, member):
        options = [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 500)]
        self.channel = grpc.insecure_channel(member.client.removeprefix("http://"), options)

    def call(self, method, request=None, metadata=None, timeout=20):
        """Returns the only response. Raises grpc.RpcError."""
        path, request_kind, response_kind = METHODS[method]
        stub = self.channel.unary_unary(path, request_kind.SerializeToString, response_kind.FromString)
        return stub(request_kind(**request or {}), metadata=metadata, timeout=timeout)

    def stream(self, method, request, metadata=None):
        """Returns the responses to one request, as an iterator that has `cancel`."""
        path, request_kind, response_kind = METHODS[method]
        stub = self.channel.unary_stream(path, request_kind.SerializeToString, response_kind.FromString)
        return stub(request_kind(**request), metadata=metadata)


class WatchStream(threading.Thread):
    """Gives each response to `take`, on a thread of its own, until the stream ends."""

    def __init__(self, client, take):
        super().__init__(daemon=True)
        path, self.kind, response_kind = METHODS["Watch"]
        self.requests, self.take = queue.Queue(), take
        stub = client.channel.stream_stream(path, self.kind.SerializeToString, response_kind.FromString)
        self.responses = stub(iter(self.requests.get, None))
        self.start()

    def send(self, **request):
        self.requests.put(self.kind(**request))

    def run(self):
        try:
            for response in self.responses:
                self.take(response)
        except grpc.RpcError:
            self.requests.put(None)

    def close(self):
        self.responses.cancel()
        self.join()


class Call(threading.Thread):
    """A call that blocks or streams. Its thread collects the responses."""

    def __init__(self, responses, cancel):
        super().__init__(daemon=True)
        self.source, self.cancel, self.responses = responses, cancel, []
        self.start()

    def run(self):
        for response in self.source:
            self.responses.append(response)

    def close(self):
        self.cancel()
        self.join()
