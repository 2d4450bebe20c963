"""Calls to outside services use the host's proxy, and respect redirects and `Retry-After`."""

import external_services
import lab
import shop
from external_services import URL
from test_status import StatusCase, signal


def alerting(name, url, **http):
    return {"apiVersion": "monitoring.coreos.com/v1alpha1", "kind": "AlertmanagerConfig",
            "metadata": {"name": name, "namespace": "keelson-monitoring"},
            "spec": {"route": {"receiver": "a"}, "receivers": [{"name": "a", "webhookConfigs": [{"url": url, "httpConfig": http}]}]}}


FIRING = {"apiVersion": "monitoring.coreos.com/v1", "kind": "PrometheusRule", "metadata": {"name": "a"},
          "spec": {"groups": [{"name": "a", "interval": "1s", "rules": [{"alert": "Always", "expr": "vector(1)"}]}]}}


class BehindAProxy(StatusCase):
    def setUp(self):
        (self.host,) = self.machines("c1")
        self.services = self.enterContext(external_services.serving(self.host))

    def await_requests(self, path, count, seconds=60):
        lab.until(lambda: len(self.services.times(path)) >= count, lambda: f"{path}: {self.host.logs()}", seconds)
        return self.services.times(path)

    def test_oidc_manifests_and_receivers(self):
        self.host.run(f"keelson init --apiserver-flag oidc-issuer-url={URL} --apiserver-flag oidc-client-id=a")
        # The API server requests the keys only if the discovered issuer is the configured one.
        self.await_requests("/keys", 1)
        self.services.failures = {"/manifest": [(503, None, {"Retry-After": 1})], "/alerts": [(429, None, {"Retry-After": 3})]}
        self.assertIn("configmap/downloaded created", self.host.run(f"keelson apply -f {URL}/manifest"))
        self.host.run("keelson addon enable monitoring")
        shop.apply(self.host, FIRING, alerting("moved", f"{URL}/moved"),
                   alerting("own", f"{URL}/own", proxyURL=self.host.environment["HTTPS_PROXY"]),
                   alerting("fixed", f"{URL}/moved", followRedirects=False))
        first, second = self.await_requests("/alerts", 2)[:2]
        self.assertGreater(second - first, 2.9)
        self.await_requests("/own", 1)
        (finding,) = self.await_findings(self.host, "NotificationsFailing c1")
        self.assertRegex(finding["message"], "keelson-monitoring/fixed/a do not arrive: .* 308")
        self.host.kubectl("delete", "-nkeelson-monitoring", "alertmanagerconfig", "fixed")
        self.await_findings(self.host)

    def request_certificate(self):
        self.host.run(f"keelson init --ingress all; keelson addon enable acme --set server={URL}/directory")
        self.host.kubectl("create", "service", "clusterip", "web", "--tcp=80")
        self.host.kubectl("create", "ingress", "shop", "--rule=shop.test/*=web:80,tls=shop", "--annotation=kubernetes.io/tls-acme=true")

    def await_failure(self):
        lab.until(lambda: "CertificateFailed" in self.host.kubectl("get", "events"), self.host.logs)

    @lab.slow(25)
    def test_acme_keeps_an_issued_certificate_through_errors_and_a_restart(self):
        self.services.failures = {"/certificate": [(503, None, {"Retry-After": 1}), (503, None, {"Retry-After": 31})]}
        self.request_certificate()
        self.await_failure()
        signal(self.host, "addon-acme", "KILL")
        lab.until(lambda: self.host.kubectl("get", "secret", "shop", check=False), self.host.logs, 90)
        times = self.services.times("/certificate")
        self.assertEqual((len(self.services.orders), len(times)), (1, 3))
        self.assertGreater(times[2] - times[1], 30.9)
        lab.until(lambda: "order." not in self.host.kubectl("get", "secret", "-nkeelson-acme", "account", "-ojsonpath={.data}"),
                  "the removal of the order")

    @lab.slow(90)
    def test_acme_checks_a_host_itself_after_failed_validations(self):
        self.services.validates = False
        self.request_certificate()
        lab.until(lambda: any("port 80 of shop.test is unreachable" in each["message"]
                              for each in self.status(self.host)["findings"]), lambda: self.last["findings"], 150)
        self.assertEqual((self.last["findings"][0]["id"], len(self.services.orders)), ("CertificateOrderFailed", 2))
