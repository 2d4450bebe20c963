"""`keelson undo`, the recovery of deleted volumes, and deletion protection."""

import json
import re
import time
from pathlib import Path

import lab
import postgresql
from history_lab import API, IDLE, Case, claim, helm, manifest, service, workload

CLAIMS = "persistentvolumeclaims"
APPEND = f"echo x >> /v/lines; echo lines: $(wc -l < /v/lines); {IDLE}"
VOLUME = {"main": {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}}


def appender(name):
    """Returns a pod that adds a line to the volume of the same name, and prints the number of lines."""
    return lab.pod(name, APPEND, **VOLUME,
                   volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": name}}])


class Objects(Case):
    def test_it_asks_keeps_other_fields_and_can_be_undone(self):
        (alice, as_alice), (bob, as_bob) = self.user("alice"), self.user("bob")
        self.create(manifest("ConfigMap", "shared", data={"a": "0", "b": "0"}))
        self.set("shared", as_alice, a="1", added="1")
        self.set("shared", as_alice, a="2")
        self.set("shared", as_bob, b="bob")
        command = ("undo", "--user", alice, "--since", "1h")
        self.assertRegex(self.fails(*command), r'(?s)~ data.a: "2" -> "0".*use --yes')
        self.keelson(*command, "--dry-run")
        self.assertEqual(self.data("shared"), {"a": "2", "added": "1", "b": "bob"})
        undo_id = re.search(r"--id (\d+)", self.keelson(*command, "--yes"))[1]
        self.assertEqual(self.data("shared"), {"a": "0", "b": "bob"})
        self.assertIn("Nothing to undo", self.keelson(*command, "--yes"))
        self.keelson("undo", "--id", undo_id, "--yes")
        self.set("shared", as_bob, a="bob")
        self.assertIn(f"{bob} changed data.a", self.fails(*command, "--yes"))
        self.assertEqual(self.data("shared"), {"a": "bob", "added": "1", "b": "bob"})
        self.keelson(*command, "--yes", "--force")
        self.assertEqual(self.data("shared"), {"a": "0", "b": "bob"})

    def test_it_reverts_a_resize_and_says_what_a_pod_does_not_allow(self):
        def resize(**resources):
            self.patch("resized/resize", {"spec": {"containers": [{"name": "main", "resources": resources}]}})

        def state():
            pod = self.get("resized")
            return pod["spec"]["containers"][0]["resources"], pod["metadata"].get("labels", {})

        original = {"requests": {"cpu": "10m"}}
        self.create(lab.pod("resized", IDLE, main={"resources": original}))
        self.wait("resized")
        resize(requests={"cpu": "20m"})
        self.keelson("undo", "pod/resized", "--dry-run")
        self.keelson("undo", "pod/resized", "--yes")
        self.assertEqual(state(), (original, {}))
        since = self.revision()
        resize(requests={"cpu": "30m"})
        self.patch("resized", {"metadata": {"labels": {"a": "b"}}})
        self.keelson("undo", "pod/resized", "--since", since, "--yes")
        self.assertEqual(state(), (original, {}))
        resize(limits={"cpu": "1"})
        self.assertRegex(self.fails("undo", "pod/resized", "--dry-run"), "create it again.*limits cannot be removed")

    def test_a_preview_deletes_nothing_and_a_viewer_cannot_undo(self):
        _, as_viewer = self.user("viewer", "view")
        self.create(manifest("ConfigMap", "new", data={"a": "1"}))
        self.assertIn("delete configmap/new", self.keelson("undo", "cm/new", "--dry-run"))
        self.assertIn("cannot delete", self.fails("undo", "cm/new", "--yes", as_viewer))
        self.assertEqual(self.data("new"), {"a": "1"})
        self.keelson("undo", "cm/new", "--yes")
        self.assertIsNone(self.data("new"))
        self.keelson("undo", "cm/new", "--yes")
        self.assertEqual(self.data("new"), {"a": "1"})

    def test_a_definition_comes_back_with_its_objects_and_what_they_owned(self):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        self.apply(manifest("CustomResourceDefinition", "databases.undo.test", "apiextensions.k8s.io/v1", spec={
            "group": "undo.test", "scope": "Namespaced", "names": {"kind": "Database", "plural": "databases"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}))
        path = f"/apis/undo.test/v1/namespaces/{self.namespace}/databases"
        made = self.cluster.call("POST", path, manifest("Database", "db", "undo.test/v1", spec={"size": 3}))
        owner = {"apiVersion": "undo.test/v1", "kind": "Database", "name": "db", "controller": True}
        self.create(manifest("Secret", "generated", data={"password": "eA=="},
                             metadata={"ownerReferences": [owner | {"uid": made["metadata"]["uid"]}]}))
        self.kubectl("delete", "crd", "databases.undo.test")
        lab.until(lambda: not self.get("generated", "secrets"), "the garbage collector")
        self.assertIn("deleted", self.keelson("history", "databases.undo.test/db"))
        self.keelson("undo", "crd/databases.undo.test", "--yes")
        restored, secret = self.cluster.call("GET", f"{path}/db"), self.get("generated", "secrets")
        self.assertEqual((restored["spec"], secret["data"]), ({"size": 3}, {"password": "eA=="}))
        self.assertEqual(secret["metadata"]["ownerReferences"], [owner | {"uid": restored["metadata"]["uid"]}])

    def test_a_namespace_is_not_deleted_with_what_others_put_in_it(self):
        self.create(manifest("ConfigMap", "content"))
        creation = self.json("history", f"ns/{self.namespace}")["items"][-1]["revision"]
        self.assertIn("also deletes", self.fails("undo", "--revision", str(creation), "--yes"))

    def test_an_owner_is_not_deleted_with_a_dependent_of_somebody_else(self):
        uid = self.create(manifest("ConfigMap", "owner"))["metadata"]["uid"]
        self.create(manifest("ConfigMap", "dependent", metadata={
            "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]}))
        self.assertIn("also deletes configmap/dependent", self.fails("undo", "cm/owner", "--yes"))

    def test_undos_at_the_same_revision_have_different_ids(self):
        self.create(manifest("ConfigMap", "x"), manifest("ConfigMap", "y"))
        path, revision = f"{API}/undo?resource=cm&namespace={self.namespace}", self.revision()
        self.assertEqual(len({self.cluster.call("GET", f"{path}&until={revision}&name={name}")["id"] for name in "xy"}), 2)

    def test_an_object_that_a_direct_write_made_unreadable(self):
        self.create(manifest("ConfigMap", "overwritten", data={"a": "1"}))
        self.cluster.keelson("store", "put", "--raw", f"/registry/configmaps/{self.namespace}/overwritten", "junk")
        self.assertIn("remove it with 'keelson delete'", self.fails("undo", "cm/overwritten", "--yes"))
        self.keelson("delete", "cm/overwritten")
        self.keelson("undo", "cm/overwritten", "--yes")
        self.assertEqual(self.data("overwritten"), {"a": "1"})

    def test_a_forced_replacement_is_one_change(self):
        self.create(manifest("ConfigMap", "replaced", data={"a": "1"}))
        self.kubectl("replace", "--force", "-f-", input=json.dumps(manifest("ConfigMap", "replaced", data={"a": "2"})))
        self.keelson("undo", "cm/replaced", "--yes")
        self.assertEqual(self.data("replaced"), {"a": "1"})
        self.patch("replaced", {"immutable": True}, "configmaps")
        self.assertIn("field is immutable", self.fails("undo", "cm/replaced", "--dry-run"))

    def test_the_restore_of_a_namespace_is_reverted(self):
        self.kubectl("create", "namespace", "brief")
        lab.until(lambda: not self.kubectl("label", "-n", "brief", "sa/default", "a=b", check=False).returncode, "the account")
        self.kubectl("delete", "namespace", "brief")
        undo_id = re.search(r"--id (\d+)", self.keelson("undo", "ns/brief", "--yes"))[1]
        self.cluster.keelson("undo", "--id", undo_id, "--yes")
        lab.until(lambda: not self.get("brief", "namespaces"), "the deletion")


class Interrupted(Case):
    def test_the_same_command_continues_after_admission_refused_a_write(self):
        names = ["a", "b", "c"]
        self.create(*(manifest("Secret", name) for name in names))
        start = self.revision()
        self.kubectl("delete", "secrets", "--all")
        self.create(manifest("ResourceQuota", "few", spec={"hard": {"secrets": "1"}}))
        lab.until(lambda: self.get("few", "resourcequotas")["status"].get("used"), "the quota's status")
        command = ("undo", "secrets", "--since", start, "--yes")
        first = self.fails(*command)
        self.assertRegex(first, "Not undone: secret/b .*exceeded quota")
        self.delete("few", "resourcequotas")
        undo_id = re.search(r"--id (\d+)", first)[1]
        self.assertIn(f"continues undo {undo_id}", self.keelson(*command))
        self.assertEqual([each["metadata"]["name"] for each in self.get("", "secrets")["items"]], names)
        self.keelson("undo", "--id", undo_id, "--yes")
        self.assertEqual(self.get("", "secrets")["items"], [])


class Shop(Case):
    def sql(self, statement):
        return self.kubectl("exec", "db-0", "--", "psql", "-h", self.address, "-Atc", statement, check=False).stdout.strip()

    def test_a_deleted_namespace_answers_with_every_row_within_30_seconds(self):
        self.cluster.keelson("image", "load", input=postgresql.image(), text=False)
        script = ("[ -e $PGDATA ] || { initdb --no-sync; echo host all all all trust >> $PGDATA/pg_hba.conf; }; "
                  "exec postgres -k '' -h '*'")

        def job(name, script):
            return manifest("Job", name, "batch/v1", spec={
                "template": {"spec": lab.pod(name, script, restartPolicy="Never")["spec"]}})

        self.apply(
            manifest("Secret", "db", stringData={"TZ": "UTC"}), service("db", 5432), workload("web", 2),
            workload("db", kind="StatefulSet", image="postgres:15", script=script, envFrom=[{"secretRef": {"name": "db"}}],
                     volumeMounts=[{"name": "data", "mountPath": "/data"}],
                     spec={"volumeClaimTemplates": [claim("data", "256Mi")]}),
            job("migrate", "true"), job("unfinished", IDLE))
        self.patch("default", {"imagePullSecrets": [{"name": "db"}]}, "serviceaccounts")
        self.address = self.get("db", "services")["spec"]["clusterIP"]
        lab.until(lambda: self.sql("select 1"), lambda: self.describe("db-0"))
        self.assertEqual(self.sql("create table t as select generate_series(1, 5000) n"), "SELECT 5000")
        self.kubectl("wait", "job/migrate", "--for=condition=Complete")
        # The second time, the undo starts while the namespace is still being deleted.
        for waits in "true", "false":
            self.kubectl("delete", "namespace", self.namespace, f"--wait={waits}")
            start = time.monotonic()
            print(self.keelson("undo", f"ns/{self.namespace}", "--yes"))
            rows = lab.until(lambda: self.sql("select count(*), sum(n) from t"), lambda: self.describe("db-0"))
            lab.measured("namespace-undo", time.monotonic() - start)
            self.assertEqual(rows, "5000|12502500")
        self.kubectl("rollout", "status", "deployment/web")
        self.assertEqual([each["metadata"]["name"] for each in self.get("", "jobs")["items"]], ["unfinished"])
        self.assertEqual(self.get("db-0")["spec"]["imagePullSecrets"], [{"name": "db"}])
        self.assertIn("Nothing to undo", self.keelson("undo", f"ns/{self.namespace}", "--yes"))


class Volumes(Case):
    def stateful_set(self, name, **spec):
        made = workload(name, kind="StatefulSet", script=APPEND, spec={"volumeClaimTemplates": [claim("v")], **spec}, **VOLUME["main"])
        self.apply(made)
        self.wait_log(f"{name}-0", "lines: 1")
        return made

    def test_a_claim_that_a_scale_down_deleted_is_recovered(self):
        made = self.stateful_set("scaled", persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"})
        made["spec"]["replicas"] = 0
        self.assertRegex(self.keelson("plan", "-f", "-", input=json.dumps(made)), "v-scaled-0 .*: is deleted")
        self.apply(made)
        lab.until(lambda: not self.get("v-scaled-0", CLAIMS), "the claim's deletion")
        self.keelson("undo", "sts/scaled", "--yes")
        self.wait_log("scaled-0", "lines: 2")
        self.assertNotIn("ownerReferences", self.get("v-scaled-0", CLAIMS)["metadata"])

    def test_a_set_does_not_return_before_a_claim_that_was_deleted_separately(self):
        self.stateful_set("apart")
        self.kubectl("delete", "sts/apart")
        self.kubectl("delete", "pvc/v-apart-0")
        self.assertIn("first run 'keelson undo pvc/v-apart-0", self.fails("undo", "sts/apart", "--yes"))
        for name in "pvc/v-apart-0", "sts/apart":
            self.keelson("undo", name, "--yes")
        self.wait_log("apart-0", "lines: 2")

    def test_the_advice_for_a_claim_that_was_created_again_works(self):
        self.stateful_set("again")
        self.kubectl("exec", "again-0", "--", "sh", "-c", "echo x >> /v/lines")
        self.kubectl("scale", "sts/again", "--replicas=0")
        self.kubectl("delete", "pvc/v-again-0")
        self.kubectl("scale", "sts/again", "--replicas=1")
        self.wait_log("again-0", "lines: 1")
        revision = re.search(r"--revision (\d+)", self.fails("undo", "pvc/v-again-0", "--yes"))[1]
        self.kubectl("scale", "sts/again", "--replicas=0")
        self.kubectl("delete", "pvc/v-again-0")
        self.keelson("undo", "--revision", revision, "--yes")
        self.kubectl("scale", "sts/again", "--replicas=1")
        self.wait_log("again-0", "lines: 3")

    def test_a_retained_or_protected_volume_is_bound_again(self):
        for name, change in {"retained": {"spec": {"persistentVolumeReclaimPolicy": "Retain"}},
                             "protected": {"metadata": {"annotations": {"keelson.dev/protected": "true"}}}}.items():
            self.create(claim(name), appender(name))
            self.wait_log(name, "lines: 1")
            volume = self.get(name, CLAIMS)["spec"]["volumeName"]
            self.patch(volume, change, "persistentvolumes")
            start = self.revision()
            self.kubectl("delete", f"pod/{name}", f"pvc/{name}")
            self.keelson("undo", "--since", start, "--yes")
            self.wait_log(name, "lines: 2")
            self.assertEqual(self.get(name, CLAIMS)["spec"]["volumeName"], volume)

    def test_another_claim_cannot_recover_a_volume(self):
        self.create(claim("mine"), appender("mine"))
        self.wait_log("mine", "lines: 1")
        node, volume = self.get("mine")["spec"]["nodeName"], self.get("mine", CLAIMS)["spec"]["volumeName"]
        self.kubectl("delete", "pod/mine", "pvc/mine")
        annotations = {"keelson.dev/recover-volume": volume, "volume.kubernetes.io/selected-node": node}
        self.create(claim("other") | {"metadata": {"name": "other", "annotations": annotations}})
        lab.until(lambda: "no longer has the deleted volume" in str(self.events("other")), lambda: self.events("other"))
        self.keelson("undo", "pvc/mine", "--yes", self.user("editor")[1])
        self.keelson("undo", "pod/mine", "--yes")
        self.wait_log("mine", "lines: 2")


class NextTeam(Case):
    """The namespace is deleted, and another team gets its name."""

    def recreate_namespace(self):
        self.kubectl("delete", "namespace", self.namespace)
        self.kubectl("create", "namespace", self.namespace)
        lab.until(lambda: self.get("default", "serviceaccounts"), "the service account")

    def test_cannot_recover_a_volume_without_a_cluster_wide_permission(self):
        self.create(claim("data"), appender("data"))
        self.wait_log("data", "lines: 1")
        node, volume = self.get("data")["spec"]["nodeName"], self.get("data", CLAIMS)["spec"]["volumeName"]
        uid = self.kubectl("get", "namespace", self.namespace, "-ojsonpath={.metadata.uid}").stdout
        self.recreate_namespace()
        annotations = {"keelson.dev/recover-volume": volume, "volume.kubernetes.io/selected-node": node}
        self.create(claim("data") | {"metadata": {"name": "data", "annotations": annotations}}, appender("data"))
        lab.until(lambda: "earlier namespace" in str(self.events("data")), lambda: self.events("data"))
        annotate = "annotate", "namespace", self.namespace, f"keelson.dev/volume-owner={uid}"
        as_team = self.user("team", "cluster-admin")[1]
        self.assertIn("create persistentvolumes", self.kubectl(*annotate, as_team, check=False).stderr)
        self.kubectl(*annotate)
        self.wait_log("data", "lines: 2")

    def test_does_not_get_kept_container_files(self):
        pod = lab.pod("files", f"echo x >> /tmp/lines; echo lines: $(wc -l < /tmp/lines); {IDLE}", nodeName="n1",
                      metadata={"annotations": {"keelson.dev/keep-files": "files"}})
        for lines, remove in (1, lambda: self.kubectl("delete", "pod", "files")), (2, self.recreate_namespace), (1, list):
            self.create(pod)
            self.wait_log("files", f"lines: {lines}")
            remove()


class Expired(Case):
    flags = ("--agent-flag=deleted-volume-retention=1s",)

    def test_lost_data_is_reported_and_no_empty_volume_replaces_it(self):
        self.create(claim("lost"), appender("lost"))
        self.wait_log("lost", "lines: 1")
        start = self.revision()
        self.kubectl("delete", "pod/lost", "pvc/lost")
        lab.until(lambda: "pvc-" not in lab.run("find", f"{self.cluster.folder}/nodes/n1/volumes", check=False).stdout, "the expiry")
        self.assertIn("no longer has the deleted volume", self.fails("undo", "--since", start, "--yes"))
        self.assertEqual(self.get("lost", CLAIMS)["status"]["phase"], "Pending")
        self.kubectl("annotate", "pvc/lost", "keelson.dev/recover-volume-")
        self.wait_log("lost", "lines: 1")


class Protection(Case):
    def test_an_object_and_its_namespace_stay_until_the_annotation_is_removed(self):
        protected = {"metadata": {"name": "web", "annotations": {"keelson.dev/protected": "true"}}}
        self.create(workload("web") | protected, workload("web", 0, "StatefulSet") | protected)
        self.kubectl("rollout", "status", "deployment/web")
        for target in "deployment/web", f"namespace/{self.namespace}":
            self.assertIn("protected from deletion", self.kubectl("delete", target, check=False).stderr)
            self.assertIn("protected from deletion", self.fails("delete", target))
        self.assertEqual(self.cluster.ask("DELETE", self.path("deployments"))[0], 403)
        self.kubectl("annotate", "deployment/web", "statefulset/web", "keelson.dev/protected-")
        self.kubectl("delete", "namespace", self.namespace, "--dry-run=server")


class Helm(Case):
    flags = ()

    def release(self, kubeconfig, image, color, port):
        chart = Path(f"{lab.SCRATCH}/chart")
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("apiVersion: v2\nname: web\nversion: 1.0.0\n")
        for each in (workload("web", image=image, envFrom=[{"configMapRef": {"name": "web"}}]),
                     manifest("ConfigMap", "web", data={"COLOR": color}), service("web", port)):
            (chart / f"templates/{each['kind']}.yaml").write_text(json.dumps(each))
        lab.run(helm(), "upgrade", "--install", "web", str(chart), "-n", self.namespace, kubeconfig)

    def state(self):
        return self.get("web", "deployments")["spec"], self.data("web"), self.get("web", "services")["spec"]

    def test_a_bad_upgrade_is_attributed_and_undone_after_a_compaction_and_a_restart(self):
        (_, as_ci), (alice, as_alice) = self.user("ci"), self.user("alice")
        self.release(as_ci, "busybox", "blue", 80)
        self.kubectl("rollout", "status", "deployment/web")
        good = self.state()
        self.release(as_alice, "absent", "red", 81)
        self.cluster.keelson("store", "compact", self.revision())
        self.cluster.down()
        self.cluster.up()
        print(self.keelson("history", "--user", alice))
        changes = self.json("history", "--user", alice)["items"]
        self.assertLessEqual({"deployment.apps/web", "configmap/web", "service/web"}, {each["object"] for each in changes})
        self.assertEqual({each["client"].split("/")[0] for each in changes}, {"Helm"})
        print(self.keelson("undo", "--user", alice, "--since", "1h", "--yes"))
        self.assertEqual(self.state(), good)
        self.kubectl("rollout", "status", "deployment/web")
        releases = json.loads(lab.run(helm(), "history", "web", "-ojson", "-n", self.namespace, as_ci).stdout)
        self.assertEqual([(each["revision"], each["status"]) for each in releases], [(1, "deployed")])
        # Helm applies on the server, so this would conflict with fields that the undo owned.
        self.release(as_ci, "busybox:latest", "green", 82)
        self.assertEqual([each["port"] for each in self.state()[2]["ports"]], [82])
