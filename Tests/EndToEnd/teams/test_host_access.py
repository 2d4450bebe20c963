"""With default settings, the permission to edit a namespace gives no access to a host."""

import json
import re
import unittest

import lab
from team import Team, manifest

HOST_PATH = {"volumes": [{"name": "root", "hostPath": {"path": "/"}}]}
ESCAPES = {
    "image": {"image": "none"}, "class": {"runtimeClassName": "process"}, "path": HOST_PATH,
    "second": {"containers": [lab.container(), lab.container("second", image="none")]},
    "init": {"initContainers": [lab.container("init", securityContext={"privileged": True})]},
    "pid": {"hostPID": True}, "network": {"hostNetwork": True}, "ipc": {"hostIPC": True},
    "port": {"main": {"ports": [{"containerPort": 22, "hostPort": 22}]}},
    "capability": {"main": {"securityContext": {"capabilities": {"add": ["SYS_MODULE"]}}}},
    "seccomp": {"securityContext": {"seccompProfile": {"type": "Unconfined"}}},
    "apparmor": {"securityContext": {"appArmorProfile": {"type": "Unconfined"}}},
    "sysctl": {"securityContext": {"sysctls": [{"name": "kernel.msgmax", "value": "1"}]}},
}


def administrator(*arguments, **options):
    return lab.run("kubectl", *arguments, **options)


def workloads(name, pod):
    """Returns the pod, and an object of each kind that would create it."""
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod["spec"]}
    job = {"template": {"spec": pod["spec"] | {"restartPolicy": "Never"}}}
    sets = [manifest(kind, name, "apps/v1", spec={"selector": {"matchLabels": labels}, "template": template})
            for kind in ("DaemonSet", "Deployment", "ReplicaSet", "StatefulSet")]
    return [pod, *sets, manifest("ReplicationController", name, spec={"template": template}),
            manifest("Job", name, "batch/v1", spec=job),
            manifest("CronJob", name, "batch/v1", spec={"schedule": "* * * * *", "jobTemplate": {"spec": job}})]


class Editor(unittest.TestCase):
    def editor(self, namespace, creates=True):
        if creates:
            administrator("create", "namespace", namespace)
            self.addCleanup(administrator, "delete", "namespace", namespace, "--wait=false")
        administrator("create", "rolebinding", "editor", "-n", namespace, "--clusterrole=edit", f"--group={namespace}")
        self.addCleanup(administrator, "delete", "rolebinding", "editor", "-n", namespace)
        team = Team(namespace)
        lab.until(lambda: team.kubectl("get", "serviceaccount", "default", check=False).returncode == 0, "the permission")
        return team

    def test_no_field_of_any_workload_reaches_the_host(self):
        objects = [each for name, fields in ESCAPES.items() for each in workloads(name, lab.pod(name, **fields))]
        for team in self.editor("fields"), self.editor("keelson-monitoring", creates=False):
            done = team.create(*objects, check=False)
            self.assertEqual((done.stdout, done.stderr.count("violates PodSecurity")), ("", len(objects)), done.stderr)

    def test_no_change_of_an_admitted_pod_or_its_namespace_does(self):
        team = self.editor("changes")
        team.create(*workloads("web", lab.pod("web", nodeSelector={"no": "node"}))[:3])
        for command in ("set image pod/web main=none", "set image deployment/web main=none",
                        'patch daemonset/web -p {"spec":{"template":{"spec":{"hostPID":true}}}}'):
            self.assertIn("violates PodSecurity", team.kubectl(*command.split(), check=False).stderr, command)
        self.assertIn("Forbidden", team.kubectl("debug", "pod/web", "--image=busybox", "--profile=sysadmin", check=False).stderr)
        label = "label", "namespace", "changes", "pod-security.kubernetes.io/enforce=privileged"
        self.assertIn("Forbidden", team.kubectl(*label, check=False).stderr)

    def test_containers_have_a_seccomp_filter(self):
        team = self.editor("filter")
        team.create(lab.pod("p", "grep Seccomp: /proc/self/status; unshare -Ur true 2>&1; echo end", restartPolicy="Never"))
        log = lab.until(lambda: "end" in (text := team.kubectl("logs", "p", check=False).stdout) and text, team.events)
        self.assertRegex(log, r"Seccomp:\s+2\n.*Operation not permitted")

    def test_the_refusal_names_the_one_command_that_allows_a_log_shipper(self):
        self.editor("logs")
        mount = {"volumeMounts": [{"name": "root", "mountPath": "/host"}], "securityContext": {"privileged": True}}
        shipper = json.dumps(workloads("shipper", lab.pod("shipper", main=mount, **HOST_PATH))[1])
        refusal = lab.cluster.keelson("apply", "-n", "logs", "-f-", input=shipper, check=False).stderr
        (command,) = re.findall("`(kubectl .*)`", refusal)
        lab.run(*command.split())
        lab.cluster.keelson("apply", "-n", "logs", "-f-", input=shipper)
        administrator("rollout", "status", "-n", "logs", "daemonset/shipper")


class History(lab.Case):
    flags = ("--nodes=0", "--quota-backend-bytes=50000000")

    def test_one_namespace_cannot_fill_the_store(self):
        self.kubectl("create", "rolebinding", "editor", "--clusterrole=edit", "--user=editor")
        self.kubectl("create", "configmap", "large")
        self.cluster.call("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "other"}})
        connection = self.cluster.connections[next(iter(self.cluster.connections))]

        def replace(number):
            body = {"metadata": {"name": "large"}, "data": {"text": f"{number:9}" * 100_000}}
            connection.request("PUT", self.path("configmaps", "large"), json.dumps(body),
                               {"Content-Type": "application/json", "Impersonate-User": "editor"})
            with connection.getresponse() as response:
                response.read()
                return response.status, response.getheader("Retry-After")

        responses = []
        while (429, "1") not in responses:
            self.assertLess(len(responses), 1000)
            responses.append(replace(len(responses)))
            self.cluster.call("PUT", "/api/v1/namespaces/default/configmaps/other",
                              {"metadata": {"name": "other"}, "data": {"count": str(len(responses))}})
        self.assertEqual(set(responses[:-1]), {(200, None)})
        self.assertGreater(len(responses) * 900_000, 2 * 50_000_000)
        self.kubectl("--as=editor", "delete", "configmap", "large")
