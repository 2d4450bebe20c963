"""A certificate that the cluster signs opens the API for its user, and nothing else."""

import base64
import json
import tempfile
from pathlib import Path

import lab

REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
CLIENT = "kubernetes.io/kube-apiserver-client"


class Certificates(lab.Case):
    def setUp(self):
        lab.need("openssl", "openssl")
        self.folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
        self.key, self.pki = f"{self.folder}/key", f"{self.cluster.folder}/pki"

    def request(self, subject, *more):
        return lab.run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "group:P-256", "-nodes",
                       "-keyout", self.key, "-subj", subject, *more).stdout

    def send(self, name, pem, *identity, signer=CLIENT, usage="client auth", check=True):
        return self.kubectl(*identity, "create", "--raw", REQUESTS, "-f-", check=check, input=json.dumps({
            "metadata": {"name": name},
            "spec": {"request": base64.b64encode(pem.encode()).decode(), "signerName": signer,
                     "usages": ["digital signature", usage], "expirationSeconds": 3600}}))

    def status(self, name):
        return self.cluster.call("GET", f"{REQUESTS}/{name}")["status"]

    def issued(self, name):
        """Returns the path of the certificate, as soon as there is one."""
        text = lab.until(lambda: self.status(name).get("certificate"), lambda: self.status(name))
        (self.folder / name).write_bytes(base64.b64decode(text))
        return str(self.folder / name)

    def trusts(self, certificate):
        """Lists the authorities that vouch for the certificate, and for what."""
        return [(ca, purpose) for ca in ("api-ca", "agent-ca", "client-ca", "peer-ca")
                for purpose in ("sslclient", "sslserver")
                if lab.run("openssl", "verify", "-CAfile", f"{self.pki}/{ca}.crt", "-purpose", purpose,
                           certificate, check=False).returncode == 0]

    def who(self, certificate):
        return lab.run(
            "kubectl", "--kubeconfig=/dev/null", f"--server=https://127.0.0.1:{self.cluster.port}",
            f"--certificate-authority={self.pki}/api-ca.crt", f"--client-certificate={certificate}",
            f"--client-key={self.key}", "auth", "whoami",
            "-o=jsonpath={.status.userInfo.username} {.status.userInfo.groups[0]}").stdout

    def test_a_user_is_told_which_certificate_was_shown(self):
        shown = lab.run("openssl", "x509", "-noout", "-fingerprint", "-sha256",
                        "-in", f"{self.pki}/api/kubernetes-admin.crt").stdout
        digest = shown.strip().split("=")[1].replace(":", "").lower()
        self.assertIn(f"X509SHA256={digest}", self.kubectl("auth", "whoami").stdout)

    def test_a_user_gets_in(self):
        self.send("ada", self.request("/O=root/CN=ada", "-addext", "basicConstraints=CA:TRUE"))
        self.kubectl("certificate", "approve", "ada")
        certificate = self.issued("ada")
        self.assertEqual(self.who(certificate), "ada root")
        self.assertEqual(self.trusts(certificate), [("api-ca", "sslclient")])
        shown = lab.run("openssl", "x509", "-in", certificate, "-text", "-checkend", "3601", check=False)
        self.assertIn("CA:FALSE", shown.stdout)
        self.assertIn("Certificate will expire", shown.stdout)

    def test_a_node_renews_and_serves(self):
        name = "system:node:n9"
        node = (f"--as={name}", "--as-group=system:nodes")
        self.kubectl(
            "create", "clusterrolebinding", "renewals", "--group=system:nodes",
            "--clusterrole=system:certificates.k8s.io:certificatesigningrequests:selfnodeclient")
        self.send("own", self.request(f"/O=system:nodes/CN={name}"), *node, signer=f"{CLIENT}-kubelet")
        self.assertEqual(self.who(self.issued("own")), f"{name} system:nodes")
        other = self.request("/O=system:nodes/CN=system:node:n1", "-addext", "subjectAltName=DNS:n1")
        serving = {"signer": "kubernetes.io/kubelet-serving", "usage": "server auth"}
        self.assertIn("can only create", self.send("n1", other, *node, check=False, **serving).stderr)
        self.send("n1", other, **serving)
        self.kubectl("certificate", "approve", "n1")
        self.assertEqual(self.trusts(self.issued("n1")), [("agent-ca", "sslserver")])

    def test_no_node_gets_a_serving_certificate_for_the_kubernetes_service(self):
        for number, name in enumerate(["DNS:Kubernetes.default.svc", "IP:10.96.0.1", "IP:::ffff:10.96.0.1"]):
            csr = f"service-{number}"
            request = self.request("/O=system:nodes/CN=system:node:n1", "-addext", f"subjectAltName=DNS:n1,{name}")
            self.send(csr, request, signer="kubernetes.io/kubelet-serving", usage="server auth")
            self.kubectl("certificate", "approve", csr)
            lab.until(lambda: "impersonate the API server" in str(self.status(csr)), lambda: self.status(csr))
            self.assertNotIn("certificate", self.status(csr))

    def test_a_bootstrap_user_gets_no_certificate_for_an_existing_node(self):
        user = ("--as=system:bootstrap:abcdef", "--as-group=system:bootstrappers")
        for role in "node-bootstrapper", "certificates.k8s.io:certificatesigningrequests:nodeclient":
            self.kubectl("create", "clusterrolebinding", f"bootstrap-{role}",
                         "--group=system:bootstrappers", f"--clusterrole=system:{role}")
        for node, decision in ("n1", "Denied"), ("n8", "Approved"):
            request = self.request(f"/O=system:nodes/CN=system:node:{node}")
            self.send(f"first-{node}", request, *user, signer=f"{CLIENT}-kubelet")
            query = ("get", f"csr/first-{node}", "-ojsonpath={.status.conditions[*].type}")
            self.assertEqual(lab.until(lambda: self.kubectl(*query).stdout, "a decision"), decision)

    def test_masters_and_damaged_requests_get_nothing(self):
        refused = self.send("master", self.request("/O=system:masters/CN=ada"), check=False)
        self.assertIn("with system:masters group is not allowed", refused.stderr)
        first, *body, last = self.request("/CN=before").splitlines()
        changed = base64.b64decode("".join(body)).replace(b"before", b"behind")
        self.send("damaged", f"{first}\n{base64.encodebytes(changed).decode()}{last}\n")
        self.kubectl("certificate", "approve", "damaged")
        lab.until(lambda: "has an invalid signature" in str(self.status("damaged")), "the failure")
        self.assertNotIn("certificate", self.status("damaged"))

    def test_deciding_needs_a_right_to_the_signer(self):
        self.send("waiting", self.request("/CN=ada"))
        self.kubectl("create", "clusterrole", "clerk", "--verb=get,update,patch",
                     "--resource=csr,csr/approval,csr/status")
        self.kubectl("create", "clusterrolebinding", "clerk", "--clusterrole=clerk", "--user=clerk")
        approve = ("--as=clerk", "certificate", "approve", "waiting")
        sign = ("--as=clerk", "patch", "csr/waiting", "--subresource=status",
                '--patch={"status": {"certificate": "eA=="}}')
        self.assertIn("not permitted to approve", self.kubectl(*approve, check=False).stderr)
        self.assertIn("not permitted to sign", self.kubectl(*sign, check=False).stderr)
        self.kubectl("create", "clusterrolebinding", "approver", "--user=clerk",
                     "--clusterrole=system:certificates.k8s.io:kube-apiserver-client-approver")
        self.kubectl(*approve)
        self.issued("waiting")

    def test_a_wrong_authority_is_refused_at_the_start(self):
        store = json.loads(Path(self.cluster.folder, "cluster.json").read_text())["members"][0]
        for certificate, key, complaint in [
                ("client-ca", "client-ca", "grant access to the store"), ("api-ca", "agent-ca", "that matches"),
                ("api/n1", "api/n1", "expected a CA certificate"), ("none", "api-ca", "none.crt")]:
            done = self.cluster.keelson(
                "controller-manager", f"--cert={self.pki}/clients/root.crt",
                f"--endpoints=https://127.0.0.1:{store['clientPort']}", "--metrics-address=127.0.0.1:0",
                f"--cluster-signing-cert-file={self.pki}/{certificate}.crt",
                f"--cluster-signing-key-file={self.pki}/{key}.key", check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(complaint, done.stderr)
