"""Each of a cluster's five doors lets in the certificates of its own authority alone."""

import json
import socket
import ssl
import tempfile
from pathlib import Path

import lab

CLIENTS = {"peer-ca": "members/s1-peer", "client-ca": "clients/root", "node-ca": "nodes/n1",
           "api-ca": "api/kubernetes-admin", "agent-ca": "agents/kube-apiserver"}


class Doors(lab.Case):
    def setUp(self):
        self.pki = f"{self.cluster.folder}/pki"
        self.member = json.loads(Path(self.cluster.folder, "cluster.json").read_text())["members"][0]

    def lets_in(self, authority, address, name, leaf):
        context = ssl.create_default_context(cafile=f"{self.pki}/{authority}.crt")
        # Up to this version the handshake itself tells the client that it is turned away.
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.load_cert_chain(f"{self.pki}/{leaf}.crt", f"{self.pki}/{leaf}.key")
        with socket.create_connection(address, lab.DEADLINE_SECONDS) as plain:
            try:
                context.wrap_socket(plain, server_hostname=name).close()
            except ssl.SSLError as error:
                self.assertEqual(error.reason, "TLSV1_ALERT_UNKNOWN_CA")
                return False
        return True

    def test_a_certificate_opens_its_own_door_and_none_of_the_four_others(self):
        node = self.get("n1", "nodes")["status"]
        addresses = {each["type"]: each["address"] for each in node["addresses"]}
        agent = addresses["InternalIP"], node["daemonEndpoints"]["kubeletEndpoint"]["Port"]
        ports = {"peer-ca": self.member["peerPort"], "client-ca": self.member["clientPort"],
                 "node-ca": self.member["nodePort"], "api-ca": self.cluster.port}
        doors = {authority: (("127.0.0.1", port), "localhost") for authority, port in ports.items()}
        doors["agent-ca"] = agent, "n1"
        opened = {door: [own for own, leaf in CLIENTS.items() if self.lets_in(door, *place, leaf)]
                  for door, place in doors.items()}
        self.assertEqual(opened, {door: [door] for door in CLIENTS})

    def test_the_authority_of_nodes_can_give_no_other_role(self):
        own = tempfile.mkdtemp(dir=lab.SCRATCH)
        lab.run(lab.need("openssl", "openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "group:P-256",
                "-nodes", "-keyout", f"{own}/key", "-out", f"{own}/crt", "-subj", "/O=root/CN=n1",
                "-CA", f"{self.pki}/node-ca.crt", "-CAkey", f"{self.pki}/node-ca.key")

        def etcdctl(*words):
            return lab.run(
                lab.need("etcdctl", "etcd-client"), f"--endpoints=https://127.0.0.1:{self.member['nodePort']}",
                f"--cacert={self.pki}/node-ca.crt", f"--cert={own}/crt", f"--key={own}/key", *words,
                check=False)

        self.assertEqual(etcdctl("get", "/nodes/n1/heartbeat").stdout, "/nodes/n1/heartbeat\n\n")
        for words in ("get /registry/ --prefix", "put /nodes/n1/desired/x 1", f"snapshot save {own}/db",
                      "member add s9 --peer-urls=https://127.0.0.1:9", "compact 1"):
            self.assertIn("permission denied", etcdctl(*words.split()).stderr, words)

    def test_a_port_for_nodes_is_refused_without_certificates(self):
        for flags, said in {
            "--listen-node-urls=http://127.0.0.1:1": "expected https",
            "--listen-node-urls=https://127.0.0.1:1": "--node-trusted-ca-file is required",
        }.items():
            self.assertIn(said, lab.run(lab.KEELSON, "store", "serve", flags, check=False).stderr)


class OneAuthority(lab.Case):
    flags = "--pki=simple", "--members=3"

    def test_ports_tell_their_clients_by_their_roles(self):
        pki = f"{self.cluster.folder}/pki"
        self.assertEqual([path.name for path in Path(pki).glob("*.crt")], ["ca.crt"])
        self.create(lab.pod("talker", "echo hello; exec sleep 3600"))
        self.wait_log("talker", "hello")
        member = json.loads(Path(self.cluster.folder, "cluster.json").read_text())["members"][0]
        agent = self.get("n1", "nodes")["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]

        def curl(leaf, place):
            return lab.run("curl", "-s", "-w%{http_code}", "-o/dev/null", "--resolve", f"n1:{agent}:127.0.0.1", "--cacert",
                           f"{pki}/ca.crt", "--cert", f"{pki}/{leaf}.crt", "--key", f"{pki}/{leaf}.key",
                           f"https://{place}", check=False).stdout

        def reads_secrets(leaf):
            return self.cluster.keelson("store", "get", "/registry/secrets/", "--prefix", f"--cert={pki}/{leaf}.crt",
                                        f"--key={pki}/{leaf}.key", f"--cacert={pki}/ca.crt",
                                        f"--endpoints=https://127.0.0.1:{member['clientPort']}", check=False).returncode == 0

        leaves = "members/s1-peer", "clients/root", "clients/n1", "api/kubernetes-admin", "agents/kube-apiserver"
        self.assertEqual([leaf for leaf in leaves if reads_secrets(leaf)], ["clients/root"])
        self.assertEqual([leaf for leaf in leaves if curl(leaf, f"localhost:{self.cluster.port}/api/v1/secrets") == "200"],
                         ["api/kubernetes-admin"])
        self.assertEqual([leaf for leaf in leaves if curl(leaf, f"n1:{agent}/containerLogs/{self.namespace}/talker/main") == "200"],
                         ["api/kubernetes-admin", "agents/kube-apiserver"])
        for leaf in leaves:
            curl(leaf, f"localhost:{member['peerPort']}")
        lab.until(lambda: self.cluster.log("s1").count("is not allowed") == len(leaves) - 1, lambda: self.cluster.log("s1"))
