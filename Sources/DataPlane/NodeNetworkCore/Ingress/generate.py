#!/usr/bin/env python3
"""Writes Scripts.generated.swift from the files in Scripts. Run it after changing them."""

import pathlib

DIRECTORY = pathlib.Path(__file__).resolve().parent
HEADER = """\
// Written by generate.py from the files in Scripts/. Do not edit.
// swift-format-ignore-file

let ingressScripts: [(name: String, text: String)] = [
"""

entries = [f'  ("{path.name}", ##"""\n{path.read_text("utf-8")}\n"""##),\n'
           for path in sorted(DIRECTORY.glob("Scripts/*.lua"))]
(DIRECTORY / "Scripts.generated.swift").write_text(HEADER + "".join(entries) + "]\n", "utf-8")
