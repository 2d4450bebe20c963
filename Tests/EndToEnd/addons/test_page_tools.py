"""The dashboard's resource lists, shell, key browser, queries and rollout actions."""

import json

import lab
import page_rig
import yaml
from page_rig import MARKUP, service, workload

PROJECT = """
x-idle: &idle {image: busybox, command: sleep 3600, init: true, restart: always}
services:
  web: {<<: *idle, environment: {API: "http://api:80"}}
  api: {<<: *idle, depends_on: [db, cache]}
  worker: {<<: *idle, environment: {DB_HOST: db}}
  db: *idle
  cache: *idle
"""


@lab.slow(70)
class Tools(page_rig.BrowserCase):
    @classmethod
    def prepare(cls):
        cls.create(lab.pod("box"), {"kind": "ConfigMap", "metadata": {"name": "notes"}, "data": {"a": MARKUP}},
                   {"kind": "Secret", "metadata": {"name": "login"}, "data": {"password": "c2VzYW1l"}})
        cls.wait("box")
        for name in "monitoring", "rollouts":
            cls.cluster.keelson("addon", "enable", name)
            cls.addClassCleanup(cls.cluster.keelson, "addon", "disable", name, "--purge", "--yes")

    def type(self, text):
        self.page.call("Input.insertText", text=text)
        self.page.press("Enter")

    def start_canary(self, name):
        deployment = workload(name, 2)
        strategy = {"canary": {"steps": [{"setWeight": 50}, {"pause": {}}]}}
        deployment["metadata"]["annotations"] = {"keelson.dev/strategy": json.dumps(strategy)}
        self.create(deployment, service(name, 80))
        self.show("rollouts", of=f"Deployment/{self.namespace}/{name}")
        self.page.wait(".canary", "Healthy")
        self.kubectl("set", "env", f"deployment/{name}", "VERSION=2")
        self.page.wait(".canary", "Paused")

    def test_any_kind_is_listed_and_shown_as_yaml(self):
        self.show("resources", resource="prometheusrules.monitoring.coreos.com", namespace="")
        self.page.wait("td", "keelson-monitoring")
        self.show("resources")
        self.page.wait("td", "box")
        self.assertEqual(self.page.each("th"), ["Name", "Ready", "Status", "Restarts", "Age"])
        self.look("resources")
        self.show("resources", resource="configmaps")
        self.page.click("td button", "notes")
        self.assert_stays_text(".yaml")
        self.assertEqual(yaml.safe_load(self.page.each(".yaml")[0]), json.loads(self.kubectl("get", "cm/notes", "-ojson").stdout))
        self.look("yaml")

    def test_a_long_list_has_pages(self):
        names = [f"account-{number:03}" for number in range(230)]
        self.create(*({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}} for name in names))
        self.show("resources", resource="serviceaccounts", filter="account-")
        listed = []
        for rows in "1–100", "101–200", "201–230":
            self.page.wait(".pager", f"{rows} of 230")
            listed += self.page.each("td button")
            self.page.click(".pager button", "Next")
        self.assertEqual(listed, names)
        self.assertEqual(self.page.each(".pager [aria-disabled=true]:focus"), ["Next"])
        self.page.click("td button", names[-1])
        self.page.wait(".yaml", names[-1])
        self.page.press("Escape")
        self.page.wait("td :focus", names[-1])
        self.look("resources-pages")
        self.page.press("/", " ")
        self.page.wait(".pager", "1–100 of 230")
        self.show("resources", resource="serviceaccounts", filter="account-", page="99")
        self.page.wait(".pager", "201–230 of 230")

    def test_the_focus_stays_on_its_object_when_a_row_is_removed(self):
        self.kubectl("create", "configmap", "a-first")
        self.show("resources", resource="configmaps")
        self.page.wait("td", "a-first")
        self.page.evaluate("document.querySelector('[data-item$=notes]').focus()")
        self.kubectl("delete", "configmap", "a-first")
        self.page.wait_count("[data-item$=a-first]", 0)
        self.assertEqual(self.page.evaluate("document.activeElement.textContent"), "notes")

    def test_a_shell_edits_a_file(self):
        self.show("shell", of=f"Pod/{self.namespace}/box")
        self.page.click("button", "Connect")
        self.page.wait(".terminal", "# ")
        self.type("vi /tmp/file")
        self.page.wait(".terminal", "~\n~")
        self.type("i" + MARKUP)
        self.page.press("Escape")
        self.page.wait(".terminal", "- /tmp/file [Modified]")
        self.type(":wq")
        lab.until(lambda: MARKUP in self.kubectl("exec", "box", "--", "cat", "/tmp/file", check=False).stdout, "the file")
        self.type(r"clear; ls /; cat /tmp/file; printf 'abcdef\r\033[2C\033[1mX\033[P\n'")
        self.page.wait(".terminal", "abXef")
        self.assert_stays_text(".terminal")
        self.look("shell")
        self.type("exit 3")
        self.page.wait(".console [role=status]", "3")

    def test_keys_show_desired_and_actual_state_but_no_secret(self):
        self.show("keys")
        self.page.click(".picker button", "box")
        self.page.wait(".value:first-child", "exec sleep 3600")
        self.page.wait(".value:last-child", self.get("box")["status"]["podIP"])
        self.look("keys")
        self.show("keys", prefix=f"/registry/secrets/{self.namespace}/")
        self.page.wait(".value", "is hidden")
        self.assertNotIn("value", self.cluster.call("GET", f"/page/api/keys?key=/registry/secrets/{self.namespace}/login"))
        self.assertEqual(self.cluster.ask("GET", "/page/api/keys?prefix=/page/")[0], 400)

    def test_a_query_shows_its_result_or_its_error(self):
        self.show("metrics")
        self.page.click(".search input")
        self.type(f"label_replace(vector(-6 * 7), 'a', '{MARKUP}', '', '')")
        self.page.wait("td", "-42")
        self.assert_stays_text("td")
        self.look("query")
        self.show("metrics", query="rat(up)")
        self.page.wait(".failure", "unknown function")

    def test_a_canary_is_aborted_retried_and_promoted(self):
        self.start_canary("web")
        self.page.wait(".canary button", "Promote")
        self.look("canary")
        for verb, phase in ("Abort", "Degraded"), ("Retry", "Paused"), ("Promote", "Healthy"):
            self.page.click(".canary button", verb)
            self.page.click("dialog button", verb)
            self.page.wait(".canary", phase)
        self.assertIn("VERSION=2", self.kubectl("set", "env", "deployment/web", "--list").stdout)

    def test_a_compose_project_shows_only_its_services_and_calls(self):
        self.addCleanup(self.cluster.keelson, "compose", "-p", "store", "down")
        self.cluster.keelson("compose", "-p", "store", "-f", "-", "up", "-d", input=PROJECT)
        self.show("topology", namespace="store")
        self.page.wait_count(".box", 5)
        self.page.wait_count(".places .edge", 4)
        self.look("compose")

    def test_a_read_only_user_sees_every_view_and_changes_nothing(self):
        self.start_canary("watched")
        self.addCleanup(self.sign_in)
        self.sign_in(self.link_of_viewer("reader"), "reader")
        expected = dict.fromkeys(["shell", "keys", "store", "certificates", "status", "metrics"], "Permission denied")
        expected |= dict.fromkeys(["topology", "pods", "logs", "resources", "history"], "watched")
        expected |= {"why": "Why", "pipelines": "Pipelines", "rollouts": "Paused"}
        self.assertEqual(len(self.page.each("nav a")), len(expected))
        for view, text in expected.items():
            self.show(view)
            self.page.wait("main", text)
            self.page.wait_count("main .loading", 0)
            self.look(f"reader-{view}")
        self.assertEqual(self.page.each("main button.button"), [])
        self.show("resources", resource="secrets", of=f"{self.namespace}/login")
        self.page.wait("main", "Permission denied")
        path = self.path("pods", "box") + "/exec?command=true&stdout=true"
        self.assertEqual(self.page.evaluate(f"""import("./core/api.js").then((api) => new Promise((resolve) => {{
          const socket = api.openSocket("{path}", "v4.channel.k8s.io");
          socket.onopen = socket.onerror = (event) => resolve(event.type);
        }}))"""), "error")
