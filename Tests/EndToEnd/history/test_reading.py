"""`keelson history`, `get --at`, `diff`, `blame` and `why`, and who may read what."""

import base64
import json
from datetime import datetime, timedelta, timezone
from pathlib import Path

import lab
from history_lab import API, Case, listed, manifest, service, workload


class Reading(Case):
    def test_each_writer_is_named_after_a_compaction(self):
        alice, as_alice = self.user("alice")
        self.keelson("apply", "-f", "-", input=listed(manifest("ConfigMap", "writers", data={"a": "1"})))
        self.set("writers", as_alice, b="2")
        self.set("writers", f"--as={alice}", c="3")
        key = f"/registry/configmaps/{self.namespace}/writers"
        stored = json.loads(self.cluster.keelson("store", "get", key, "--print-value-only").stdout)
        self.cluster.keelson("store", "put", "--raw", key, json.dumps(stored | {"data": stored["data"] | {"d": "4"}}))
        self.cluster.keelson("store", "compact", self.revision())
        blamed = {each["path"]: (each["user"], each["client"]) for each in self.json("blame", "cm/writers")["items"]}
        kubectl = "kubectl/" + json.loads(self.kubectl("version", "-ojson").stdout)["clientVersion"]["gitVersion"]
        self.assertEqual(blamed, {
            "data.a": ("kubernetes-admin", "keelson"), "data.b": (alice, kubectl),
            "data.c": (alice, f"{kubectl} (impersonated by kubernetes-admin)"), "data.d": ("root", "")})
        self.assertEqual(len(self.json("history", "cm/writers", "--user", alice)["items"]), 2)

    def test_status_is_not_recorded_and_why_names_the_change_that_broke_the_pods(self):
        self.create(workload("web"))
        self.kubectl("rollout", "status", "deployment/web")
        self.kubectl("delete", "pods", "-l", "app=web")
        self.assertEqual([(each["action"], each["user"]) for each in self.json("history", "pods")["items"]],
                         [("deleted", "kubernetes-admin")])
        self.assertEqual([each["action"] for each in self.json("history", "deploy/web")["items"]], ["created"])
        self.assertEqual({each["client"] for each in self.json("history", "rs")["items"]}, {"controller/deployment"})
        self.kubectl("rollout", "status", "deployment/web")
        self.assertNotIn("Last change", self.keelson("why", "deploy/web"))
        self.create(service("web"))
        self.kubectl("set", "selector", "service", "web", "app=typo")
        self.kubectl("label", "service", "web", "unrelated=1")
        lab.until(lambda: "spec.selector.app" in self.keelson("why", "svc/web"), lambda: self.keelson("why", "svc/web"))
        self.kubectl("set", "image", "deployment/web", "main=absent")
        expected = 'spec.template.spec.containers[main].image: "busybox" -> "absent"'
        lab.until(lambda: expected in self.keelson("why", "deploy/web"), lambda: self.keelson("why", "deploy/web"))

    def test_earlier_states_by_revision_and_by_time(self):
        before = self.revision()
        self.create(manifest("ConfigMap", "past", data={"file": "a\nb\nc\n"}))
        created = self.json("history", "cm/past")["items"][0]
        self.set("past", file="a\n\x1b[2J\nc\n")
        changed = self.revision()
        self.delete("past", "configmaps")
        for point in created["time"], str(created["revision"]):
            self.assertEqual(self.json("get", "cm", "past", "--at", point)["data"], {"file": "a\nb\nc\n"})
        self.assertIn("configmap/past", self.keelson("get", "cm,svc", "--at", changed))
        for point in before, "now", "1d":
            self.assertIn("did not exist", self.fails("get", "cm/past", "--at", point))
        self.assertEqual(
            self.keelson("diff", "cm/past", "--from", created["time"], "--to", changed),
            f"updated configmap/past -n {self.namespace}\n    ~ data.file:\n        - 2: b\n        + 2: \\x1b[2J\n")
        self.assertEqual(self.json("diff", "cm/past", "--from", before)["items"], [])
        page = self.json("history", "cm/past", "--limit", "2")
        rest = self.json("history", "cm/past", "--until", str(page["next"]))
        self.assertEqual([each["action"] for each in page["items"] + rest["items"]], ["deleted", "updated", "created"])

    def test_the_overview_hides_controllers_and_accepts_a_local_time(self):
        self.assertNotIn("controller/", self.keelson("history"))
        self.assertIn("controller/", self.keelson("history", "--no-controllers=false"))
        earlier = datetime.now(timezone(timedelta(hours=9))) - timedelta(hours=2)
        for flag, is_listed in ("--since", True), ("--until", False):
            done = lab.run(lab.KEELSON, "history", f"ns/{self.namespace}", flag, f"{earlier:%F %R}",
                           env=self.cluster.environment | {"TZ": "JST-9"})
            self.assertEqual("created" in done.stdout, is_listed)

    def test_bad_input_is_explained(self):
        for arguments, message in {
            ("history", "--since", "yesterday"): "expected a duration",
            ("history", "--since", "99999999999999999999d"): "expected a duration",
            ("history", "--limit", "-1"): "expected a number",
            ("history", "widgets"): "doesn't have a resource type",
            ("history", "events"): "have no history",
            ("history", "cm/absent"): "has no history",
            ("get", "cm", "--at", "9223372036854775807"): "does not exist yet",
            ("get", "cm", "--at", "9999-01-01T00:00:00Z"): "in the future",
            ("diff",): "specify --from",
            ("blame", "cm"): "KIND/NAME",
            ("undo", "--since", "1h", "--user", ""): "must not be empty",
            ("undo", "--id", "9223372036854775807"): "has no undo",
            ("undo", "--revision", "0"): "has no matching change",
        }.items():
            with self.subTest(arguments):
                self.assertIn(message, self.fails(*arguments))


class Secrets(Case):
    def test_values_are_hidden_encrypted_and_purged_on_every_server(self):
        _, as_viewer = self.user("viewer", "view")
        _, as_admin = self.user("owner", "admin")
        self.apply(manifest("Secret", "db", stringData={"password": "first-password", "padding": "x" * 50_000}))
        first = self.revision()
        self.kubectl("replace", "-f-", input=listed(manifest("Secret", "db", stringData={"password": "second-password"})))
        texts = [self.keelson(*command, *output) for output in ((), ("-o", "json")) for command in (
            ("history", "secret/db"), ("diff", "--from", first), ("blame", "secret/db"), ("undo", "secret/db", "--dry-run"))]
        self.assertTrue(all("data.password" in text for text in texts))
        files = list(Path(self.cluster.folder).glob("history/apiserver-1/*.changes"))
        everything = "".join(texts).encode() + b"".join(path.read_bytes() for path in files)
        for password in b"first-password", b"second-password":
            self.assertFalse(password in everything or base64.b64encode(password) in everything)
        self.assertEqual(base64.b64decode(self.json("get", "secret/db", "--at", first)["data"]["password"]), b"first-password")

        for command in ("history", "secret/db"), ("get", "secrets", "--at", first), ("blame", "secret/db"), ("undo", "secret/db"):
            self.assertIn("is forbidden", self.fails(*command, as_viewer))
        for command in ("history",), ("diff", "--from", "1h"):
            self.assertIn("serviceaccount/viewer", self.keelson(*command, as_viewer))
            self.assertNotIn("secret/db", self.keelson(*command, as_viewer))
        self.assertIn("Forbidden", self.kubectl("get", "--raw", f"{API}/records?through=99", as_admin, check=False).stderr)
        self.assertIn("cannot purge", self.fails("history", "secret/db", "--purge", "--yes", as_admin))

        def copies(server):
            key = f"/registry/secrets/{self.namespace}/db"
            return len(lab.run("grep", "-raoF", key, f"{self.cluster.folder}/history/{server}", check=False).stdout.split())

        lab.until(lambda: copies("apiserver-2") == 2, "both versions on the second server")
        self.keelson("history", "secret/db", "--purge", "--yes")
        self.assertEqual(copies("apiserver-1"), 1)
        lab.until(lambda: copies("apiserver-2") == 1, "the purge on the second server")
        self.assertIn("kubernetes-admin purged its history", self.fails("get", "secret/db", "--at", first))
        self.assertIn("does not have its earlier version", self.fails("undo", "secret/db", "--yes"))

    def test_earlier_values_need_their_own_verb(self):
        path = f"/api/v1/namespaces/{self.namespace}/secrets"
        before = self.revision()
        self.create(manifest("Secret", "oops", data={"password": "bGVha2Vk"}))
        revision = self.revision()
        self.kubectl("delete", "secret", "oops")
        for role in "edit", "admin":
            user, as_user = self.user(role, role)
            for command in (("get", "secret/oops", "--at", revision), ("get", "secrets", "--at", revision),
                            ("diff", "secret/oops", "--from", revision), ("undo", "secret/oops", "--yes"),
                            ("undo", "--since", revision, "--dry-run")):
                self.assertIn("the verb read-history", self.fails(*command, as_user))
            for query in f"resourceVersion={revision}&resourceVersionMatch=Exact", f"resourceVersion={before}&watch=1&timeoutSeconds=1":
                done = self.kubectl("get", "--raw", f"{path}?{query}", as_user, check=False)
                self.assertIn("the verb read-history", done.stdout + done.stderr)
        self.kubectl("create", "role", "old", "--verb=read-history", "--resource=secrets")
        self.kubectl("create", "rolebinding", "old", "--role=old", f"--user={user}")
        self.assertIn("bGVha2Vk", self.keelson("get", "secret/oops", "--at", revision, "-o", "json", as_user))
        self.keelson("undo", "secret/oops", "--yes", as_user)
        self.assertEqual(self.get("oops", "secrets")["data"], {"password": "bGVha2Vk"})


class Successor(Case):
    def test_a_new_namespace_does_not_expose_the_old_one(self):
        self.create(manifest("ConfigMap", "settings", data={"owner": "old-team"}))
        old = self.revision()
        self.kubectl("delete", "namespace", self.namespace)
        self.kubectl("create", "namespace", self.namespace)
        _, as_new = self.user("new", "admin")
        self.create(manifest("ConfigMap", "settings", data={"owner": "new-team"}))
        self.assertIn("old-team", self.keelson("diff", "--from", old))
        for route in "changes?", f"diff?from={old}", f"objects?resource=cm&at={old}", f"undo?since={old}":
            self.assertNotIn("old-team", self.kubectl("get", "--raw", f"{API}/{route}&namespace={self.namespace}", as_new).stdout)
        self.assertEqual([each["action"] for each in self.json("history", "cm/settings", as_new)["items"]], ["created"])
        self.assertIn("did not exist", self.fails("get", "cm/settings", "--at", old, as_new))
