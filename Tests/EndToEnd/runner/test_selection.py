"""Tests of the order of jobs, and of the slow tests that a change selects."""

import random
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace

import changes
import discovery
import job_queue
import lab
import suites


class Queue(unittest.TestCase):
    def test_every_job_runs_within_the_limits_and_an_exclusive_one_runs_alone(self):
        for seed in range(200):
            rng = random.Random(seed)
            pending = [SimpleNamespace(number=number, is_exclusive=rng.random() < 0.2, is_background=rng.random() < 0.3,
                                       is_guest=rng.random() < 0.5) for number in range(30)]
            running, limit = [], rng.randint(1, 8)
            while pending:
                has_spare_time = rng.random() < 0.7
                if job := job_queue.next_job(pending, running, limit, has_spare_time):
                    pending.remove(job)
                    running.append(job)
                    if job.is_background or not has_spare_time:
                        self.assertLessEqual(sum(each.is_background == job.is_background for each in running), job_queue.CORES)
                else:
                    self.assertTrue(running, f"seed {seed}: the queue stalls")
                    running.remove(rng.choice(running))
                self.assertLessEqual(len(running), limit)
                self.assertLessEqual(sum(each.is_guest for each in running), job_queue.CORES)
                foreground = [each.is_exclusive for each in running if not each.is_background]
                self.assertTrue(foreground == [True] or not any(foreground), f"seed {seed}")


class Changes(unittest.TestCase):
    def selected(self, paths, seconds):
        suite = suites.Suite("suite", Path())
        tests = [suites.Test(suite, name, name, seconds, f"{suites.PROJECT}/Tests/{name}.py:Case.test")
                 for name, seconds in {"store1": 10, "store2": 20, "raft": 30, "node": 40, "store3": 900}.items()]
        directories = {"Store": ["store"], "Store/Raft": ["raft"], "Node": ["node"]}
        return [test.local_name for test in changes.within_budget(changes.slow_tests(tests, paths, directories), seconds)]

    def test_a_file_selects_its_own_tests_or_those_of_its_innermost_directory(self):
        for path, names in {"Store/a": ["store1", "store2"], "Store/Raft/a": ["raft"], "Tests/node.py": ["node"], "Stores/a": []}.items():
            self.assertEqual(self.selected([path], 1000), names)

    def test_directories_share_the_budget(self):
        self.assertEqual(self.selected(["Store/a", "Store/b", "Node/a"], 50), ["store1", "node"])

    def test_the_changed_files_do_not_depend_on_commit_hashes(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))

        def paths_after(script, base=None):
            lab.run("sh", "-ec", f'commit() {{ git add .; git -c user.name=a -c user.email=a@test commit "$@"; }}; {script}', cwd=root)
            return set(changes.changed_paths(root, base))

        self.assertEqual(paths_after("git init; touch a; commit -ma; touch 'b é'; commit -mb"), {"a", "b é"})
        self.assertEqual(paths_after("commit --amend -mreworded; git branch base; git branch -u base"), {"a", "b é"})
        self.assertEqual(paths_after("touch c; commit -mc; touch d"), {"c", "d"})
        self.assertEqual(paths_after("", base="HEAD"), {"d"})
        with self.assertRaisesRegex(discovery.DiscoveryError, "cannot compare with typo"):
            paths_after("", base="typo")
