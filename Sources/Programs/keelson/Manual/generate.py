#!/usr/bin/env python3
"""Writes ../ManualPages.generated.swift from the pages in this folder.

Run it without arguments after a change of any page. `keelson help` lists them in the order of the
README's table, which must name them all.
"""

import os
import re
import sys

FOLDER = os.path.dirname(os.path.abspath(__file__))
README = os.path.join(FOLDER, "../../../../README.md")
HEADER = """\
// Written by Manual/generate.py from the pages in Manual/. Do not edit.
// swift-format-ignore-file

let manualPages: [ManualPage] = [
"""


def main():
    with open(README) as file:
        topics = re.findall(r"^\| \[`([\w-]+)`\]\(Sources/Programs/keelson/Manual/\1\.md\)", file.read(), re.M)
    there = {name[:-3] for name in os.listdir(FOLDER) if name.endswith(".md")}
    if set(topics) != there:
        sys.exit(f"the README's table and the pages differ: {sorted(set(topics) ^ there)}")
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
