"""The add-on `registry` in a cluster of several hosts."""

import json

import lab
import machines
from machines import Machine


@lab.slow(25)
class Registry(machines.Case):
    def test_hosts_that_join_later_push_and_pull(self):
        first, second, node = (self.enterContext(Machine(name, number))
                               for number, name in enumerate(["c1", "c2", "n1"], 1))
        first.run("keelson init && keelson addon enable registry")
        second.join(first, "control-plane,node")
        node.join(first)
        self.await_ready(first, [first, second, node])
        second.run("keelson image pull busybox && keelson image push busybox app:1")
        pod = lab.pod("app", image="registry.keelson-registry.svc/app:1", nodeName=node.name)
        first.kubectl("apply", "-f-", input=json.dumps(pod))
        first.kubectl("wait", "--for=condition=Ready", "pod/app")

        self.assertRegex(second.run("keelson addon list"), "registry .* enabled +healthy")
        self.assertIn("is installed on the host c1", second.fails("keelson addon disable registry"))
        self.assertIn("completely removed", first.run("keelson addon disable registry --purge --yes"))
