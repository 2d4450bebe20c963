"""Each verb for services, nodes, secrets and configs, against three nodes."""

import json

import lab
import swarm_lab

QUICK = "--update-monitor 0s --update-parallelism 0 --stop-grace-period 1s"
SERVER = "busybox sh -c 'echo $WORD | tee /tmp/index.html; exec httpd -f -h /tmp'"


class Verbs(swarm_lab.Case):
    def create(self, name, flags):
        said = self.keelson(f"service create --name {name} {QUICK} {flags} {SERVER}")
        self.addCleanup(self.keelson, f"service rm {name}")
        return said[0]

    def test_a_service_is_scaled_updated_and_rolled_back(self):
        identifier = self.create("my_web", "-p 8000:80 -e WORD=one --constraint node.role==manager")
        self.assertEqual(self.running(identifier[:12]), ["n1"])
        self.await_answer(8000, "one")
        self.assert_columns("service ls", "ID,NAME,MODE,REPLICAS,IMAGE,PORTS")
        self.assert_columns(
            "service ps my_web", "ID,NAME,IMAGE,NODE,DESIRED STATE,CURRENT STATE,ERROR,PORTS")
        self.assertRegex(self.keelson("service logs --since 1h my_web")[0], r"@n1 +\| one$")
        self.refused("service rollback my_web", "does not have a previous spec")
        self.refused("service create --name my_web busybox", "already exists")
        self.refused("service create -p 8000:80 busybox", "in use by service 'my_web'")
        self.refused("service create --replica 2 busybox", "did you mean --replicas", code=125)

        self.assertIn("my_web scaled to 3", self.keelson("service scale my_web=3"))
        self.keelson("service update my_web --env-add WORD=two --constraint-rm node.role==manager"
                     " --publish-rm 80 --publish-add 30080:80 --replicas-max-per-node 1")
        self.assertEqual(self.running("my_web"), ["n1", "n2", "n3"])
        self.await_answer(30080, "two")
        self.keelson("service rollback my_web")
        self.await_answer(8000, "one")
        [shown] = json.loads("".join(self.keelson("service inspect my_web")))
        self.assertEqual(shown["Spec"]["Mode"], {"Replicated": {"Replicas": 3}})
        self.assertEqual(shown["UpdateStatus"]["State"], "rollback_completed")

    def test_a_drain_moves_replicated_tasks_and_ends_global_ones(self):
        self.create("agent", "--mode global")
        self.assertEqual(self.running("agent"), ["n1", "n2", "n3"])
        self.refused("service scale agent=2", "only be used with replicated mode")
        self.keelson("node update --label-add disk=ssd n2")
        self.create("db", "--constraint 'node.labels.disk == ssd'")
        self.assertEqual(self.keelson("node ps n2 --format {{.Name}}"), ["agent.n2", "db.1"])
        self.keelson("node update --label-add disk=ssd n3")

        self.keelson("node update --availability drain n2")
        lab.until(lambda: self.running("db") == ["n3"], "the task to move")
        lab.until(lambda: self.running("agent") == ["n1", "n3"], "the global task to end")
        self.assertEqual(self.keelson("node inspect n2 -f {{.Spec.Availability}}"), ["drain"])
        self.keelson("node update --availability active --label-rm disk n2")
        lab.until(lambda: self.running("agent") == ["n1", "n2", "n3"], "the global task's return")

    def test_only_a_node_that_is_down_is_removed(self):
        self.assert_columns("node ls", "ID,HOSTNAME,STATUS,AVAILABILITY,MANAGER STATUS,ENGINE VERSION")
        lab.cluster.call("POST", "/api/v1/nodes", {"metadata": {"name": "n4"}})
        self.refused("node rm n3 n4", "node n3 is not down")
        self.assertEqual(self.keelson("node ls -f role=worker --format {{.Hostname}}"), ["n2", "n3"])

    def test_secrets_and_configs_are_kept_and_only_configs_are_shown(self):
        for kind, data in ("secret", None), ("config", "c2VzYW1l"):
            [identifier] = self.keelson(f"{kind} create -l team=a Site.key -", input="sesame")
            self.refused(f"{kind} create Site.key -", "already exists", input="other")
            self.assertEqual(self.keelson(f"{kind} ls -q -f label=team=a"), [identifier])
            [spec] = self.keelson(kind + " inspect Site.key -f '{{json .Spec}}'")
            self.assertEqual(json.loads(spec).get("Data"), data)
            self.assertEqual(self.keelson(f"{kind} rm Site.key"), ["Site.key"])
            self.refused(f"{kind} inspect Site.key", f"no such {kind}")
