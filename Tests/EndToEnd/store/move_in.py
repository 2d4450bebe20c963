"""Moves a real kube-apiserver from etcd to three members, as the manual's page `import` tells.

    python3 move_in.py KUBE_APISERVER

conda-forge has the program, in the package kubernetes-server.
"""

import json
import os
import ssl
import subprocess
import sys
import unittest
import urllib.request

from members import Case, Import, free_url, run, until

MAPS = "/api/v1/namespaces/default/configmaps"


class MoveIn(Case):
    def serve(self, members):
        with open(f"{self.folder}/apiserver.log", "a") as log:
            server = subprocess.Popen(
                [PROGRAM, "--etcd-servers", ",".join(member.client for member in members),
                 "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                 "--secure-port", self.url.rsplit(":")[-1], "--cert-dir", self.folder,
                 "--token-auth-file", f"{self.folder}/tokens", "--service-cluster-ip-range=10.96.0.0/16",
                 "--service-account-issuer=test", "--service-account-key-file", f"{self.folder}/key",
                 "--service-account-signing-key-file", f"{self.folder}/key"], stderr=log)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def is_ready():
            try:
                return self.ask("/readyz").status == 200
            except OSError:
                return False
        until(is_ready, "kube-apiserver", seconds=120)
        return server

    def ask(self, path, body=None):
        headers = {"Authorization": "Bearer secret", "Content-Type": "application/json"}
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), headers)
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=f"{self.folder}/apiserver.crt"))
        return urllib.request.build_opener(urllib.request.ProxyHandler({}), trust).open(request, timeout=30)

    def make(self, name):
        return json.load(self.ask(MAPS, {"metadata": {"name": name}, "data": {"name": name}}))

    def test_objects_and_their_resource_versions_stay(self):
        self.url = free_url().replace("http:", "https:")
        run("openssl", "genrsa", "-out", f"{self.folder}/key")
        with open(f"{self.folder}/tokens", "w") as tokens:
            tokens.write("secret,admin,1,system:masters\n")
        etcd, cluster = self.serving("etcd", program=["etcd"]), self.serving("a", "b", "c")
        server = self.serve(etcd)
        made = [self.make(f"before-{number}") for number in range(100)]
        move = Import(etcd, cluster)
        made += [self.make(f"during-{number}") for number in range(100)]
        server.terminate()
        server.wait()
        print(move.cut_over())
        etcd[0].kill()
        self.serve(cluster)
        made.sort(key=lambda item: item["metadata"]["name"])
        listed = json.load(self.ask(MAPS))
        self.assertEqual([(item["metadata"], item["data"]) for item in listed["items"]],
                         [(item["metadata"], item["data"]) for item in made])
        watch = self.ask(f"{MAPS}?watch=1&resourceVersion={listed['metadata']['resourceVersion']}")
        after = self.make("after")
        self.assertEqual(json.loads(watch.readline())["object"], after)
        self.assertGreater(int(after["metadata"]["resourceVersion"]),
                           max(int(item["metadata"]["resourceVersion"]) for item in made))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
