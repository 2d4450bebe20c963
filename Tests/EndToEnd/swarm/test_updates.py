"""Updates that fail, and what outlives an update."""

import lab
import swarm_lab
from test_verbs import SERVER


@lab.slow(30)
class Updates(swarm_lab.Case):
    def setUp(self):
        self.keelson("service create --name web --replicas 2 --stop-grace-period 1s -p 8001:80"
                     f" -e WORD=good {SERVER}")
        self.addCleanup(self.keelson, "service rm web")

    def state(self):
        template = "{{.UpdateStatus.State}} {{.Spec.TaskTemplate.ContainerSpec.Image}}"
        return self.keelson(f"service inspect web -f '{template}'")[0]

    def test_a_failing_task_pauses_the_update(self):
        before = set(self.running("web", "ID"))
        self.refused("service update --args false web", r"paused .* non-zero exit \(1\)")
        self.assertEqual(len(before & set(self.running("web", "ID"))), 1)
        self.await_answer(8001, "good")

    def test_a_waiting_command_rolls_a_failed_update_back(self):
        self.refused("service update --update-failure-action rollback --image absent web", "rolled back")
        self.assertEqual(self.state(), "rollback_completed busybox:latest")

    def test_the_cluster_rolls_back_when_nobody_waits(self):
        self.keelson("service update -d --update-failure-action rollback --image absent web")
        lab.cluster.call("PATCH", "/apis/apps/v1/namespaces/swarm/deployments/web",
                         {"spec": {"progressDeadlineSeconds": 5}}, "application/merge-patch+json")
        lab.until(lambda: self.state() == "rollback_completed busybox:latest", self.state)

    def test_a_volume_is_made_where_the_constraints_allow_and_outlives_its_stack(self):
        stack = """
            volumes: {data: }
            services:
              db:
                image: busybox
                command: sh -c 'echo run >> /data/runs; wc -l < /data/runs; exec sleep 600'
                stop_grace_period: 1s
                volumes: ["data:/data"]
                deploy: {placement: {constraints: [node.hostname == n3]}}"""
        other = "services: {idle: {image: busybox, deploy: {replicas: 0}}}"
        self.addCleanup(self.keelson, "stack rm kept")
        self.keelson("stack deploy -c - --detach=false kept", input=stack)
        self.keelson("stack rm --detach=false kept")
        self.keelson("stack deploy -c - --detach=false kept", input=stack)
        self.assertEqual(self.keelson("service logs --raw kept_db"), ["2"])
        self.keelson("stack deploy -c - --prune kept", input=other)
        self.assertEqual(self.keelson("stack services kept --format {{.Name}}"), ["kept_idle"])
