"""The API server passes HTTP on to pods and Services, by the subresource `proxy`."""

import lab

# busybox' httpd runs what lies in cgi-bin, and redirects a folder's name to the one with a slash.
SERVER = r"""
    mkdir -p /tmp/www/cgi-bin /tmp/www/folder; cd /tmp/www
    echo '<a href="/folder/">more</a>' > index.html; seq 500000 > long.txt
    printf '#!/bin/sh\necho; echo $REQUEST_METHOD $QUERY_STRING $(cat)' > cgi-bin/echo
    chmod +x cgi-bin/echo; httpd -p 8080; echo listening; exec sleep 3600"""


class Proxy(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        labels = {"app": "web"}
        cls.create(
            lab.pod("web", SERVER, main={"ports": [{"containerPort": 8080}]},
                    metadata={"labels": labels}),
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]}})
        cls.wait_log("web", "listening")
        lab.until(lambda: any("addresses" in subset for subset in (
            cls.get("web", "endpoints") or {}).get("subsets", [])), "a ready endpoint")

    def test_kubectl_gets_a_page_whose_links_lead_through_the_proxy(self):
        for root in self.path("pods", "web/proxy"), self.path("services", "web:80/proxy"):
            page = self.kubectl("get", "--raw", root).stdout
            self.assertEqual(page, f'<a href="{root}/folder/">more</a>\n')

    def test_a_long_answer_arrives_whole(self):
        text = self.kubectl("get", "--raw", self.path("pods", "web/proxy/long.txt")).stdout
        self.assertTrue(text == "".join(f"{number}\n" for number in range(1, 500001)))

    def test_method_query_and_body_reach_the_pod(self):
        answer = self.cluster.ask("POST", self.path("pods", "web/proxy/cgi-bin/echo?a=%2F"), "body")
        self.assertEqual(answer, (200, 'POST a=%2F "body"\n'))

    def test_the_pods_status_is_the_clients(self):
        for path, code in {"folder": 302, "nothing": 404}.items():
            self.assertEqual(self.cluster.ask("GET", self.path("pods", f"web/proxy/{path}"))[0], code)

    def test_a_closed_port_is_named(self):
        code, text = self.cluster.ask("GET", self.path("pods", "web:81/proxy/a"))
        self.assertEqual(code, 503)
        self.assertRegex(text, r"error trying to reach service: dial tcp [\d.]+:81: ")
