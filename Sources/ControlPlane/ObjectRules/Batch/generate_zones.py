#!/usr/bin/env python3
"""Writes TimeZoneRules.generated.swift from the IANA time zone database.

    pip install --upgrade tzdata && python3 generate_zones.py

The package's files are TZif (RFC 8536) in the slim form: they list changes only up to where the
yearly rule at their end takes over. Afterwards run Fixtures/cron/record.py.
"""
import pathlib
import re
import struct
import textwrap

import tzdata

SINCE = 1735689600  # 2025-01-01. No schedule looks further back than to its latest start.
NAME, TIME = r"(?:<[^>]+>|[A-Za-z]+)", r"([-+]?[\d:]+)"
DATE = rf",M(\d+)\.(\d)\.(\d)(?:/{TIME})?"
RULE = re.compile(rf"{NAME}{TIME}(?:{NAME}{TIME}?{DATE}{DATE})?")


def seconds(text):
    parts = [int(part) for part in text.lstrip("+-").split(":")]
    total = sum(part * unit for part, unit in zip(parts, (3600, 60, 1)))
    return -total if text.startswith("-") else total


def yearly(rule):
    """Turns a POSIX TZ rule, whose offsets count westwards, into its two changes."""
    standard, summer, *dates = RULE.fullmatch(rule).groups()
    if not dates[0]:
        return []
    standard = -seconds(standard)
    summer = -seconds(summer) if summer else standard + 3600
    changes = [(*dates[:4], standard, summer), (*dates[4:], summer, standard)]
    return [
        f"YearlyChange(month: {month}, week: {week}, weekday: {weekday}, "
        f"second: {seconds(time or '2') - before}, offset: {after})"
        for month, week, weekday, time, before, after in sorted(changes, key=lambda c: int(c[0]))
    ]


def rules(data):
    """Gives the arguments of TimeZoneRules for a TZif file."""
    data = data[data.index(b"TZif", 4):]
    count, kinds = struct.unpack_from(">2I", data, 32)
    times = struct.unpack_from(f">{count}q", data, 44)
    offsets = [struct.unpack_from(">i", data, 44 + 9 * count + 6 * n)[0] for n in range(kinds)]
    changes = list(zip(times, (offsets[kind] for kind in data[44 + 8 * count:][:count])))
    first = ([offsets[0]] + [offset for time, offset in changes if time < SINCE])[-1]
    changes = [(time, offset) for time, offset in changes if time >= SINCE]
    assert all(time % 60 == offset % 60 == 0 for time, offset in changes + [(0, first)])
    lists = {
        "changes": [f"OffsetChange(at: {time}, offset: {offset})" for time, offset in changes],
        "yearly": yearly(data.split(b"\n")[-2].decode()),
    }
    return f"offset: {first}" + "".join(
        f", {label}: [\n" + "".join(f"      {item},\n" for item in items) + "    ]"
        for label, items in lists.items() if items)


def main():
    package = pathlib.Path(tzdata.__file__).parent
    zones = {}
    for name in sorted((package / "zones").read_text().split()):
        zones.setdefault(rules((package / "zoneinfo" / name).read_bytes()), []).append(name)
    lines = [
        f"// Written by generate_zones.py from the IANA time zone database {tzdata.IANA_VERSION}",
        "// (https://www.iana.org/time-zones), which is in the public domain.",
        "// swift-format-ignore-file",
        "",
        "extension TimeZoneRules {",
        "  /// Calls `add` with each set of rules and its zones' names, separated by white space.",
        "  static func database(_ add: (TimeZoneRules, String) -> Void) {",
    ]
    for arguments, names in zones.items():
        wrapped = textwrap.wrap(" ".join(names), 94, break_on_hyphens=False)
        lines += [f'    add(TimeZoneRules({arguments}), """']
        lines += [f"      {line}" for line in wrapped + ['""")']]
    target = pathlib.Path(__file__).with_name("TimeZoneRules.generated.swift")
    target.write_text("\n".join(lines + ["  }", "}", ""]))


main()
