"""A user's first hour, by kubectl and curl. The lab begins it with `keelson up --nodes 3`, and ends
it with `keelson down --purge` and a search for what is left."""

import json
import os
import re
import shlex
import signal
from pathlib import Path

import lab
import three_nodes
from places import HOST

SECOND_VERSION = """#!/bin/sh
echo second-version > /tmp/index.html
trap exit TERM
httpd -f -h /tmp & wait
"""
APP = """
account=/var/run/secrets/kubernetes.io/serviceaccount
echo $GREETING $(cat /secret/password)
curl -sSf --cacert $account/ca.crt -H "Authorization: Bearer $(cat $account/token)" \
  https://kubernetes.default/api/v1/namespaces/$(cat $account/namespace)/services/web
"""


class FirstHour(lab.Case):
    def test_from_a_deployment_to_a_lost_leader(self):
        lab.need("curl", "curl")
        self.a_deployment_is_reached_from_outside()
        self.a_pod_finds_it_by_name()
        self.an_app_talks_to_the_api_server()
        self.a_new_image_rolls_out_and_back()
        self.all_goes_on_without_the_stores_leader()

    def type(self, line):
        return self.kubectl(*line.split()).stdout

    def wait_page(self, text, service="web"):
        port = self.type(f"get service {service} -o jsonpath={{.spec.ports[0].nodePort}}")

        def curl():
            with three_nodes.OUTSIDE.entered():
                return lab.run("curl", "-sSm5", f"http://{HOST.address}:{port}", check=False)
        lab.until(lambda: all(text in curl().stdout for _ in range(10)),
                  lambda: f"{text} ten times in a row: {curl()}")

    def a_deployment_is_reached_from_outside(self):
        lab.until(lambda: len(self.get("", "nodes")["items"]) == 3, "three Nodes")
        self.type("wait --for=condition=Ready --timeout=60s node/n1 node/n2 node/n3")
        self.type("create deployment web --image=nginx --replicas=3")
        self.type("expose deployment web --port=80 --type=NodePort")
        self.type("rollout status deployment/web")
        self.wait_page("nginx-ok")

    def a_pod_finds_it_by_name(self):
        line = "run client -it --rm --image=busybox -- wget -qO- http://web"
        on_terminal = [lab.need("script", "bsdutils"), "-qec",
                       shlex.join(self.kubectl_command(*line.split())), "/dev/null"]
        # Every run must succeed, but kubectl misses what a running pod printed before it attached.
        lab.until(lambda: "nginx-ok" in lab.run(*on_terminal).stdout or self.wait_gone("client"),
                  "the page on the terminal")
        self.wait_gone("client")

    def an_app_talks_to_the_api_server(self):
        self.cluster.keelson("image", "build", "app:1", "--from-host", "busybox", "curl")
        self.type("create serviceaccount app")
        self.type("create configmap app --from-literal=GREETING=hello")
        self.type("create secret generic app --from-literal=password=sesame")
        self.type("create role reader --verb=get --resource=services")
        self.type(f"create rolebinding app --role=reader --serviceaccount={self.namespace}:app")
        for node in ("n1", "n3"):
            app = lab.pod(
                node, APP, "app:1", nodeName=node, serviceAccountName="app", restartPolicy="Never",
                main={"envFrom": [{"configMapRef": {"name": "app"}}],
                      "volumeMounts": [{"name": "secret", "mountPath": "/secret"}]},
                volumes=[{"name": "secret", "secret": {"secretName": "app"}}])
            self.kubectl("apply", "-f", "-", input=json.dumps(app))
            self.wait(node, lab.phase("Succeeded"))
            greeting, answer = self.type(f"logs {node}").split("\n", 1)
            self.assertEqual(greeting, "hello sesame")
            self.assertEqual(json.loads(answer)["spec"]["type"], "NodePort")

    def a_new_image_rolls_out_and_back(self):
        program = Path(lab.SCRATCH, "serve")
        program.write_text(SECOND_VERSION)
        program.chmod(0o755)
        self.cluster.keelson("image", "build", "web:2", "--from-host", str(program), "busybox")
        archive = f"{lab.SCRATCH}/web.tar"
        self.cluster.keelson("image", "save", "web:2", "-o", archive)
        lab.run("skopeo", "copy", "--dest-tls-verify=false", f"oci-archive:{archive}",
                f"docker://{lab.REGISTRY}/library/web:2")
        self.type("set image deployment/web nginx=web:2")
        self.type("rollout status deployment/web")
        self.wait_page("second-version")
        self.type("rollout undo deployment/web")
        self.type("rollout status deployment/web")
        self.wait_page("nginx-ok")

    def all_goes_on_without_the_stores_leader(self):
        status = lambda: self.cluster.keelson("status", check=False)
        leader = lambda: re.search(r"member s\d +(\d+) .* leader,", status().stdout)
        lost = lab.until(leader, "a leader")[1]
        os.kill(int(lost), signal.SIGKILL)
        self.wait_page("nginx-ok")
        lab.until(lambda: (found := leader()) and found[1] != lost, "another leader")
        lab.until(lambda: status().returncode == 0, lambda: status().stdout)
        self.type("expose deployment web --name=later --port=80 --type=NodePort")
        self.wait_page("nginx-ok", "later")
