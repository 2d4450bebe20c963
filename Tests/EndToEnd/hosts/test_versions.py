"""Hosts whose version is older than the last release."""

import lab
import machines


@lab.slow(40)
class TooOld(machines.Case):
    def test_join_and_upgrade_refuse_until_every_host_is_stopped_and_started(self):
        first, second = (self.enterContext(machines.Machine(name, number)) for name, number in (("c1", 1), ("n1", 2)))
        older = lab.with_version(b"0.0")
        for host in first, second:
            host.run("cat > /older; chmod +x /older", input=older, text=False)
        first.run("/older init --runtime process --roles store,control-plane")
        join = first.run("/older token create --roles node")
        self.assertRegex(second.fails(join[join.index(" join"):].replace(" join", "keelson join", 1)),
                         "the control plane has version 0.0.*'keelson down' on every host")
        self.assertFalse((second.disk / "cluster.json").exists())

        first.run("keelson down; keelson up")
        join = first.run("keelson token create --roles node")
        self.assertIn("install the control plane's version", second.fails(join.replace("keelson join", "/older join")))
        second.run(join)
        second.run("keelson down; /older up")
        first.run("cp $(command -v keelson) /next; echo >> /next")
        lab.until(lambda: "the host n1 has version 0.0" in first.run("/next upgrade plan 2>&1 || true"), first.logs)
        self.assertIn("the host n1 has version 0.0", first.fails("/next upgrade apply"))
        self.assertFalse((first.disk / "previous").exists())
        second.run("keelson down; keelson up")
        lab.until(lambda: "upgrade apply" in first.run("/next upgrade plan || true"), first.logs)
