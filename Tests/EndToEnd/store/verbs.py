"""Tests the verbs of `keelson store` against etcd and etcdctl, and against Keelson's own members.

It must run in a network namespace of its own, because it serves DNS on port 53.
"""

import base64
import json
import os
import pathlib
import pty
import re
import select
import shlex
import signal
import socket
import struct
import subprocess
import termios
import threading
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

OURS, THEIRS = [KEELSON, "store"], ["etcdctl"]
ROOT = "--user=root:secret"


def call(program, members, line, text="", **variables):
    return subprocess.run([*program, endpoints(members), *shlex.split(line)], input=text, capture_output=True,
                          text=True, env=ENVIRONMENT | variables, timeout=120, check=False)


def enable_auth(members):
    for line in ["user add root:secret", "user grant-role root root", "role add app", "user add alice:wonder",
                 "role grant-permission app readwrite /app/ --prefix", "user grant-role alice app", "auth enable"]:
        etcdctl(members, *line.split())


class VerbCase(Case):
    def etcd(self, name="etcd", *flags):
        member = self.member(name, program=["etcd", "--bcrypt-cost=4", *flags])
        return self.start([member])

    def background(self, program, members, line, **variables):
        """Starts a command. Its `said()` returns the output so far."""
        log = pathlib.Path(self.folder, f"output-{len(os.listdir(self.folder))}")
        with open(log, "w") as file:
            process = subprocess.Popen([*program, endpoints(members), *shlex.split(line)], stdin=subprocess.DEVNULL,
                                       stdout=file, stderr=file, env=ENVIRONMENT | variables)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        process.said = log.read_text
        return process

    def keys(self, members, prefix="", *flags):
        pairs = ask(members, "get", prefix, "--prefix", *flags).get("kvs", [])
        return {base64.b64decode(kv["key"]).decode(): base64.b64decode(kv.get("value", "")).decode() for kv in pairs}


class Users(VerbCase):
    STEPS = """
        auth enable | auth enable x | user list | user list x | user add | user add :p | user add root:secret
        user add root:again | user add bob --new-user-password a:b | user add cn --no-password
        user add eve --interactive=false | user passwd eve --interactive=false | user passwd
        user add j:p -w json | user add f:p -w fields | user delete j -w json | user delete f | user delete f
        role add | role add app | role add app | role add j -w json | role delete j -w fields | role delete j
        role grant-permission app read a | role grant-permission app WRITE b d
        role grant-permission app readwrite /p/ --prefix | role grant-permission app read x --from-key
        role grant-permission app all a | role grant-permission app read | role grant-permission none read a
        role grant-permission app read a b --prefix | role grant-permission app read a --prefix --from-key
        role get app | role get app -w json | role get app -w fields | role get none | role get app -w table
        role list | role list -w json | role list -w fields | user list | user list -w json
        user grant-role bob app | user grant-role bob none | user grant-role bob | user get bob
        user get bob -w json | user get bob --detail | user get cn | user get none
        auth enable | get a | get a --user bob --password a:b | get a --user bob:a:b | put a 1 --user bob:a:b
        put b 1 --user bob:a:b | get b --user eve:typed | user list --user bob:a:b
        role revoke-permission app a ROOT | role revoke-permission app a ROOT | role revoke-permission app b d ROOT
        role revoke-permission app x --from-key ROOT | role revoke-permission app /p/ --prefix ROOT
        user revoke-role bob app ROOT | user revoke-role bob app ROOT | user get root ROOT
        auth disable ROOT | get b | get b --user bob:wrong
    """

    def test_output_and_exit_codes_are_those_of_etcdctl(self):
        steps = [step.strip().replace("ROOT", ROOT) for step in re.split(r"[|\n]", self.STEPS.strip())]
        cluster, transcripts = self.etcd(), []
        for program in [THEIRS, OURS]:
            replies = [call(program, cluster, step, "typed\n") for step in steps]
            transcripts.append([(done.returncode, done.stdout, re.findall("^Error: .*", done.stderr, re.MULTILINE))
                                for done in replies])
            cluster[0].lose_disk()
            self.start(cluster)
        for step, theirs, ours in zip(steps, *transcripts):
            with self.subTest(step):
                self.assertEqual(ours, theirs)

    def test_sources_of_the_password(self):
        cluster = self.etcd()
        enable_auth(cluster)
        self.assertEqual(call(OURS, cluster, "put /app/a --user alice", "wonder\nvalue").stdout, "OK\n")
        read = call(OURS, cluster, "get /app/a --debug", ETCDCTL_USER="alice", ETCDCTL_PASSWORD="wonder")
        self.assertEqual(read.stdout, "/app/a\nvalue\n")
        self.assertIn("/etcdserverpb.KV/Range", read.stderr)
        self.assertNotIn("wonder", read.stderr)
        self.assertIn("authentication failed", call(OURS, cluster, "get /app/a --user alice:wrong").stderr)
        self.assertEqual(call(OURS, cluster, "get /app/a --user alice").returncode, 128)
        self.assertEqual(call(OURS, cluster, f"snapshot save {self.folder}/backup {ROOT}").returncode, 0)

    def test_prompt_hides_the_password_and_restores_the_terminal(self):
        cluster = self.etcd()
        enable_auth(cluster)
        for typed, is_answered in [(b"wonder\n", True), (b"won\x03", False)]:
            self.type_at_prompt(cluster, typed, is_answered)

    def type_at_prompt(self, cluster, typed, is_answered):
        terminal, peer = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, peer)
        settings = termios.tcgetattr(terminal)
        process = subprocess.Popen(
            ["setsid", "--ctty", *OURS, endpoints(cluster), "put", "/app/a", "1", "--user=alice"],
            stdin=peer, stdout=peer, stderr=peer, env=ENVIRONMENT)
        shown = bytearray()

        def shows(text):
            if select.select([terminal], [], [], 0)[0]:
                shown.extend(os.read(terminal, 4096))
            return text in shown
        until(lambda: shows(b"Password: "), "the prompt")
        os.write(terminal, typed)
        self.assertEqual(process.wait(60) == 0, is_answered)
        self.assertEqual(termios.tcgetattr(terminal), settings)
        until(lambda: shows(b"OK" if is_answered else b""), "the response")
        self.assertNotIn(b"won", shown)

    def test_watch_and_lock_continue_after_their_token_is_revoked(self):
        cluster = self.etcd()
        enable_auth(cluster)
        watch = self.background(OURS, cluster, "watch /app/k --rev=1 --user alice:wonder")
        holder = self.background(OURS, cluster, "lock /app/l --ttl 60 --user alice:wonder")
        etcdctl(cluster, "put", "/app/k", "before", ROOT)
        until(lambda: "before" in watch.said() and "/app/l/" in holder.said(), "the first event and the lock")
        # A new password revokes the user's tokens, and the restart makes the clients use theirs again.
        call(THEIRS, cluster, f"user passwd alice --interactive=false {ROOT}", "wonder\n")
        cluster[0].kill()
        cluster[0].start(cluster)
        until(lambda: etcdctl(cluster, "put", "/app/k", "after", ROOT, check=False).returncode == 0, "etcd")
        until(lambda: "after" in watch.said(), "the second event")
        holder.terminate()
        self.assertEqual(holder.wait(60), 0, holder.said())
        self.assertEqual(self.keys(cluster, "/app/l/", ROOT), {})

    def test_import_copies_users_passwords_and_the_auth_setting(self):
        source, target = self.etcd(), self.serving("a")
        etcdctl(source, "put", "/app/a", "1")
        etcdctl(source, "user", "add", "cn", "--no-password")
        enable_auth(source)
        line = f"import --cut-over --from {source[0].client}"
        for flags in ["", " --from-user alice:wonder"]:
            refused = call(OURS, target, line + flags)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("--from-user", refused.stderr)
        self.assertIn("etcd requires authentication", call(OURS, target, line + " --from-user root:secret").stderr)
        self.assertEqual(self.keys(target), {})
        for step in "user add root:secret", "user grant-role root root", "auth enable":
            self.assertEqual(call(OURS, target, step).returncode, 0, step)
        done = call(OURS, target, f"{line} {ROOT} --from-user root", "secret\n")
        self.assertEqual(done.returncode, 0, done.stderr)
        for step in ["get /app/a", "get /app/a --user alice:wonder", "get /app/a --user alice:wrong",
                     "put b 1 --user alice:wonder", f"user list {ROOT}", f"user get alice --detail {ROOT}"]:
            theirs, ours = call(THEIRS, source, step), call(THEIRS, target, step)
            self.assertEqual((ours.returncode, ours.stdout), (theirs.returncode, theirs.stdout), step)
        self.assertTrue(json.loads(store(target, "auth", "status", "-w", "json", ROOT).stdout)["enabled"])


class Locks(VerbCase):
    def test_etcdctl_and_keelson_exclude_each_other(self):
        cluster = self.serving("a")
        for verb in ["lock l", "elect l proposal"]:
            for first, second in [(OURS, THEIRS), (THEIRS, OURS)]:
                holder = self.background(first, cluster, verb)
                until(holder.said, "the first holder")
                waiter = self.background(second, cluster, verb)
                until(lambda: len(self.keys(cluster, "l/")) == 2, "the second key")
                self.assertEqual(waiter.said(), "")
                holder.send_signal(signal.SIGINT)
                self.assertEqual(holder.wait(60), 0)
                until(waiter.said, "the second holder")
                [(key, value)] = self.keys(cluster, "l/").items()
                self.assertEqual(waiter.said(), f"{key}\n{value}\n")
                self.assertEqual(key, f"l/{ask(cluster, 'get', key)['kvs'][0]['lease']:x}")
                waiter.terminate()
                self.assertEqual(waiter.wait(60), 0)
                self.assertEqual(self.keys(cluster), {})

    def test_programs_run_one_at_a_time_with_growing_revisions(self):
        cluster = self.serving("a")
        script = f"mkdir {self.folder}/held && echo $ETCD_LOCK_REV >> {self.folder}/revisions && " \
                 f"etcdctl {endpoints(cluster)} get $ETCD_LOCK_KEY | grep -q l/ && rmdir {self.folder}/held"
        holders = [self.background(program, cluster, f"lock l -- sh -c '{script}'") for program in [OURS, THEIRS] * 4]
        self.assertEqual([holder.wait(60) for holder in holders], [0] * 8)
        revisions = [int(line) for line in pathlib.Path(self.folder, "revisions").read_text().split()]
        self.assertEqual(revisions, sorted(set(revisions)))
        self.assertEqual(call(OURS, cluster, "lock l -- sh -c 'exit 7'").returncode, 7)
        self.assertIn("not found", call(OURS, cluster, "lock l no-such-program").stderr)
        self.assertEqual(self.keys(cluster), {})

    def test_holder_that_loses_the_lock_stops_its_program_and_fails(self):
        cluster = self.serving("a")
        for trap, lose in [("", lambda key: etcdctl(cluster, "lease", "revoke", key[2:])),
                           ("trap \"\" TERM;", lambda key: etcdctl(cluster, "del", key)),
                           ("", lambda key: cluster[0].kill())]:
            holder = self.background(
                OURS, cluster, f"lock l --ttl 2 --command-timeout 2s -- sh -c '{trap} sleep 600 & echo $ETCD_LOCK_KEY $$ $!; wait'")
            key, pid, child = until(holder.said, "the lock").split()
            lose(key)
            self.assertEqual(holder.wait(60), 1)
            self.assertIn("Error: session expired", holder.said())
            self.assertFalse(os.path.exists(f"/proc/{pid}"))
            # An orphan has no command line while it waits to be reaped.
            until(lambda child=child: not run("cat", f"/proc/{child}/cmdline", check=False).stdout, "the child to end")

    def test_interrupted_waiter_removes_its_key_and_observers_agree(self):
        cluster = self.serving("a")
        candidates = []
        for name in ["one", "two", "three"]:
            candidates.append(self.background(OURS, cluster, f"elect e {name}"))
            until(lambda name=name: name in self.keys(cluster).values(), "the candidate")
        ours, theirs = (self.background(program, cluster, "elect --listen e") for program in [OURS, THEIRS])
        until(lambda: "one" in ours.said() and "one" in theirs.said(), "the first leader")
        for candidate, status in [(candidates[1], 1), (candidates[0], 0)]:
            candidate.terminate()
            self.assertEqual(candidate.wait(60), status)
        until(lambda: "three" in ours.said() and "three" in theirs.said(), "the second leader")
        self.assertEqual(ours.said(), theirs.said())
        ours.terminate()
        self.assertEqual(ours.wait(60), 0)


class Others(VerbCase):
    def test_mirror_copies_and_follows_a_prefix(self):
        source, target = self.etcd(), self.serving("a")
        for batch in range(3):
            call(THEIRS, source, "txn", "\n" + "".join(f"put /app/{batch}-{n} {n}\n" for n in range(100)) + "\n\n")
        etcdctl(source, "put", "/other", "1")
        enable_auth(source)
        mirror = self.background(
            OURS, source, f"make-mirror {target[0].client} --prefix /app/ --dest-prefix /copy/ --user alice:wonder")

        def is_current():
            self.assertIsNone(mirror.poll(), mirror.said())
            return self.keys(target) == {key.replace("/app/", "/copy/"): value
                                         for key, value in self.keys(source, "/app/", ROOT).items()}
        until(is_current, "the copy")
        etcdctl(source, "del", "/app/1", "/app/3", ROOT)
        etcdctl(source, "put", "/app/new", "value", ROOT)
        until(is_current, "the changes")
        self.assertEqual(len(self.keys(target)), 101)

    def test_revision_filters_and_size_limits(self):
        cluster = self.etcd()
        for key in "abca":
            etcdctl(cluster, "put", key, "x" * 100)
        for flag, keys in [("min-mod-rev=4", "ac"), ("max-mod-rev=3", "b"), ("min-create-rev=3", "bc"),
                           ("max-create-rev=2", "a")]:
            self.assertEqual(call(OURS, cluster, f"get '' --prefix --keys-only --{flag}").stdout.split(), list(keys))
        self.assertIn("larger than max", call(OURS, cluster, "put big --max-request-bytes=50", "x" * 60).stderr)
        self.assertIn("larger than max", call(OURS, cluster, "get a --max-recv-bytes=50").stderr)
        self.assertIn("Warning", call(OURS, cluster, "del a b").stderr)
        deleted = call(OURS, cluster, "del b z --range")
        self.assertEqual((deleted.stdout, deleted.stderr, self.keys(cluster)), ("2\n", "", {}))
        self.assertIn("is healthy", call(OURS, cluster, "endpoint --cluster health").stdout)

    def test_stream_returns_the_same_range(self):
        cluster = self.serving("a")
        for number in range(8):
            call(THEIRS, cluster, f"put k{number}", "v" * 700_000)
        for flags in ["", "--limit 5", "--count-only"]:
            line = f"get k --prefix -w json {flags}"
            streamed = call(OURS, cluster, line + " --stream")
            self.assertEqual(streamed.returncode, 0, streamed.stderr)
            self.assertTrue(streamed.stdout == call(OURS, cluster, line).stdout, flags)

    def test_checks_write_their_load_and_delete_it(self):
        cluster = self.serving("a")
        etcdctl(cluster, "put", "mine", "1")
        self.assertEqual(call(OURS, cluster, "check perf --prefix m").returncode, 3)
        checked = call(OURS, cluster, "check perf --duration 1s")
        written = ask(cluster, "get", "mine")["header"]["revision"] - 3
        self.assertTrue(0 < written <= 150, written)
        self.assertRegex(checked.stdout, r"Throughput.* \d+ writes/s\n.*Slowest.*\n.*Stddev.*\n(PASS|FAIL)\n$")
        self.assertEqual(checked.returncode == 0, checked.stdout.endswith("PASS\n"))
        scaled = call(OURS, cluster, "check datascale --auto-compact --auto-defrag")
        self.assertRegex(scaled.stdout, r"(?s)Compacted.*Defragmented.*PASS: Approximate system memory used : [-.\d]+ MB")
        self.assertEqual(ask(cluster, "get", "mine")["header"]["revision"], written + 3 + 10_001)
        interrupted = self.background(OURS, cluster, "check perf")
        until(lambda: len(self.keys(cluster, "", "--keys-only")) > 1, "the first writes")
        interrupted.send_signal(signal.SIGINT)
        self.assertEqual(interrupted.wait(60), 1)
        self.assertEqual(self.keys(cluster), {"mine": "1"})

    def test_endpoints_from_srv_records(self):
        cluster = self.etcd()
        server = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(server.close)
        server.bind(("127.0.0.1", 53))

        def answer():
            while True:
                query, client = server.recvfrom(512)
                question = query[12:query.index(0, 12) + 5]
                found = question.startswith(b"\x11_etcd-client-blue\x04_tcp\x05store\x04test\0")
                data = struct.pack("!HHH", 0, 0, int(cluster[0].client.rsplit(":")[-1])) + b"\x09localhost\0"
                record = struct.pack("!HHHIH", 0xC00C, 33, 1, 60, len(data)) + data
                header = struct.pack("!HHHHH", 0x8180 if found else 0x8183, 1, found, 0, 0)
                server.sendto(query[:2] + header + question + record * found, client)
        threading.Thread(target=answer, daemon=True).start()
        pathlib.Path(self.folder, "resolv.conf").write_text("nameserver 127.0.0.1\n")

        def put(*flags):
            script = f'mount --bind {self.folder}/resolv.conf /etc/resolv.conf && exec "$@"'
            return run("unshare", "--mount", "sh", "-c", script, "sh", *OURS, "put", "a", "1", "-d", "store.test",
                       *flags, check=False)
        self.assertEqual(put("--discovery-srv-name=blue").stdout, "OK\n")
        self.assertIn("no usable SRV records for _etcd-client-ssl._tcp.store.test.", put().stderr)
        insecure = put("--discovery-srv-name=blue", "--insecure-discovery=false")
        self.assertEqual(insecure.returncode, 1)
        self.assertIn("ignoring discovered insecure endpoint", insecure.stderr)


if __name__ == "__main__":
    unittest.main()
