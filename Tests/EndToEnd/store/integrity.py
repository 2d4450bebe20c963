"""Damages the files of real members, and checks the results with etcdctl.

KEELSON_WHOLE=1 runs 200 bit flips instead of 10. KEELSON_SEED selects other flips.
"""

import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import unittest

from members import (
    ENVIRONMENT,
    KEELSON,
    Case,
    ask,
    endpoints,
    etcdctl,
    run,
    store,
    until,
)

FLIPS = 200 if os.environ.get("KEELSON_WHOLE") == "1" else 10
FREQUENT_CHECKS = "--experimental-corrupt-check-time=1s"
TIMEOUTS = ("--dial-timeout=1s", "--command-timeout=1s")


def attempt(member, *arguments, text=""):
    """Returns etcdctl's output, or None if the request failed."""
    done = subprocess.run(["etcdctl", endpoints([member]), *TIMEOUTS, *arguments], input=text,
                          capture_output=True, encoding="latin-1", env=ENVIRONMENT, timeout=60, check=False)
    return done.stdout if done.returncode == 0 else None


def get(member, key, *flags):
    return until(lambda: attempt(member, "get", key, *flags, "--print-value-only"), f"{key} at {member.name}").strip()


def files(member, pattern):
    return sorted(pathlib.Path(member.directory).glob(pattern))


def flip(path, offset, bit=0):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1 << bit]), offset)


def find(member, pattern, text):
    return next(path for path in files(member, pattern) if text in path.read_bytes())


def damage(member, pattern, text):
    """Flips the last bit of `text` in the file that contains it, and returns the file's path."""
    path = find(member, pattern, text)
    flip(path, path.read_bytes().index(text) + len(text) - 1)
    return str(path)


def stop(member):
    member.process.terminate()
    assert member.process.wait(30) == 0, member.log()


def status(member):
    return ask([member], "endpoint", "status")[0]["Status"]


def member_id(member):
    return status(member)["header"]["member_id"]


def leader_first(cluster):
    return sorted(cluster, key=lambda member: status(member).get("leader") != member_id(member))


def await_log(member, text):
    until(lambda: text in member.log(), f"{text!r} in the log of {member.name}", seconds=20)


class IntegrityCase(Case):
    def cluster(self, names, *flags):
        cluster = [self.member(name) for name in names]
        for member in cluster:
            member.program += flags
        return self.start(cluster)

    def fill(self, cluster):
        """Writes enough for a checkpoint with several segments, and returns the keys and values."""
        data = {"acct": "balance=100"} | {f"fill/{number}": f"<{number}>" * 75_000 for number in range(10)}
        for key, value in data.items():
            # A put that is repeated after a timeout can store the value twice.
            until(lambda key=key, value=value: attempt(cluster[0], "--command-timeout=8s", "put", key, text=value),
                  "a put")
        for member in cluster:
            await_log(member, "checkpoint written")
            # The member maps the segments after that log line, and before its next response.
            status(member)
        return data


class DamagedCheckpoint(IntegrityCase):
    def test_a_damaged_value_is_neither_returned_nor_compared(self):
        cluster = self.cluster("abc")
        self.fill(cluster)
        a, b, c = leader_first(cluster)
        ids = [member_id(member) for member in cluster]
        path = damage(a, "checkpoint/*.segment", b"balance=100")
        self.assertEqual(get(a, "acct"), "balance=100")
        self.assertIn(path, a.log())
        damage(c, "checkpoint/*.segment", b"balance=100")
        # The hash check after a's restart can stop c first. If c is the leader, the request is lost.
        comparison = 'value("acct") = "balance=100"\n\nput result/1 equal\n\nput result/2 different\n\n'
        until(lambda: attempt(b, "txn", text=comparison), "the transaction")
        self.assertEqual([get(member, "result/", "--prefix") for member in cluster], ["equal"] * 3)
        self.assertEqual([member_id(member) for member in cluster], ids)
        until(lambda: attempt(b, "alarm", "list") == "", "the alarm to be cleared")

    def test_a_lone_member_writes_no_damaged_backup_and_says_what_to_do(self):
        [a] = self.cluster("a")
        self.fill([a])
        path = damage(a, "checkpoint/*.segment", b"balance=100")
        self.assertIsNone(attempt(a, "snapshot", "save", f"{self.folder}/backup.db"))
        self.assertEqual(a.process.wait(20), 1)
        self.assertRegex(a.log().splitlines()[-1], re.escape(path) + ".*snapshot restore")

    def test_a_damaged_leader_is_repaired_without_a_quorum_and_a_new_member_joins(self):
        cluster = self.cluster("abc")
        self.fill(cluster)
        a, b, c = leader_first(cluster)
        c.lose_disk()
        store([a, b], "member", "replace", c.name)
        # A leader keeps entries for a new member in memory, so a restart is needed for a snapshot.
        for member in (a, b):
            stop(member)
            member.start(cluster)
        get(a, "acct")
        a, b = leader_first([a, b])
        path = damage(a, "checkpoint/*.segment", b"balance=100")
        c.start(cluster)
        self.assertEqual([get(member, "acct") for member in (c, b, a)], ["balance=100"] * 3)
        self.assertIn(path, a.log())
        self.assertIn("alarm CORRUPT", b.log())

    def test_members_with_damage_in_different_files_repair_each_other(self):
        cluster = self.cluster("ab")
        data = self.fill(cluster)
        for member, text in zip(cluster, (b"balance=100", b"<4>")):
            member.kill()
            damage(member, "checkpoint/*.segment", text)
        for member in self.start(cluster):
            self.assertTrue(all(get(member, key) == data[key] for key in ("acct", "fill/4")))

    def test_a_truncated_segment_is_named(self):
        [a] = self.cluster("a")
        self.fill([a])
        path = find(a, "checkpoint/*.segment", b"balance=100")
        os.truncate(path, 0)
        self.assertIsNone(attempt(a, "get", "acct"))
        self.assertEqual(a.process.wait(20), 1)
        self.assertIn(str(path), a.log().splitlines()[-1])


class DamagedLog(IntegrityCase):
    def test_a_damaged_last_batch_loses_no_acknowledged_write(self):
        cluster = self.cluster("abc")
        a, b, c = leader_first(cluster)
        stop(c)
        etcdctl([a], "put", "k", "LASTVAL")
        stop(b)
        stop(a)
        path = damage(b, "wal/*.wal", b"LASTVAL")
        b.start(cluster)
        c.start(cluster)
        await_log(b, path)
        await_log(c, "alarm CORRUPT")
        self.assertIsNone(attempt(c, "put", "other", "v"))
        self.assertIn("alarm:CORRUPT", str(status(c)["errors"]))
        a.start(cluster)
        self.assertEqual([get(member, "k") for member in (a, c, b)], ["LASTVAL"] * 3)
        until(lambda: attempt(c, "alarm", "list") == "", "the alarm to be cleared")

    def test_a_lone_member_refuses_a_damaged_last_batch(self):
        for name in ("killed", "upgraded"):
            [a] = self.cluster([name])
            etcdctl([a], "put", "k", "LASTVAL")
            if name == "killed":
                a.kill()
            else:
                stop(a)
                os.remove(f"{a.directory}/log-end")
            path = damage(a, "wal/*.wal", b"LASTVAL")
            a.start([a])
            self.assertEqual(a.process.wait(20), 1)
            self.assertIn(path, a.log())

    def test_a_lone_member_offers_to_keep_the_writes_before_the_damage(self):
        [a] = self.cluster("a")
        for key in ("first", "second", "third"):
            etcdctl([a], "put", key, key.upper())
        stop(a)
        damage(a, "wal/*.wal", b"SECOND")
        a.start([a], "--force-new-cluster")
        self.assertEqual(a.process.wait(20), 1)
        self.assertNotIn("member replace", a.log())
        self.assertIn("snapshot restore", a.log())
        flag = re.search(r"--discard-log-from=[\w/.:]+", a.log()).group()
        a.start([a], flag + "0")
        self.assertEqual(a.process.wait(20), 1)
        a.start([a], flag)
        a.await_health()
        self.assertGreater(ask([a], "put", "later", "LATER")["header"]["revision"], 4)
        a.kill()
        self.start([a])
        self.assertEqual(etcdctl([a], "get", "a", "z").stdout.split(), ["first", "FIRST", "later", "LATER"])
        find(a, "before-discard-*/*.wal", b"THIRD")


class Scrub(IntegrityCase):
    def test_a_member_stops_when_its_data_directory_is_removed(self):
        [a] = self.cluster("a")
        # A running member could rewrite the first files before the last ones are removed.
        a.process.send_signal(signal.SIGSTOP)
        os.waitpid(a.process.pid, os.WUNTRACED)
        shutil.rmtree(a.directory)
        a.process.send_signal(signal.SIGCONT)
        self.assertEqual(a.process.wait(20), 1)
        self.assertIn(a.directory, a.log())

    def test_deleted_and_damaged_files_are_rewritten_from_memory(self):
        [a] = self.cluster("a", FREQUENT_CHECKS)
        self.fill([a])
        etcdctl([a], "put", "k", "LASTVAL")
        await_log(a, damage(a, "wal/*.wal", b"LASTVAL"))
        for pattern in ("checkpoint/*.segment", "wal/*.wal", "member"):
            a.await_health()
            path = files(a, pattern)[0]
            path.unlink()
            await_log(a, str(path))
        stop(a)
        self.start([a])
        self.assertEqual([get(a, "acct"), get(a, "k")], ["balance=100", "LASTVAL"])

    def test_a_log_damaged_since_the_last_scrub_is_rewritten_at_shutdown(self):
        [a] = self.cluster("a")
        etcdctl([a], "put", "k", "LASTVAL")
        damage(a, "wal/*.wal", b"LASTVAL")
        stop(a)
        self.start([a])
        self.assertEqual(get(a, "k"), "LASTVAL")

    def test_damaged_identity_files_are_rewritten_at_startup(self):
        [a] = self.cluster("a")
        for name in ("member", "peers"):
            stop(a)
            flip(f"{a.directory}/{name}", 20)
            self.start([a])
            await_log(a, f"{a.directory}/{name}")


class HashComparison(IntegrityCase):
    def restored(self, *values):
        """Returns members that were restored from backups with different values of one key."""
        for value in set(values):
            [source] = self.cluster([value])
            etcdctl([source], "put", "k", value)
            etcdctl([source], "snapshot", "save", f"{self.folder}/{value}.db")
            stop(source)
        cluster = [self.member(f"m{number}") for number in range(len(values))]
        for member, value in zip(cluster, values):
            # The cluster ID depends on the backup, so only the manifest is taken from the member's own.
            restore = [KEELSON, "store", "snapshot", "restore", *member.identity(cluster)]
            manifest = pathlib.Path(member.directory, "checkpoint/manifest")
            run(*restore, f"{self.folder}/{value}.db")
            content = manifest.read_bytes()
            shutil.rmtree(member.directory)
            run(*restore, f"{self.folder}/{values[0]}.db")
            manifest.write_bytes(content)
        return cluster

    def test_a_member_that_differs_from_the_majority_is_rebuilt_by_default(self):
        cluster = self.restored("right", "right", "wrong")
        for member in cluster:
            member.start(cluster)
        await_log(cluster[2], "hash differs")
        self.assertEqual([get(member, "k") for member in cluster], ["right"] * 3)

    def test_the_initial_check_precedes_the_first_response(self):
        cluster = self.restored("right", "right", "wrong")
        for member in cluster:
            member.start(cluster, "--feature-gates=InitialCorruptCheck=true", "--corrupt-check-time=1h")
        self.assertEqual(get(cluster[2], "k"), "right")

    def test_writes_stop_if_no_majority_agrees(self):
        cluster = self.start(self.restored("one", "other"))
        until(lambda: "CORRUPT" in etcdctl(cluster, "alarm", "list").stdout, "the alarm", seconds=20)
        self.assertIn("corrupt cluster", etcdctl(cluster, "put", "k", "v", check=False).stderr)
        hashes = subprocess.run([KEELSON, "store", "endpoint", "hashkv", "--endpoints", ",".join(each.client for each in cluster)],
                                capture_output=True, text=True, check=False)
        self.assertEqual((hashes.returncode, "different data hashes" in hashes.stderr), (1, True), hashes.stderr)


class BitFlips(IntegrityCase):
    PATTERNS = ("checkpoint/*.segment", "wal/*.wal") * 4 + ("checkpoint/manifest",) * 2 + ("*",) * 2

    def test_no_response_is_wrong_and_no_acknowledged_write_is_lost(self):
        self.random = random.Random(int(os.environ.get("KEELSON_SEED", "1")))
        cluster = self.cluster("abc", FREQUENT_CHECKS)
        self.data = self.fill(cluster)
        self.history = []
        for _ in range(FLIPS):
            victim = self.random.choice(cluster)
            self.put(victim)
            self.flip_and_recover(victim, cluster)
        for member in cluster:
            self.assert_data(member)
        for number, (revision, key, value) in enumerate(self.history):
            found = attempt(cluster[number % 3], "--command-timeout=5s", "get", key, f"--rev={revision}")
            self.assertTrue(found == f"{key}\n{value}\n", f"the write at revision {revision} is lost")
        # The hash comparison would have repaired a wrong write that the checksums had missed.
        self.assertFalse([member.name for member in cluster if "key-value hash" in member.log()])

    def put(self, member):
        number = len(self.history)
        key, value = f"key/{number % 40}", f"({number})" * self.random.choice((1, 100, 20_000))
        response = until(lambda: attempt(member, "--command-timeout=8s", "-w", "json", "put", key, value), "a put")
        self.history.append((json.loads(response)["header"]["revision"], key, value))
        self.data[key] = value

    def assert_data(self, member):
        def read():
            self.assertIsNone(member.process.poll(), member.log()[-3000:])
            return attempt(member, "--command-timeout=5s", "get", "a", "l")
        lines = until(read, f"{member.name} to serve").split("\n")
        self.assertTrue(dict(zip(lines[::2], lines[1::2])) == self.data, f"wrong data from {member.name}")

    def flip_and_recover(self, victim, cluster):
        mode = self.random.choice(("running", "running", "stopped", "killed"))
        if mode == "stopped":
            stop(victim)
        elif mode == "killed":
            victim.kill()
        pattern, which, where = self.random.choice(self.PATTERNS), self.random.random(), self.random.random()
        paths = [path for path in files(victim, pattern) if path.is_file() and path.stat().st_size]
        path, bit = paths[int(which * len(paths))], self.random.randrange(8)
        content = path.read_bytes().rstrip(b"\0")
        # Zeros are skipped, because most of them are padding.
        offset = len(content) - len(content[int(where * len(content)):].lstrip(b"\0"))
        print(f"{mode} {victim.name}: {path.name} at {offset}", flush=True)
        flip(path, offset, bit)
        self.put(cluster[cluster.index(victim) - 1])
        if mode == "running":
            self.assert_data(victim)
            if path.name not in ("promises", "log-end"):
                flipped = content[:offset] + bytes([content[offset] ^ 1 << bit])
                until(lambda: not starts_with(path, flipped), f"the repair of {path}")
        else:
            victim.start(cluster)
            if offset == 8 and (path.name in ("member", "manifest") or path.suffix == ".wal"):
                # This is the format version, so the file is refused as one of another release.
                self.assertEqual(victim.process.wait(20), 1)
                flip(path, offset, bit)
                victim.start(cluster)
        self.assert_data(victim)
        # Only a voter can become the leader. The next damage must not hit one of only two voters.
        if mode != "running":
            until(lambda: store(cluster, "move-leader", victim.name, check=False).returncode == 0, "the vote")


def starts_with(path, content):
    try:
        return path.read_bytes().startswith(content)
    except FileNotFoundError:
        return False


if __name__ == "__main__":
    unittest.main()
