#!/usr/bin/env python3
"""Writes ManualPages.generated.swift from the files in Pages/.

Run it without arguments after a change of any page.
"""

import os
import sys

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "Pages")
HEADER = """\
// Written by generate.py from the files in Pages/. Do not edit.
// swift-format-ignore-file

public import CommandKit

public let manualPages: [ManualPage] = [
"""


def main():
    topics = sorted(name[:-3] for name in os.listdir(FOLDER) if name.endswith(".md"))
    entries = []
    for topic in topics:
        with open(os.path.join(FOLDER, topic + ".md")) as file:
            text = file.read()
        if not text.startswith("# ") or not text.endswith("\n"):
            sys.exit(f"{topic}.md: a page begins with its title and ends with a line feed")
        title = text[2:text.index("\n")]
        entries.append(f'  ManualPage(topic: "{topic}", title: "{title}", text: #"""\n{text}\n"""#),\n')
    with open(os.path.join(FOLDER, "../ManualPages.generated.swift"), "w") as file:
        file.write(HEADER + "".join(entries) + "]\n")


main()
