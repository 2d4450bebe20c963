"""Probes and hooks of real containers. `Probing` has the cases of Kubernetes' conformance suite
"Probing container"; where that waits for minutes to see no restart, these count the probes."""

import calendar
import os
import signal
import time

import isolation
import lab

# nginx is healthy while /tmp/ok exists, and logs each request. \10 begins a gRPC health status.
SERVER = r"""
echo "$PEM" > /tmp/pem
printf 'user root; daemon off; master_process off; events {} http { access_log /dev/stdout;
  server { listen 80; listen 443 ssl; ssl_certificate /tmp/pem; ssl_certificate_key /tmp/pem;
    location /moved { return 302 healthz; }
    location /elsewhere { return 302 http://other.test/; }
    location /secret { if ($http_x_word != please) { return 403; } return 200; }
    location / { if (-f /tmp/ok) { return 200; } return 500; } }
  server { listen 9000 http2; default_type application/grpc; add_trailer grpc-status 0;
    location = /grpc.health.v1.Health/Check {
      if (-f /tmp/ok) { return 200 "\0\0\0\0\2\10\1"; } return 200 "\0\0\0\0\2\10\2"; } } }
' > /tmp/conf
exec nginx -c /tmp/conf
"""
HEALTHZ = {"httpGet": {"path": "/healthz", "port": "web"}}


def shell(script):
    return {"exec": {"command": ["sh", "-c", script]}}


def probe(action, **numbers):
    return {**action, "periodSeconds": 1, "timeoutSeconds": 10, "failureThreshold": 1, **numbers}


def probed(name, script="exec sleep 3600", **fields):
    return lab.pod(name, script, main=fields)


def restarts(pod):
    return lab.status(pod).get("restartCount", 0)


def pids(command):
    return [pid for pid, line in isolation.processes().items() if line.startswith(command)]


def parent(pid):
    with open(f"/proc/{pid}/stat") as file:
        return int(file.read().rpartition(")")[2].split()[1])


class Probed(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout -"
        cls.pem = lab.run(*command.split()).stdout

    @classmethod
    def server(cls, name, healthy=True, **fields):
        return lab.pod(
            name, ("touch /tmp/ok" if healthy else "") + SERVER, "nginx",
            metadata={"labels": {"app": name}},
            main={"env": [{"name": "PEM", "value": cls.pem}],
                  "ports": [{"name": "web", "containerPort": 80}],
                  "startupProbe": probe({"tcpSocket": {"port": 80}}, failureThreshold=60),
                  **fields})

    def expect_event(self, name, reason, text):
        lab.until(lambda: any(event["reason"] == reason and text in event["message"]
                              for event in self.events(name)), lambda: self.describe(name))

    def expect_restart(self, name, cause):
        self.wait(name, restarts)
        self.expect_event(name, "Unhealthy", cause)

    def expect_no_restart(self, name, trace, times=3):
        """Waits until so many probes have left their trace in the log."""
        lab.until(lambda: self.wait_log(name, trace).count(trace) >= times,
                  lambda: self.describe(name))
        pod = self.get(name)
        self.assertEqual(restarts(pod), 0)
        self.assertNotIn("Killing", [event["reason"] for event in self.events(name)])
        return pod


class Probing(Probed):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        grpc = probe({"grpc": {"port": 9000}})
        secure = {"httpGet": {"path": "/secret", "port": 443, "scheme": "HTTPS",
                              "httpHeaders": [{"name": "X-Word", "value": "please"},
                                              {"name": "User-Agent", "value": ""}]}}
        trace = "echo asked > /proc/1/fd/1"
        cls.create(
            cls.server("http-bad", False, livenessProbe=probe(HEALTHZ)),
            cls.server("http-good", livenessProbe=probe(HEALTHZ), readinessProbe=probe(secure)),
            cls.server("moved", False,
                       livenessProbe=probe({"httpGet": {"path": "/moved", "port": 80}})),
            cls.server("grpc-bad", False, livenessProbe=grpc),
            cls.server("grpc-good", livenessProbe=grpc),
            probed("exec-bad", livenessProbe=probe({"exec": {"command": ["cat", "/tmp/health"]}})),
            probed("exec-good", livenessProbe=probe(shell(trace))),
            probed("tcp-bad", livenessProbe=probe({"tcpSocket": {"port": 81}})),
            probed("tcp-good", f"exec nc -ll -p 81 -e sh -c '{trace}'",
                   livenessProbe=probe({"tcpSocket": {"port": 81}}, failureThreshold=2)),
            probed("delayed", readinessProbe=probe(shell("true"), initialDelaySeconds=3)),
            probed("unready", readinessProbe=probe(shell(f"{trace}; false"))),
            probed("starting", livenessProbe=probe(shell("false")),
                   startupProbe=probe(shell(f"{trace}; false"), failureThreshold=600)),
            lab.pod("on-host", runtimeClassName="process",
                    main={"livenessProbe": probe(shell("exit 3"))}),
            probed("stuck", startupProbe=probe(shell("exit 4"))),
            probed("missing", livenessProbe=probe({"exec": {"command": ["nowhere"]}})))

    def test_is_not_ready_before_the_initial_delay(self):
        pod = self.wait("delayed")
        [ready] = [each for each in pod["status"]["conditions"] if each["type"] == "Ready"]
        begun, changed = (calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ")) for text in (
            lab.status(pod)["state"]["running"]["startedAt"], ready["lastTransitionTime"]))
        self.assertGreaterEqual(changed - begun, 3)
        self.assertEqual(restarts(pod), 0)

    def test_a_failing_readiness_probe_never_restarts(self):
        self.assertFalse(lab.ready(self.expect_no_restart("unready", "asked")))

    def test_exec(self):
        self.expect_restart("exec-bad", "Liveness probe failed: cat: can't open '/tmp/health'")
        self.expect_restart("on-host", "command 'sh -c exit 3' exited with 3")
        self.expect_no_restart("exec-good", "asked")

    def test_http(self):
        self.expect_restart("http-bad", "HTTP probe failed with statuscode: 500")
        self.expect_restart("moved", "HTTP probe failed with statuscode: 500")
        self.expect_no_restart("http-good", '/healthz HTTP/1.1" 200 0 "-" "kube-probe/')

    def test_https_with_a_header_and_without_one_that_is_empty(self):
        self.wait_log("http-good", '/secret HTTP/1.1" 200 0 "-" "-"')
        self.wait("http-good")

    def test_tcp(self):
        self.expect_restart("tcp-bad", ":81: connect: connection refused")
        self.expect_no_restart("tcp-good", "asked", times=4)

    def test_grpc(self):
        self.expect_restart("grpc-bad", 'service unhealthy (responded with "NOT_SERVING")')
        self.expect_no_restart("grpc-good", "Health/Check")

    def test_the_restart_count_only_rises(self):
        seen = []
        last = restarts(self.get("http-bad")) + (3 if lab.WHOLE else 1)
        self.wait("http-bad", lambda pod: seen.append(restarts(pod)) or seen[-1] >= last,
                  seconds=300)
        self.assertEqual(seen, sorted(seen))

    def test_liveness_waits_for_the_startup_probe(self):
        self.assertFalse(lab.status(self.expect_no_restart("starting", "asked"))["started"])
        self.expect_restart("stuck", "Startup probe failed: command 'sh -c exit 4' exited with 4")

    def test_a_command_that_does_not_exist_is_told_of_and_restarts_nothing(self):
        text = "Liveness probe errored: cannot execute nowhere: No such file"
        lab.until(lambda: any(text in event["message"] and event["count"] >= 3
                              for event in self.events("missing")),
                  lambda: self.describe("missing"))
        self.assertEqual(restarts(self.get("missing")), 0)


class Commands(Probed):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        filtered = {"seccompProfile": {"type": "RuntimeDefault"}}
        prying = {"capabilities": {"add": ["SYS_PTRACE"]}}

        def stuck(name, seconds, context):
            action = {"exec": {"command": ["sleep", seconds]}}
            return probed(name, securityContext=context,
                          readinessProbe=probe(action, timeoutSeconds=2))

        cls.create(
            stuck("direct", "7001", filtered), stuck("by-runc", "7002", prying),
            probed("steady", livenessProbe=probe(shell("echo asked > /proc/1/fd/1"))),
            probed("bad-hook", lifecycle={"postStart": shell("echo no luck; false")}),
            cls.server("web", readinessProbe=probe(HEALTHZ)),
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}})

    def next_process(self, command):
        old = set(pids(command))
        return lab.until(lambda: set(pids(command)) - old, command).pop()

    def test_a_command_joins_directly_unless_the_container_could_pry(self):
        runner = parent(parent(self.next_process("sleep 7001")))
        self.assertIn(runner, pids("keelson probe-runner"))
        self.assertTrue(os.statvfs(f"/proc/{runner}/exe").f_flag & os.ST_RDONLY)
        self.assertNotEqual(parent(parent(self.next_process("sleep 7002"))), runner)

    def test_a_command_is_killed_and_reaped_at_its_time_out(self):
        for name, command in ("direct", "sleep 7001"), ("by-runc", "sleep 7002"):
            pid = lab.until(lambda: pids(command), command)[0]
            lab.until(lambda: not os.path.exists(f"/proc/{pid}"), f"the end of {command}")
            self.expect_event(name, "Unhealthy", f'"{command}" timed out after 2s')

    def test_the_loss_of_the_runner_fails_no_probe(self):
        before = self.wait_log("steady", "asked").count("asked")
        runner = parent(parent(self.next_process("sleep 7001")))
        self.assertEqual(parent(runner), self.cluster.pid("n1"))
        lost = pids("sleep 7001")
        os.kill(runner, signal.SIGKILL)
        self.expect_no_restart("steady", "asked", times=before + 2)
        lab.until(lambda: not any(os.path.exists(f"/proc/{pid}") for pid in lost),
                  "its commands' end")

    def test_endpoints_follow_readiness(self):
        def endpoints():
            return [(each["addresses"], each["conditions"]["ready"])
                    for found in self.get("", "endpointslices")["items"]
                    for each in found.get("endpoints") or []]

        address = self.wait("web")["status"]["podIP"]
        for command, ready in ("touch", True), ("rm", False), ("touch", True):
            self.kubectl("exec", "web", "--", command, "/tmp/ok")
            lab.until(lambda: endpoints() == [([address], ready)], endpoints)

    def test_hooks_are_called_after_the_start_and_before_the_end(self):
        address = self.wait("web")["status"]["podIP"]
        ways = {"exec": lambda path: shell(f"wget -qO- {address}{path}"),
                "http": lambda path: {"httpGet": {"host": address, "port": 80, "path": path}}}
        self.create(lab.pod("hooked", terminationGracePeriodSeconds=30, containers=[
            lab.container(
                way, f"trap 'wget -qO- {address}/{way}-term; exit' TERM; sleep 3600 & wait",
                lifecycle={hook: call(f"/{way}-{hook}") for hook in ("postStart", "preStop")})
            for way, call in ways.items()]))
        self.wait("hooked")
        self.assertNotIn("preStop", self.logs("web"))
        self.delete("hooked")
        for way in ways:
            self.assertRegex(self.wait_log("web", f"/{way}-term"),
                             f"(?s)/{way}-postStart.*/{way}-preStop.*/{way}-term")

    def test_a_failing_post_start_hook_restarts(self):
        self.expect_event("bad-hook", "FailedPostStartHook", "no luck")
        self.wait("bad-hook", restarts)


class Redirects(Probed):
    def test_a_redirect_to_another_host_succeeds_with_a_warning(self):
        elsewhere = probe({"httpGet": {"path": "/elsewhere", "port": 80}})
        self.create(self.server("away", readinessProbe=elsewhere))
        self.expect_event("away", "ProbeWarning",
                          "Readiness probe warning: Probe terminated redirects, Response body: <html>")
        self.wait("away")
