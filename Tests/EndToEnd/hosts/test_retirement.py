"""keelson hosts retire, with the procedure of the manual page `hosts`."""

import json
import subprocess
import threading
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer

import lab
import machines
import postgresql
import shop
from machines import Machine
from test_backups import CLAIM, WITH_CLAIM
from test_scheduled_backups import stateful_set

QUERY = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy/api/v1/query?"
IMAGE = "registry.keelson-registry.svc/app:1"


class Case(machines.Case):
    def machine(self, number: int) -> Machine:
        return self.enterContext(Machine(f"h{number}", number))


class Node(Case):
    @lab.slow(40)
    def test_an_interrupted_retirement_moves_the_volume_and_the_image(self):
        control, node = self.machine(1), self.machine(2)
        control.run("keelson init")
        node.join(control)
        node.run("keelson image pull busybox; keelson image save busybox | keelson image load --name own:1")
        control.kubectl("cordon", "h1")
        shop.apply(control, CLAIM, stateful_set("db", "echo start >> /data/file; exec sleep 3600", ["data"], image="own:1",
                                                terminationGracePeriodSeconds=0))
        lab.until(lambda: control.kubectl("exec", "db-0", "--", "cat", "/data/file", check=False) == "start\n", node.logs)

        self.assertIn("no other node can receive", control.fails("keelson hosts retire h2 --yes"))
        self.assertIn("keelson hosts retire h2", node.fails("keelson reset"))
        control.kubectl("uncordon", "h1")
        self.assertRegex(control.fails("keelson hosts retire h2"), "default/data to h1.*own:1 to h1")
        control.run("keelson image build own:1 --from-host true")
        self.assertIn("h1 has a different image", control.fails("keelson hosts retire h2 --yes"))
        control.run("keelson image rm own:1")

        with subprocess.Popen(control.command("exec keelson hosts retire h2 --yes"), stdout=subprocess.PIPE, text=True) as first:
            self.assertIn("is retiring", first.stdout.readline())
            control.run("kill -9 $(grep -la 'hosts.retire.h[2]' /proc/[0-9]*/cmdline | cut -d/ -f3)")
        self.assertIn("HostRetiring", control.run("keelson status || true"))
        control.run("keelson hosts retire h2 --cancel")
        self.assertNotIn("SchedulingDisabled", control.kubectl("get", "nodes"))
        self.assertIn("host h2 removed", control.run("keelson hosts retire h2 --yes"))
        node.run("keelson reset")
        lab.until(lambda: control.kubectl("exec", "db-0", "--", "cat", "/data/file", check=False) == "start\nstart\n", control.logs)
        self.assertIn("No problems found", control.run("keelson status"))

    @lab.slow(60)
    def test_worker_nodes_receive_the_image_of_a_running_pod_and_a_removed_host_keeps_it(self):
        control, source, target, other = (self.machine(number) for number in (1, 2, 3, 4))
        control.run("keelson init --roles store,control-plane")
        source.join(control)
        source.run("keelson image build own:1 --from-host sleep")
        control.kubectl("create", "deployment", "web", "--image=own:1", "--", "sleep", "3600")
        control.kubectl("patch", "deployment/web", "-p", '{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":0}}}}')
        control.kubectl("rollout", "status", "deployment/web")
        for node in (target, other):
            node.join(control)
        control.run("keelson hosts retire h2 --node h3 --yes")
        control.kubectl("rollout", "status", "deployment/web", "--timeout=60s")
        for node in (target, other):
            self.assertIn("own", node.run("keelson image ls"))

        control.run("keelson hosts remove h4 --force")
        other.run("keelson reset")
        other.join(control)
        self.assertIn("own", other.run("keelson image ls"))

    @lab.slow(40)
    def test_a_node_that_lacks_the_data_of_a_claim_is_not_reported_as_healthy_or_restored(self):
        host, node = self.machine(1), self.machine(2)
        host.run("keelson init --roles store,control-plane")
        node.join(host)
        shop.apply(host, CLAIM, lab.pod("db", terminationGracePeriodSeconds=0, **WITH_CLAIM))
        host.kubectl("wait", "--for=condition=Ready", "pod/db")
        host.run("keelson backup /backup.tar --plaintext --volumes")
        host.kubectl("delete", "pod/db")
        node.run("for volume in /var/lib/keelson/nodes/h2/volumes/pvc-*; do umount $volume/files || true; rm -r $volume; done")
        lab.until(lambda: "ClaimWithoutData" in host.run("keelson status || true"), host.logs)
        self.assertIn("--claim", host.fails("keelson restore /backup.tar --volumes-only"))
        host.run("keelson restore /backup.tar --claim default/data --yes")
        self.assertIn("No problems found", host.run("keelson status"))

    @lab.slow(30)
    def test_status_reports_data_that_has_lost_its_claim(self):
        host = self.machine(1)
        host.run("keelson up --members 1")
        shop.apply(host, CLAIM, lab.pod("db", terminationGracePeriodSeconds=0, **WITH_CLAIM))
        host.kubectl("wait", "--for=condition=Ready", "pod/db")
        volume = host.kubectl("get", "pvc/data", "-ojsonpath={.spec.volumeName}")
        host.kubectl("patch", "pv", volume, "-p", json.dumps({"spec": {"persistentVolumeReclaimPolicy": "Retain"}}))
        host.kubectl("delete", "pod/db", "pvc/data", f"pv/{volume}")
        directory = f"/var/lib/keelson/nodes/n1/volumes/{volume}"
        lab.until(lambda: f"DataWithoutClaim: no PVC uses the volume {directory}" in host.run("keelson status"), host.logs)
        host.run(f"umount {directory}/files || true; rm -r {directory}")
        self.assertNotIn("DataWithoutClaim", host.run("keelson status"))


class EveryHost(Case):
    def receive_alerts(self, control: Machine) -> list[dict]:
        alerts = []

        class Receiver(BaseHTTPRequestHandler):
            def do_POST(self):
                alerts.extend(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"])
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = self.enterContext(HTTPServer((machines.OWN_ADDRESS, 0), Receiver))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        metadata = {"name": "pager", "namespace": "keelson-monitoring"}
        hook = {"url": f"http://{machines.OWN_ADDRESS}:{server.server_port}"}
        shop.apply(control, {"apiVersion": "monitoring.coreos.com/v1alpha1", "kind": "AlertmanagerConfig", "metadata": metadata,
                             "spec": {"route": {"receiver": "a", "groupWait": "0s"}, "receivers": [{"name": "a", "webhookConfigs": [hook]}]}},
                   {"apiVersion": "monitoring.coreos.com/v1", "kind": "PrometheusRule", "metadata": metadata,
                    "spec": {"groups": [{"name": "a", "rules": [{"alert": "Delivered", "expr": "vector(1)"}]}]}})
        return alerts

    @lab.slow(420)
    def test_retiring_each_host_in_turn_loses_nothing_and_sends_no_false_alert(self):
        hosts = [self.machine(number) for number in (1, 2, 3)]
        first = hosts[0]
        first.run(f"keelson init --api-address {machines.API_ADDRESS}")
        first.run("keelson image load", input=postgresql.image(), text=False)
        shop.apply(first, CLAIM, stateful_set("db", "[ -e $PGDATA ] || initdb --no-sync; exec postgres -k ''", ["data"],
                                              image="postgres:15", terminationGracePeriodSeconds=5))
        first.run("keelson addon enable registry; keelson addon enable monitoring --set interval=5s"
                  "; keelson image pull busybox; keelson image push busybox app:1; keelson backups run")
        backup = next(first.disk.glob("backups/*.enc")).name
        password = first.kubectl("get", "secret", "-nkeelson-registry", "registry", "-ojsonpath={.data.password}")
        alerts = self.receive_alerts(first)
        for host in hosts[1:]:
            host.join(first, "all")

        def sql(statement: str) -> str:
            return hosts[-1].kubectl("exec", "db-0", "--", "psql", "-AtXc", statement, check=False).strip()

        def samples(end: float) -> list:
            query = urllib.parse.urlencode({"query": 'up{job="prometheus"}[1h]', "time": end})
            text = hosts[-1].kubectl("get", "--raw", QUERY + query, check=False)
            return sorted(sample for series in json.loads(text)["data"]["result"] for sample in series["values"]) if text else []

        lab.until(lambda: sql("create table rows (id int)"), first.logs, 90)
        acknowledged = []
        for number, victim in enumerate(list(hosts), 4):
            hosts.append(self.machine(number))
            hosts[-1].join(hosts[-2], "all")
            end = time.time() - 1
            before = lab.until(lambda end=end: samples(end), hosts[-1].logs)
            with subprocess.Popen(hosts[-1].command(f"keelson hosts retire {victim.name} --node h{number - 2} --yes 2>&1"),
                                  stdout=subprocess.PIPE, text=True) as retirement:
                deadline, row = time.monotonic() + 300, number * 10000
                while retirement.poll() is None and time.monotonic() < deadline:
                    row += 1
                    if sql(f"insert into rows values ({row})") == "INSERT 0 1":
                        acknowledged.append(str(row))
                retirement.kill()
                self.assertEqual(retirement.wait(), 0, retirement.stdout.read() + hosts[1].logs())
            victim.run("keelson reset --purge --delete-backups --yes")
            victim.power_off()
            hosts.remove(victim)

            rows = lab.until(lambda: sql("select id from rows"), hosts[0].logs, 90)
            self.assertEqual(set(acknowledged) - set(rows.split()), set())
            self.assertEqual(lab.until(lambda end=end: samples(end), hosts[0].logs), before)
            shop.apply(hosts[-1], lab.pod(f"app-{number}", "true", image=IMAGE, nodeName=hosts[-1].name, restartPolicy="Never"))
            hosts[-1].kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", f"pod/app-{number}", "--timeout=60s")
            lab.until(lambda: "No problems found" in hosts[-1].run("keelson status || true"), lambda: hosts[-1].run("keelson status || true"))

        self.assertTrue((hosts[0].disk / "backups" / backup).exists())
        self.assertEqual(hosts[0].kubectl("get", "secret", "-nkeelson-registry", "registry", "-ojsonpath={.data.password}"), password)
        # The built-in alerts fire after at most two minutes.
        count = len(samples(time.time()))
        lab.until(lambda: len(samples(time.time())) > count + 130 / 5, hosts[0].logs, 200)
        self.assertEqual({alert["labels"]["alertname"] for alert in alerts}, {"Delivered"}, alerts)
