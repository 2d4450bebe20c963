"""The calls and events of Mesos' scheduler API, as `mesoshttp` makes and reads them."""

import os
import re
import signal
import sys
from pathlib import Path

import lab
from frameworks import Framework, OffersCase, amounts, await_master, refusing, task, token
from pod_ledger import pods_in

MANUAL = Path(__file__).resolve().parents[3] / "Sources/Programs/Manual/Pages/addons/offers.md"


class Tasks(OffersCase):
    def test_each_end_of_a_task_is_told(self):
        framework = Framework("ends")
        offer = framework.take_offer()
        command = {"value": 'test "$WORD" = "$(printf %s%s $ $)" -a $$ = 1',
                   "environment": {"variables": [{"name": "WORD", "value": "$$"}]}}
        absent = {"type": "DOCKER", "docker": {"image": "absent"}}
        offer.accept([
            task("Grüße 1", command=command), task("bad", "exit 3"), task("endless"),
            task("imageless", container=absent), task("greedy", cpus=amounts(offer)["cpus"]),
            task("fetching", command={"value": "true", "uris": [{"value": "file"}]})])
        framework.status("Grüße 1", "TASK_FINISHED")
        self.assertIn("status 3", framework.status("bad", "TASK_FAILED")["message"])
        self.assertIn("absent", framework.status("imageless", "TASK_FAILED")["message"])
        self.assertIn("than remain in the offer", framework.status("greedy", "TASK_ERROR")["message"])
        self.assertIn("[5].command.uris", framework.status("fetching", "TASK_ERROR")["message"])
        offer.accept([task("again")])
        lost = framework.status("again", "TASK_LOST")
        self.assertEqual(lost["reason"], "REASON_INVALID_OFFERS")
        self.assertEqual(lost["agent_id"], {"value": "n1"})
        framework.status("endless", "TASK_RUNNING")
        framework.driver.kill("n1", "endless")
        framework.status("endless", "TASK_KILLED")
        lab.until(lambda: not pods_in("mesos"), "the removal of acknowledged tasks")

    def test_tasks_outlive_the_master_and_the_scheduler_until_teardown(self):
        first = Framework("lasting")
        first.take_offer().accept([task("kept"), task("brief", "sleep 1")])
        os.kill(self.cluster.pid("addon-offers"), signal.SIGKILL)
        await_master()
        second = Framework("lasting", first.id)
        second.status("kept", "TASK_RUNNING")
        second.status("brief", "TASK_FINISHED")

        third = Framework("lasting", first.id)
        self.assertEqual(lab.until(lambda: second.errors, "an error"), ["Framework failed over"])
        self.assertEqual(second.call("REVIVE").status_code, 400)
        third.driver.reconcile([{"task_id": {"value": name}} for name in ("kept", "unknown")])
        self.assertEqual(third.status("kept", "TASK_RUNNING")["reason"], "REASON_RECONCILIATION")
        third.status("unknown", "TASK_LOST")

        third.driver.tearDown()
        lab.until(lambda: not pods_in("mesos"), "the end of the tasks")
        self.assertEqual(Framework("lasting", first.id).errors, ["Framework has been removed"])

    @lab.slow(10)
    def test_the_example_of_the_manual(self):
        script = re.search(r"```python\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        variables = {"MASTER": self.cluster.master, "CA": self.cluster.master_ca,
                     "TOKEN": token(), "PYTHONPATH": os.pathsep.join(sys.path)}
        said = lab.run(sys.executable, "-c", script, env=variables).stdout
        self.assertEqual(said.split(), ["TASK_RUNNING", "TASK_FINISHED"])


class Calls(OffersCase):
    def test_filters_and_suppression_hold_until_revive(self):
        framework = Framework("choosy")
        framework.take_offer("n1").decline(refusing(3600))
        framework.take_offer("n2").decline(refusing(1))
        again = framework.take_offer("n2")
        self.assertEqual(framework.call("SUPPRESS").status_code, 202)
        again.accept([task("clock", "true")], refusing(0))
        framework.status("clock", "TASK_FINISHED")
        self.assertEqual(framework.offers + pods_in("keelson-offers"), [])
        framework.driver.revive()
        framework.take_offer("n1")
        framework.take_offer("n2")

    def test_only_the_subscriber_acts_for_a_framework(self):
        framework = Framework("guarded")
        self.assertEqual(framework.call("TEARDOWN", auth=None).status_code, 401)
        self.assertIn("create pods", framework.call("TEARDOWN", auth=("", token("default"))).text)
        self.kubectl("-n", "mesos", "create", "serviceaccount", "other")
        self.kubectl("-n", "mesos", "create", "rolebinding", "other", "--role=framework",
                     "--serviceaccount=mesos:other")
        self.addCleanup(self.kubectl, "-n", "mesos", "delete", "sa,rolebinding", "other")
        self.assertIn("another user", framework.call("TEARDOWN", auth=("", token("other"))).text)
        self.assertEqual(framework.call("REVIVE").status_code, 202)

    def test_disabling_leaves_nothing(self):
        framework = Framework("doomed")
        framework.take_offer().accept([task("running")])
        framework.status("running", "TASK_RUNNING")
        said = self.cluster.keelson("addon", "disable", "offers").stdout
        left = self.kubectl("get", "namespaces,pods,priorityclasses,clusterroles", "-A").stdout
        self.cluster.keelson("addon", "enable", "offers")
        self.assertIn("completely removed", said)
        self.assertNotRegex(left, "mesos|offers")
