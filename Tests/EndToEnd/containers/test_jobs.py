"""Jobs and CronJobs whose pods are real processes. All are made at once and run side by side."""

import time

import lab


def days_ago(days):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - days * 86400))


def template(script, restartPolicy="Never", **spec):
    return {"spec": lab.pod("", script, restartPolicy=restartPolicy, **spec)["spec"]}


def batch(kind, name, **spec):
    return {"apiVersion": "batch/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


class Jobs(lab.Case):
    GROUPS = lab.Case.GROUPS | {"cronjobs": "batch"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        sidecar = lab.container("side", restartPolicy="Always")
        scratch = {"volumes": [{"name": "notes", "emptyDir": {}}],
                   "main": {"volumeMounts": [{"name": "notes", "mountPath": "/notes"}]}}
        fatal = {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}
        cls.create(
            batch("Job", "indexed", completionMode="Indexed", completions=2, parallelism=2,
                  template=template("echo $JOB_COMPLETION_INDEX $(hostname)",
                                    initContainers=[sidecar])),
            batch("Job", "again", template=template(
                "test -e /notes/tried || { touch /notes/tried; exit 1; }", "OnFailure", **scratch)),
            batch("Job", "fatal", podFailurePolicy={"rules": [fatal]}, template=template("exit 42")),
            batch("Job", "slow-pod", backoffLimit=0,
                  template=template("exec sleep 3600", activeDeadlineSeconds=1)),
            batch("Job", "slow-job", template=template("exec sleep 3600")),
            batch("Job", "killed", backoffLimit=0, podReplacementPolicy="Failed",
                  template=template("exec sleep 3600")),
            batch("CronJob", "report", schedule="@every 24h",
                  jobTemplate={"spec": {"template": template("echo reported")}}))
        cls.patch("report/status", {"status": {"lastScheduleTime": days_ago(5.5)}}, "cronjobs")

    def finished(self, name, result, reason):
        """Returns the status of a Job once it has ended, which it must do in this way."""
        def status():
            return self.get(name, "jobs")["status"]
        ends = lab.until(lambda: [(each["type"], each["reason"])
                                  for each in status().get("conditions", [])
                                  if each["type"] in ("Complete", "Failed")], status)
        self.assertEqual(ends, [(result, reason)])
        return status()

    def pods(self, job):
        return [pod["metadata"]["name"] for pod in self.get("")["items"]
                if pod["metadata"]["labels"]["job-name"] == job]

    def running_pod(self, job):
        name, = lab.until(lambda: self.pods(job), f"a pod of {job}")
        self.wait(name)
        return name

    def test_indexed_pods_know_their_index_and_complete_although_a_sidecar_runs_on(self):
        status = self.finished("indexed", "Complete", "CompletionsReached")
        self.assertEqual((status["completedIndexes"], status.get("failed")), ("0,1", None))
        self.assertEqual([self.logs(pod, container="main") for pod in self.pods("indexed")],
                         ["0 indexed-0\n", "1 indexed-1\n"])

    def test_a_container_that_dies_early_is_restarted_in_its_pod(self):
        self.finished("again", "Complete", "CompletionsReached")
        pod, = self.pods("again")
        self.assertEqual(lab.status(self.get(pod))["restartCount"], 1)

    def test_a_fatal_exit_code_fails_the_job_which_then_expires_with_its_pod(self):
        self.assertEqual(self.finished("fatal", "Failed", "PodFailurePolicy")["failed"], 1)
        self.patch("fatal", {"spec": {"ttlSecondsAfterFinished": 0}}, "jobs")
        lab.until(lambda: self.get("fatal", "jobs") is None, "the Job to expire")
        self.assertEqual(self.pods("fatal"), [])

    def test_the_deadline_of_a_pod_is_a_failure_and_a_delete_without_policy_orphans_it(self):
        self.finished("slow-pod", "Failed", "BackoffLimitExceeded")
        self.delete("slow-pod", "jobs")
        lab.until(lambda: self.get("slow-pod", "jobs") is None, "the Job to go")
        pod, = map(self.get, self.pods("slow-pod"))
        self.assertEqual(pod["status"]["reason"], "DeadlineExceeded")
        self.assertNotIn("ownerReferences", pod["metadata"])

    def test_the_deadline_of_a_job_stops_its_pod(self):
        pod = self.running_pod("slow-job")
        self.patch("slow-job", {"spec": {"activeDeadlineSeconds": 1}}, "jobs")
        self.assertEqual(self.finished("slow-job", "Failed", "DeadlineExceeded")["failed"], 1)
        self.wait_gone(pod)

    def test_a_pod_that_is_deleted_by_force_is_counted_before_it_goes(self):
        pod = self.running_pod("killed")
        self.delete(pod, gracePeriodSeconds=0)
        self.assertEqual(self.finished("killed", "Failed", "BackoffLimitExceeded")["failed"], 1)
        self.wait_gone(pod)

    def test_a_cronjob_makes_up_for_five_days_with_one_job_and_can_be_run_by_hand(self):
        lab.until(lambda: "lastSuccessfulTime" in self.get("report", "cronjobs")["status"], "a run")
        scheduled, = (job["metadata"]["name"] for job in self.get("", "jobs")["items"]
                      if job["metadata"]["name"].startswith("report-"))
        self.kubectl("create", "job", "manual", "--from=cronjob/report")
        self.finished("manual", "Complete", "CompletionsReached")
        self.assertEqual([self.logs(pod) for pod in self.pods(scheduled) + self.pods("manual")],
                         ["reported\n"] * 2)
