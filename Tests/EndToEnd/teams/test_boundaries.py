"""What a team can and cannot do with the permissions of the manual's manifest."""

import json
import tempfile
import unittest

import lab
import team_lab
import web
from team import EDGE, SHARED_NODE, Team, exporter, ingress, manifest, query

A, B = Team("a"), Team("b")
DEFAULT_LEVEL = "keelson.dev/default-pod-security"
RESTRICTED = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}


def administrator(*arguments, **options):
    return lab.run("kubectl", *arguments, **options)


def set_default_level(level):
    administrator("label", "--overwrite", "namespace", "kube-system", f"{DEFAULT_LEVEL}={level}")


class Boundaries(unittest.TestCase):
    def setUp(self):
        for team in A, B:
            self.addCleanup(team.clear)

    def label(self, namespace, key, value):
        self.addCleanup(administrator, "label", "namespace", namespace, f"{key}-")
        administrator("label", "--overwrite", "namespace", namespace, f"{key}={value}")

    def test_the_commands_of_the_manual(self):
        # A command that the page shows as refused must fail.
        script = "".join(team_lab.BLOCKS).replace("${KEELSON_DIR:-/var/lib/keelson}", lab.cluster.folder)
        lines = [f"if {line.split('#')[0]}; then exit 1; fi" if line.split("# ")[-1].startswith(("no", "Forbidden", "Unauthorized"))
                 else line for line in script.splitlines()]
        self.addCleanup(administrator, "delete", "namespace", "shop", "--wait=false")
        lab.run("bash", "-exc", "\n".join(lines), cwd=tempfile.mkdtemp(dir=lab.SCRATCH), env=lab.cluster.environment)

    def test_the_manifest_refuses_what_would_affect_other_teams(self):
        refused = {
            "violates PodSecurity": lab.pod("p", main={"securityContext": {"privileged": True}}),
            "exceeded quota: no-system-priority": lab.pod("p", priorityClassName="system-node-critical"),
            "limits.ephemeral-storage": lab.pod("p", main={"resources": {"limits": {"ephemeral-storage": "1Ti"}}}),
            "externalIPs": manifest("Service", "s", spec={"externalIPs": ["192.0.2.1"], "ports": [{"port": 80}]}),
        }
        for message, each in refused.items():
            self.assertIn(message, A.create(each, check=False).stderr)
        quota = json.loads(A.kubectl("get", "resourcequota/team", "-ojson").stdout)["status"]
        self.assertEqual(quota["used"].keys(), quota["hard"].keys())
        A.create(ingress("theft", B.host, ["/"]))
        A.await_event("HostReserved")

    def test_the_manifest_admits_the_ingress_and_the_monitor_on_another_node(self):
        def why():
            return lab.cluster.keelson("why", "ingress/web", "-n", "a", check=False).stdout

        def set_peers(*rules):
            A.kubectl("patch", "networkpolicy/namespace-and-dns-only", "--type=merge", "-p", json.dumps({"spec": {"ingress": rules}}))
        # The Ingress runs on n2, and the monitor on n1.
        near, far = exporter("web", "echo"), exporter("far", "echo far_total 1")
        near["spec"] |= {"nodeSelector": SHARED_NODE}
        far["spec"] |= {"nodeSelector": {"kubernetes.io/hostname": "n2"}}
        near["spec"]["containers"][0]["env"] = [{"name": "VERSION", "value": "0"}]
        A.create(near, far, ingress("web", A.host, ["/"]),
                 manifest("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}))
        A.await_version("0")
        lab.until(lambda: query("far_total"), "a scrape")
        lab.until(lambda: "is served at" in why(), why)
        rules = json.loads(A.kubectl("get", "networkpolicy/namespace-and-dns-only", "-ojson").stdout)["spec"]["ingress"]
        self.addCleanup(set_peers, *rules)
        set_peers({"from": [{"namespaceSelector": {}}]})
        lab.until(lambda: query('up{pod="far"} == 0'), "a failed scrape")
        self.assertRegex(why(), "pod/web is isolated by the NetworkPolicy namespace-and-dns-only.* 8080 from the Ingress on node n2")

    def test_an_auth_url_needs_the_consent_of_an_isolated_namespace(self):
        for team in A, B:
            team.deploy()
        address = B.kubectl("get", "pods", "-ojsonpath={.items[0].status.podIP}").stdout
        A.create(ingress("name", A.host, ["/index.html"], auth_url="http://web.b.svc.cluster.local/"),
                 ingress("address", A.host, ["/metrics"], auth_url=f"http://{address}:8080/"))
        A.await_event("keelson.dev/allow-auth-url-from")
        with A.browser() as browser:
            lab.until(lambda: [browser.ask(path) for path in ("/index.html", "/metrics")] == [503, 500], "both refusals")
            B.kubectl("annotate", "service/web", "keelson.dev/allow-auth-url-from=c,a")
            lab.until(lambda: browser.ask("/index.html") == "0", A.events)

    def test_a_wildcard_certificate_is_not_shown_for_a_reserved_host(self):
        certificate = web.Certificate("*.example")
        served = ingress("wild", A.host, ["/"])
        served["spec"]["tls"] = [{"hosts": ["*.example"], "secretName": "wild"}]
        A.create(manifest("Secret", "wild", data=certificate.data), served)

        def shown(host):
            with web.Browser(EDGE, host, tls=True) as browser:
                browser.ask()
                return getattr(browser, "certificate", None)
        lab.until(lambda: shown(A.host) == certificate.der, "the certificate")
        self.assertIn(b"Keelson ingress fallback", shown(B.host))

    def test_a_selector_that_a_node_can_satisfy_causes_a_warning(self):
        def warning(selector):
            return administrator("annotate", "--overwrite", "--dry-run=server", "ingressclass/keelson",
                                 f"keelson.dev/node-selector={selector}").stderr
        self.assertIn("receives the TLS keys", warning("edge=true"))
        self.assertEqual(warning("node-restriction.kubernetes.io/edge=true"), "")

    def test_a_pod_cannot_export_the_series_of_another_namespace(self):
        A.create(exporter("forger", """echo 'errors_total{namespace="b",job="kube-etcd"} 9'"""))
        (series,) = lab.until(lambda: query("errors_total"), "the series")
        self.assertEqual([series["metric"][name] for name in ("namespace", "exported_namespace", "job")], ["a", "b", "kubernetes-pods"])

    def test_a_command_chooses_its_user_only_with_consent(self):
        A.create(lab.pod("user", main={"securityContext": {"runAsUser": 1000}, "env": [{"name": "KEELSON_EXEC_ANY_USER", "value": "1"}]}))
        A.kubectl("wait", "pod/user", "--for=condition=Ready")
        command = "exec", "user", "--", "keelson.dev/exec", '{"user":"0"}', "id", "-u"
        self.assertIn("keelson.dev/allow-exec-as-any-user", A.kubectl(*command, check=False).stderr)
        self.label("a", "keelson.dev/allow-exec-as-any-user", "true")
        self.assertEqual(A.kubectl(*command).stdout, "0\n")

    def test_a_pod_with_a_forged_owner_has_a_history(self):
        owner = json.loads(A.kubectl("create", "configmap", "owner", "-ojson").stdout)["metadata"]
        reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["uid"], "controller": True}
        A.create(lab.pod("owned", metadata={"ownerReferences": [reference]}))
        self.assertRegex(lab.cluster.keelson("history", "pod/owned", "-n", "a").stdout, "member.*created|created.*member")

    def test_objects_cannot_control_the_terminal(self):
        A.create(lab.pod("escape", image="bus\x1b[2Jybox"),
                 manifest("Event", "escape", reason="R\x1b[2J", message="M\x1b[2J\x9b", involvedObject={"kind": "Pod", "name": "escape", "namespace": "a"}))
        A.await_event("invalid reference format")
        for command in ["why", "pod/escape"], ["get", "events"], ["get", "pods", "-owide"], ["history", "pod/escape"]:
            done = lab.cluster.keelson(*command, "-n", "a", check=False)
            self.assertRegex(done.stdout, "escape|created")
            self.assertNotRegex(done.stdout + done.stderr, "[\x1b\x9b]", command)

    def test_an_nfs_server_is_not_an_option_of_mount(self):
        A.create(lab.pod("nfs", main={"volumeMounts": [{"name": "v", "mountPath": "/v"}]},
                         volumes=[{"name": "v", "nfs": {"server": "-V", "path": "/"}}]))
        A.await_event("a host name or an IP address")

    def test_a_claim_counts_for_its_current_attributes_class(self):
        def claim(name):
            return manifest("PersistentVolumeClaim", name, spec={
                "accessModes": ["ReadWriteOnce"], "storageClassName": "", "volumeAttributesClassName": "gold",
                "resources": {"requests": {"storage": "1Mi"}}})
        scope = {"scopeName": "VolumeAttributesClass", "operator": "In", "values": ["gold"]}
        quota = manifest("ResourceQuota", "gold", spec={"hard": {"persistentvolumeclaims": "1"}, "scopeSelector": {"matchExpressions": [scope]}})
        self.addCleanup(administrator, "-n", "a", "delete", "resourcequota/gold")
        changing = claim("first")
        changing["spec"]["volumeAttributesClassName"] = "absent"
        A.create(changing)
        administrator("-n", "a", "patch", "pvc/first", "--subresource=status", "-p", '{"status": {"currentVolumeAttributesClassName": "gold"}}')
        administrator("-n", "a", "create", "-f-", input=json.dumps(quota))
        administrator("-n", "a", "wait", "resourcequota/gold", "--for=jsonpath={.status.used.persistentvolumeclaims}")
        self.assertIn("exceeded quota: gold", A.create(claim("second"), check=False).stderr)

    def test_the_default_pod_security_level(self):
        privileged = json.dumps(lab.pod("p", main={"securityContext": {"privileged": True}}))

        def refusal(namespace):
            return administrator("create", "-n", namespace, "--dry-run=server", "-f-", input=privileged, check=False).stderr
        self.addCleanup(set_default_level, "baseline")
        set_default_level("privileged")
        self.assertEqual(refusal("default"), "")
        self.addCleanup(administrator, "delete", "pod/older")
        administrator("create", "-f-", input=json.dumps(lab.pod("older", hostPID=True, nodeSelector={"no": "node"})))
        trial = "label", "--dry-run=server", "namespace"
        self.assertIn("older: host namespaces", administrator(*trial, "kube-system", "--overwrite", f"{DEFAULT_LEVEL}=baseline").stderr)
        set_default_level("baseline")
        self.assertIn("older: host namespaces", administrator(*trial, "default", "pod-security.kubernetes.io/enforce=baseline").stderr)
        lab.cluster.keelson("addon", "enable", "marathon")
        self.addCleanup(lab.cluster.keelson, "addon", "disable", "marathon")
        self.assertIn('violates PodSecurity "baseline', refusal("marathon"))
        self.assertIn('violates PodSecurity "baseline', refusal("default"))
        self.assertIn("violates PodSecurity", lab.cluster.keelson("apply", "-f-", input=privileged, check=False).stderr)
        self.assertEqual(refusal("kube-system"), "")
        self.label("default", "pod-security.kubernetes.io/enforce", "privileged")
        self.assertEqual(refusal("default"), "")

    def test_a_user_namespace_relaxes_pod_security_as_in_kubernetes(self):
        self.label("default", "pod-security.kubernetes.io/enforce", "restricted")
        for namespace, context in ("default", RESTRICTED | {"runAsUser": 0}), ("a", {"procMount": "Unmasked"}):
            pod = lab.pod("p", main={"securityContext": context}, hostUsers=False)
            administrator("create", "-n", namespace, "--dry-run=server", "-f-", input=json.dumps(pod))

    def test_the_default_roles_of_kubernetes_1_36(self):
        A.kubectl("get", "events.events.k8s.io")
        administrator("get", "resourceslices", "--as=system:kube-scheduler")

    def test_the_default_roles_allow_events_finalizers_and_node_metrics(self):
        for role in "view", "edit":
            self.addCleanup(administrator, "delete", "rolebinding", role)
            administrator("create", "rolebinding", role, f"--clusterrole={role}", f"--user={role}")
        requests = ["list events.events.k8s.io --as=view", "list events.events.k8s.io --as=edit",
                    "list resourceslices --as=system:kube-scheduler", "update pods --subresource=finalizers --as=system:kube-scheduler",
                    "get nodes --subresource=metrics --as=monitor --as-group=system:monitoring"]

        def denied():
            return [each for each in requests if administrator("auth", "can-i", *each.split(), check=False).stdout.strip() != "yes"]
        lab.until(lambda: not denied(), lambda: f"the permissions {denied()}")

    def test_doctor_prints_commands_that_fix_what_it_finds(self):
        def failures():
            output = lab.cluster.keelson("doctor", "--production", check=False).stdout
            return output, {line[6:20].strip() for line in output.splitlines() if line.startswith("FAIL")}
        self.assertNotIn("pod security", failures()[1])
        self.addCleanup(set_default_level, "baseline")
        set_default_level("privileged")
        output, failed = failures()
        self.assertLessEqual({"availability", "backups", "encryption", "pod security", "monitoring"}, failed, output)
        self.assertEqual(failed & {"privileges", "namespaces"}, set(), output)
        (fix,) = [line.split("'")[1] for line in output.splitlines() if "default-pod-security" in line]
        lab.run("sh", "-c", fix)
        self.assertNotIn("pod security", failures()[1])
