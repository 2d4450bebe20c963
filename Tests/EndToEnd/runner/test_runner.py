"""Tests of the runner, on suites in a temporary directory."""

import os
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

import discovery
import execution
import report
import selection


class Runner(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (self.root / "area").mkdir()

    def discover(self, body, footer="", file="test_new.py", **settings):
        header = "import atexit, os, signal, unittest, lab\nclass Case(unittest.TestCase):\n"
        (self.root / "area" / file).write_text(f"{header}{textwrap.indent(body, '    ')}\n{footer}\n")
        return discovery.python_tests(self.root, settings)

    def results(self, body, timeout=60, **options):
        return list(execution.Job(self.discover(body, **options), self.root / "log", timeout).results())

    def test_a_new_file_is_run_and_each_test_is_reported(self):
        results = self.results("def test_a(self): self.fail()\ndef test_b(self): print('x', end='')")
        self.assertEqual([(each.name, bool(each.failure)) for each in results],
                         [("area/test_new.Case.test_a", True), ("area/test_new.Case.test_b", False)])

    def test_failed_subtests_and_skips_are_failures(self):
        first, second = self.results("def test_a(self):\n  with self.subTest(): self.fail('inner')\n"
                                     "def test_b(self): self.skipTest('no tool')")
        self.assertIn("AssertionError: inner", first.failure)
        self.assertIn("a skipped test counts as failed: no tool", second.failure)

    def test_a_failed_class_setup_is_reported(self):
        results = self.results("@classmethod\ndef setUpClass(cls): 1 / 0\ndef test_a(self): pass")
        self.assertIn("ZeroDivisionError", results[0].failure)

    def test_a_suite_that_exits_early_fails(self):
        result, = self.results("def test_a(self): os._exit(0)")
        self.assertIn("no result, starting with test_new.Case.test_a", result.failure)

    def test_a_suite_that_fails_after_its_tests_fails(self):
        self.assertIn("exit status 3", self.results("def test_a(self): atexit.register(os._exit, 3)")[-1].failure)

    def test_a_script_that_runs_nothing_fails(self):
        result, = self.results("def test_a(self): pass", file="script.py")
        self.assertIn("no result", result.failure)

    def test_a_test_that_hangs_times_out_and_does_not_pass(self):
        results = self.results("def test_a(self): signal.pause()", timeout=3)
        self.assertIn("timed out", results[-1].failure)
        self.assertTrue(all(each.failure for each in results))

    def test_tests_that_would_never_run_are_errors(self):
        with self.assertRaisesRegex(discovery.DiscoveryError, "Case.test_b"):
            self.discover("def test_a(self): pass\ndef test_b(self): pass", footer="del Case.test_b")
        with self.assertRaisesRegex(discovery.DiscoveryError, "test_new.py has no test"):
            self.discover("pass")

    def test_a_test_function_outside_a_class_is_an_error(self):
        with self.assertRaisesRegex(discovery.DiscoveryError, "test_b would never run"):
            self.discover("def test_a(self): pass", footer="def test_b(): pass")

    def test_a_test_whose_body_would_not_run_is_an_error(self):
        for body in "async def test_a(self): 1 / 0", "def test_a(self): yield", "async def test_a(self): yield":
            with self.subTest(body), self.assertRaisesRegex(discovery.DiscoveryError, "test_a would pass without"):
                self.discover(body)

    def test_a_syntax_error_names_its_line(self):
        with self.assertRaisesRegex(discovery.DiscoveryError, "test_new.py:3: "):
            self.discover("def test_a(self) pass")

    def test_a_path_selects_the_tests_of_its_file_or_directory(self):
        self.discover("def test_a(self): pass", file="test_new_too.py")
        tests = self.discover("def test_a(self): pass")
        for path, count in (f"{self.root}/area/test_new.py", 1), ("area/test_new.py", 1), (f"{self.root}/area", 2):
            self.assertEqual(len(selection.matching(tests, [selection.name_part(self.root, path)])), count)

    def test_the_command_refuses_an_empty_selection_and_a_wrong_binary(self):
        for arguments, binary, message in [
            (["--language=python", "--exclude=/test_", "--exclude=/"], "/bin/true", "no test is selected"),
            (["runner/", "--exclude=runner/", "--exclude=other"], "/bin/true", "no test matches"),
            (["runner/"], "/bin/true", "is not a keelson binary"),
            (["runner/"], "/etc/passwd", "Permission denied"),
        ]:
            done = subprocess.run([discovery.HERE.parent / "run", *arguments], env=os.environ | {"KEELSON": binary},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr.splitlines()[-1], f"^error: .*{message}")

    def test_a_filter_or_setting_that_matches_nothing_is_an_error(self):
        with self.assertRaisesRegex(discovery.DiscoveryError, "typo"):
            selection.matching(self.discover("def test_a(self): pass"), ["test_a", "typo"])
        with self.assertRaisesRegex(discovery.DiscoveryError, "typo"):
            self.discover("def test_a(self): pass", area={"exclusive": ["typo"]})

    def test_slow_tests_are_divided_into_slices(self):
        tests = self.discover("".join(f"@lab.slow({seconds})\ndef test_{index}(self): pass\n"
                                      for index, seconds in enumerate([170, 90, 80, 600])) + "def test_a(self): pass")
        numbers = selection.slices(tests)
        self.assertEqual([selection.schedule(test, numbers) for test in tests],
                         ["slice 1", "slice 2", "slice 2", "whole", "regular"])

    def test_the_end_of_the_summary_has_every_assertion_message(self):
        results = self.results("".join(f"def test_{name}(self): self.fail('{name}' + '\\nlog' * 500)\n" for name in "abc"))
        lines = report.summary(results, 0).splitlines()
        self.assertGreater(len(lines), 1500)
        for name in "abc":
            self.assertIn(f"AssertionError: {name}", lines[-70:])
