"""Hosts replace their certificates and all CAs by the clock alone. It takes three minutes."""

import json

import lab
import machines
from machines import Machine
from test_renewal import Load


@lab.slow(30)
class ShortTerms(machines.Case):
    def test_no_request_fails_while_leaves_and_authorities_end(self):
        first, second, third, node = hosts = [
            self.enterContext(Machine(name, number)) for number, name in enumerate(["c1", "c2", "c3", "n1"], 1)]
        first.run(f"keelson init --api-address {machines.API_ADDRESS} --certificate-validity 30s --ca-validity 2m")
        earliest = {path.name: path.read_text() for path in first.disk.glob("pki/*-ca.crt")}
        for host, roles in (second, "all"), (third, "all"), (node, "node"):
            host.join(first, roles)
        first.kubectl("apply", "-f-", input=json.dumps(lab.pod("talker", "echo hello; exec sleep 3600", nodeName="n1")))
        first.kubectl("wait", "--for=condition=Ready", "pod/talker")
        for host in hosts:
            lab.until(host.is_sound, host.logs)

        def are_retired():
            return all(text not in (host.disk / "pki" / name).read_text() for host in hosts for name, text in earliest.items())

        with Load(lambda number: second.kubectl("create", "configmap", f"c{number}"),
                  lambda _: self.assertEqual(third.kubectl("logs", "talker"), "hello\n"),
                  lambda _: node.run("keelson store get /nodes/n1/heartbeat")) as load:
            lab.until(are_retired, "the end of the first CAs", 180)
            load.pass_a_round()
        self.assertEqual((len(earliest), load.failures), (5, []))
        print(f"{sum(load.rounds)} requests, ", end="", flush=True)
        self.check_loss(third, hosts)
