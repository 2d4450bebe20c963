import Objects

extension StateMetrics {
  mutating func add(deployment: AppsV1.Deployment) {
    let status = deployment.status
    begin(deployment.metadata, kind: "deployment")
    add("spec_replicas", count: deployment.spec.replicas)
    add("status_replicas", count: status.replicas)
    add("status_replicas_ready", count: status.readyReplicas)
    add("status_replicas_available", count: status.availableReplicas)
    add("status_replicas_unavailable", count: status.unavailableReplicas)
    add("status_replicas_updated", count: status.updatedReplicas)
    add("status_observed_generation", count: status.observedGeneration)
    add("metadata_generation", count: deployment.metadata.generation)
    add(conditions: status.conditions)
  }

  mutating func add(replicaSet: AppsV1.ReplicaSet) {
    begin(replicaSet.metadata, kind: "replicaset")
    add("spec_replicas", count: replicaSet.spec.replicas)
    add("status_replicas", count: replicaSet.status.replicas)
    add("status_ready_replicas", count: replicaSet.status.readyReplicas)
    add("metadata_generation", count: replicaSet.metadata.generation)
    add(owners: replicaSet.metadata.ownerReferences)
  }

  mutating func add(statefulSet: AppsV1.StatefulSet) {
    let status = statefulSet.status
    begin(statefulSet.metadata, kind: "statefulset")
    add("replicas", count: statefulSet.spec.replicas)
    add("status_replicas", count: status.replicas)
    add("status_replicas_ready", count: status.readyReplicas)
    add("status_replicas_available", count: status.availableReplicas)
    add("status_replicas_updated", count: status.updatedReplicas)
    add("status_observed_generation", count: status.observedGeneration)
    add("metadata_generation", count: statefulSet.metadata.generation)
    add("status_current_revision", [("revision", status.currentRevision)])
    add("status_update_revision", [("revision", status.updateRevision)])
  }

  mutating func add(daemonSet: AppsV1.DaemonSet) {
    let status = daemonSet.status
    begin(daemonSet.metadata, kind: "daemonset")
    add("status_desired_number_scheduled", count: status.desiredNumberScheduled)
    add("status_current_number_scheduled", count: status.currentNumberScheduled)
    add("status_updated_number_scheduled", count: status.updatedNumberScheduled)
    add("status_number_ready", count: status.numberReady)
    add("status_number_available", count: status.numberAvailable)
    add("status_number_unavailable", count: status.numberUnavailable)
    add("status_number_misscheduled", count: status.numberMisscheduled)
    add("metadata_generation", count: daemonSet.metadata.generation)
  }

  mutating func add(job: BatchV1.Job) {
    let (metadata, status) = (job.metadata, job.status)
    // The label `job` is already used by the target.
    begin(
      metadata, kind: "job",
      identity: [("namespace", metadata.namespace), ("job_name", metadata.name)])
    add("status_active", count: status.active)
    add("status_succeeded", count: status.succeeded)
    add("status_failed", count: status.failed)
    add(owners: metadata.ownerReferences)
    add("status_start_time", time: status.startTime)
    add("status_completion_time", time: status.completionTime)
    add("complete", condition: status.conditions["Complete"])
    add("failed", condition: status.conditions["Failed"])
  }

  mutating func add(cronJob: BatchV1.CronJob) {
    let (spec, status) = (cronJob.spec, cronJob.status)
    begin(cronJob.metadata, kind: "cronjob")
    add("info", [("schedule", spec.schedule), ("concurrency_policy", spec.concurrencyPolicy)])
    add("spec_suspend", isTrue: spec.suspend == true)
    add("status_active", value: Double(status.active.count))
    add("status_last_schedule_time", time: status.lastScheduleTime)
    add("status_last_successful_time", time: status.lastSuccessfulTime)
  }
}
