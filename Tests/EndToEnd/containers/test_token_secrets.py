"""Secrets of the type kubernetes.io/service-account-token."""

import base64
import http.client
import json
import ssl

import lab

REVIEW = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}


class TokenSecrets(lab.Case):
    def secret(self, name, account):
        self.create({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
                     "metadata": {"name": name, "annotations": {"kubernetes.io/service-account.name": account}}})

    def account(self, name):
        self.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})

    def data(self, name):
        found = lab.until(lambda: self.get(name, "secrets").get("data"), f"a token in {name}")
        return {key: base64.b64decode(value).decode() for key, value in found.items()}

    def user(self, data, fields=None):
        """Returns the user that the Secret's data authenticates, or None."""
        context = ssl.create_default_context(cadata=data["ca.crt"])
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.port, context=context)
        self.addCleanup(connection.close)
        connection.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", json.dumps(REVIEW),
                           {"Content-Type": "application/json", **(fields or {"Authorization": f"Bearer {data['token']}"})})
        response = connection.getresponse()
        return None if response.status == 401 else json.load(response)["status"]["userInfo"]["username"]

    def test_the_token_is_valid_while_the_secret_contains_it(self):
        self.secret("robot", "robot")
        self.account("robot")
        old = self.data("robot")
        self.assertEqual((old["namespace"], self.user(old)), (self.namespace, f"system:serviceaccount:{self.namespace}:robot"))
        self.delete("robot", "secrets")
        self.secret("robot", "robot")
        self.assertIsNotNone(self.user(self.data("robot")))
        self.assertIsNone(self.user(old))

    def test_the_secret_is_deleted_with_its_account(self):
        self.account("former")
        self.secret("former", "former")
        data = self.data("former")
        self.delete("former", "serviceaccounts")
        lab.until(lambda: self.get("former", "secrets") is None, "the deletion of the Secret")
        self.assertIsNone(self.user(data))

    def test_a_browser_can_send_the_token_as_a_websocket_subprotocol(self):
        self.secret("browser", "default")
        data = self.data("browser")
        for token, user in (data["token"], f"system:serviceaccount:{self.namespace}:default"), ("a b", None):
            encoded = base64.urlsafe_b64encode(token.encode()).decode().rstrip("=")
            fields = {"Sec-WebSocket-Protocol": f"base64url.bearer.authorization.k8s.io.{encoded}, base64.binary.k8s.io"}
            self.assertEqual(self.user(data, fields), user)
