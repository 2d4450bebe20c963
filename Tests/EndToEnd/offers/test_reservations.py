"""Offers against ordinary pods that want the same room."""

import os
import signal
import time

import lab
from frameworks import ENDLESS, Framework, OffersCase, amounts, node_of, task


def is_bound(pod):
    return "nodeName" in pod["spec"]


class Reservations(OffersCase):
    def rival(self, offer, **spec):
        """Makes a pod that needs all cores of the offer, and returns it after its first turn."""
        requests = {"resources": {"requests": {"cpu": str(amounts(offer)["cpus"])}}}
        selector = {"kubernetes.io/hostname": node_of(offer)}
        self.create(lab.pod("rival", ENDLESS, main=requests, nodeSelector=selector, **spec))
        return self.wait("rival", lambda pod: pod["status"].get("conditions"))

    def test_the_room_passes_to_the_task_and_then_to_the_waiting_pod(self):
        framework = Framework("holder")
        offer = framework.take_offer()
        self.kubectl("create", "priorityclass", "patient", "--value=9", "--preemption-policy=Never")
        rival = self.rival(offer, priorityClassName="patient")
        self.assertIn("Insufficient cpu", rival["status"]["conditions"][0]["message"])
        half = amounts(offer)["cpus"] / 2
        offer.accept([task("one", cpus=half), task("two", cpus=half)])
        for name in ("one", "two"):
            framework.status(name, "TASK_RUNNING")
        self.assertFalse(is_bound(self.get("rival")))
        framework.call("SUPPRESS")
        for name in ("one", "two"):
            framework.driver.kill("n1", name)
        self.wait("rival")

    def test_a_waiting_pod_comes_before_the_next_framework(self):
        offer = Framework("first").take_offer()
        Framework("second")
        self.assertFalse(is_bound(self.rival(offer)))
        offer.decline()
        self.wait("rival", is_bound, seconds=15)

    def test_a_pod_of_higher_priority_has_the_offer_rescinded(self):
        framework = Framework("outranked")
        offer = framework.take_offer()
        self.kubectl("create", "priorityclass", "urgent", "--value=1")
        self.rival(offer, priorityClassName="urgent")
        self.wait("rival", is_bound, seconds=15)
        lab.until(lambda: {"offer_id": offer.offer["id"]} in framework.rescinded, "RESCIND", 5)

    def assert_held_for_30_seconds(self, offer):
        start = time.monotonic()
        self.rival(offer)
        self.wait("rival", is_bound)
        waited = time.monotonic() - start
        print(f"bound after {waited:.1f} s", flush=True)
        self.assertAlmostEqual(waited, 30, delta=2)

    @lab.slow(30)
    def test_idle_frameworks_hold_a_pod_up_for_one_offer(self):
        framework = Framework("idle")
        offer = framework.take_offer()
        Framework("idle too")
        self.assert_held_for_30_seconds(offer)
        self.assertIn({"offer_id": offer.offer["id"]}, framework.rescinded)

    @lab.slow(30)
    def test_an_offer_ends_without_the_master(self):
        offer = Framework("forsaken").take_offer()
        # A process that was killed would be started again, and would free the room itself.
        master = self.cluster.pid("addon-offers")
        os.kill(master, signal.SIGSTOP)
        try:
            self.assert_held_for_30_seconds(offer)
        finally:
            os.kill(master, signal.SIGKILL)
