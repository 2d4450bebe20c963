#!/usr/bin/env python3
"""Writes EmbeddedFiles.generated.swift from the files in Web. Run it after a change of any."""

import pathlib

FOLDER = pathlib.Path(__file__).resolve().parent
HEADER = """\
// Written by generate.py from the files in Web/. Do not edit.
// swift-format-ignore-file

let embeddedFiles: [String: String] = [
"""


def main():
    entries = []
    for path in sorted((FOLDER / "Web").rglob("*")):
        if path.suffix in (".html", ".css", ".js", ".svg"):
            name = path.relative_to(FOLDER / "Web")
            entries.append(f'  "/page/{name}": ##"""\n{path.read_text("utf-8")}\n"""##,\n')
    text = HEADER + "".join(entries) + "]\n"
    (FOLDER / "EmbeddedFiles.generated.swift").write_text(text, "utf-8")


main()
