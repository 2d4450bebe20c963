"""Users and nodes stay within what Pod Security, RBAC and NodeRestriction allow them.

The expected status codes for identities, names, audiences and AppArmor are kube-apiserver 1.34's.
"""

import json
import os

import lab

RBAC = "/apis/rbac.authorization.k8s.io/v1"
APPARMOR = "container.apparmor.security.beta.kubernetes.io/"
BASELINE = {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}}


def started_or_refused(pod):
    return lab.phase("Running", "Succeeded")(pod) or lab.waiting("CreateContainerConfigError")(pod)


class HostProcesses(lab.Case):
    def test_pod_security_refuses_every_request_for_one(self):
        self.patch(self.namespace, BASELINE, "namespaces")
        self.create({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass",
                     "metadata": {"name": "alias"}, "handler": "process"})
        self.addCleanup(self.delete, "alias", "runtimeclasses")
        second = [lab.container(), lab.container("second", image="none")]
        for pod in (lab.pod("image", image="none"), lab.pod("class", runtimeClassName="process"),
                    lab.pod("alias", runtimeClassName="alias"), lab.pod("second", containers=second)):
            with self.subTest(pod["metadata"]["name"]):
                code, text = self.cluster.ask("POST", self.path("pods"), pod)
                self.assertEqual(code, 403)
                self.assertIn("host process", text)
        self.create(lab.pod("pending", nodeSelector={"no": "node"}))
        edit = self.kubectl("set", "image", "pod/pending", "main=none", check=False)
        self.assertIn("host process", edit.stderr)


class MixedImages(lab.Case):
    def test_the_image_none_does_not_move_another_container_to_the_host(self):
        marker = f"{lab.SCRATCH}/mixed-images"
        host, other = lab.container("main", "true", image="none"), lab.container("other", f"touch {marker}")
        for name, spec in {"sidecar": {"containers": [host, other]},
                           "init": {"containers": [host], "initContainers": [other]}}.items():
            self.create(lab.pod(name, restartPolicy="Never", **spec))
            self.wait(name, lambda pod: "runtimeClassName: process" in json.dumps(pod["status"]))
        self.assertFalse(os.path.exists(marker))
        self.create(lab.pod("chosen", restartPolicy="Never", containers=[host, other], runtimeClassName="process"))
        self.wait("chosen", lab.phase("Succeeded"))
        self.assertTrue(os.path.exists(marker))


class ProcessNode(lab.Case):
    flags = ("--nodes", "1", "--runtime", "process")

    def assert_refused(self, name, reason):
        marker = f"{lab.SCRATCH}/host-process-{name}"
        self.create(lab.pod(name, f"touch {marker}", restartPolicy="Never"))
        self.assertIn(reason, json.dumps(self.wait(name, started_or_refused)["status"]))
        self.assertFalse(os.path.exists(marker))
        self.delete(name)
        self.wait_gone(name)

    def test_refuses_pods_under_pod_security_and_all_pods_with_the_flag(self):
        self.create(lab.pod("earlier"))
        self.wait("earlier")
        self.patch(self.namespace, BASELINE, "namespaces")
        self.assert_refused("baseline", "enforces PodSecurity")
        self.assertTrue(lab.ready(self.get("earlier")))

        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce-")
        pid = lab.status(self.get("earlier"))["containerID"].split("/")[2]
        self.cluster.up("--agent-flag", "host-processes=off")
        self.assert_refused("flag", "--host-processes=off")
        lab.until(lambda: not os.path.exists(f"/proc/{pid}"), "the running host process to stop")


class Names(lab.Case):
    def post(self, resource, name, **fields):
        path = f"{RBAC}/namespaces/{self.namespace}/{resource}"
        return self.cluster.ask("POST", path, {"metadata": {"name": name}, **fields})[0]

    def may(self, name, **subject):
        target = {"namespace": self.namespace, "verb": "get", "resource": "secrets", "name": name}
        review = self.cluster.call("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                                   {"spec": {**subject, "resourceAttributes": target}})
        return review["status"]["allowed"]

    def test_equivalent_spellings_are_different_identities(self):
        rule = {"verbs": ["get"], "apiGroups": [""], "resources": ["secrets"], "resourceNames": ["K"]}
        self.post("roles", "Key", rules=[rule])
        self.post("rolebindings", "b", roleRef={"kind": "Role", "name": "Key"},
                  subjects=[{"kind": "User", "name": "Kim"}, {"kind": "Group", "name": "caf\u00e9"}])
        lab.until(lambda: self.may("K", user="Kim") and self.may("K", groups=["caf\u00e9"]), "access")
        self.assertEqual([self.may("K", user="\u212aim"), self.may("K", groups=["cafe\u0301"]),
                          self.may("\u212a", user="Kim")], [False] * 3)
        self.assertEqual(self.post("roles", "\u212aey"), 201)
        roles = self.cluster.call("GET", f"{RBAC}/namespaces/{self.namespace}/roles")["items"]
        self.assertEqual([role["metadata"]["name"] for role in roles], ["Key", "\u212aey"])
        self.assertTrue(self.may("K", user="Kim"))

    def test_a_combining_mark_hides_no_separator(self):
        codes = [self.post("roles", name) for name in ("a/\u0301b", "a%\u0301b", "\u0600/b")]
        for path in "../\u0301a", "/\u0301a":
            mount = {"name": "v", "mountPath": "/v", "subPath": path}
            pod = lab.pod("p", main={"volumeMounts": [mount]}, volumes=[{"name": "v", "emptyDir": {}}])
            codes.append(self.cluster.ask("POST", self.path("pods") + "?dryRun=All", pod)[0])
        self.assertEqual(codes, [422] * 5)


class NodeTokens(lab.Case):
    def test_have_only_the_audiences_of_the_pod(self):
        token = {"serviceAccountToken": {"path": "t", "audience": "vault"}}
        volume = {"name": "t", "projected": {"sources": [token]}}
        uid = self.create(lab.pod("p", nodeName="n1", volumes=[volume]))["metadata"]["uid"]

        def is_issued(*audiences):
            return self.kubectl(
                "--as=system:node:n1", "--as-group=system:nodes", "create", "token", "default",
                "--bound-object-kind=Pod", "--bound-object-name=p", f"--bound-object-uid={uid}",
                *(f"--audience={each}" for each in audiences), check=False).returncode == 0

        lab.until(is_issued, "a token for the API server")
        self.assertEqual([is_issued("vault"), is_issued("other"), is_issued("vault", "other")],
                         [True, False, False])


class AppArmorAnnotation(lab.Case):
    def pod(self, value, container="main", **fields):
        return lab.pod("p", metadata={"annotations": {APPARMOR + container: value}}, **fields)

    def test_becomes_the_field_and_cannot_change(self):
        made = self.create(self.pod("localhost/mine"))
        self.assertEqual(made["spec"]["containers"][0].get("securityContext"),
                         {"appArmorProfile": {"type": "Localhost", "localhostProfile": "mine"}})
        removal = self.kubectl("annotate", "pod/p", APPARMOR + "main-", check=False)
        self.assertIn("Forbidden", removal.stderr)

    def test_is_refused_if_it_would_have_no_effect(self):
        unconfined = {"securityContext": {"appArmorProfile": {"type": "Unconfined"}}}
        pods = (self.pod("mine"), self.pod("localhost/mine", container="typo"),
                self.pod("localhost/mine", main=unconfined))
        for pod in pods:
            pod["metadata"]["name"] = "invalid"
        codes = [self.cluster.ask("POST", self.path("pods") + "?dryRun=All", pod)[0] for pod in pods]
        self.assertEqual(codes, [422] * 3)
