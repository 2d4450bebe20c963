"""Settings that change on all hosts."""

import json
import re

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"
SCHEDULER = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
             "profiles": [{"schedulerName": "default-scheduler"}, {"schedulerName": "second"}]}


class Settings(machines.Case):
    def capacities(self, control):
        return {node["metadata"]["name"]: node["status"]["capacity"]["pods"]
                for node in json.loads(control.kubectl("get", "nodes", "-ojson"))["items"]}

    def command_line(self, host, process):
        return host.run(f"tr '\\0' ' ' < /proc/$(cut -d' ' -f1 {DIRECTORY}/run/{process}.pid)/cmdline")

    @lab.slow(60)
    def test_running_stopped_and_joining_hosts_get_them_and_overrides_stay(self):
        first, second, third, own, off, late = (self.enterContext(Machine(name, number)) for number, name in
                                                enumerate(["c1", "c2", "s3", "own", "off", "late"], 1))
        first.run(f"keelson init --agent-flag max-pods=50 --api-address {machines.API_ADDRESS}")
        second.join(first, "all")
        third.join(first, "store")
        own_registries = machines.REGISTRIES + "\n# local\n"
        (own.disk / "registries.yaml").write_text(own_registries)
        own.run(first.run("keelson token create").strip() + " --agent-flag max-pods=70")
        off.join(first)
        lab.until(lambda: first.run("keelson store get /cluster/host-agents/ --prefix").count("version") == 5, off.logs)
        off.run("keelson down")
        first.kubectl("apply", "-f-", input=json.dumps(lab.pod("stays", "cat /proc/sys/kernel/random/uuid; exec sleep 3600", nodeName="c2")))
        before = lab.until(lambda: first.kubectl("logs", "stays", check=False), second.logs)

        registries = json.dumps(json.loads(machines.REGISTRIES) | {"configs": {"example.test": {"auth": {"username": "u", "password": "sesame"}}}})
        first.run("cat > /registries.yaml", input=registries)
        first.run("cat > /scheduler.yaml", input=json.dumps(SCHEDULER))
        for wrong in "--agent-flag max-pod=1", "--apiserver-flag secure-port=1", "--scheduler-config /registries.yaml", "--proxy-mode x":
            self.assertIn(wrong.split()[0], first.fails(f"keelson settings set {wrong}"))
        self.assertIn("No setting was changed", first.run("keelson settings"))

        with machines.Writer(first) as writer:
            said = first.run("keelson settings set --agent-flag max-pods=60 --apiserver-flag max-requests-inflight=800 --proxy-mode nftables"
                             " --quota-backend-bytes 100000000 --registries /registries.yaml --scheduler-config /scheduler.yaml 2>&1")
            writer.goes_on()
        lab.measured("settings-update", writer.longest_pause())
        self.assertEqual(dict(re.findall(r"^(\w+) +(Applied|Pending) ", said, re.MULTILINE)),
                         {"c1": "Applied", "c2": "Applied", "s3": "Applied", "own": "Applied", "off": "Pending"})
        self.assertIn("keeps its own agent-flag.max-pods, registries.yaml", said)
        self.assertNotIn("sesame", said + own.run("keelson store get /cluster/ --prefix"))
        self.assertIn("--max-requests-inflight=800", self.command_line(second, "apiserver-1"))
        self.assertIn("--quota-backend-bytes 100000000", self.command_line(third, "s3-store"))
        self.assertIn("--proxy-mode nftables", self.command_line(own, "own-proxy"))
        self.assertIn("scheduler.yaml", self.command_line(second, "scheduler-1"))
        self.assertEqual(first.kubectl("logs", "stays"), before)

        off.run("keelson up")
        (late.disk / "registries.yaml").unlink()
        late.join(second)
        self.assertEqual((late.disk / "registries.yaml").read_text(), registries)
        lab.until(lambda: self.capacities(first) == {"c1": "60", "c2": "60", "own": "70", "off": "60", "late": "60"}, off.logs)
        self.assertEqual([(host.disk / "registries.yaml").read_text() for host in (off, own, third)],
                         [registries, own_registries, machines.REGISTRIES])

        (own.disk / "registries.yaml").unlink()
        first.run("keelson settings unset agent-flag.max-pods scheduler.yaml")
        lab.until(lambda: self.capacities(first) == {"c1": "110", "c2": "110", "own": "70", "off": "110", "late": "110"}, off.logs)
        self.assertEqual((own.disk / "registries.yaml").read_text(), registries)
        self.assertFalse((second.disk / "scheduler.yaml").exists())

    @lab.slow(50)
    def test_the_first_failure_is_undone_and_stops_the_update(self):
        first, second = self.enterContext(Machine("c1", 1)), self.enterContext(Machine("n2", 2))
        first.run("keelson init")
        second.join(first)
        # The flag is valid, but no agent can listen on an address that its host does not have.
        self.assertIn("could not apply the settings", first.fails("keelson settings set --agent-flag address=10.50.0.77"))
        self.assertEqual(sorted(re.findall("Failed|Pending", first.run("keelson settings || true"))), ["Failed", "Pending"])
        for host in first, second:
            self.assertNotIn("10.50.0.77", self.command_line(host, host.name))
        self.assertEqual(first.run("keelson settings unset agent-flag.address").count("Applied"), 2)
        self.await_ready(first, [first, second])
