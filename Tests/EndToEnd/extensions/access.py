"""Plays an OIDC issuer and an extension API server beside a cluster, and reads its audit log.

    python3 -B access.py KEELSON KUBECTL FOLDER SCRATCH

It starts the cluster in FOLDER, and leaves it running. Each part that holds prints a line `ok`.
"""

import base64
import glob
import json
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path

from fish_server import GROUP, ROOT, FishServer
from oidc_issuer import ALGORITHMS, Issuer, Key
from peers import Client, Cluster, administrator, kubectl, self_signed, until

KEELSON, KUBECTL, FOLDER, SCRATCH = sys.argv[1:]
RBAC = "/apis/rbac.authorization.k8s.io/v1"
API_SERVICE = f"/apis/apiregistration.k8s.io/v1/apiservices/v1.{GROUP}"
FISH = f"{ROOT}/namespaces/default/fish"
MAPS = "/api/v1/namespaces/default/configmaps"
POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  nonResourceURLs: ["/version"]
- level: RequestResponse
  resources: [{group: "", resources: [configmaps]}]
  namespaces: [default]
- level: Metadata
"""


def keelson(*arguments):
    return subprocess.run([KEELSON, *arguments, "--dir", FOLDER], capture_output=True, text=True)


def start(issuer):
    Path(f"{SCRATCH}/policy.yaml").write_text(POLICY)
    flags = {
        "oidc-issuer-url": issuer.url, "oidc-client-id": "cluster", "oidc-ca-file": issuer.authority,
        "oidc-signing-algs": ",".join(name for name in ALGORITHMS if name != "RS512"),
        "oidc-username-prefix": "id:", "oidc-groups-claim": "groups", "oidc-groups-prefix": "id:",
        "enable-bootstrap-token-auth": "true", "audit-policy-file": f"{SCRATCH}/policy.yaml",
        "audit-log-path": f"{SCRATCH}/log/audit.log", "audit-log-maxsize": 1}
    for wrong, words in [("secure-port=1", "is managed by keelson up"), ("audit-log-maxsize=-1", "0 to 1000000")]:
        refused = keelson("up", f"--apiserver-flag={wrong}")
        assert refused.returncode == 2 and words in refused.stderr, refused
    shape = ["--runtime=process", "--members=1", "--nodes=0", "--api-servers=2"]
    given = [f"--apiserver-flag={name}={value}" for name, value in flags.items()]
    # Everything below is asked of servers whose `up` was told no flags.
    for arguments in [["up", *shape, *given], ["down"], ["up"]]:
        done = keelson(*arguments)
        assert done.returncode == 0, done
    return Cluster(FOLDER)


def bind(role, subject, namespace=None, kind="ClusterRole"):
    place = f"namespaces/{namespace}/rolebindings" if namespace else "clusterrolebindings"
    admin.must("POST", f"{RBAC}/{place}", {
        "metadata": {"generateName": "test-"}, "subjects": [subject],
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role}})


def user_of(token):
    status, answer = Client(cluster, token).ask(
        "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {})
    assert status in (201, 401), answer
    return answer["status"]["userInfo"] if status == 201 else None


# Tokens

def id_tokens_pass_by_the_allowed_algorithms():
    for algorithm in ALGORITHMS:
        user = user_of(issuer.token(algorithm))
        expected = {"username": "id:ann", "groups": ["id:divers", "system:authenticated"]}
        assert user == (None if algorithm == "RS512" else expected), (algorithm, user)
    assert user_of(issuer.token("RS256", aud="another")) is None
    assert user_of(issuer.token("ES256", exp=time.time() - 1)) is None
    head, _, signature = issuer.token("PS256").split(".")
    assert user_of(f"{head}.{issuer.token('PS256', sub='root').split('.')[1]}.{signature}") is None


def id_tokens_pass_until_their_key_is_changed():
    old = issuer.token("ES256")
    assert user_of(old)
    issuer.keys["P-256"] = Key(f"{SCRATCH}/next", "P-256")
    assert user_of(issuer.token("ES256"))
    assert user_of(old) is None


def a_bootstrap_token_passes_while_its_secret_is_there():
    secrets = "/api/v1/namespaces/kube-system/secrets"
    admin.must("POST", secrets, {
        "metadata": {"name": "bootstrap-token-abc123"}, "type": "bootstrap.kubernetes.io/token",
        "stringData": {"token-id": "abc123", "token-secret": "0123456789abcdef",
                       "usage-bootstrap-authentication": "true"}})
    assert user_of("abc123.0123456789abcdef")["username"] == "system:bootstrap:abc123"
    admin.must("DELETE", f"{secrets}/bootstrap-token-abc123")
    until(lambda: user_of("abc123.0123456789abcdef") is None, "the token still passes")


# Aggregation

def await_condition(status, words):
    def holds():
        found = (admin.must("GET", API_SERVICE)["status"].get("conditions") or [{}])[0]
        return found.get("status") == status and words in found.get("message", "")
    until(holds, f"Available does not become {status} with {words!r}")
    until(lambda: admin.ask("GET", ROOT)[0] == (200 if status == "True" else 503), "routing lags")


def bundle(credentials):
    return base64.b64encode(Path(credentials[0]).read_bytes()).decode()


def start_extension():
    account = {"kind": "ServiceAccount", "namespace": "kube-system", "name": "sea"}
    token = admin.token_of("kube-system", "sea")
    bind("system:auth-delegator", account)
    bind("extension-apiserver-authentication-reader", account, "kube-system", "Role")
    server = FishServer(Client(cluster, token), sea_credentials)
    admin.must("POST", "/api/v1/namespaces/kube-system/services", {
        "metadata": {"name": "sea"}, "spec": {"type": "ExternalName", "externalName": "127.0.0.1"}})
    admin.must("POST", f"{RBAC}/clusterroles", {"metadata": {"name": "angler"}, "rules": [
        {"apiGroups": [GROUP], "resources": ["fish"], "verbs": ["get"]}]})
    bind("angler", {"kind": "Group", "name": "id:divers"})
    return server


def an_extension_is_reached_only_if_its_certificate_is_trusted():
    admin.must("POST", API_SERVICE.rsplit("/", 1)[0], {"metadata": {"name": f"v1.{GROUP}"}, "spec": {
        "group": GROUP, "version": "v1", "groupPriorityMinimum": 1000, "versionPriority": 15,
        "service": {"namespace": "kube-system", "name": "sea", "port": sea.port},
        "caBundle": bundle(self_signed(f"{SCRATCH}/stranger", "sea.kube-system.svc"))}})
    await_condition("False", "x509: certificate signed by unknown authority")
    admin.must("PATCH", API_SERVICE, {"spec": {"caBundle": None, "insecureSkipTLSVerify": True}})
    await_condition("True", "all checks passed")
    admin.must("PATCH", API_SERVICE, {"spec": {"insecureSkipTLSVerify": None}})
    await_condition("False", "x509")
    admin.must("PATCH", API_SERVICE, {"spec": {"caBundle": bundle(sea_credentials)}})
    await_condition("True", "all checks passed")


def an_extension_answers_kubectl():
    def said(*arguments, given=None):
        done = run_kubectl(*arguments, given=given)
        assert done.returncode == 0 and not done.stderr, done
        return done.stdout
    assert said("api-resources", f"--api-group={GROUP}", "-o", "name") == f"fish.{GROUP}\n"
    cod = {"apiVersion": f"{GROUP}/v1", "kind": "Fish", "metadata": {"name": "cod"}}
    with admin.open("GET", f"{FISH}?watch=true") as watch:
        assert "cod created" in said("create", "-f", "-", given=json.dumps(cod))
        assert json.loads(watch.readline())["object"]["metadata"]["name"] == "cod"
    assert said("get", "fi", "-o", "name") == f"fish.{GROUP}/cod\n"
    assert "A fish swims." in said("explain", "fish")
    assert "deleted" in said("delete", "fish", "cod", "--wait=false")
    assert "NotFound" in run_kubectl("get", "fish", "cod").stderr


def an_extension_switches_protocols():
    with admin.context.wrap_socket(
            socket.create_connection(admin.address, 30), server_hostname="127.0.0.1") as connection:
        connection.sendall(f"GET {FISH}/cod/talk HTTP/1.1\r\nHost: api\r\n"
                           "Connection: Upgrade\r\nUpgrade: echo\r\n\r\n".encode())
        with connection.makefile("rb") as lines:
            assert lines.readline().startswith(b"HTTP/1.1 101")
            while lines.readline().strip():
                pass
            connection.sendall(b"blub\n")
            assert lines.readline() == b"BLUB\n"


def forged_request_headers_count_nowhere():
    forged = {"X-Remote-User": "root", "X-Remote-Group": "system:masters", "X-Remote-Extra-a": "b"}
    token = issuer.token("RS256", jti="7")
    ann = {"username": "id:ann", "groups": ["id:divers", "system:authenticated"],
           "extra": {"authentication.kubernetes.io/credential-id": ["JTI=7"]}}
    seen = Client(cluster, token).must("GET", f"{FISH}/whoami", headers=forged)
    assert seen["user"] == ann and "authorization" not in seen["headers"], seen
    assert Client(cluster).ask("GET", f"{FISH}/whoami", headers=forged)[0] == 403

    def directly(**credentials):
        client = Client(cluster, **credentials)
        client.address = ("127.0.0.1", sea.port)
        client.context.check_hostname = False
        client.context.load_verify_locations(sea_credentials[0])
        return client
    for leaf in [None, "agents/kube-apiserver"]:
        assert directly(leaf=leaf).ask("GET", f"{FISH}/whoami", headers=forged)[0] == 401, leaf
    try:
        directly(leaf="api/kubernetes-admin").ask("GET", f"{FISH}/whoami", headers=forged)
        raise AssertionError("a user's certificate is taken for the front proxy's")
    except (ssl.SSLError, ConnectionError):
        pass
    # With a token, the server asks the cluster who that is, and what she may do.
    assert directly(token=token).must("GET", f"{FISH}/whoami", headers=forged)["user"] == ann
    assert directly(token=token).ask("GET", FISH, headers=forged)[0] == 403


def a_dead_extension_spoils_nothing_else():
    sea.stop()
    assert admin.ask("GET", FISH)[0] == 503
    # A change of its Service has the extension checked at once.
    admin.must("PATCH", "/api/v1/namespaces/kube-system/services/sea",
               {"metadata": {"labels": {"touched": "yes"}}})
    await_condition("False", "connection refused")
    listed = run_kubectl("get", "namespaces", "default", "-o", "name")
    assert listed.stdout == "namespace/default\n", listed
    assert admin.ask("GET", "/readyz")[0] == 200
    FishServer(sea.api, sea_credentials, sea.port)
    await_condition("True", "all checks passed")


# The audit log

def logged():
    """Returns the events of all files so far, by their ids."""
    events = {}
    for path in sorted(glob.glob(f"{SCRATCH}/log/audit*.log")):
        try:
            lines = Path(path).read_text().split("\n")[:-1]
        except FileNotFoundError:
            continue
        for event in map(json.loads, lines):
            events.setdefault(event["auditID"], []).append(event)
    return events


def each_request_is_logged_as_the_policy_says():
    expected = {}

    def ask(client, stages, *request):
        with client.open(*request) as answer:
            expected[answer.headers["Audit-Id"]] = [(stage, answer.status) for stage in stages]
            return answer.headers["Audit-Id"]
    complete, both = ["ResponseComplete"], ["ResponseStarted", "ResponseComplete"]
    ask(admin, [], "GET", "/version")
    secret = ask(admin, complete, "POST", "/api/v1/namespaces/default/secrets",
                 {"metadata": {"name": "s"}, "stringData": {"password": "swordfish"}})
    refused = ask(Client(cluster, issuer.token("RS256")), complete, "GET", MAPS)
    ask(Client(cluster, "wrong"), ["ResponseStarted"], "GET", MAPS)
    ask(admin, both, "GET", f"{MAPS}?watch=true")
    ask(admin, both, "GET", f"{FISH}?watch=true")
    ask(admin, complete, "GET", f"{FISH}/pike")
    # Two servers write 4 MiB into one file, which is set aside at each MiB.
    maps = [ask(administrator(cluster, number % 2), complete, "POST", MAPS,
                {"metadata": {"name": f"m{number}"}, "data": {"k": "v" * 50_000}})
            for number in range(40)]

    def stages():
        events = logged()
        return {name: [(event["stage"], event["responseStatus"]["code"])
                       for event in events.get(name, [])] for name in expected}
    until(lambda: stages() == expected, "the log is not as the policy says")
    events = logged()
    assert events[secret][0]["objectRef"]["name"] == "s" and "requestObject" not in events[secret][0]
    assert events[refused][0]["user"]["username"] == "id:ann"
    assert all(len(events[name][0]["responseObject"]["data"]["k"]) == 50_000 for name in maps)
    switched = [[(event["stage"], event["responseStatus"]["code"]) for event in found]
                for found in events.values() if found[0]["requestURI"].endswith("/talk")]
    assert switched == [[("ResponseComplete", 101)]], switched
    sizes = [path.stat().st_size for path in Path(f"{SCRATCH}/log").iterdir()]
    assert len(sizes) >= 4 and max(sizes) <= 1 << 20, sizes


def answers_and_metrics_tell_of_flow_control():
    schemas = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
    for client, path, schema in [(admin, FISH, "exempt"), (sea.api, "/api", "kube-system-service-accounts")]:
        with client.open("GET", path) as answer:
            uid = answer.headers["X-Kubernetes-PF-FlowSchema-UID"]
        assert uid == admin.must("GET", f"{schemas}/{schema}")["metadata"]["uid"], schema
    page = admin.must("GET", "/metrics").splitlines()
    assert 'apiserver_flowcontrol_nominal_limit_seats{priority_level="workload-low"} 245' in page
    assert 'apiserver_audit_error_total{plugin="log"} 0' in page


def changed_flags_reach_the_running_servers():
    log = Path(f"{SCRATCH}/moved.log")
    done = keelson("up", f"--apiserver-flag=audit-policy-file={SCRATCH}/policy.yaml",
                   f"--apiserver-flag=audit-log-path={log}")
    assert done.returncode == 0, done
    administrator(cluster).must("GET", "/api/v1/namespaces/kube-public")
    until(lambda: "namespaces/kube-public" in log.read_text(), "the new log stays empty")


issuer = Issuer(SCRATCH)
cluster = start(issuer)
admin = administrator(cluster)
run_kubectl = kubectl(KUBECTL, cluster, SCRATCH)
sea_credentials = self_signed(f"{SCRATCH}/sea", "sea.kube-system.svc")
sea = start_extension()
for part in [
        id_tokens_pass_by_the_allowed_algorithms, id_tokens_pass_until_their_key_is_changed,
        a_bootstrap_token_passes_while_its_secret_is_there,
        an_extension_is_reached_only_if_its_certificate_is_trusted, an_extension_answers_kubectl,
        an_extension_switches_protocols, forged_request_headers_count_nowhere,
        each_request_is_logged_as_the_policy_says, answers_and_metrics_tell_of_flow_control,
        a_dead_extension_spoils_nothing_else, changed_flags_reach_the_running_servers]:
    part()
    print("ok", part.__name__.replace("_", " "), flush=True)
