import Objects

extension StateMetrics {
  mutating func add(deployment: AppsV1.Deployment) {
    let status = deployment.status
    beginObject(deployment.metadata, kind: "deployment")
    addSeries("labels")
    addSeries("spec_replicas", count: deployment.spec.replicas)
    addSeries("spec_paused", isTrue: deployment.spec.paused)
    addSeries("status_replicas", count: status.replicas)
    addSeries("status_replicas_ready", count: status.readyReplicas)
    addSeries("status_replicas_available", count: status.availableReplicas)
    addSeries("status_replicas_unavailable", count: status.unavailableReplicas)
    addSeries("status_replicas_updated", count: status.updatedReplicas)
    addSeries("status_observed_generation", count: status.observedGeneration)
    addSeries("metadata_generation", count: deployment.metadata.generation)
    add(conditions: status.conditions)
  }

  mutating func add(replicaSet: AppsV1.ReplicaSet) {
    beginObject(replicaSet.metadata, kind: "replicaset")
    addSeries("spec_replicas", count: replicaSet.spec.replicas)
    addSeries("status_replicas", count: replicaSet.status.replicas)
    addSeries("status_ready_replicas", count: replicaSet.status.readyReplicas)
    addSeries("status_observed_generation", count: replicaSet.status.observedGeneration)
    addSeries("metadata_generation", count: replicaSet.metadata.generation)
    add(owners: replicaSet.metadata.ownerReferences)
  }

  mutating func add(statefulSet: AppsV1.StatefulSet) {
    let status = statefulSet.status
    beginObject(statefulSet.metadata, kind: "statefulset")
    addSeries("labels")
    addSeries("replicas", count: statefulSet.spec.replicas)
    addSeries("status_replicas_current", count: status.currentReplicas)
    addSeries("status_replicas", count: status.replicas)
    addSeries("status_replicas_ready", count: status.readyReplicas)
    addSeries("status_replicas_available", count: status.availableReplicas)
    addSeries("status_replicas_updated", count: status.updatedReplicas)
    addSeries("status_observed_generation", count: status.observedGeneration)
    addSeries("metadata_generation", count: statefulSet.metadata.generation)
    addSeries("status_current_revision", [("revision", status.currentRevision)])
    addSeries("status_update_revision", [("revision", status.updateRevision)])
  }

  mutating func add(daemonSet: AppsV1.DaemonSet) {
    let status = daemonSet.status
    beginObject(daemonSet.metadata, kind: "daemonset")
    addSeries("labels")
    addSeries("status_desired_number_scheduled", count: status.desiredNumberScheduled)
    addSeries("status_current_number_scheduled", count: status.currentNumberScheduled)
    addSeries("status_updated_number_scheduled", count: status.updatedNumberScheduled)
    addSeries("status_number_ready", count: status.numberReady)
    addSeries("status_number_available", count: status.numberAvailable)
    addSeries("status_number_unavailable", count: status.numberUnavailable)
    addSeries("status_number_misscheduled", count: status.numberMisscheduled)
    addSeries("status_observed_generation", count: status.observedGeneration)
    addSeries("metadata_generation", count: daemonSet.metadata.generation)
  }

  mutating func add(job: BatchV1.Job) {
    let (metadata, status) = (job.metadata, job.status)
    // Use `job_name` for Jobs, because the scrape target already sets the label `job`.
    beginObject(
      metadata, kind: "job",
      identity: [("namespace", metadata.namespace), ("job_name", metadata.name)])
    addSeries("info")
    let settings = [
      ("spec_parallelism", job.spec.parallelism), ("spec_completions", job.spec.completions),
      ("spec_active_deadline_seconds", job.spec.activeDeadlineSeconds),
    ]
    for case (let name, let value?) in settings { addSeries(name, count: value) }
    addSeries("status_active", count: status.active)
    addSeries("status_succeeded", count: status.succeeded)
    addSeries("status_failed", count: status.failed)
    add(owners: metadata.ownerReferences)
    addSeries("status_start_time", time: status.startTime)
    addSeries("status_completion_time", time: status.completionTime)
    add("complete", condition: status.conditions["Complete"])
    add("failed", condition: status.conditions["Failed"])
  }

  mutating func add(cronJob: BatchV1.CronJob) {
    let (spec, status) = (cronJob.spec, cronJob.status)
    beginObject(cronJob.metadata, kind: "cronjob")
    addSeries(
      "info", [("schedule", spec.schedule), ("concurrency_policy", spec.concurrencyPolicy)])
    addSeries("spec_suspend", isTrue: spec.suspend == true)
    addSeries("status_active", value: Double(status.active.count))
    addSeries("status_last_schedule_time", time: status.lastScheduleTime)
    addSeries("status_last_successful_time", time: status.lastSuccessfulTime)
  }
}
