"""Whenever a client of an Ingress fails for a minute, `keelson status` on a healthy host names the cause.

$KEELSON_SEED selects the broken host of each fault, and the order. $KEELSON_FAULT selects faults by a part of their name.
"""

import contextlib
import json
import os
import random
import re
import subprocess
import time

import lab
import shop
from machines import API_ADDRESS
from outages import FAULTS, Scene
from test_status import StatusCase, hung

SEED = int(os.environ.get("KEELSON_SEED", "1"))
PARTS = 4


class Outages(StatusCase):
    def check_part(self, part):
        generator = random.Random(SEED)
        names = generator.sample(sorted(FAULTS), len(FAULTS))
        # Only the first tier is a backend of the Ingress.
        faults = [(name, generator.randrange(2) * ("application's" not in name))
                  for name in names if os.environ.get("KEELSON_FAULT", "") in name]
        hosts = self.machines("c1", "c2", "c3")
        self.observer, *tiers = hosts
        # A full disk would otherwise evict the application.
        self.observer.run(f"keelson init --api-address {API_ADDRESS} --ingress all"
                          " --agent-flag 'eviction-hard=memory.available<1Mi'")
        for host in tiers:
            host.join(self.observer, "all")
        shop.serve(self.observer, "front", shop.FRONT, tiers[0])
        shop.serve(self.observer, "back", shop.BACK, tiers[1])
        certificate = shop.certificate("shop.test")
        shop.store_certificate(self.observer, *certificate)
        self.observer.kubectl("create", "ingress", "shop", "--rule=shop.test/*=front:80,tls=shop")
        with shop.Client(lambda: [host.address for host in hosts], 443, "/cgi-bin/order", certificate[0]) as client:
            for name, tier in faults[part::PARTS]:
                # A host must have seen the others' Ingress ports work, and these must have run for some time.
                self.await_health(client, hosts)
                pods = self.observer.kubectl("get", "pods", "front", "back", "-ojsonpath={..status.podIP}").split()
                with self.subTest(name, seed=SEED, host=tiers[tier].name):
                    fault, expected = FAULTS[name]
                    with fault(Scene(self.observer, tiers[tier], pods[tier], pods[1 - tier], certificate)):
                        print(f"\n{name} on {tiers[tier].name}: {self.outcome(client, tiers[tier], expected)}", flush=True)
            self.await_health(client, hosts)

    def await_health(self, client, hosts):
        def is_settled():
            reports = [host["report"] for host in self.status(self.observer)["hosts"]]
            return not self.last["findings"] and all((report["uptimeSeconds"] or 0) > 25 for report in reports)
        lab.until(lambda: client.healthy_seconds() > 3 and is_settled(),
                  lambda: f"the recovery: {client.failures[-3:]} {self.status(self.observer)['findings']}", 150)

    def outcome(self, client, host, expected):
        start, failures = time.monotonic(), len(client.failures)

        def result():
            seconds = time.monotonic() - start
            for finding in self.status(self.observer)["findings"]:
                # If only one pair of hosts fails, the traffic does not show which of the two is broken.
                pair = re.match(r"pod traffic between (\w+) and (\w+) fails", finding["message"])
                is_named = host.name in (finding["host"], *(pair.groups() if pair else ())) \
                    or f":80 on {host.name}" in finding["message"]
                # Every host serves the certificate.
                if finding["id"] in expected and (is_named or finding["subject"] == "ingress/default/shop"):
                    self.assertTrue(self.last["needsAction"])
                    return f"{finding['id']} after {seconds:.0f} s"
            if min(seconds, client.healthy_seconds()) > 30:
                return f"no outage, or repaired after {len(client.failures) - failures} failed requests"
            self.assertFalse(seconds > 60 and client.healthy_seconds() < 5,
                             f"{client.failures[-3:]}\n{json.dumps(self.last['findings'], indent=1)}")
            return None
        return lab.until(result, "an outcome", 120)

    @lab.slow(450)
    def test_part_1(self):
        self.check_part(0)

    @lab.slow(450)
    def test_part_2(self):
        self.check_part(1)

    @lab.slow(450)
    def test_part_3(self):
        self.check_part(2)

    @lab.slow(450)
    def test_part_4(self):
        self.check_part(3)


class Overload(StatusCase):
    def start_servers(self):
        first, *others = self.machines("c1", "c2", "c3")
        first.run(f"keelson init --api-address {API_ADDRESS}")
        for host in others:
            host.join(first, "all")
        self.await_findings(first)
        return first, *others

    def start_busy_loops(self, *prefix, **options):
        for _ in range(12 * os.cpu_count()):
            loop = self.enterContext(subprocess.Popen([*prefix, "sh", "-c", "while :; do :; done"], **options))
            self.addCleanup(loop.kill)

    @lab.slow(30)
    def test_members_that_get_no_cpu_for_five_seconds_keep_their_quorum(self):
        hosts = self.start_servers()
        # The checks wait longer only on an overloaded host. The low priority leaves the CPU time to other tests.
        self.start_busy_loops("nice", "-n19")
        with hung(*((host, f"{host.name}-store") for host in hosts)):
            status = self.enterContext(subprocess.Popen(hosts[0].command("keelson status -o json"), stdout=subprocess.PIPE))
            with contextlib.suppress(subprocess.TimeoutExpired):
                status.wait(5)
        self.assertNotIn("NoQuorum", [each["id"] for each in json.load(status.stdout)["findings"]])

    @lab.slow(300)
    def test_overloaded_cpus_are_no_loss_of_quorum(self):
        first = self.start_servers()[0]
        # The scheduler may share the CPUs among sessions.
        self.start_busy_loops(start_new_session=True)
        found = [finding for _ in range(100) for finding in self.status(first)["findings"]]
        print(f"{len(found)} findings in 100 calls: {sorted({each['id'] for each in found})}")
        self.assertEqual([each for each in found if each["id"] == "NoQuorum"], [])
