"""How containers end, which processes they see, and how their streams flow."""

import glob
import glob
import os
import threading

import isolation
import lab
import supervisors
from supervisors import INPUT, INPUT_END, Session


def once(name, script, **main):
    return lab.pod(name, script, main=main, restartPolicy="Never")


class Ends(lab.Case):
    # The cluster is one of its own, started by a user with a strict umask.
    flags = ()

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(os.umask, os.umask(0o077))
        super().setUpClass()
        fallback = {"terminationMessagePolicy": "FallbackToLogsOnError"}
        cls.create(
            once("missing", None, command=["/no/such/program"]),
            once("words", "echo log >/dev/stdout; printf bye >/my/last; exit 3", **fallback,
                 terminationMessagePath="/my/last", securityContext={"runAsUser": 1000}),
            once("silent", "seq 100; exit 1", **fallback),
            once("greedy", "exec dd if=/dev/zero of=/dev/null bs=200M count=1",
                 resources={"limits": {"memory": "32Mi"}}),
            lab.pod("polite", "trap 'exit 33' QUIT; echo set; sleep 3600 & wait", image="nginx",
                    restartPolicy="Never", terminationGracePeriodSeconds=30))

    def end(self, name):
        return lab.status(self.wait(name, lambda pod: "terminated" in lab.status(pod).get(
            "state", {})))["state"]["terminated"]

    def test_an_error_of_runc_is_the_message_and_not_the_log(self):
        end = self.end("missing")
        self.assertEqual((end["reason"], end["exitCode"]), ("StartError", 128))
        self.assertIn("/no/such/program: no such file", end["message"])
        self.assertEqual(self.logs("missing"), "")
        self.assertEqual(glob.glob(f"{self.pod_folder('missing')}/containers/*"), [])

    def test_any_user_writes_the_termination_message_and_the_log(self):
        end = self.end("words")
        self.assertEqual((end["exitCode"], end["message"], self.logs("words")), (3, "bye", "log\n"))

    def test_the_last_80_lines_stand_in_for_a_message(self):
        self.assertEqual(self.end("silent")["message"], "".join(f"{n}\n" for n in range(21, 101)))

    def test_a_kill_for_memory_is_named(self):
        end = self.end("greedy")
        self.assertEqual((end["reason"], end["exitCode"]), ("OOMKilled", 137))

    def test_the_stop_signal_is_that_of_the_image(self):
        self.wait_log("polite", "set")
        self.patch("polite", {"spec": {"activeDeadlineSeconds": 1}})
        self.assertEqual(self.end("polite")["exitCode"], 33)


class Running(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        pair = [lab.container(), lab.container("other", "exec sleep 3601")]
        cls.create(
            lab.pod("plain"), lab.pod("host", image="none"),
            lab.pod("shared", containers=pair, shareProcessNamespace=True),
            lab.pod("mapped", containers=pair, shareProcessNamespace=True, hostUsers=False),
            once("loud", "read go; yes $(seq 999) | head -c 11000000; echo; echo done", stdin=True))

    def session(self, name, *command, **options):
        self.wait(name)
        return self.enterContext(Session(self.pod_folder(name), *command, **options))

    def output(self, name, script, **options):
        with self.session(name, "sh", "-c", script, **options) as session:
            self.assertEqual(session.receive(), 0, session.output)
            return session.output.decode()

    def test_a_shared_namespace_has_a_first_process_that_reaps(self):
        for name in ("shared", "mapped"):
            self.assertIn("sleep 3601", self.output(name, "ps"))
            self.assertEqual(self.output(name, "cat /proc/1/cmdline"), "/pause\0")
            orphan = int(self.output(name, "sleep 3600 & echo $!"))
            self.output(name, f"kill {orphan}")
            lab.until(lambda: str(orphan) not in self.output(name, "cd /proc && echo *").split(), "its reaping")
            pause = supervisors.read(f"{self.pod_folder(name)}/pause").split()[0]
            self.assertEqual(os.listdir(f"/proc/{pause}/root"), ["pause"])
            self.assertEqual(os.listdir(f"/proc/{pause}/fd"), [])

    def test_an_ephemeral_container_sees_its_target(self):
        self.wait("plain")
        debugger = lab.container("debug", "cat /proc/1/cmdline", targetContainerName="main")
        self.patch("plain/ephemeralcontainers", {"spec": {"ephemeralContainers": [debugger]}})
        self.wait_log("plain", "3600", container="debug")

    def test_a_command_has_its_code_and_its_terminal(self):
        for name in ("plain", "host"):
            self.assertEqual(self.session(name, "sh", "-c", "exit 7").receive(), 7)
            self.assertIn("/no/such", self.session(name, "/no/such").receive())
            self.assertIn("not running", self.session(name, "true", container="none").receive())
            self.assertEqual(self.output(name, "stty size </dev/tty", size=(91, 17)), "17 91\r\n")

    def test_many_short_commands_at_once_each_get_their_own_code(self):
        sessions = [self.session("plain", "sh", "-c", f"exit {code}") for code in range(30)]
        self.assertEqual([session.receive() for session in sessions], list(range(30)))

    def test_a_command_on_a_terminal_ends_when_its_client_leaves(self):
        for name, size in (("plain", (80, 24)), ("host", (80, 24))):
            with self.session(name, "sh", "-c", "echo $$; exec sleep 3600", size=size) as session:
                session.receive(until=b"\n")
            command = session.output.decode().strip()
            lab.until(lambda: command not in self.output(name, "cd /proc && echo *").split(), "its end")

    def test_a_client_that_does_not_read_holds_its_command_back(self):
        session, piece, sent = self.session("plain", "cat", stdin=True), os.urandom(1 << 16), []

        def feed():
            for _ in range(256):
                sent.append(session.send((INPUT, piece)))
            session.send((INPUT_END, b""))

        def stands_still():
            before = len(sent)
            return self.output("plain", "echo served") and len(sent) == before > 16

        threading.Thread(target=feed, daemon=True).start()
        lab.until(stands_still, "full buffers")
        self.assertLess(len(sent), 64)
        self.assertEqual(session.receive(), 0)
        self.assertTrue(session.output == piece * 256)

    def test_the_log_rotates_and_waits_for_no_attached_client(self):
        session = self.session("loud", stdin=True)
        session.send((INPUT, b"go\n"))
        uid = self.get("loud")["metadata"]["uid"]
        lab.until(lambda: glob.glob(f"/var/log/pods/*_{uid}/main/0.log.*"), "a second file")
        self.assertIn("behind", session.receive())
        self.wait("loud", lab.phase("Succeeded"))
        self.assertEqual(self.logs("loud", tailLines=1), "done\n")


class Template(lab.Case):
    def test_its_copies_are_children_of_the_agent_and_outlive_it(self):
        self.create(lab.pod("before", "exec sleep 3600"))
        self.wait("before", lab.phase("Running"))
        folder = self.pod_folder("before")
        supervisor = supervisors.pid(folder)
        self.assertIn(f"PPid:\t{self.cluster.pid('n1')}\n",
                      supervisors.read(f"/proc/{supervisor}/status"))
        [template] = [pid for pid, command in isolation.processes().items()
                      if f"supervisor-template --pods {os.path.dirname(folder)}" in command]
        supervisors.end(template)
        self.create(lab.pod("after", "exec sleep 3600"))
        self.wait("after", lab.phase("Running"))
        self.assertEqual(supervisors.pid(folder), supervisor)
