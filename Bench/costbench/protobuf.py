"""Reads the few fields of Kubernetes' protobuf messages that the workloads check."""

import contextlib
from collections.abc import Iterator
from http.client import HTTPSConnection

MEDIA_TYPE = "application/vnd.kubernetes.protobuf"
HEADERS = {"Accept": MEDIA_TYPE, "Content-Type": MEDIA_TYPE}


def read_varint(message: bytes, offset: int) -> tuple[int, int]:
    """Returns the value, and the offset after it."""
    value = shift = 0
    while message[offset] >= 0x80:
        value, shift, offset = value | (message[offset] & 0x7F) << shift, shift + 7, offset + 1
    return value | message[offset] << shift, offset + 1


def fields(message: bytes, number: int) -> Iterator[bytes]:
    """Yields the values of a string or message field. The other fields may also be varints."""
    offset = 0
    while offset < len(message):
        tag, offset = read_varint(message, offset)
        length, offset = read_varint(message, offset)
        if tag & 7 == 2:
            if tag >> 3 == number:
                yield message[offset:offset + length]
            offset += length


def unwrap(encoded: bytes) -> bytes:
    """Returns the message in the envelope of an encoded object."""
    assert encoded.startswith(b"k8s\0"), f"the response is not protobuf: {encoded[:100]!r}"
    return next(fields(encoded[4:], 2))


def name(message: bytes) -> str:
    return next(fields(next(fields(message, 1)), 1)).decode()


def item_names(encoded_list: bytes) -> set[str]:
    return set(map(name, fields(unwrap(encoded_list), 2)))


def record_watch(connection: HTTPSConnection, last_name: str) -> list[bytes]:
    """Returns the frames of a watch, up to the first event for the object `last_name`."""
    # Parsing while reading would make the client too slow, and the server would end the watch.
    with contextlib.closing(connection):
        response, frames = connection.getresponse(), list[bytes]()
        while not frames or last_name.encode() not in frames[-1]:
            frames.append(response.read(int.from_bytes(response.read(4))))
            assert frames[-1], "the server has ended the watch"
        return frames


def event_name(frame: bytes) -> str:
    return name(unwrap(next(fields(next(fields(frame, 2)), 1))))
