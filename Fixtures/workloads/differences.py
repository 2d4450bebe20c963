"""Lists where Keelson prints something else than the recordings on purpose."""

from typing import NamedTuple


class Difference(NamedTuple):
    script: str
    recorded: str  # A regular expression over the lines of one step, each with its line feed.
    keelson: str  # Its replacement.
    reason: str


DIFFERENCES = [
]
