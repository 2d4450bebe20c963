"""`keelson reconcile`, `keelson certs issue` and the Swift libraries on real members.

    python3 reconcilers.py [Class[.test] ...]
"""

import json
import os
import re
import resource
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

import wire
from members import (
    ENVIRONMENT,
    KEELSON,
    ROOT,
    Case,
    ask,
    endpoints,
    etcdctl,
    run,
    store,
    until,
)

SAMPLES = Path(ROOT, "Fixtures/reconcilers").resolve()
PREFIXES = ("--desired=/d/", "--actual=/a/")
STATE = b"/reconcilers/%2Fa%2F/"


def end_of(prefix):
    return prefix[:-1] + bytes([prefix[-1] + 1])


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


class Copy:
    """One process of a reconciler."""

    def __init__(self, command, directory, environment):
        with tempfile.NamedTemporaryFile(dir=Path(directory).parent, suffix=".log", delete=False) as log:
            self.log = Path(log.name).read_text
            self.process = subprocess.Popen(command, cwd=directory, env=ENVIRONMENT | environment, stderr=log)

    def get(self, path):
        address = until(lambda: re.search(r"metrics=(\S+)", self.log()), "the metrics address")[1]
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}{path}") as response:
            return response.read().decode()

    def metric(self, name):
        return float(re.search(rf"^keelson_reconcile_{re.escape(name)} (\S+)", self.get("/metrics"), re.MULTILINE)[1])

    def kill(self):
        self.process.kill()
        self.process.wait()


class Reconcilers(Case):
    def setUp(self):
        super().setUp()
        self.files = Path(self.folder, "files")
        self.files.mkdir()

    def use(self, members):
        self.members, self.client = members, wire.Client(members[0])
        self.addCleanup(self.client.channel.close)

    def launch(self, *command, **environment):
        copy = Copy(command, self.files, environment)
        self.addCleanup(copy.kill)
        return copy

    def reconcile(self, script, *flags, **environment):
        return self.launch(
            KEELSON, "reconcile", endpoints(self.members), *PREFIXES, *flags, "--", "sh", "-c", script, **environment)

    def desire(self, values):
        """Puts the desired keys, and deletes those whose value is None."""
        operations = [{"request_delete_range": {"key": b"/d/" + key}} if value is None else
                      {"request_put": {"key": b"/d/" + key, "value": value}} for key, value in values.items()]
        for start in range(0, len(operations), 100):
            self.client.call("Txn", {"success": operations[start:start + 100]})

    def read(self, prefix=b"/a/"):
        response = self.client.call("Range", {"key": prefix, "range_end": end_of(prefix)})
        return {pair.key.removeprefix(prefix): pair.value for pair in response.kvs}

    def await_actual(self, expected, seconds=120):
        until(lambda: self.read() == expected, "the actual values", seconds, pause=0.1)

    def history(self):
        """Returns all writes to the actual prefix so far, from a watch that starts at the first revision."""
        events = []
        watch = wire.WatchStream(self.client, lambda response: events.extend(response.events))
        watch.send(create_request={"key": b"/a/", "range_end": b"/a1", "start_revision": 1})
        self.client.call("Put", {"key": b"/a0"})
        until(lambda: events and events[-1].kv.key == b"/a0", "the watch")
        watch.close()
        return [(event.kv.key, event.kv.value) for event in events[:-1]]

    def leader(self, copies):
        return until(lambda: next((copy for copy in copies if copy.metric("leader")), None), "a leader")

    def check_convergence(self, command):
        """Runs two copies of a sample on 1,000 keys while copies and members are killed."""
        cluster = self.serving("m1", "m2", "m3")
        self.use(cluster)
        copies = [self.launch(*command(cluster)) for _ in range(2)]
        self.desire({b"k%d" % number: b"x" * (number % 50) for number in range(1000)})
        until(self.read, "the first actual value", pause=0.005)
        for round in (1, 2):
            desired = {b"k%d" % number: b"y" * (number % 50 + round) for number in range(1000)}
            deleted = {b"k%d" % number: None for number in range(round, 1000, 7)}
            leader = self.leader(copies)
            self.desire(desired | deleted)
            leader.kill()
            desired = {key: value for key, value in desired.items() if key not in deleted}
            expected = {key: b"%d bytes" % len(value) for key, value in desired.items()}
            self.assertNotEqual(self.read(), expected, "the leader was killed too late")
            copies.remove(leader)
            copies.append(self.launch(*command(cluster)))
            # The store's leader is killed while the next copy works on the remaining keys.
            statuses = {member: ask([member], "endpoint", "status")[0]["Status"] for member in cluster}
            victim = next(member for member, status in statuses.items()
                          if status["leader"] == status["header"]["member_id"])
            self.leader(copies)
            victim.kill()
            victim.start(cluster)
            for member in cluster:
                member.await_health()
            self.use(cluster)
        self.await_actual(expected)
        until(lambda: self.read(STATE + b"keys/").keys() == expected.keys(), "the markers")
        until(lambda: {path.name.encode(): path.read_bytes() for path in self.files.iterdir()} == desired, "the files")


class Shell(Reconcilers):
    def test_the_sample_converges_while_copies_and_members_are_killed(self):
        self.assertLess(len((SAMPLES / "files.sh").read_text().splitlines()), 20)
        self.check_convergence(lambda cluster: [
            KEELSON, "reconcile", endpoints(cluster), *PREFIXES, "--lease-duration=3s", "--", SAMPLES / "files.sh", "."])

    def test_ten_thousand_keys(self):
        self.use(self.serving("m1"))
        values = {b"k%d" % number: b"%d" % number for number in range(10000)}
        self.desire(values)
        copy = self.reconcile("exec cat")
        until(lambda: copy.metric("writes_total") == 10000, "all writes", 600, pause=0.5)
        self.assertEqual(self.read(), values)
        self.assertEqual(copy.metric('runs_total{result="success"}'), 10000)
        self.assertLess(len(os.listdir(f"/proc/{copy.process.pid}/fd")), 20)


class Programs(Reconcilers):
    def setUp(self):
        super().setUp()
        self.use(self.serving("m1"))

    def test_keys_and_values_arrive_unchanged(self):
        values = {b"$(touch x); 'a b'\n": b"", "é/-n".encode(): bytes(range(256)) * 3000, b"ignores": b"x" * 300000}
        self.desire(values | {b"": b"x", b"a\0b": b"x", b"\xff": b"x"})
        copy = self.reconcile('printf "%s %s " "$RECONCILE_EVENT" "$RECONCILE_KEY"; [ "$RECONCILE_KEY" = ignores ] || cat')
        self.await_actual({key: b"put %s %s" % (key, value) for key, value in (values | {b"ignores": b""}).items()})
        self.assertEqual(copy.metric("skipped_keys"), 3)
        self.assertEqual(list(self.files.iterdir()), [])
        self.assertEqual(copy.get("/readyz"), "ok")

    def test_failing_keys_are_retried_and_hold_up_no_other(self):
        self.desire(dict.fromkeys([b"exits", b"floods", b"hangs", b"works"], b"v"))
        copy = self.reconcile("""[ -e fixed ] && exec cat
            case $RECONCILE_KEY in
              exits) echo partial; exit 3 ;;
              floods) yes ;;
              hangs) trap '' TERM; sleep 600 & echo $! >> children; wait ;;
            esac; cat""", "--timeout=1s")
        for reason in ("exit status 3", "the output exceeds 1048576 bytes", "timed out after 1s"):
            until(lambda reason=reason: reason in copy.log(), reason)
        self.await_actual({b"works": b"v"})
        until(lambda: not is_running((self.files / "children").read_text().split()[0]), "the child to be killed")
        (self.files / "fixed").touch()
        self.await_actual(dict.fromkeys([b"exits", b"floods", b"hangs", b"works"], b"v"))

    def test_sigterm_ends_the_programs_and_hands_over_before_the_lease_expires(self):
        self.desire({b"k": b"v"})
        first = self.reconcile("sleep 600 & echo $! > child; wait", "--lease-duration=1h")
        child = until(lambda: (self.files / "child").exists() and (self.files / "child").read_text().strip(), "a run")
        second = self.reconcile("cat")
        until(lambda: len(self.read(STATE + b"election/")) == 2, "two candidates")
        self.assertEqual((second.metric("leader"), self.read()), (0, {}))
        first.process.terminate()
        self.assertEqual(first.process.wait(30), 0)
        self.await_actual({b"k": b"v"})
        self.assertFalse(is_running(child))

    def check_paused_leader(self, lease, depose):
        # Each program waits for its own file. The new leader's waits longest, so that nothing but
        # the loss of leadership stands in the way of the old leader's writes.
        script = 'touch "$WHO-$RECONCILE_KEY"; until [ -e "$WHO" ]; do sleep 0.05; done; echo $$ >> ended; printf "$WHO"'
        self.desire({b"1": b"", b"2": b""})
        old = self.reconcile(script, f"--lease-duration={lease}", WHO="old")
        until(lambda: len(list(self.files.glob("old-*"))) == 2, "the old leader's runs")
        (candidate,) = self.read(STATE + b"election/")
        self.reconcile(script, WHO="new")
        until(lambda: len(self.read(STATE + b"election/")) == 2, "two candidates")
        old.process.send_signal(signal.SIGSTOP)
        (self.files / "old").touch()
        ended = self.files / "ended"
        until(lambda: ended.exists() and [is_running(pid) for pid in ended.read_text().split()] == [False, False],
              "the old leader's programs to exit")
        depose(int(candidate, 16))
        until(lambda: len(list(self.files.glob("new-*"))) == 2, "the new leader's runs")
        old.process.send_signal(signal.SIGCONT)
        until(lambda: len(self.read(STATE + b"election/")) == 2, "the old leader to become a standby")
        (self.files / "new").touch()
        self.await_actual({b"1": b"new", b"2": b"new"})
        self.assertEqual(sorted(self.history()), [(b"/a/1", b"new"), (b"/a/2", b"new")])

    def test_a_leader_paused_until_its_lease_expires_writes_nothing(self):
        self.check_paused_leader("3s", lambda lease: None)

    def test_a_paused_leader_whose_lease_is_revoked_writes_nothing(self):
        self.check_paused_leader("1h", lambda lease: self.client.call("LeaseRevoke", {"ID": lease}))

    def test_changes_and_deletions_while_it_is_down_survive_a_compaction(self):
        script = 'echo "$RECONCILE_EVENT $RECONCILE_KEY" >> runs; [ "$(tee /dev/fd/3)" != hang ] || exec sleep 600'
        script = "exec 3>&1; " + script
        self.desire({b"same": b"1", b"changed": b"1", b"deleted": b"1", b"unreported": b"hang"})
        first = self.reconcile(script)
        self.await_actual({b"same": b"1", b"changed": b"1", b"deleted": b"1"})
        runs = self.files / "runs"
        until(lambda: "put unreported" in runs.read_text(), "the run that hangs")
        first.kill()
        (candidate,) = self.read(STATE + b"election/")
        self.client.call("LeaseRevoke", {"ID": int(candidate, 16)})
        runs.write_text("")
        self.desire({b"changed": b"2", b"deleted": None, b"unreported": None, b"new": b"2"})
        self.client.call("Compact", {"revision": self.client.call("Put", {"key": b"other"}).header.revision})
        second = self.reconcile(script)
        until(lambda: second.metric('runs_total{result="success"}') == 5, "five runs")
        self.await_actual({b"same": b"1", b"changed": b"2", b"new": b"2"})
        self.assertEqual(sorted(runs.read_text().splitlines()),
                         ["delete deleted", "delete unreported", "put changed", "put new", "put same"])
        self.assertEqual(self.client.call("Range", {"key": b"/a/same"}).kvs[0].version, 1)

    def test_a_watch_that_was_compacted_is_replaced_by_a_list(self):
        self.desire({b"deleted": b"1"})
        copy = self.reconcile("cat", "--lease-duration=1h")
        self.await_actual({b"deleted": b"1"})
        lists = copy.metric("lists_total")
        copy.process.send_signal(signal.SIGSTOP)
        (member,) = self.members
        member.kill()
        self.use(self.start([member]))
        self.desire({b"deleted": None, b"new": b"2"})
        self.client.call("Compact", {"revision": self.client.call("Put", {"key": b"other"}).header.revision})
        copy.process.send_signal(signal.SIGCONT)
        self.await_actual({b"new": b"2"})
        self.assertGreater(copy.metric("lists_total"), lists)

    def test_invalid_arguments_are_refused(self):
        for state in STATE, b"/reconcilers/%2Fb%2Fc%2F/":
            self.client.call("Put", {"key": state + b"desired", "value": b"/other/"})
        for arguments, message in [
            (["--actual=/a/", "--", "cat"], "neither may be empty"),
            (["--desired=/d/", "--actual=/d/a/", "--", "cat"], "overlap"),
            (["--desired=/d/", "--actual=/registry/", "--", "cat"], "which Keelson uses"),
            (["--desired=/d/", "--actual=/nodes/", "--", "cat"], "which Keelson uses"),
            (["--desired=/d/", "--actual=/a/sub/", "--", "cat"], "under the prefix /reconcilers/%2Fa%2F/"),
            (["--desired=/d/", "--actual=/b/", "--", "cat"], "under the prefix /reconcilers/%2Fb%2Fc%2F/"),
            (["--desired=/d/", "--actual=/\udcff", "--", "cat"], "UTF-8"),
            (PREFIXES, "no program"),
            ([*PREFIXES, "cat"], "must follow --"),
            ([*PREFIXES, "--", "no-such-program", "--help"], "program not found"),
            ([*PREFIXES, "--", self.folder], "not an executable file"),
            (["--desired=/d/", "--actual=/app", "--adopt", "--", "cat"], "must end with a slash"),
            ([*PREFIXES, "--grace-period=6s", "--lease-duration=10s", "--", "cat"], "at most half"),
            ([*PREFIXES, "--every-host", "--host-name=a/b", "--", "cat"], "no slash"),
            ([*PREFIXES, "--concurrency=0", "--", "cat"], "concurrency"),
            ([*PREFIXES, "--metrics-address", self.members[0].client.removeprefix("http://"), "--", "cat"], "in use"),
            ([*PREFIXES, "--", "cat"], 'already used with --desired "/other/"'),
        ]:
            done = run(KEELSON, "reconcile", endpoints(self.members), *arguments, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(message, done.stderr)


class Results(Reconcilers):
    def setUp(self):
        super().setUp()
        self.use(self.serving("m1"))

    def once(self, script, *flags, prefixes=PREFIXES):
        return run(KEELSON, "reconcile", endpoints(self.members), "--once", *prefixes, *flags, "--", "sh", "-c", script,
                   check=False)

    def diff(self, actual="/a/"):
        rows = json.loads(store(self.members, "diff", "/d/", actual, "-w", "json").stdout)["keys"]
        return {row["name"]: row["difference"] for row in rows}

    def test_swapped_prefixes_change_nothing(self):
        self.desire({b"both": b"1", b"only": b"1"})
        self.client.call("Put", {"key": b"/a/both", "value": b"2"})
        swapped = "--desired=/a/", "--actual=/d/"
        done = self.once("cat", prefixes=swapped)
        self.assertEqual((done.returncode, self.read(b"/d/")), (1, {b"both": b"1", b"only": b"1"}))
        self.assertIn("--adopt", done.stderr)
        self.assertEqual((self.once("cat", "--adopt", prefixes=swapped).returncode, self.read(b"/d/")), (0, {b"both": b"2"}))

    def test_diff_shows_what_the_last_run_did(self):
        self.desire({b"good": b"1", b"bad": b"1", b"later": b"1"})
        self.client.call("Put", {"key": b"/a/other", "value": b"1"})
        script = '[ $RECONCILE_KEY != bad ] || { printf "no such user" >&2; exit 3; }; echo applied'
        done = self.once(script)
        self.assertEqual(done.returncode, 1)
        self.assertIn("[bad] no such user\n", done.stderr)
        self.desire({b"later": b"2"})
        self.assertEqual(self.diff(), {"good": "", "bad": "failing: exit status 3: no such user",
                                       "later": "desired is newer", "other": "not written by the reconciler"})

    def test_a_program_gets_its_context_across_restarts(self):
        script = """echo $RECONCILE_EVENT $RECONCILE_REVISION $RECONCILE_FENCING_TOKEN \\
            $(cat ${RECONCILE_PREVIOUS_VALUE_FILE-} ${RECONCILE_PREVIOUS_OUTPUT_FILE-} < /dev/null) >&2; tr a-z A-Z"""
        runs = []
        for value in b"a", b"b", None:
            self.desire({b"k": value})
            revision = self.client.call("Range", {"key": b"/d/k"}).header.revision
            event, seen, token, *previous = re.search(r"\[k\] (.*)", self.once(script).stderr)[1].split()
            self.assertTrue(int(seen) == revision if value else int(seen) > revision)
            runs.append((int(token), event, previous))
        self.assertEqual([run[1:] for run in runs], [("put", []), ("put", ["aA"]), ("delete", ["bB"])])
        self.assertEqual(sorted({run[0] for run in runs}), [run[0] for run in runs])

    def test_a_program_can_ask_to_run_again(self):
        self.desire({b"k": b""})
        self.reconcile('echo 100ms > $RECONCILE_REQUEUE_FILE; cat ${RECONCILE_PREVIOUS_OUTPUT_FILE-}; printf x')
        until(lambda: len(self.read().get(b"k", b"")) >= 3, "three runs")

    def test_no_child_outlives_a_killed_reconciler(self):
        self.desire({b"k": b"v"})
        # `timeout` moves to a process group of its own.
        copy = self.reconcile("sleep 600 & echo $! > a; timeout 600 sh -c 'echo $$ >> a; mv a children; exec sleep 600' & wait")
        until((self.files / "children").exists, "the children")
        copy.kill()
        until(lambda: not any(map(is_running, (self.files / "children").read_text().split())), "the children to end")

    def test_a_program_may_clean_up_within_the_grace_period(self):
        self.desire({b"k": b"v"})
        copy = self.reconcile("trap 'sleep 1.5; touch cleaned; exit' TERM; touch started; sleep 600 & wait", "--grace-period=30s")
        until((self.files / "started").exists, "the run")
        copy.process.terminate()
        self.assertEqual((copy.process.wait(60), (self.files / "cleaned").exists()), (0, True))

    def test_every_host_runs_one_batch_for_a_transaction(self):
        copies = [self.reconcile("cat", "--batch", "--every-host", f"--host-name={name}", "--lease-duration=5s")
                  for name in ("h1", "h2")]
        self.await_actual({b"h1/all": b"{}\n", b"h2/all": b"{}\n"})
        self.desire({b"k%d" % number: b"v" for number in range(20)} | {b"binary": b"\xff"})
        expected = {f"k{number}": "v" for number in range(20)} | {"binary": {"base64": "/w=="}}
        until(lambda: [json.loads(value) for value in self.read().values()] == [expected] * 2, "both hosts")
        self.assertEqual([copy.metric('runs_total{result="success"}') for copy in copies], [2, 2])
        copies[0].kill()
        self.desire({b"k0": None})
        until(lambda: b'"k0"' not in self.read()[b"h2/all"], "the second host")
        until(lambda: self.diff() == {"h1/all": "desired is newer, stale report", "h2/all": ""}, "the lease to expire")
        self.assertEqual(self.diff("/a/h2/"), {"all": ""})
        self.assertIn("/a/HOST/", store(self.members, "diff", "/d/", "/a/", "--watch", check=False).stderr)
        self.assertIn('--desired "/d/" --batch --every-host', self.once("cat").stderr)

    def failure(self, *arguments):
        done = store(self.members, *arguments, check=False)
        self.assertEqual((bool(done.returncode), done.stdout), (True, ""), done.stderr)
        return done.stderr

    def test_put_and_diff_wait_until_every_host_has_applied_the_change(self):
        script = 'v=$(cat); until [ -e "$HOST-$v" ]; do sleep 0.02; done; printf %s "$v"'
        for host in "h1", "h2":
            self.reconcile(script, "--every-host", f"--host-name={host}", HOST=host)
        until(lambda: store(self.members, "reconcilers").stdout.count(" running ") == 2, "both hosts")
        for value in "1", "2":
            (self.files / f"h1-{value}").touch()
            self.assertIn("was written, but the change was not applied within 300ms",
                          self.failure("put", "--wait", "--timeout=300ms", "/d/k", value))
            self.assertIn("not applied", self.failure("diff", "--wait", "--timeout=300ms", "/d/", "/a/"))
            until(lambda: re.search(r"/a/h2/ +k +running for \d", store(self.members, "reconcilers").stdout), "the run")
            (self.files / f"h2-{value}").touch()
            store(self.members, *(["put", "/d/k", value] if value == "1" else ["diff", "/d/", "/a/"]), "--wait")
            self.assertEqual(self.read(), {b"h1/k": value.encode(), b"h2/k": value.encode()})

    def test_a_wait_fails_with_the_last_lines_of_the_error(self):
        self.reconcile("echo 'ERROR: no such role' >&2; echo 'DETAIL: line 1' >&2; exit 3")
        for arguments in ["put", "/d/k", "hunter2"], ["diff", "/d/", "/a/"]:
            self.assertIn("exit status 3: ERROR: no such role | DETAIL: line 1", self.failure(*arguments, "--wait"))
        listed = until(lambda: re.search(r'.*"failing":1.*', store(self.members, "reconcilers", "-w", "json").stdout),
                       "the report")[0]
        self.assertEqual(json.loads(listed)["custom"][0]["report"]["failures"][0]["key"], "k")
        self.assertNotIn("hunter2", listed)

    def test_a_wait_fails_if_the_value_is_replaced_or_skipped(self):
        self.reconcile('[ "$(cat)" = good ] || { touch "$RECONCILE_KEY"; sleep 600; }', "--cancel-superseded")
        for key, value in (b"changed", b"good"), (b"deleted", None):
            with subprocess.Popen([KEELSON, "store", endpoints(self.members), "put", "--wait", b"/d/" + key, "bad"],
                                  stderr=subprocess.PIPE, text=True) as wait:
                until((self.files / key.decode()).exists, "the run")
                self.desire({key: value})
                self.assertIn("another client changed or deleted it", wait.communicate(timeout=60)[1])
        store(self.members, "put", "/a/foreign", "v")
        until(lambda: "pass --adopt" in self.failure("put", "--wait", "--timeout=1s", "/d/foreign", "good"), "the cause")

    def test_a_wait_fails_if_no_reconciler_runs(self):
        self.assertEqual(self.once("cat").returncode, 0)
        waits = [subprocess.Popen([KEELSON, "store", endpoints(self.members), "put", "--wait", key, "v"],
                                  stderr=subprocess.PIPE, text=True) for key in ("/d/k", "/other")]
        for wait, message in zip(waits, ["the reconciler of /a/ is not running", "no reconciler watches /other"]):
            self.assertIn(message, wait.communicate(timeout=60)[1])
            self.assertEqual(wait.returncode, 1)

    def test_diff_does_not_compare_the_values_of_a_reconciler_by_accident(self):
        self.desire({b"k": b"v"})
        self.once("echo done")
        for prefixes in ("/d/", "/a"), ("/d", "/a/"):
            self.assertIn("a reconciler maps /d/ to /a/", self.failure("diff", *prefixes))
        for command in ["user add root:r", "user grant-role root root", "user add u:p", "role add own",
                        "user grant-role u own", "role grant-permission own --prefix read /d/",
                        "role grant-permission own --prefix read /a/", "auth enable"]:
            etcdctl(self.members, *command.split())
        self.assertIn(STATE.decode(), self.failure("--user=u:p", "diff", "/d/", "/a/"))
        self.assertIn("values differ", store(self.members, "--user=u:p", "diff", "--values", "/d/", "/a/").stdout)

    def test_the_list_of_reconcilers_skips_their_status_keys(self):
        self.desire({b"k%d" % number: b"" for number in range(150)})
        for actual in "abc":
            self.assertEqual(self.once("true", prefixes=("--desired=/d/", f"--actual=/{actual}/")).returncode, 0)
        listed = json.loads(store(self.members, "reconcilers", "-w", "json").stdout)["custom"]
        self.assertEqual([(each["name"], each["state"]) for each in listed], [(f"/{name}/", "finished") for name in "abc"])

    def test_an_emptied_store_suspends_the_reconciler(self):
        self.check_suspension(lambda member: None)

    def test_a_restored_store_suspends_the_reconciler(self):
        self.check_suspension(lambda member: run(
            KEELSON, "store", "snapshot", "restore", f"{self.folder}/snapshot", *member.identity([member])))

    def check_suspension(self, fill):
        self.desire({b"1": b"v", b"2": b"v"})
        copy = self.reconcile("tee -a runs", "--batch", "--lease-duration=3s")
        until(self.read, "the first run")
        store(self.members, "snapshot", "save", f"{self.folder}/snapshot")
        (member,) = self.members
        member.kill()
        shutil.rmtree(member.directory)
        fill(member)
        self.use(self.start([member]))
        self.assertEqual(copy.process.wait(60), 1)
        self.assertIn("delete the key /reconcilers/%2Fa%2F/suspended", copy.log())
        self.assertIn("suspended, because", self.once("tee -a runs", "--batch").stderr)
        self.assertEqual((self.files / "runs").read_text(), '{"1":"v","2":"v"}\n')

    def test_deleting_the_prefix_needs_a_flag(self):
        self.desire({b"k%d" % number: b"" for number in range(30)})
        copy = self.reconcile("true")
        store(self.members, "diff", "--wait", "/d/", "/a/")
        store(self.members, "del", "--prefix", "/d/")
        self.assertIn("refusing to delete 30 of 30 keys", self.failure("diff", "--wait", "/d/", "/a/"))
        self.assertEqual((copy.process.wait(60), len(self.read())), (1, 30))
        self.assertEqual((self.once("true", "--allow-mass-deletion").returncode, self.read()), (0, {}))

    def test_get_waits_for_a_key(self):
        self.assertIn("did not appear", store(self.members, "get", "--wait", "k", "--command-timeout=200ms", check=False).stderr)
        with subprocess.Popen([KEELSON, "store", endpoints(self.members), "get", "--wait", "k"], stdout=subprocess.PIPE) as get:
            self.client.call("Put", {"key": b"k", "value": b"v"})
            self.assertEqual(get.communicate(timeout=60)[0], b"k\nv\n")


class FullStore(Reconcilers):
    def test_deleting_the_desired_keys_frees_the_space_of_their_outputs(self):
        self.use(self.serving("m1", program=(KEELSON, "store", "serve", "--quota-backend-bytes=3000000")))
        self.desire({b"k%d" % number: b"" for number in range(12)})
        copy = self.reconcile("head -c 500000 /dev/zero")
        until(lambda: "database space exceeded" in copy.log(), "the alarm")
        store(self.members, "del", "--prefix", "/d/")
        self.await_actual({})


class Etcd(Reconcilers):
    def test_it_works_on_etcd(self):
        self.use(self.serving("e1", program=("etcd",)))
        values = {b"k%d" % number: b"%d" % number for number in range(20)}
        self.desire(values)
        copies = [self.reconcile("cat") for _ in range(2)]
        self.await_actual(values)
        self.leader(copies).process.terminate()
        self.desire({b"k0": None, b"k1": b"changed"})
        etcdctl(self.members, "put", "/a/k2", "overwritten")
        del values[b"k0"]
        self.await_actual(values | {b"k1": b"changed"})

    def test_it_works_as_a_user_with_the_documented_permissions(self):
        for name, program in [("etcd", ["etcd"]), ("keelson", [KEELSON, "store", "serve"])]:
            with self.subTest(name):
                self.use(self.serving(name, program=(*program, "--bcrypt-cost=4")))
                self.reconcile_as_a_user()

    def reconcile_as_a_user(self):
        self.desire({b"k": b"v"})
        for command in ["user add root:r", "user grant-role root root", "user add u:p", "role add own",
                        "user grant-role u own", "role grant-permission own --prefix read /d/",
                        "role grant-permission own --prefix readwrite /a/",
                        f"role grant-permission own --prefix readwrite {STATE.decode()}", "auth enable"]:
            etcdctl(self.members, *command.split())
        for login, message in [([], "user name is empty"), (["--user=u:wrong"], "authentication failed")]:
            done = run(KEELSON, "reconcile", endpoints(self.members), *login, *PREFIXES, "--", "cat", check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
        self.reconcile("cat", ETCDCTL_USER="u:p")
        until(lambda: etcdctl(self.members, "--user=root:r", "get", "/a/k").stdout == "/a/k\nv\n", "the actual value")


class Certificates(Reconcilers):
    def keelson(self, directory, *arguments, check=True):
        return run("env", f"KEELSON_DIR={directory}", KEELSON, *arguments, check=check)

    def test_a_certificate_is_limited_to_its_prefixes_and_survives_up(self):
        cluster, limited = f"{self.folder}/cluster", f"{self.folder}/limited"
        self.addCleanup(self.keelson, cluster, "store", "down", check=False)
        self.keelson(cluster, "store", "up", "--members=1")
        self.keelson(cluster, "certs", "issue", "files", *PREFIXES, "--out", limited)
        self.keelson(cluster, "store", "down")
        self.keelson(cluster, "store", "up")
        self.launch(KEELSON, "reconcile", *PREFIXES, "--", "cat", KEELSON_DIR=limited)
        self.keelson(cluster, "reconcile", "--once", "--desired=/d/", "--actual=/c/", "--", "cat")
        self.keelson(cluster, "store", "put", "/d/k", "v")
        until(lambda: self.keelson(limited, "store", "get", "/a/k").stdout == "/a/k\nv\n", "the actual value")
        for arguments in [("put", "/d/k", "w"), ("put", "/elsewhere", "w"), ("put", "/election/scheduler/1", "w"),
                          ("put", "/reconcilers/%2Fb%2F/desired", "w"), ("get", "/registry/", "--prefix")]:
            self.assertIn("permission denied", self.keelson(limited, "store", *arguments, check=False).stderr)
        other = ("--desired=/d/", "--actual=/b/")
        denied = self.keelson(limited, "reconcile", *other, "--", "cat", check=False)
        self.assertEqual(denied.returncode, 1)
        self.assertIn("permission denied to write", denied.stderr)
        for arguments, message in [(("files", *other, "--out", limited), "exists with different permissions"),
                                   (("inner", "--desired=/d/", "--actual=/a/b/", "--out", limited), "overlaps the key prefix /a/"),
                                   (("inner", "--desired=/d/", "--actual=/c/d/", "--out", limited), "overlaps the key prefix /c/"),
                                   (("other", *other, "--out", cluster), "client.json, which belongs to another client")]:
            self.assertIn(message, self.keelson(cluster, "certs", "issue", *arguments, check=False).stderr)


class Swift(Reconcilers):
    """The sample as an outside package, which depends on a repository of the working tree."""

    @classmethod
    def setUpClass(cls):
        for program, package in [("git", "git"), ("swift", "a Swift toolchain")]:
            assert shutil.which(program), f"{program} is missing: install {package}"
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="keelson-library-")))
        repository, cls.package = directory / "keelson", directory / "files"
        for name in ("Sources", "Bench", "Tests"):
            shutil.copytree(Path(ROOT, name), repository / name)
        shutil.copy(Path(ROOT, "Package.swift"), repository)
        shutil.copytree(SAMPLES / "swift", cls.package)
        manifest = (cls.package / "Package.swift").read_text()
        for arguments in [("init", "--initial-branch=main"), ("add", "."), ("commit", "-m", "release")]:
            run("git", "-C", str(repository), "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments)
        shutil.copytree(Path(__file__).parent / "library_check", cls.package / "Sources/check")
        (cls.package / "Package.swift").write_text(
            manifest.replace("https://example.com/keelson.git", repository.as_uri()) + """
            package.targets.append(.executableTarget(name: "check", dependencies:
              ["KeelsonStore", "KeelsonReconciler"].map { .product(name: $0, package: "keelson") }))""")
        before, start = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
        # Whole-module compilation without optimization takes the least CPU time.
        flags = ["-Onone", "-wmo", "-num-threads", "1", "-no-emit-module-separately-wmo", "-disable-batch-mode",
                 "-index-ignore-system-modules"]
        build = subprocess.run(
            ["swift", "build", "--build-tests", "--disable-dependency-cache",
             "-debug-info-format", "none", *(word for flag in flags for word in ("-Xswiftc", flag))],
            cwd=cls.package, capture_output=True, text=True, timeout=1800, check=False)
        assert build.returncode == 0, build.stdout + build.stderr
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        print(f"built in {time.monotonic() - start:.0f} s, with {sum(after[:2]) - sum(before[:2]):.0f} s of CPU time")
        cls.products = cls.package / ".build/debug"

    def test_the_sample_passes_its_unit_tests(self):
        self.assertLess(len((SAMPLES / "swift/Sources/files/Files.swift").read_text().splitlines()), 50)
        done = run(str(self.products / "filesPackageTests.xctest"), "--testing-library", "swift-testing")
        count = (self.package / "Tests/FilesTests/FilesTests.swift").read_text().count("@Test")
        self.assertRegex(done.stdout + done.stderr, rf"Test run with {count} tests.* passed")

    def test_the_sample_converges_while_copies_and_members_are_killed(self):
        self.check_convergence(lambda cluster: [
            self.products / "files", endpoints(cluster), *PREFIXES, "--lease-duration=3s"])

    def test_the_libraries_work_on_both_stores(self):
        for members in (self.serving("m1"), self.serving("e1", program=("etcd",))):
            store(members, "put", "a", "1")
            store(members, "put", "a", "2")
            store(members, "compaction", "3")
            done = run("env", f"KEELSON_ENDPOINTS={members[0].client}", str(self.products / "check"))
            self.assertEqual(done.stdout, "ok\n")


if __name__ == "__main__":
    unittest.main()
