"""Each view of the page in chromium, over a small shop whose texts are full of markup."""

import json
import ssl
import time
from pathlib import Path

import lab
import page_rig
from page_rig import MARKUP, service, workload

# The pod prints whatever a test appends to its file.
CHATTER = 'echo listening on :8080; echo "error: $NOTE"; touch /tmp/say; exec tail -f /tmp/say'


def variables(**values):
    return [{"name": name, "value": value} for name, value in values.items()]


def shop():
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {"host": "shop.example",
            "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    report = workload("report", image=MARKUP, resources={"requests": {"cpu": "900"}})
    report["metadata"]["annotations"] = {"kubernetes.io/change-cause": MARKUP}
    return [
        {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "shop"},
         "spec": {"rules": [rule]}},
        service("web", 80), service("api", 8080), service("db", 5432),
        workload("web", 2, env=variables(API="http://db:secret@api/v1", USER="db")),
        workload("api", args=["--store=db-0.db:5432"]),
        workload("db", kind="StatefulSet", script=CHATTER, env=variables(NOTE=MARKUP)),
        report,
    ]


class Shop(page_rig.BrowserCase):
    @classmethod
    def prepare(cls):
        cls.create(*shop())
        caller = {"podSelector": {"matchLabels": {"app": "report"}}}
        cls.cluster.call(
            "POST", f"/apis/networking.k8s.io/v1/namespaces/{cls.namespace}/networkpolicies",
            {"metadata": {"name": "db"},
             "spec": {"podSelector": {"matchLabels": {"app": "db"}},
                      "ingress": [{"from": [caller]}]}})
        cls.wait("db-0")

    def reference(self, kind, name):
        return f"{kind}/{self.namespace}/{name}"

    def test_topology_shows_who_calls_and_owns_whom(self):
        self.show("topology")
        edges = ["Deployment/api names Service/db", "Deployment/report allows StatefulSet/db",
                 "Deployment/web names Service/api", "Ingress/shop routes Service/web",
                 "Service/api routes Deployment/api", "Service/db routes StatefulSet/db",
                 "Service/web routes Deployment/web"]
        self.page.until(lambda: sorted(self.page.each("g", "dataset.edge")) == edges, edges)
        web = f".box:has([data-item='{self.reference('Deployment', 'web')}'])"
        self.page.wait(f"{web} .owner", "ReplicaSet web-")
        self.page.wait_count(f"{web} .cell.good", 2)
        self.look("topology")
        self.page.click(f"{web} .head")
        self.page.wait("aside", "environment variable API")
        self.page.wait("aside .explanation", "deployment/web has 2 of 2 pods available")
        self.look("details")

    def test_history_shows_changes_with_diffs_and_events(self):
        self.kubectl("create", "configmap", "banner", "--from-literal=text=Welcome")
        self.patch("banner", {"data": {"text": MARKUP}}, "configmaps")
        self.show("history")
        self.page.wait(".history", "kubernetes-admin updated configmap/banner")
        self.page.wait(".history del", "Welcome")
        self.assert_stays_text(".history ins")
        self.page.wait(".history", "FailedScheduling")
        self.look("history")
        self.show("history", show="all")
        self.page.wait(".history", "controller/deployment created replicaset.apps/web-")

    def test_details_open_for_other_kinds(self):
        for reference, text in (("Node//n1", "node/n1 is ready"),
                                (self.reference("Service", "db"), "1 ready endpoint"),
                                (self.reference("Ingress", "shop"), "shop.example"),
                                (self.reference("Job", "none"), "Job does not exist")):
            self.show("topology", inspect=reference)
            self.page.wait("aside", text)

    def test_any_graph_is_laid_out_without_overlaps(self):
        script = Path(__file__).with_name("page_layouts.js").read_text()
        self.assertEqual(self.page.evaluate(script), [])

    def test_gradual_lists_reach_their_description_in_bounded_steps(self):
        script = Path(__file__).with_name("page_rendering.js").read_text()
        self.assertEqual(self.page.evaluate(script), [])

    def test_pods_stand_on_their_nodes(self):
        self.show("pods")
        card = f".node:has([data-item='Node//{self.get('db-0')['spec']['nodeName']}'])"
        self.page.wait(f"{card} .tile.good", "db-0")
        self.page.wait(".node:last-child .tile.wait", "Unschedulable")
        self.look("pods")

    def test_a_restart_shows_on_the_rollouts_timeline(self):
        self.show("rollouts", of=self.reference("Deployment", "web"))
        self.page.wait_count(".track .good", 2)
        self.page.click("main .button", "Restart")
        self.page.click("dialog .primary")
        self.page.wait(".events li", "Revision 2 · 2 pods")
        self.page.wait(".events li", "restarted")
        self.page.wait_count(".lane.departed .idle", 2)
        self.page.wait(".events li", "Scaled down replica set web-")
        self.look("rollouts")
        self.page.click(".picker button", "StatefulSet")
        self.page.wait(".lane:has(.good)", "db-0")

    def test_logs_are_followed_also_over_a_broken_connection(self):
        def say(line):
            self.kubectl("exec", "db-0", "--", "sh", "-c", f"echo '{line}' >> /tmp/say")

        self.show("logs", of=self.reference("Pod", "db-0"))
        self.assert_stays_text(".log p")
        say("\033[32mnews ✓")
        self.page.wait(".log p", "news")
        with self.tunnel.cut():
            say("meanwhile")
        self.page.wait(".log p", "meanwhile")
        self.assertEqual(self.page.each(".log span"),
                         ["listening on :8080", f"error: {MARKUP}", "news ✓", "meanwhile"])
        self.look("logs")

    def test_a_pod_that_is_deleted_keeps_its_lines(self):
        self.create(lab.pod("brief", 'echo "$NOTE"; exit 3', restartPolicy="Never",
                            main={"env": variables(NOTE=MARKUP)}))
        self.show("pods", inspect=self.reference("Pod", "brief"))
        self.page.wait("aside .explanation", "has failed")
        self.page.click("aside .button", "Delete")
        self.page.click("dialog .primary")
        self.wait_gone("brief")
        self.page.wait_count("dialog", 0)
        self.page.click("aside a", "Last log lines")
        self.page.wait(".console footer", "Error (3)")
        self.page.click(".choice button", "Deleted")
        self.page.click(".picker button", "brief")
        self.assert_stays_text(".log p")
        self.look("gone")

    def test_why_says_what_the_command_says(self):
        self.show("why")
        card = f".trouble:has([data-item='{self.reference('Deployment', 'report')}'])"
        self.page.wait(card, "insufficient cpu")
        sentence = self.cluster.keelson("why", "deploy/report", "-n", self.namespace).stdout

        def agrees():
            clauses = self.page.each(f"{card} .explanation > p", "lastChild.data")
            return len(clauses) == 5 and all(clause in sentence for clause in clauses)
        self.page.until(agrees, sentence)
        self.page.wait(".trouble", "ingress/shop is")
        self.look("why")

    def test_the_store_is_as_etcdctl_finds_it(self):
        lab.need("etcdctl", "etcd-client")
        self.show("store")
        self.page.wait(".figures", "3 of 3")
        self.page.wait_count("tr .badge.good", 2)
        _, _, term, lag, *_, address = self.page.each("tr:has(.badge.accent) td")
        answer = lab.run(
            "etcdctl", "endpoint", "status", "--write-out=json", f"--endpoints={address}",
            "--cacert=client-ca.crt", "--cert=clients/root.crt", "--key=clients/root.key",
            cwd=f"{self.cluster.folder}/pki")
        status = json.loads(answer.stdout)[0]["Status"]
        self.assertEqual(status["leader"], status["header"]["member_id"])
        self.assertEqual(int(term), status["raftTerm"])
        self.assertRegex(lag, r"^\d+ entr")
        self.look("store")

    @lab.slow(15)
    def test_the_status_shows_a_finding_until_it_is_fixed(self):
        path = Path(self.cluster.folder, "pki/api/scheduler.crt")
        path.write_text("damaged")
        self.show("status")
        self.page.wait("tr .badge", "CertificateInvalid")
        self.page.wait("tr p", "keelson certs renew")
        self.look("status")
        self.cluster.keelson("certs", "renew")
        self.page.wait(".notice", "No problems found")

    def test_certificates_have_the_days_that_openssl_reads(self):
        self.show("certificates")
        for name in ("api-ca", "clients/root"):
            path = f"{self.cluster.folder}/pki/{name}.crt"
            end = lab.run("openssl", "x509", "-enddate", "-noout", "-in", path).stdout
            seconds = ssl.cert_time_to_seconds(end.strip().removeprefix("notAfter="))
            days = int((seconds - time.time()) // 86400)
            self.page.wait("tr b", name)
            row = next(row for row in self.page.each("tr") if row.startswith(name))
            self.assertIn(f"{days:,} days", row)
            self.assertIn("Valid", row)
        self.look("certificates")

    def test_metrics_say_how_to_switch_monitoring_on(self):
        self.show("metrics")
        self.page.wait(".notice", "keelson addon enable monitoring")
        self.look("metrics-off")

    def test_the_keyboard_alone_finds_and_scales_a_workload(self):
        self.show("store")
        self.page.press("1", "/", *"report", "Enter")
        self.page.wait_count(".box", 2)
        self.page.press("ArrowDown")
        report = [self.reference("Deployment", "report")]
        self.assertEqual(self.page.each(":focus", "dataset.item"), report)
        self.page.press("j")
        self.page.wait(":focus", "ReplicaSet report-")
        self.page.press("ArrowUp", "Enter")
        self.page.wait("aside .button", "Scale")
        self.page.until(lambda: self.page.press("Tab") or self.page.each(":focus") == ["Scale"],
                        "Tab to reach Scale")
        self.page.press("Enter", "2", "Enter")
        self.page.wait("aside .badge", "0/2")
        self.assertEqual(self.get("report", "deployments")["spec"]["replicas"], 2)
        self.page.wait_count("dialog", 0)
        self.page.press("Escape")
        self.assertEqual(self.page.each(":focus", "dataset.item"), report)
        self.page.press("?")
        self.look("keyboard")
        self.page.press("Escape")
        self.page.wait_count("dialog", 0)

    def test_markup_stays_text_in_every_view(self):
        # The API takes markup in an owner's name. A label gets it only past the API, in the store.
        owner = {"apiVersion": "example.com/v1", "kind": "Odd", "name": MARKUP, "uid": "1"}
        odd = self.create(lab.pod("odd", image=MARKUP, schedulerName="nobody",
                                  metadata={"ownerReferences": [owner]}))
        self.addCleanup(self.delete, "odd")
        odd["metadata"]["labels"] = {"note": MARKUP}
        odd["status"] = {"phase": "Failed", "reason": MARKUP}
        del odd["metadata"]["resourceVersion"]
        key = f"/registry/pods/{self.namespace}/odd"
        self.cluster.keelson("store", "put", "--raw", key, json.dumps(odd))
        subject = {"kind": "Pod", "namespace": self.namespace, "uid": odd["metadata"]["uid"]}
        self.create({"apiVersion": "v1", "kind": "Event", "metadata": {"name": "odd"},
                     "involvedObject": subject, "type": "Warning", "message": MARKUP})
        for view, selector in (("topology", ".box small"), ("pods", ".tile"), ("logs", ".picker"),
                               ("why", ".cause")):
            self.show(view)
            self.assert_stays_text(selector)
        self.show("rollouts", of=self.reference("Deployment", "report"),
                  inspect=self.reference("Pod", "odd"))
        for selector in ("main .events", "aside .events", ".container", ".facts", ".chip"):
            self.assert_stays_text(selector)
        self.show("certificates", filter=MARKUP)
        self.assert_stays_text(".notice")
        self.show("store", namespace=MARKUP)
        self.assert_stays_text("select")

    def test_a_viewer_of_one_namespace_sees_that_and_no_more(self):
        self.addCleanup(self.sign_in)
        link = self.link_of_viewer("ada")
        self.sign_in(link, user=":ada")
        self.assertNotIn("link", self.page.evaluate("location.href"))
        self.assertEqual(self.page.evaluate("document.cookie"), "")
        self.assertEqual(self.page.each("option"), [self.namespace])
        self.page.wait(".box", "StatefulSet")
        self.show("pods", inspect=self.reference("Deployment", "report"))
        self.page.wait("aside .explanation", "Insufficient cpu")
        self.assertNotRegex(self.page.each("aside .explanation")[0], r"\bn[12]\b")
        self.look("viewer")
        self.assertEqual(self.page.each("aside .actions button, .gauges"), [])
        for view in ("store", "certificates", "pods"):
            self.show(view, namespace="kube-system")
            self.page.wait(".notice", "Permission denied")
        self.page.click(".user")
        self.page.click("dialog .primary")
        self.page.wait(".sign-in", "you are signed out")
        self.page.open(link)
        self.page.wait(".sign-in", "link has already been used")
        self.look("sign-in")
