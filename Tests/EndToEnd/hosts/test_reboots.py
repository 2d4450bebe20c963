"""Stopping a host runs its pods' hooks and fails no request, and `keelson fleet` reboots hosts one at a time."""

import json
import os
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

import lab
import shop
from machines import API_ADDRESS
from test_status import StatusCase

WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
    "replicas": 3, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {
        "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                                       "labelSelector": {"matchLabels": {"app": "web"}}}],
        "containers": [{"name": "main", "image": "busybox", "command": ["sh", "-c", shop.BACK],
                        "readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1}}]}}}}


def logging_pod(name, on_term, hook="true", **spec):
    """Returns a pod that appends to the host's file /var/log/NAME."""
    pod = lab.pod(name, f"trap '{on_term}; echo stopped >> /log/{name}; exit' TERM; echo started >> /log/{name}; sleep 9999 & wait",
                  volumes=[{"name": "log", "hostPath": {"path": "/var/log"}}], **spec)
    pod["spec"]["containers"][0] |= {
        "volumeMounts": [{"name": "log", "mountPath": "/log"}],
        "lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", f"{hook}; echo hook >> /log/{name}"]}}}}
    return pod


class OneHost(StatusCase):
    def setUp(self):
        (self.host,) = self.machines("m1")
        self.host.run("keelson up --members 1")

    def start(self, *pods):
        self.host.kubectl("label", "--overwrite", "namespace", "default", lab.PRIVILEGED)
        shop.apply(self.host, *pods)
        self.host.kubectl("wait", "--for=condition=Ready", "pods", "--all")

    def log(self, name):
        return self.host.run(f"cat /var/log/{name}").split()

    def phases(self):
        return self.host.kubectl("get", "pods", "-ojsonpath={range .items[*]}{.metadata.name}={.status.phase} {end}").split()

    def test_down_runs_hooks_and_keeps_the_pods(self):
        self.start(*(logging_pod(name, "true", restartPolicy=policy, terminationGracePeriodSeconds=30)
                     for name, policy in {"always": "Always", "job": "OnFailure", "once": "Never"}.items()))
        self.host.run("keelson down; keelson up")
        for name in "always", "job":
            lab.until(lambda name=name: self.log(name) == ["started", "hook", "stopped", "started"], self.host.logs)
        # Its exit code was 0, but its work is not done.
        self.assertEqual(self.log("once"), ["started", "hook", "stopped"])
        lab.until(lambda: self.phases() == ["always=Running", "job=Running", "once=Failed"], self.phases)

    @lab.slow(25)
    def test_down_honors_a_grace_period_up_to_its_limit(self):
        self.start(logging_pod("slow", "sleep 13", restartPolicy="Always", terminationGracePeriodSeconds=60))
        self.host.run("keelson down; keelson up")
        lab.until(lambda: self.log("slow") == ["started", "hook", "stopped", "started"], self.host.logs)
        self.host.run("keelson down --grace-period 2s")
        self.assertEqual(self.log("slow")[4:], ["hook"])

    def test_up_resumes_the_pods_after_an_interrupted_down(self):
        self.start(logging_pod("held", "true", hook="echo held >> /log/held; until [ -e /log/go ]; do sleep 0.1; done",
                               restartPolicy="Always", terminationGracePeriodSeconds=60))
        self.host.run("keelson down > /dev/null & until grep -q held /var/log/held; do sleep 0.1; done; kill -KILL $!; touch /var/log/go")
        lab.until(lambda: "stopped" in self.log("held"), self.host.logs)
        self.host.run("keelson up")
        self.host.kubectl("wait", "--for=condition=Ready", "pod/held")
        self.assertEqual(self.log("held")[-1], "started")


class ThreeHosts(StatusCase):
    def setUp(self):
        self.hosts = self.machines("c1", "c2", "c3")
        self.first = self.hosts[0]
        self.first.run(f"keelson init --api-address {API_ADDRESS}")
        for host in self.hosts[1:]:
            host.join(self.first, "all")
        self.await_ready(self.first, self.hosts)
        shop.apply(self.first, WEB)
        self.first.kubectl("create", "service", "nodeport", "web", "--tcp=80", "--node-port=30080")
        self.await_replicas()
        self.entries = self.hosts
        self.client = shop.Client(lambda: [host.address for host in self.entries], 30080, interval=0.02)
        lab.until(lambda: not any(self.client.request(host.address) for host in self.hosts), "the node ports")
        self.enterContext(self.client)

    def await_replicas(self):
        lab.until(lambda: self.first.kubectl("get", "deployment/web", "-ojsonpath={.status.readyReplicas}", check=False) == "3",
                  self.first.logs)

    def more_requests(self):
        goal = self.client.successes + 100
        lab.until(lambda: self.client.successes > goal, "further requests")

    def power_cycle(self, host):
        # The client's load balancer takes the host out first.
        self.entries = [other for other in self.hosts if other is not host]
        self.more_requests()
        host.run("keelson down")
        host.power_off()
        self.more_requests()
        host.power_on()

    @lab.slow(70)
    def test_stopping_each_host_in_turn_fails_no_request(self):
        pods = self.first.kubectl("get", "pods", "-oname")
        for host in self.hosts:
            self.power_cycle(host)
            host.run("keelson up")
            self.await_ready(host, self.hosts)
            self.await_replicas()
            self.more_requests()
        print(f"{len(self.client.failures)} of {self.client.successes + len(self.client.failures)} requests failed")
        self.assertEqual(self.client.failures, [])
        self.assertEqual(self.first.kubectl("get", "pods", "-oname"), pods)

    def fleet(self, *arguments):
        """The machines have neither sshd nor systemd, so scripts take the place of ssh and systemctl."""
        for host in self.hosts:
            self.connect(host)
        done = subprocess.run([lab.KEELSON, "fleet", arguments[0], self.directory / "hosts.yaml", *arguments[1:]],
                              env=os.environ | {"PATH": f"{self.directory}:{os.environ['PATH']}"},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)
        return done.returncode, done.stdout

    def connect(self, host):
        host.run("mkdir -p /run/systemd/system; cat > /usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl", input=f"""#!/bin/bash
            case $1 in
              is-enabled) cat /etc/enabled ;;
              is-active) echo active ;;
              reenable) grep -q 'keelson down' /usr/local/lib/systemd/system/keelson.service && echo enabled > /etc/enabled ;;
              reboot) echo {host.name} > /dev/tcp/10.50.0.254/4000 ;;
            esac""")
        (self.directory / host.address).write_text(f'exec {" ".join(host.command("")[:-1])} "$1"\n')

    @lab.slow(110)
    def test_fleet_drains_and_reboots_one_host_at_a_time(self):
        self.directory, rebooted, case = Path(tempfile.mkdtemp(dir=lab.SCRATCH)), [], self
        (self.directory / "hosts.yaml").write_text(json.dumps(
            {"hosts": [{"name": host.name, "address": host.address, "roles": "all"} for host in self.hosts]}))
        (self.directory / "ssh").write_text(f'#!/bin/bash\nexec sh {self.directory}/"${{@: -2:1}}" "${{@: -1}}"\n')
        (self.directory / "ssh").chmod(0o755)

        class Reboot(socketserver.StreamRequestHandler):
            def handle(self):
                name = self.rfile.readline().decode().strip()
                host = next(each for each in case.hosts if each.name == name)
                rebooted.append((name, host.kubectl("get", "pods", f"--field-selector=spec.nodeName={name}", "-oname")))
                case.power_cycle(host)
                host.run("keelson up --no-wait")
                case.connect(host)

        server = self.enterContext(socketserver.TCPServer(("10.50.0.254", 4000), Reboot))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        self.assertIn("does not start Keelson at boot", self.fleet("reboot")[1])
        self.assertIn("3 changes\n", self.fleet("apply")[1])
        self.first.kubectl("create", "pdb", "web", "--selector=app=web", "--min-available=3")
        self.assertRegex(self.fleet("reboot", "c2", "--timeout=3s")[1], "timed out draining c2: cannot evict pod default/web")
        self.first.kubectl("patch", "pdb", "web", "--type=merge", '-p{"spec":{"minAvailable":2}}')

        code, output = self.fleet("reboot")
        self.assertEqual((code, rebooted), (0, [("c1", ""), ("c2", ""), ("c3", "")]), output)
        self.assertEqual(self.first.kubectl("get", "nodes", "-ojsonpath={..unschedulable}"), "")
        self.assertEqual(self.client.failures, [])
        self.entries = []
        self.hosts[2].run("keelson down")
        self.assertRegex(self.fleet("reboot", "c2")[1], "refusing to reboot c2: .*c3")
        self.assertEqual(len(rebooted), 3)
