"""Frameworks on PyPI's `mesoshttp`, and the base of the tests that use them."""

import logging
import threading

import requests
from mesoshttp.client import MesosClient

import lab
from pod_ledger import pods_in

# The client logs each lost connection with a traceback, and the tests cut many.
logging.getLogger("mesoshttp").setLevel(logging.CRITICAL)

ENDLESS = "trap exit TERM; sleep 3600 & wait"


def token(account="framework"):
    path = f"/api/v1/namespaces/mesos/serviceaccounts/{account}/token"
    request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    return lab.cluster.call("POST", path, request)["status"]["token"]


def task(name, script=ENDLESS, cpus=0.1, mem=32, **fields):
    resources = [{"name": resource, "type": "SCALAR", "scalar": {"value": amount}}
                 for resource, amount in (("cpus", cpus), ("mem", mem))]
    return {"name": name, "task_id": {"value": name}, "resources": resources,
            "command": {"value": script}, **fields}


def amounts(offer):
    return {each["name"]: each["scalar"]["value"] for each in offer.offer["resources"]}


def node_of(offer):
    return offer.offer["agent_id"]["value"]


def refusing(seconds):
    return {"filters": {"refuse_seconds": seconds}}


class Framework:
    """Subscribes, keeps all that it is told, and leaves its offers to the test."""

    def __init__(self, name, known_id=None):
        self.offers, self.updates, self.rescinded, self.errors = [], [], [], []
        self.client = MesosClient([lab.cluster.master], known_id, name, max_reconnect=1)
        self.client.requests_auth = ("", token())
        self.client.verify = lab.cluster.master_ca
        self.client.set_failover_timeout(600)
        self.client.on(MesosClient.OFFERS, self.offered)
        self.client.on(MesosClient.UPDATE, self.updates.append)
        self.client.on(MesosClient.RESCIND, self.rescinded.append)
        self.client.on(MesosClient.ERROR, self.errors.append)
        threading.Thread(target=self.client.register, daemon=True).start()
        lab.until(lambda: self.client.driver or self.errors, f"the subscription of {name}")
        self.id, self.driver = self.client.frameworkId, self.client.get_driver()

    def offered(self, offers):
        self.offers.extend(offers)

    def take_offer(self, node="n1"):
        found = lab.until(lambda: [each for each in self.offers if node_of(each) == node],
                          lambda: f"an offer of {node}\n{lab.cluster.log('addon-offers')}")
        self.offers.remove(found[0])
        return found[0]

    def status(self, name, state):
        """Returns the first status of the task in that state, once there is one."""
        def matches():
            statuses = [update["status"] for update in self.updates]
            return [each for each in statuses
                    if each["task_id"]["value"] == name and each["state"] == state]
        return lab.until(matches, lambda: f"{state} of {name} among {self.updates[-5:]}")[0]

    def call(self, kind, **options):
        """Makes a call without a body, and returns the answer, which `mesoshttp` hides."""
        usual = {"auth": self.client.requests_auth,
                 "headers": {"Mesos-Stream-Id": self.client.streamId}}
        return requests.post(
            f"{lab.cluster.master}/api/v1/scheduler",
            json={"type": kind, "framework_id": {"value": self.id}},
            verify=lab.cluster.master_ca, timeout=lab.DEADLINE_SECONDS, **usual | options)


def await_master():
    def is_healthy():
        try:
            return requests.get(f"{lab.cluster.master}/health", verify=lab.cluster.master_ca).ok
        except requests.ConnectionError:
            return False
    lab.until(is_healthy, lambda: f"the master\n{lab.cluster.log('addon-offers')}")


class OffersCase(lab.Case):
    def setUp(self):
        await_master()

    def tearDown(self):
        """Removes all frameworks as an operator does."""
        records = "/api/v1/namespaces/keelson-offers/configmaps?labelSelector=keelson.dev/framework"
        self.cluster.call("DELETE", records)
        self.cluster.call("DELETE", self.path("pods"))
        lab.until(lambda: not any(map(pods_in, ("mesos", "keelson-offers", self.namespace))),
                  "the end of all pods")
