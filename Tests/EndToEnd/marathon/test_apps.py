"""The fields of an app's JSON, as its real tasks see them."""

import lab
import marathon_rig
from marathon_rig import CHECK, IMAGE, SERVE, page, web


@lab.slow(15)
class Apps(marathon_rig.Case):
    def test_an_unhealthy_task_is_told_of_and_started_again(self):
        next_event = self.listen("health_status_changed_event")
        self.deploy(web("web", healthChecks=[CHECK | {"maxConsecutiveFailures": 2}]))
        self.assertTrue(next_event().alive)
        self.assertEqual(self.client.get_app("web").tasks_healthy, 1)
        self.run_in("web", "rm health")
        # The client leaves out what is false.
        self.assertFalse(hasattr(next_event(), "alive"))
        self.assertTrue(next_event().alive)
        (pod,) = self.pods("web")
        self.assertEqual(lab.status(pod, "task")["restartCount"], 1)

    def test_a_docker_app_in_the_old_form(self):
        self.kubectl("create", "secret", "generic", "db-password", "--from-literal=value=sesame")
        self.addCleanup(self.kubectl, "delete", "secret", "db-password")
        word = "$(HOST) $$ $$$(HOST) 'é'"
        docker = {"image": IMAGE, "network": "BRIDGE",
                  "portMappings": [{"containerPort": 8080, "hostPort": 0, "name": "http"}],
                  "parameters": [{"key": "workdir", "value": "/mnt/mesos/sandbox"},
                                 {"key": "add-host", "value": "old:192.0.2.7"}]}
        self.deploy(web(
            "1st.shop/web", instances=2, disk=10, user="nobody", labels={"on-call": "ann"},
            container={"docker": docker, "volumes": [{"containerPath": "key", "secret": "db"}]},
            env={"WORD": word, "PASSWORD": {"secret": "db"}}, constraints=[["hostname", "UNIQUE"]],
            secrets={"db": {"source": "/db/password"}}, cmd="cp /etc/hosts .; id -u > id;" + SERVE,
            healthChecks=[{"protocol": "COMMAND", "command": {"value": "[ $(cat id) = 65534 ]"}}],
            readinessChecks=[{"portName": "http", "path": "/health"}]))
        task, other = self.client.list_tasks()
        self.assertEqual({task.slave_id, other.slave_id}, {"n1", "n2"})
        expected = {f"WORD={word}", "PASSWORD=sesame", "PORT_HTTP=8080", f"HOST={task.host}",
                    f"MESOS_TASK_ID={task.id}", "MARATHON_APP_LABEL_ON_CALL=ann"}
        self.assertEqual(expected - set(page(task.host, 8080, "env").splitlines()), set())
        self.assertEqual(page(task.host, 8080, "key"), "sesame")
        self.assertRegex(page(task.host, 8080, "hosts"), r"192.0.2.7\s+old")

    def test_mistakes_are_refused_by_name_and_leave_nothing(self):
        answer = self.request("POST", "/v2/apps", web("web", instance=2, executor="/bin/own"))
        self.assertEqual(answer.status_code, 422)
        paths = [detail["path"] for detail in answer.json()["details"]]
        self.assertEqual(paths, ["/executor", "/instance"])
        # Only the API server knows this rule.
        answer = self.request("PUT", "/v2/apps", [web("good"), web("bad", env={"A=B": "c"})])
        self.assertEqual(answer.status_code, 422)
        self.assertIn("A=B", answer.json()["message"])
        self.assertEqual(self.client.list_apps(), [])
        self.assertEqual(self.kubectl("get", "deployments,services", "-oname").stdout, "")


@lab.slow(15)
class AtLength(marathon_rig.Case):
    def test_constraints_choose_nodes_and_a_host_port_opens_one(self):
        mapping = {"containerPort": 80, "hostPort": 8088}
        self.kubectl("label", "namespace", "marathon", lab.PRIVILEGED)
        self.addCleanup(self.kubectl, "label", "namespace", "marathon", "pod-security.kubernetes.io/enforce-")
        self.deploy(web("even", instances=4, constraints=[["hostname", "GROUP_BY"]]),
                    web("together", instances=2, constraints=[["hostname", "CLUSTER"]]),
                    web("edge", constraints=[["hostname", "UNLIKE", "(n1|n9)"]],
                        container={"portMappings": [mapping]}))

        def nodes(name):
            return sorted(pod["spec"]["nodeName"] for pod in self.pods(name))

        self.assertEqual(nodes("even"), ["n1", "n1", "n2", "n2"])
        self.assertEqual(len(set(nodes("together"))), 1)
        self.assertEqual(nodes("edge"), ["n2"])
        self.assertEqual(page(self.pods("edge")[0]["status"]["hostIP"], 8088, "word"), "one")

    def test_the_chosen_task_goes_although_another_is_less_ready(self):
        self.deploy(web("web", instances=2, healthChecks=[CHECK | {"maxConsecutiveFailures": 0}]))
        unready, chosen = sorted(self.pod_names("web"))
        self.kubectl("exec", unready, "--", "rm", "health")
        self.wait(unready, lambda pod: not lab.ready(pod))
        self.finish(self.client.kill_task("web", f"web.{chosen}", scale=True))
        (left,) = self.pod_names("web")
        self.assertNotEqual(left, chosen)

    def test_artifacts_are_fetched_and_unpacked(self):
        pack = "echo -n packed > note; tar -czf notes.tgz note; echo 'cp note copy' > \"it's\";"
        self.deploy(web("files", cmd=pack + SERVE, ports=[80], healthChecks=[CHECK]))
        fetch = [{"uri": "http://files/notes.tgz?v=1"},
                 {"uri": "http://files/it's", "destPath": "bin/copy", "executable": True}]
        self.deploy(web("web", fetch=fetch, cmd="bin/copy;" + SERVE, healthChecks=[CHECK]))
        self.assertEqual(self.run_in("web", "cat copy"), "packed")
        self.begin(web("lost", uris=["http://files/missing"]))
        failure = self.until(lambda: self.client.get_app("lost").last_task_failure)
        self.assertIn("404", failure.message)

    def test_a_persistent_volume_lasts_until_it_is_wiped(self):
        volumes = [{"containerPath": "data", "mode": "RW", "persistent": {"size": 32}},
                   {"containerPath": "/var/db", "hostPath": "data", "mode": "RW"}]
        self.deploy(web("db", container={"type": "MESOS", "volumes": volumes}))
        self.run_in("db", "touch /var/db/row")
        self.finish(self.client.restart_app("db"))
        self.assertIn("row", self.run_in("db", "ls data"))
        before = self.pod_names("db")
        self.client.kill_tasks("db", wipe=True)
        self.until(lambda: not before & self.pod_names("db"))
        self.assertNotIn("row", self.run_in("db", "ls data"))
        self.finish(self.client.delete_app("db"))
        self.until(lambda: not self.get("", "persistentvolumeclaims")["items"])
