"""The cluster history in a cluster of several hosts."""

import json

import lab
import machines
from machines import Machine


@lab.slow(45)
class LostHost(machines.Case):
    def test_hosts_that_joined_later_have_the_history_of_a_lost_one(self):
        first, *others = hosts = [self.enterContext(Machine(f"c{number}", number)) for number in (1, 2, 3)]
        first.run("keelson init")
        first.kubectl("create", "secret", "generic", "early", "--from-literal=a=1")
        first.kubectl("delete", "secret", "early")
        deletion = json.loads(first.run("keelson history secret/early -o json"))["items"][0]
        first.run(f"keelson store put x y && keelson store compact {deletion['revision'] + 1}")
        for host in others:
            host.join(first, "all")
        self.await_ready(first, hosts)
        first.power_off()
        for host in others:
            def page(host=host):
                return json.loads(host.run("keelson history secret/early -o json || echo {}"))

            found = lab.until(page, host.logs)
            self.assertEqual((found["items"][0], found["gaps"]), (deletion, []))
        others[0].run("keelson undo secret/early --yes")
        self.assertEqual(others[1].kubectl("get", "secret", "early", "-o", "jsonpath={.data.a}"), "MQ==")
