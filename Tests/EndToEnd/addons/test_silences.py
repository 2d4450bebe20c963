"""Two teams share the monitor: silences with Debian's amtool, delays of groups, and queries for one namespace."""

import http.client
import http.server
import json
import os
import select
import signal
import threading

import lab
import supplies
from test_alerts import HOST, SERVER, Pager


class Teams(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = f"{cls.namespace}-other"
        cls.create({"kind": "Namespace", "metadata": {"name": cls.other}},
                   {"kind": "ServiceAccount", "metadata": {"name": "ada"}})
        cls.addClassCleanup(cls.delete, cls.other, "namespaces")
        for namespace in cls.namespace, cls.other:
            cls.cluster.call("POST", f"/api/v1/namespaces/{namespace}/secrets",
                             {"metadata": {"name": "pager"}, "stringData": {"token": "sesame"}})
        cls.kubectl("create", "rolebinding", "ada", "--clusterrole=edit", f"--serviceaccount={cls.namespace}:ada")
        cls.token = cls.kubectl("create", "token", "ada").stdout.strip()
        cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", "monitoring", "--purge")
        cls.cluster.keelson("addon", "enable", "monitoring", "--set=interval=1s")

    def setUp(self):
        self.pager = self.enterContext(http.server.HTTPServer((HOST, 0), Pager))
        self.pager.messages, self.pager.paths = [], []
        threading.Thread(target=self.pager.serve_forever, args=[0.05]).start()
        self.addCleanup(self.pager.shutdown)

    def until(self, holds):
        return lab.until(holds, lambda: f"alerts, after {self.pager.messages}:\n{self.cluster.log('addon-monitoring')}")

    def add(self, namespace, version, kind, **spec):
        path = f"/apis/monitoring.coreos.com/{version}/namespaces/{namespace}/{kind.lower()}s"
        self.cluster.call("POST", path, {"apiVersion": f"monitoring.coreos.com/{version}", "kind": kind,
                                         "metadata": {"name": "team"}, "spec": spec})
        self.addCleanup(self.cluster.call, "DELETE", f"{path}/team")

    def add_alerting(self, namespace, rules, **route):
        webhook = {"url": f"http://{HOST}:{self.pager.server_port}/", "sendResolved": False,
                   "httpConfig": {"authorization": {"credentials": {"name": "pager", "key": "token"}}}}
        self.add(namespace, "v1alpha1", "AlertmanagerConfig", route={"receiver": "team", **route},
                 receivers=[{"name": "team", "webhookConfigs": [webhook]}])
        self.add(namespace, "v1", "PrometheusRule", groups=[{"name": "a", "interval": "1s", "rules": rules}])

    def notified(self):
        return {message["commonLabels"]["alertname"] for message in self.pager.messages}

    def amtool(self, *arguments, prefix=None, token=None, check=True):
        prefix = f"/namespaces/{self.namespace}" if prefix is None else prefix
        url = SERVER.replace("//", f"//token:{token or self.token}@") + prefix
        return lab.run(f"{supplies.monitoring_tools()}/amtool", f"--alertmanager.url={url}", *arguments, check=check)

    def listed(self, *arguments):
        return json.loads(self.amtool(*arguments, "--output=json", check=False).stdout or "[]")

    def test_an_invalid_silence_is_rejected(self):
        def errors(value, kind="=", **times):
            spec = {"matchers": [{"name": "alertname", "value": value, "matchType": kind}], **(times or {"duration": "1h"})}
            silence = {"apiVersion": "keelson.dev/v1", "kind": "Silence", "metadata": {"name": "a"}, "spec": spec}
            return self.kubectl("create", "--dry-run=server", "-f-", input=json.dumps(silence), check=False).stderr

        for matcher in (".*", "=~"), ("", "="), ("One", "!="), ("One", "!~"):
            self.assertIn("must not match the empty string", errors(*matcher))
        self.assertIn("must be a regular expression", errors("*One", "=~"))
        self.assertIn("must not be zero", errors("One", duration="0s"))
        for duration in "banana", "1.5h":
            self.assertRegex(errors("One", duration=duration), "such as 1h30m$")
        self.assertIn("delete the Silence first", errors("One", duration="1h", endsAt="2030-01-01T00:00:00Z"))
        self.assertIn("must not be before", errors("One", startsAt="2030-01-02T00:00:00Z", endsAt="2030-01-01T00:00:00Z"))
        for times in {"endsAt": "2020-01-01T00:00:00Z"}, {"startsAt": "2020-01-01T00:00:00Z", "duration": "1w2d3h"}:
            self.assertIn("must be in the future", errors("One", **times))
        for times in {"endsAt": "2999-01-01T00:00:00+02:00"}, {"startsAt": "2020-01-01T00:00:00Z", "duration": "99999w1s"}:
            self.assertEqual(errors("One", **times), "")
        token = self.kubectl("-nkeelson-monitoring", "create", "token", "silence-editor").stdout.strip()
        past = ("--start=2020-01-01T00:00:00Z", "--end=2020-01-02T00:00:00Z", "--author=a", "--comment=a")
        self.assertIn("must be in the future", self.amtool("silence", "add", "One", *past, prefix="", token=token, check=False).stderr)
        self.assertEqual([errors(".+", "=~"), errors("*One"), errors("", "!=")], [""] * 3)

    def test_a_silence_stops_only_the_alerts_of_its_team_until_it_is_expired(self):
        self.addCleanup(self.kubectl, "delete", "silences", "--all")
        add = ("silence", "add", "alertname=~Mine|Theirs", "--duration=1h", "--author=ada", "--comment=upgrade")
        # The add-on's permissions take a moment to reach the role edit.
        identifier = self.until(lambda: self.amtool(*add, check=False).stdout.strip())
        (silence,) = self.listed("silence", "query")
        self.assertEqual((silence["id"], silence["createdBy"], silence["comment"], silence["status"]["state"]),
                         (identifier, "ada", "upgrade", "active"))
        self.assertIn("upgrade", self.kubectl("get", "silences", f"--as=system:serviceaccount:{self.namespace}:ada").stdout)
        for options in {"prefix": ""}, {"prefix": f"/namespaces/{self.other}"}, {"token": "wrong"}:
            self.assertRegex(self.amtool(*add, check=False, **options).stderr, "status 40[13]")

        self.add_alerting(self.namespace, [{"alert": "Mine", "expr": "vector(1)"}])
        self.add_alerting(self.other, [{"alert": "Theirs", "expr": "vector(1)"}])

        def silenced():
            alerts = self.listed("alert", "query", "--silenced", "--active")
            return [(alert["labels"]["alertname"], alert["status"]["silencedBy"]) for alert in alerts]

        self.until(lambda: silenced() == [("Mine", [identifier])] and "Theirs" in self.notified())
        killed = self.cluster.pid("addon-monitoring")
        os.kill(killed, signal.SIGKILL)
        self.until(lambda: self.cluster.pid("addon-monitoring") != killed and silenced() == [("Mine", [identifier])])
        self.amtool("silence", "update", identifier, "--duration=2h", "--comment=longer")
        self.assertEqual([each["comment"] for each in self.listed("silence", "query")], ["longer"])
        self.assertEqual(self.notified(), {"Theirs"})

        self.amtool("silence", "expire", identifier)
        self.until(lambda: "Mine" in self.notified())
        self.assertEqual([each["id"] for each in self.listed("silence", "query", "--expired")], [identifier])

    def test_alerts_that_fire_during_the_group_wait_share_one_notification(self):
        rules = [{"alert": "Slow", "expr": "vector(1)", "for": delay, "labels": {"delay": delay}}
                 for delay in ("0s", "1s")]
        self.add_alerting(self.namespace, rules, groupBy=["alertname"], groupWait="5s")
        first = self.until(lambda: self.pager.messages)[0]
        self.assertEqual([alert["labels"]["delay"] for alert in first["alerts"]], ["0s", "1s"])

    def test_a_team_queries_only_its_own_namespace(self):
        def get(path):
            output = lab.run("curl", "-gs", "-u", f":{self.token}", "-w", "\n%{http_code}", SERVER + path).stdout
            body, _, status = output.rpartition("\n")
            return int(status), body

        query = "/api/v1/query?query=kube_secret_info"
        own = f"/namespaces/{self.namespace}"
        result = self.until(lambda: json.loads(get(own + query)[1])["data"]["result"])
        self.assertEqual([(each["metric"]["namespace"], each["metric"].get("secret")) for each in result],
                         [(self.namespace, None)])
        paths = [query, f"/namespaces/{self.other}{query}", f"{own}/api/v1/targets", f"{own}/api/v1/status/tsdb"]
        self.assertEqual([get(path)[0] for path in paths], [403, 403, 404, 404])

    @lab.slow(10)
    def test_the_expensive_queries_of_one_team_do_not_delay_another_team(self):
        self.kubectl("create", "rolebinding", "view", "--clusterrole=view", f"--namespace={self.other}",
                     f"--serviceaccount={self.other}:default")
        other_token = self.kubectl("create", "token", "default", f"--namespace={self.other}").stdout.strip()

        def send(namespace, token, query):
            connection = http.client.HTTPConnection(SERVER.removeprefix("http://"), timeout=120)
            self.addCleanup(connection.close)
            connection.request("GET", f"/namespaces/{namespace}/api/v1/query?query={query}",
                               headers={"Authorization": f"Bearer {token}"})
            return connection

        for team in (self.namespace, self.token), (self.other, other_token):
            self.until(lambda team=team: send(*team, "1").getresponse().status == 200)
        expensive = "max_over_time(stddev_over_time(vector(1)[1h:1s])[1h:1s])"
        sockets = [send(self.namespace, self.token, expensive).sock for _ in range(30)]
        self.assertIn(b" 200 ", select.select(sockets, [], [], 120)[0][0].recv(20))
        self.assertEqual(send(self.other, other_token, "1").getresponse().status, 200)
        self.assertLess(len(select.select(sockets, [], [], 0)[0]), 20)
