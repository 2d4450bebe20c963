"""Two insatiable frameworks with unlike tasks share two nodes, which are emptied in turn.

A task of one takes 12 % of a node's cores and 2 % of its memory, and one of the other 3 % and 6 %.
Dominant resource fairness gives each a share of 2/3. Equal numbers of tasks would give 0.8 and 0.4,
and equal cores 0.5 and nearly 1.
"""

import itertools
import statistics

import lab
from frameworks import Framework, OffersCase, amounts, node_of, refusing, task
from pod_ledger import RESOURCES, PodLedger, allocatable, pods_in, requested

OFFERS = 1000 if lab.WHOLE else 30
NODES = ("n1", "n2")
# Shares move in steps of one task, and the larger task is this much of the pool.
STEP = 0.06


class Insatiable(Framework):
    """Launches one task on each offer that is large enough."""

    def __init__(self, name, cores, memory):
        self.demand = {"cpus": round(cores * allocatable("n1", "cpu")) / 1000,
                       "mem": int(memory * allocatable("n1", "memory") / 1000) >> 20}
        self.tasks = {node: [] for node in NODES}
        super().__init__(name)

    def offered(self, offers):
        for offer in offers:
            self.offers.append(offer)
            if all(amounts(offer)[name] >= amount for name, amount in self.demand.items()):
                name = f"task-{len(self.offers)}"
                self.tasks[node_of(offer)].append(name)
                offer.accept([task(name, **self.demand)], refusing(0))
            else:
                offer.decline(refusing(3600))

    def dominant_share(self):
        own = [pod for pod in pods_in("mesos")
               if pod["metadata"]["labels"]["keelson.dev/framework"] == self.id]
        return max(requested(own, resource) / sum(allocatable(node, resource) for node in NODES)
                   for resource in RESOURCES)


def tasks_on(node):
    return [pod for pod in pods_in("mesos") if pod["spec"].get("nodeName") == node]


class Fairness(OffersCase):
    def cordon(self, node, is_cordoned):
        self.patch(node, {"spec": {"unschedulable": is_cordoned}}, "nodes")

    def refill(self, node, frameworks):
        """Frees all of the node at once, and waits until not even a small task fits any more."""
        self.cordon(node, True)
        for framework in frameworks:
            while framework.tasks[node]:
                framework.driver.kill(node, framework.tasks[node].pop())
        lab.until(lambda: not tasks_on(node), f"an empty {node}")
        self.cordon(node, False)

        def is_full():
            running = list(filter(lab.phase("Running"), tasks_on(node)))
            return requested(running, "cpu") > 0.97 * allocatable(node, "cpu")
        lab.until(is_full, f"a full {node}")

    @lab.slow(20)
    def test_dominant_shares_are_equal_and_nothing_is_given_twice(self):
        ledger = PodLedger()
        for node in NODES:
            self.cordon(node, True)
            self.addCleanup(self.cordon, node, False)
        frameworks = [Insatiable("cores", 0.12, 0.02), Insatiable("memory", 0.03, 0.06)]
        self.refill("n2", frameworks)
        samples = []
        for node in itertools.cycle(NODES):
            self.refill(node, frameworks)
            samples.append([framework.dominant_share() for framework in frameworks])
            offers = frameworks[0].offers + frameworks[1].offers
            if len(offers) >= OFFERS:
                break

        means = [round(statistics.mean(shares), 3) for shares in zip(*samples)]
        worst = max(abs(share - 2 / 3) for shares in samples for share in shares)
        print(f"{len(offers)} offers, mean shares {means}, at most {worst:.3f} from 2/3")
        self.assertLessEqual(worst, STEP, samples)
        self.assert_reserved(offers, ledger)
        self.assertEqual(ledger.faults, [])
        states = {update["status"]["state"] for each in frameworks for update in each.updates}
        self.assertLessEqual(states, {"TASK_RUNNING", "TASK_KILLED"})

    def assert_reserved(self, offers, ledger):
        """Checks that each offer had a bound pod of its own, of its size and on its node."""
        by_id = {offer.offer["id"]["value"]: offer for offer in offers}
        self.assertEqual(len(by_id), len(offers))
        for name, offer in by_id.items():
            pod = lab.until(lambda: ledger.ever_bound.get(name), f"the reservation {name}")
            self.assertEqual(pod["spec"]["nodeName"], node_of(offer))
            self.assertEqual(requested([pod], "cpu"), round(amounts(offer)["cpus"] * 1000))
            self.assertEqual(requested([pod], "memory"), amounts(offer)["mem"] * (1000 << 20))
