"""An alert's way from a pod's metric to webhooks, through a kill of the monitor."""

import http.server
import json
import os
import signal
import ssl
import tempfile
import threading
from pathlib import Path

import lab
from test_monitor import query

PROXY = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy"
SERVER = "http://127.0.0.1:9090"
# The laboratory's host has this address on the bridge of its nodes.
HOST = "10.243.0.1"
# The pod offers a metric, and is a webhook that adds what it gets to a file.
SHOP = r"""
mkdir -p /tmp/www/cgi-bin && cd /tmp/www && touch /tmp/heard
echo 'queue_length 1500' > metrics
printf '#!/bin/sh\nhead -n1 >> /tmp/heard; echo >> /tmp/heard; printf "Status: 200\\r\\n\\r\\n"' \
    > cgi-bin/hook
chmod +x cgi-bin/hook
exec httpd -f -p 8080
"""
RULES = [
    {"alert": "Misspelt", "expr": "rat(queue_length[1m])"},
    {"record": "shop:queue", "expr": "sum(queue_length)"},
    {"alert": "LongQueue", "expr": "shop:queue > 100", "for": "1s", "keep_firing_for": "2s",
     "annotations": {"summary": "{{ $value | humanize }} orders wait"}},
]


class Pager(http.server.BaseHTTPRequestHandler):
    """Keeps the paths of all posts, and the messages that come with the right token."""

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.paths.append(self.path)
        is_known = self.headers["Authorization"] == "Bearer sesame"
        if is_known:
            self.server.messages.append(message)
        self.send_response(200 if is_known else 401)
        self.end_headers()

    def log_message(self, *_):
        pass


class Alerts(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        metadata = {"labels": {"app": "shop"},
                    "annotations": {"prometheus.io/scrape": "true", "prometheus.io/port": "8080"}}
        service = {"selector": {"app": "shop"}, "ports": [{"port": 80, "targetPort": 8080}]}
        cls.create(lab.pod("shop", SHOP, metadata=metadata),
                   {"kind": "Service", "metadata": {"name": "shop"}, "spec": service})
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        cls.cluster.keelson("addon", "enable", "monitoring", "--set=interval=1s", "--set=authentication=none")

    def until(self, holds):
        return lab.until(holds, lambda: "alerts:\n" + self.cluster.log("addon-monitoring"))

    def apply(self, version, kind, *flags, **spec):
        manifest = {"apiVersion": f"monitoring.coreos.com/{version}", "kind": kind,
                    "metadata": {"name": "shop"}, "spec": spec}
        self.kubectl("apply", "-f-", *flags, input=json.dumps(manifest))
        self.addCleanup(self.kubectl, "delete", kind, "shop", *flags)

    def await_event(self, kind, words):
        self.until(lambda: words in self.kubectl("describe", kind, "shop").stdout)

    def in_shop(self, script):
        return self.kubectl("exec", "shop", "--", "sh", "-c", script).stdout

    def heard_by_shop(self):
        return [json.loads(line) for line in self.in_shop("cat /tmp/heard").splitlines()]

    def serve(self, address, tls=None):
        server = self.enterContext(http.server.HTTPServer((address, 0), Pager))
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.messages, server.paths = [], []
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        self.addCleanup(server.shutdown)
        return server

    def start_pager(self):
        """Serves HTTPS, puts the way there into a Secret, and returns the list of messages."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=lab.SCRATCH)))
        lab.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=pager",
                "-addext", f"subjectAltName=IP:{HOST}", "-keyout", "key", "-out", "crt",
                cwd=folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "crt", folder / "key")
        server = self.serve(HOST, tls)
        data = {"url": f"https://{HOST}:{server.server_port}/\n", "token": "wrong",
                "ca": (folder / "crt").read_text()}
        self.create({"kind": "Secret", "metadata": {"name": "pager"}, "stringData": data})
        return server.messages

    def apply_receivers(self):
        url, token, authority = ({"name": "pager", "key": key} for key in ("url", "token", "ca"))
        login = {"authorization": {"credentials": token}, "tlsConfig": {"ca": {"secret": authority}}}
        webhooks = [{"urlSecret": url, "httpConfig": login},
                    {"url": f"http://shop.{self.namespace}.svc/cgi-bin/hook"}]
        self.apply("v1alpha1", "AlertmanagerConfig", route={"receiver": "team"},
                   receivers=[{"name": "team", "webhookConfigs": webhooks}])

    def await_evaluations(self):
        """Waits until the alert has been found firing two seconds from now."""
        now = query(SERVER, "time()")[0]
        self.until(lambda: query(SERVER, f'timestamp(ALERTS{{alertstate="firing"}}) > {now} + 2'))

    @lab.slow(30)
    def test_an_alert_fires_once_and_resolves_once(self):
        paged = self.start_pager()
        self.apply_receivers()
        self.apply("v1", "PrometheusRule", groups=[{"name": "a", "interval": "1s", "rules": RULES}])
        self.await_event("promrule", 'rules[0].expr: 1:1: parse error: unknown function')
        self.await_event("amcfg", "webhookConfigs[0]: the webhook returned HTTP status 401")
        self.patch("pager", {"stringData": {"token": "sesame"}}, "secrets")
        self.until(lambda: paged and self.heard_by_shop())
        self.await_evaluations()
        self.assertIn('"1500"', lab.run("curl", paged[0]["alerts"][0]["generatorURL"]).stdout)

        os.kill(self.cluster.pid("addon-monitoring"), signal.SIGKILL)
        self.until(lambda: lab.run("curl", "-f", f"{SERVER}/-/ready", check=False).returncode == 0)
        self.await_evaluations()
        self.in_shop("echo 'queue_length 3' > /tmp/www/metrics")
        self.until(lambda: len(paged) > 1 and len(self.heard_by_shop()) > 1)

        self.assertEqual([message["status"] for message in paged], ["firing", "resolved"])
        self.assertEqual(self.heard_by_shop(), paged)
        self.assertEqual(paged[0]["commonAnnotations"], {"summary": "1.5k orders wait"})
        self.assertEqual(query(SERVER, 'ALERTS{alertname="LongQueue"}'), [])

    def test_the_state_of_objects_is_unknown_while_the_api_server_hangs(self):
        self.until(lambda: query(SERVER, "kube_node_info"))
        os.kill(server := self.cluster.pid("apiserver-1"), signal.SIGSTOP)
        try:
            self.until(lambda: query(SERVER, 'up{job="kube-state-metrics"} == 0 unless on () kube_node_info'))
        finally:
            os.kill(server, signal.SIGCONT)
        self.until(lambda: query(SERVER, "kube_node_info"))

    def test_a_monitor_that_cannot_read_its_rules_is_not_ready_and_lists_no_alerts(self):
        def statuses():
            return [lab.run("curl", "-so/dev/null", "-w%{http_code}", SERVER + path, check=False).stdout
                    for path in ("/-/healthy", "/-/ready", "/api/v1/alerts", "/api/v1/rules")]

        os.kill(server := self.cluster.pid("apiserver-1"), signal.SIGSTOP)
        try:
            os.kill(self.cluster.pid("addon-monitoring"), signal.SIGKILL)
            self.until(lambda: statuses() == ["200", "503", "503", "503"])
        finally:
            os.kill(server, signal.SIGCONT)
        self.until(lambda: statuses() == ["200"] * 4)

    def test_only_the_namespace_of_the_add_on_may_call_the_loopback(self):
        pager = self.serve("127.0.0.1")
        for namespace in self.namespace, "keelson-monitoring":
            webhooks = [{"url": f"http://{host}:{pager.server_port}/{namespace}"}
                        for host in ("127.0.0.1", "localhost")]
            self.apply("v1alpha1", "AlertmanagerConfig", f"--namespace={namespace}",
                       route={"receiver": "team"},
                       receivers=[{"name": "team", "webhookConfigs": webhooks}])
        rule = {"alert": "Always", "expr": "vector(1)"}
        self.apply("v1", "PrometheusRule", groups=[{"name": "a", "rules": [rule]}])
        for index in 0, 1:
            self.await_event("amcfg", f"webhookConfigs[{index}]: 127.0.0.1 is a local address")
        self.until(lambda: pager.paths)
        self.assertEqual(set(pager.paths), {"/keelson-monitoring"})

    def test_the_rules_of_the_cluster_are_healthy_and_find_their_metrics(self):
        def healths():
            groups = self.cluster.call("GET", f"{PROXY}/api/v1/rules")["data"]["groups"]
            own = [group for group in groups if group["file"] == "keelson-monitoring/keelson"]
            return {rule["health"] for group in own for rule in group["rules"]}

        self.until(lambda: healths() == {"ok"})
        for expression in (
                "keelson_status_needs_action", 'apiserver_request_total{code="200"}',
                'kube_pod_status_phase{phase="Pending"}'):
            self.until(lambda: query(SERVER, expression))
