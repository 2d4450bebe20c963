"""The certificates of removed hosts, on every port that accepts client certificates."""

import contextlib
import shutil
import socket
import ssl
import tempfile
from pathlib import Path

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"


def is_open(connection):
    """Returns whether the server keeps the connection open for a moment."""
    connection.settimeout(0.3)
    try:
        while connection.recv(65536):
            pass
    except TimeoutError:
        return True
    except OSError:
        pass
    return False


class Revocation(machines.Case):
    def setUp(self):
        self.control, self.other = self.enterContext(Machine("c1", 1)), self.enterContext(Machine("old", 2))
        self.control.run("keelson init")

    def copy(self, host, name):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        return [shutil.copy(host.disk / f"pki/{name}.{kind}", directory) for kind in ("crt", "key")]

    def issue_without_uid(self, authority, subject):
        """Returns a certificate as earlier releases issued it: valid from an hour ago, and without a host's uid."""
        directory = self.enterContext(tempfile.TemporaryDirectory())
        pair, signer = [f"{directory}/crt", f"{directory}/key"], self.control.disk / "pki" / authority
        lab.run(*machines.with_clock("-1h"), "openssl", "req", "-new", "-x509", "-nodes", "-newkey", "ec",
                "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", subject, "-CA", f"{signer}.crt", "-CAkey", f"{signer}.key",
                "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth", "-out", pair[0], "-keyout", pair[1])
        return pair

    def connect(self, port, pair):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        tls.load_cert_chain(*pair)

        def attempt():
            # The node agent restarts when the list of store members changes. In TLS 1.3, a server rejects a client's
            # certificate only after the client's handshake, so this does not hide a rejection.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                return tls.wrap_socket(socket.create_connection((self.control.address, port)))
            return None

        connection = self.enterContext(lab.until(attempt, f"port {port}"))
        path = "/api/v1/services?watch=true" if port == 6443 else "/healthz" if port == 10250 else "/version"
        if port != 2380:
            with contextlib.suppress(OSError):
                connection.sendall(f"GET {path} HTTP/1.1\r\nHost: c1\r\n\r\n".encode())
        return connection

    def accepted(self, clients):
        return [is_open(self.connect(*client)) for client in clients]

    def check_removal(self, revoked, kept, restarted_ports=()):
        """Removes the host, and returns the output. Each client is a port with a certificate and its key."""
        # A server can still be restarting after the last host joined, which closes its connections.
        lab.until(lambda: all(self.accepted(revoked + kept)), "all certificates to be accepted before the removal")
        lasting = [client for client in kept if client[0] not in restarted_ports]
        closing, staying = ([self.connect(*client) for client in clients] for clients in (revoked, lasting))
        said = self.control.run("keelson hosts remove old --force")
        lab.until(lambda: not any(map(is_open, closing)), "the connections to close", seconds=5)
        self.assertEqual([is_open(connection) for connection in staying], [True] * len(lasting))
        self.assertEqual(self.accepted(revoked + lasting), [False] * len(revoked) + [True] * len(lasting))
        # A server that restarts closes valid connections too.
        lab.until(lambda: all(self.accepted(kept)), "the restarted servers to accept the valid certificates")
        self.assertNotIn(True, self.accepted(revoked))
        return said

    @lab.slow(30)
    def test_a_node_stays_revoked_after_a_restore_and_its_name_can_be_used_again(self):
        self.other.join(self.control)
        self.control.run("keelson store snapshot save /backup.db")
        revoked = [(2381, self.copy(self.other, "nodes/old")), (2381, self.copy(self.other, "hosts/client")),
                   (6443, self.copy(self.other, "api/old")), (2381, self.issue_without_uid("node-ca", "/O=node/CN=old")),
                   (6443, self.issue_without_uid("api-ca", "/O=system:nodes/CN=system:node:old"))]
        kept = [(2381, self.copy(self.control, "nodes/c1")), (2381, self.issue_without_uid("node-ca", "/O=node/CN=older"))]
        self.other.power_off()
        self.assertNotIn("CA private keys", self.check_removal(revoked, kept))
        self.control.run(f"keelson down; keelson store snapshot restore /backup.db --in-place --data-dir {DIRECTORY}/store/c1-store"
                         "; keelson up")
        self.other.power_on()
        self.assertIn("was removed", self.other.fails("keelson up"))
        self.other.run("keelson reset")
        self.other.join(self.control)
        self.await_ready(self.control, [self.other])
        self.assertEqual(self.accepted(revoked + kept), [False] * len(revoked) + [True] * len(kept))

    @lab.slow(30)
    def test_a_control_host_loses_all_access_except_for_the_kubeconfig(self):
        third = self.enterContext(Machine("c3", 3))
        for host in self.other, third:
            host.join(self.control, "all")
        lab.until(lambda: self.control.run("keelson store get /cluster/host-agents/ --prefix").count('Certificates":true') == 3, third.logs)
        ports = {"clients/root": 2379, "clients/apiserver-1": 2379, "members/old-store-peer": 2380,
                 "api/controller-manager": 6443, "agents/kube-apiserver": 10250}
        revoked = [(port, self.copy(self.other, name)) for name, port in ports.items()] + [
            (2379, self.issue_without_uid("client-ca", "/O=root/CN=root")),
            (10250, self.issue_without_uid("agent-ca", "/CN=kube-apiserver-kubelet-client"))]
        kept = [(6443, self.copy(self.other, "api/kubernetes-admin")), (2379, self.copy(third, "clients/root")),
                (10250, self.copy(third, "agents/kube-apiserver"))]
        # The API server and the node agent restart, because the list of store members changes.
        said = self.check_removal(revoked, kept, restarted_ports=(6443, 10250))
        self.assertIn("kubeconfig from old is not revoked", said)
        self.assertIn("Only a CA rotation protects", said)
        lab.until(lambda: not any(line == "keelson" for line in self.other.traces()), self.other.logs)
        for host in self.control, third:
            lab.until(host.is_sound, host.logs)
