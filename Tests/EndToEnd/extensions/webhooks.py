"""Admission webhooks and policies in a cluster of `keelson up`, with a real HTTPS server.

    webhooks.py CLUSTER_FOLDER KEELSON SCRATCH_FOLDER

It prints a line that begins with `ok` for each part. It needs the standard library and openssl.
"""

import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "python-clients"))
from cluster import Cluster, until
from webhook_server import WebhookServer, bundle, make_certificate, patching

FOLDER, KEELSON, SCRATCH = sys.argv[1:]
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
MAPS = "/api/v1/namespaces/default/configmaps"
PODS = "/api/v1/namespaces/default/pods"
SETS = "/apis/apps/v1/namespaces/default/replicasets"
CALLING = 'Internal error occurred: failed calling webhook "h0.e.example": failed to call webhook: '

cluster = Cluster(FOLDER)
certificate = make_certificate(SCRATCH, "hook", "IP:127.0.0.1,DNS:hook.default.svc")
server = WebhookServer(certificate)
# It is bound and does not listen, so nobody else can take the port, and every call is refused.
dead = socket.socket()
dead.bind(("127.0.0.1", 0))


def ask(method, path, body=None):
    connection = http.client.HTTPSConnection(*cluster.servers[0], context=cluster.context)
    connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
    answer = connection.getresponse()
    return answer.status, json.loads(answer.read())


def rules(*resources, operations=("CREATE",)):
    return [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": list(operations),
             "resources": list(resources)}]


def at(path, host="127.0.0.1", port=server.server_port, authority=certificate):
    return {"url": f"https://{host}:{port}{path}", "caBundle": bundle(authority)}


def hook(client, **changes):
    return {"clientConfig": client, "rules": rules("configmaps"), "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "timeoutSeconds": 5,
            "objectSelector": {"matchLabels": {"hook": "x"}}, **changes}


@contextlib.contextmanager
def configured(plural, **fields):
    """The object is there, and the API server's view has it, while the block runs."""
    status, answer = ask("POST", f"{ADMISSION}/{plural}", {"metadata": {"name": "a"}, **fields})
    assert status == 201, answer
    cluster.get(f"{ADMISSION}/{plural}")
    yield
    assert ask("DELETE", f"{ADMISSION}/{plural}/a")[0] == 200
    cluster.get(f"{ADMISSION}/{plural}")


def webhooks(kind, *hooks):
    server.calls.clear()
    named = [{"name": f"h{number}.e.example", **hook} for number, hook in enumerate(hooks)]
    return configured(f"{kind}webhookconfigurations", webhooks=named)


def create_map(labels={"hook": "x"}):
    return ask("POST", MAPS, {"metadata": {"generateName": "m-", "labels": labels}})


def replica_set(name, replicas, path=SETS):
    labels = {"hook": "x", "set": name}
    spec = {"containers": [{"name": "main", "image": "none", "command": ["sleep", "600"]}]}
    cluster.write(path, {"metadata": {"name": name}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec}}})


def pods(name):
    return cluster.get(f"{PODS}?labelSelector=set%3D{name}")["items"]


def failure(name):
    conditions = cluster.get(f"{SETS}/{name}")["status"].get("conditions", [])
    return "".join(each["message"] for each in conditions if each["type"] == "ReplicaFailure")


def keelson(*arguments, manifest=None):
    return subprocess.run(
        [KEELSON, *arguments], input=json.dumps(manifest), capture_output=True, text=True,
        env={**os.environ, "KEELSON_DIR": FOLDER})


def each_attempt_is_seen_once():
    server.hooks["/mark"] = lambda request: patching(
        {"op": "add", "path": "/data", "value": {"for": request["name"]}})
    with webhooks("mutating", hook(at("/mark"))), webhooks("validating", hook(at("/look"))):
        made = [create_map()[1] for _ in range(5)]
        assert len({call["peer"] for call in server.calls}) == 1, "the connection is not kept"
        server.hangs_up = True
        made += [create_map()[1] for _ in range(20)]
        server.hangs_up = False
    assert [call["path"] for call in server.calls] == ["/mark", "/look"] * 25
    for stored, first, second in zip(made, server.requests("/mark"), server.requests("/look")):
        assert stored["data"] == {"for": stored["metadata"]["name"]}
        del stored["metadata"]["resourceVersion"]
        assert second["object"] == stored and first["object"]["metadata"] == stored["metadata"]
        assert first["userInfo"]["username"] == "kubernetes-admin" and first["uid"] != second["uid"]
    assert server.calls[0]["target"] == "/mark?timeout=5s"
    assert server.calls[0]["headers"]["User-Agent"] == "kube-apiserver-admission"


def validating_webhooks_run_at_the_same_time():
    both = threading.Barrier(2, timeout=4)
    server.hooks["/meet"] = lambda request: {"allowed": both.wait() >= 0}
    with webhooks("validating", hook(at("/meet")), hook(at("/meet"))):
        assert create_map()[0] == 201


def a_failing_webhook_blocks_what_its_policy_says():
    release = threading.Event()
    server.hooks["/slow"] = lambda request: {"allowed": release.wait(30)}
    port = dead.getsockname()[1]
    unverified = "tls: failed to verify certificate: x509: certificate "
    stranger = make_certificate(SCRATCH, "stranger", "IP:127.0.0.1")
    for client, reason in [
        (at("/x", port=port), f"dial tcp 127.0.0.1:{port}: connect: connection refused"),
        (at("/slow"), "context deadline exceeded"),
        (at("/x", authority=stranger), unverified + "signed by unknown authority"),
        (at("/x", host="localhost"), unverified + "is not valid for localhost"),
    ]:
        with webhooks("validating", hook(client, timeoutSeconds=1)):
            status, answer = create_map()
            expected = f'{CALLING}Post "{client["url"]}?timeout=1s": {reason}'
            assert (status, answer["message"]) == (500, expected), answer
            assert create_map(labels={})[0] == 201
        with webhooks("validating", hook(client, timeoutSeconds=1, failurePolicy="Ignore")):
            assert create_map()[0] == 201
    release.set()


def a_dead_webhook_for_everything_can_be_removed():
    everything = hook(at("/x", port=dead.getsockname()[1]), objectSelector={},
                      rules=rules("*/*", operations=["*"]))
    with webhooks("mutating", everything):
        assert create_map(labels={})[0] == 500 and ask("GET", MAPS)[0] == 200
    assert create_map()[0] == 201


def a_service_is_called_under_its_own_name():
    cluster.write("/api/v1/namespaces/default/services", {
        "metadata": {"name": "hook"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
    service = {"namespace": "default", "name": "hook", "port": server.server_port, "path": "/look"}
    with webhooks("validating", hook({"service": service, "caBundle": bundle(certificate)})):
        assert create_map()[0] == 201
    hosts = [call["headers"]["Host"] for call in server.calls]
    assert hosts == [f"hook.default.svc:{server.server_port}"], hosts


def the_pods_of_a_replica_set_get_their_sidecar():
    sidecar = {"name": "side", "image": "none", "command": ["sleep", "600"]}
    server.hooks["/inject"] = lambda request: patching(
        {"op": "add", "path": "/spec/containers/-", "value": sidecar})
    binding = hook(at("/bind"), rules=rules("pods/binding"), objectSelector={})
    with webhooks("mutating", hook(at("/inject"), rules=rules("pods")), binding):
        replica_set("web", 3)
        until(lambda: sum("nodeName" in pod["spec"] for pod in pods("web")) == 3, "no bound pods")
    for pod in pods("web"):
        main, side = pod["spec"]["containers"]
        assert side["name"] == "side" and side["volumeMounts"] == main["volumeMounts"], pod
    names = sorted(pod["metadata"]["name"] for pod in pods("web"))
    injected, bound = server.requests("/inject"), server.requests("/bind")
    assert sorted(request["name"] for request in injected) == names, injected
    assert {request["name"] for request in bound} == set(names), bound
    users = {request["userInfo"]["username"] for request in injected + bound}
    assert users == {"system:serviceaccount:kube-system:replicaset-controller",
                     "system:kube-scheduler"}, users


def a_refusal_shows_at_the_replica_set():
    server.hooks["/deny"] = lambda request: {"allowed": False, "status": {"message": "not today"}}
    text = 'admission webhook "h0.e.example" denied the request: not today'
    with webhooks("validating", hook(at("/deny"), rules=rules("pods"))):
        replica_set("refused", 1)
        until(lambda: failure("refused") == text, "no condition tells of the refusal")
        events = cluster.get("/api/v1/namespaces/default/events?fieldSelector=reason%3DFailedCreate")
        assert [event["message"] for event in events["items"]] == [f"Error creating: {text}"], events
        assert not pods("refused")
    until(lambda: pods("refused") and not failure("refused"), "the ReplicaSet does not recover")


def why_tells_of_a_dead_webhook():
    with webhooks("validating", hook(at("/", port=dead.getsockname()[1]), rules=rules("pods"))):
        replica_set("stuck", 1, SETS.replace("replicasets", "deployments"))
        until(lambda: 'failed calling webhook "h0.e.example"' in keelson("why", "deploy/stuck").stdout,
              "why does not name the webhook")


def custom_objects_are_counted_beside_the_writes_of_reconcilers():
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    cluster.write("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        "metadata": {"name": "toys.e.example"},
        "spec": {"group": "e.example", "scope": "Cluster", "names": {"plural": "toys", "kind": "Toy"},
                 "versions": [version]}})
    toy = {"apiVersion": "e.example/v1", "kind": "Toy", "metadata": {"name": "a"}}
    assert ask("POST", "/apis/e.example/v1/toys", toy)[0] == 201
    connection = http.client.HTTPSConnection(*cluster.servers[0], context=cluster.context)
    for path in ("/apis/e.example/v1/none", "/metrics"):
        connection.request("GET", path)
        page = connection.getresponse().read().decode()
    assert 'code="201",group="e.example",resource="toys",subresource="",verb="POST",version="v1"} 1' in page
    assert 'resource="none"' not in page


def a_policy_with_params_holds_for_reconcilers():
    cluster.write(MAPS, {"metadata": {"name": "limits"}, "data": {"image": "approved"}})
    policy = {"matchConstraints": {"resourceRules": rules("pods")},
              "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
              "validations": [{"expression": "object.spec.containers[0].image == params.data.image",
                               "messageExpression": "'use ' + params.data.image"}]}
    binding = {"policyName": "a", "validationActions": ["Deny"],
               "paramRef": {"name": "limits", "parameterNotFoundAction": "Deny"}}
    with configured("validatingadmissionpolicies", spec=policy), \
            configured("validatingadmissionpolicybindings", spec=binding):
        until(lambda: cluster.get(f"{ADMISSION}/validatingadmissionpolicies/a")["status"]
              == {"observedGeneration": 1, "typeChecking": {}}, "the policy gets no status")
        replica_set("judged", 1)
        until(lambda: failure("judged").endswith("denied request: use approved"), "no condition")
        assert not pods("judged")


def the_commands_of_keelson_are_seen():
    manifest = {"apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": "applied", "labels": {"hook": "x"}}}
    server.hooks["/warn"] = lambda request: {**server.hooks["/mark"](request), "warnings": ["mind"]}
    with webhooks("mutating", hook(at("/warn"), rules=rules("configmaps", operations=["CREATE", "UPDATE"])),
                  hook(at("/deny"), rules=rules("configmaps", operations=["DELETE"]))):
        first, second = [keelson("apply", "-f", "-", manifest=manifest) for _ in range(2)]
        assert (first.stdout, first.stderr) == ("configmap/applied created\n", "Warning: mind\n"), first
        assert second.stdout == "configmap/applied unchanged\n", second
        assert [call["request"]["dryRun"] for call in server.calls] == [True, False], server.calls
        assert cluster.get(f"{MAPS}/applied")["data"] == {"for": "applied"}
        refused = keelson("delete", "configmap", "applied")
        assert refused.returncode == 1 and "denied the request: not today" in refused.stderr, refused
    assert keelson("delete", "configmap", "applied").returncode == 0


for part in [
    each_attempt_is_seen_once, validating_webhooks_run_at_the_same_time,
    a_failing_webhook_blocks_what_its_policy_says, a_dead_webhook_for_everything_can_be_removed,
    a_service_is_called_under_its_own_name, the_pods_of_a_replica_set_get_their_sidecar,
    a_refusal_shows_at_the_replica_set, why_tells_of_a_dead_webhook,
    custom_objects_are_counted_beside_the_writes_of_reconcilers, a_policy_with_params_holds_for_reconcilers,
    the_commands_of_keelson_are_seen,
]:
    part()
    print("ok", part.__name__.replace("_", " "), flush=True)
