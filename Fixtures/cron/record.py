#!/usr/bin/env python3
"""Writes starts.txt: when cron schedules start, by Python's zoneinfo and by trying every time.

    pip install tzdata && python3 record.py      # the release that TimeZoneRules.generated.swift names

A line is `zone|schedule|start start ...`, with no start missing between its first and its last.
CronScheduleTests.swift holds Keelson against them.
"""
import itertools
import pathlib
import zoneinfo
from datetime import datetime, timezone

import tzdata

zoneinfo.reset_tzpath([])  # Only the package, not the host's files.
QUARTER, DAY = 900, 86400


def midnight(time):
    return time.hour == time.minute == 0


# Each meaning is written out by hand, so that no second parser can share a mistake with Keelson's.
AROUND_CHANGES = {
    "30 1,2 * * *": lambda t: t.minute == 30 and t.hour in (1, 2),
    "0 0,23 * * *": lambda t: t.minute == 0 and t.hour in (0, 23),
    "15 0-3 * * sun": lambda t: t.minute == 15 and t.hour <= 3 and t.isoweekday() == 7,
}
HOURLY = {"@hourly": lambda t: t.minute == 0}
CALENDAR = {
    "*/15 9-17/4 * * MON-fri": lambda t: t.hour in (9, 13, 17) and t.isoweekday() <= 5,
    "15/30 22 ? * *": lambda t: t.minute in (15, 45) and t.hour == 22,
    "0 0 13 * 5": lambda t: midnight(t) and (t.day == 13 or t.isoweekday() == 5),
    "0 0 */10 * 1": lambda t: midnight(t) and (t.day % 10 == 1 or t.isoweekday() == 1),
    "0 0 31 * *": lambda t: midnight(t) and t.day == 31,
    "0 0 29 feb *": lambda t: midnight(t) and (t.month, t.day) == (2, 29),
    "@weekly": lambda t: midnight(t) and t.isoweekday() == 7,
    "@monthly": lambda t: midnight(t) and t.day == 1,
    "@yearly": lambda t: midnight(t) and t.month == t.day == 1,
}
# Changes at midnight, of half an hour, of two hours, and at a quarter to the hour.
ODD_ZONES = ["Europe/Berlin", "America/New_York", "America/Santiago", "America/Havana",
             "Australia/Lord_Howe", "Antarctica/Troll", "Pacific/Chatham"]


def new_year(year):
    return int(datetime(year, 1, 1, tzinfo=timezone.utc).timestamp())


def changes(zone, year):
    """Finds each time of a year at which the offset changes, and the offset after it."""
    def offset(time):
        return datetime.fromtimestamp(time, zone).utcoffset()
    for day in range(new_year(year), new_year(year + 1), DAY):
        if offset(day) != offset(day + DAY):
            time = next(t for t in itertools.count(day, QUARTER) if offset(t) != offset(day))
            yield time, offset(time)


def lines(zone, schedules, since, count):
    for text, matches in schedules.items():
        times = (datetime.fromtimestamp(time, zone) for time in itertools.count(since, QUARTER))
        starts = [time.isoformat() for time in itertools.islice(filter(matches, times), count)]
        yield f"{zone.key}|{text}|{' '.join(starts).replace('+00:00', 'Z')}"


def record():
    yield f"# Written by record.py with the IANA time zone database {tzdata.IANA_VERSION}."
    yield from lines(zoneinfo.ZoneInfo("Asia/Kathmandu"), CALENDAR, new_year(2090), 6)
    for zone in map(zoneinfo.ZoneInfo, ODD_ZONES):
        for time, _ in changes(zone, 2027):
            yield from lines(zone, AROUND_CHANGES, time - DAY, 6)
    seen = set()
    for zone in map(zoneinfo.ZoneInfo, sorted(zoneinfo.available_timezones())):
        steady = new_year(2028), datetime.fromtimestamp(new_year(2028), zone).utcoffset()
        times = (*changes(zone, 2026), steady, *changes(zone, 2101))
        if times not in seen:
            seen.add(times)
            for time, _ in times:
                yield from lines(zone, HOURLY, time - 3600, 2)


pathlib.Path(__file__).with_name("starts.txt").write_text("\n".join(record()) + "\n")
