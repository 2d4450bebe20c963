"""Tests of the runner, on suites in a temporary directory."""

import os
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

import discovery
import execution
import records
import report
import selection
import suites


class Runner(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (self.root / "area").mkdir()

    def discover(self, body, footer="", file="test_new.py", **settings):
        header = "import atexit, os, signal, threading, unittest, lab\nclass Case(unittest.TestCase):\n"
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

    def test_expected_failures_and_those_in_threads_are_failures(self):
        first, second = self.results("@unittest.expectedFailure\ndef test_a(self): self.fail('expected')\n"
                                     "def test_b(self): t = threading.Thread(target=lambda: 1 / 0); t.start(); t.join()")
        self.assertIn("AssertionError: expected", first.failure)
        self.assertIn("ZeroDivisionError", second.failure)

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
        with self.assertRaisesRegex(discovery.DiscoveryError, "Case.test_a is defined twice"):
            self.discover("def test_a(self): 1 / 0\ndef test_a(self): pass")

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
            (["runner/", "--exclude=/"], "/bin/true", "no test is selected"),
            (["runner/typo", "--exclude=other"], "/bin/true", "no test matches"),
            (["runner/"], "/bin/true", "is not a keelson binary"),
            (["runner/"], "/etc/passwd", "Permission denied"),
        ]:
            done = subprocess.run([suites.HERE.parent / "run", *arguments], env=os.environ | {"KEELSON": binary},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr.splitlines()[-1], f"^error: .*{message}")

    def test_a_filter_or_setting_that_matches_nothing_is_an_error(self):
        with self.assertRaisesRegex(discovery.DiscoveryError, "typo"):
            selection.matching(self.discover("def test_a(self): pass"), ["test_a", "typo"])
        with self.assertRaisesRegex(discovery.DiscoveryError, "typo"):
            self.discover("def test_a(self): pass", area={"main": ["typo"]})
        with self.assertRaisesRegex(discovery.DiscoveryError, "area has the unknown key typo"):
            self.discover("def test_a(self): pass", area={"typo": []})

    def test_an_exclusive_test_needs_a_reason(self):
        for exclusive in ["test_a"], {"test_a": ""}:
            with self.assertRaisesRegex(discovery.DiscoveryError, "give a reason"):
                self.discover("def test_a(self): pass", area={"exclusive": exclusive})

    def test_each_test_has_a_tier_and_each_file_has_a_job(self):
        self.discover("def test_c(self): pass", file="test_other.py")
        slow = "".join(f"@lab.slow({seconds})\ndef test_{index}(self): pass\n" for index, seconds in enumerate([170, 90, 600]))
        tests = self.discover(slow + "def test_a(self): pass\ndef test_b(self): pass",
                              area={"main": ["test_a", "test_0"], "regular": ["test_1"]})
        self.assertEqual([test.tier for test in tests], ["slow", "ci", "whole", "main", "ci", "ci"])
        self.assertEqual([len(job) for job in selection.jobs(tests)], [1, 1, 1, 2, 1])

    def test_only_a_job_that_passed_with_its_cleanup_is_skipped_on_resume(self):
        passes = records.Passes(self.root / "passes")
        for body, remaining in ("self.fail()", 1), ("atexit.register(os._exit, 3)", 1), ("os._exit(0)", 1), ("pass", 0), ("1 / 0", 1):
            job = execution.Job(self.discover(f"def test_a(self): {body}"), self.root / "log", 60)
            list(job.results())
            passes.add(job)
            self.assertEqual(len(records.Passes(passes.path).remaining(job.tests)), remaining, body)

    def test_any_change_to_a_file_or_setting_invalidates_the_passes(self):
        file = self.root / "area/file"
        digests = {records.digest([self.root], "other")}
        for change in file.touch, lambda: file.write_text("a"), lambda: file.rename(self.root / "moved"):
            change()
            digests.add(records.digest([self.root], ""))
        (self.root / "moved").touch()
        self.assertEqual(len(digests | {records.digest([self.root], "")}), 4)

    def test_a_command_reports_its_failure_and_the_cpu_time_of_its_children(self):
        command = "(ulimit -t 1; while :; do :; done) || echo stopped; exit 3"
        job = execution.Job(discovery.command_tests(suites.Suite("checks", self.root, commands=[command])), self.root / "log", 60)
        result, = job.results()
        self.assertIn("stopped\nexit status 3", result.failure)
        self.assertGreater(job.cpu_seconds, 0.5)

    def test_the_end_of_the_summary_has_every_assertion_message(self):
        results = self.results("".join(f"def test_{name}(self): self.fail('{name}' + '\\nlog' * 500)\n" for name in "abc"))
        lines = report.summary(results).splitlines()
        self.assertGreater(len(lines), 1500)
        for name in "abc":
            self.assertIn(f"AssertionError: {name}", lines[-70:])
