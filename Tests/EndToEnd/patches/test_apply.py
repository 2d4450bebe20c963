"""Writes to Keelson, compared with recordings or with the kube-apiserver in $PEER."""

import os
import sys
import unittest
from pathlib import Path

import lab


class ServerSideApply(unittest.TestCase):
    def test_responses_are_those_of_kubernetes(self):
        script = str(Path(__file__).with_name("server_side_apply.py"))
        peer = ["--peer", os.environ["PEER"], "--sequences=1000"] if "PEER" in os.environ else []
        print(lab.run(sys.executable, "-B", script, *peer, timeout=None).stdout)


class AllKinds(unittest.TestCase):
    def test_writes_have_the_results_of_kubernetes(self):
        script = str(Path(__file__).with_name("differential.py"))
        peer = ["--peer", os.environ["PEER"], "--sequences=30"] if "PEER" in os.environ else []
        print(lab.run(sys.executable, "-B", script, *peer, timeout=None).stdout)
