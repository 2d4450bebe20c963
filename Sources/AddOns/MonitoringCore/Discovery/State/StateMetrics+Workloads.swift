import JSON

extension StateMetrics {
  /// A kind of controller, whose series are mostly counts from its status.
  private struct Workload {
    let collection: ClusterObjects.Collection
    let kind: String
    /// The name of the series that reports `spec.replicas`.
    var desiredReplicas: String?
    /// The status field that each series reports, by the series name after `status_`.
    let counts: KeyValuePairs<String, String>
  }

  private static let workloads = [
    Workload(
      collection: .deployments, kind: "deployment", desiredReplicas: "spec_replicas",
      counts: [
        "replicas": "replicas", "replicas_ready": "readyReplicas",
        "replicas_available": "availableReplicas", "replicas_unavailable": "unavailableReplicas",
        "replicas_updated": "updatedReplicas", "observed_generation": "observedGeneration",
      ]),
    Workload(
      collection: .replicaSets, kind: "replicaset", desiredReplicas: "spec_replicas",
      counts: ["replicas": "replicas", "ready_replicas": "readyReplicas"]),
    Workload(
      collection: .statefulSets, kind: "statefulset", desiredReplicas: "replicas",
      counts: [
        "replicas": "replicas", "replicas_ready": "readyReplicas",
        "replicas_available": "availableReplicas", "replicas_updated": "updatedReplicas",
        "observed_generation": "observedGeneration",
      ]),
    Workload(
      collection: .daemonSets, kind: "daemonset",
      counts: [
        "desired_number_scheduled": "desiredNumberScheduled",
        "current_number_scheduled": "currentNumberScheduled",
        "updated_number_scheduled": "updatedNumberScheduled", "number_ready": "numberReady",
        "number_available": "numberAvailable", "number_unavailable": "numberUnavailable",
        "number_misscheduled": "numberMisscheduled",
      ]),
    Workload(
      collection: .jobs, kind: "job",
      counts: ["active": "active", "succeeded": "succeeded", "failed": "failed"]),
  ]

  mutating func addWorkloads(of objects: ClusterObjects) {
    for workload in Self.workloads {
      for object in objects[workload.collection] { add(object, as: workload) }
    }
  }

  private mutating func add(_ object: ClusterObject, as workload: Workload) {
    // The label `job` is already used by the target.
    let label = workload.collection == .jobs ? "job_name" : workload.kind
    begin(
      object, kind: workload.kind,
      identity: [("namespace", object.namespace), (label, object.name)])
    if let name = workload.desiredReplicas { add(name, count: object.spec["replicas"]) }
    for (name, field) in workload.counts { add("status_" + name, count: object.status[field]) }
    if workload.collection == .jobs { return addOutcome(ofJob: object) }
    add("metadata_generation", count: object.json["metadata"]?["generation"])
    if workload.collection == .deployments { addConditions(of: object) }
    if workload.collection == .replicaSets { addOwners(of: object) }
    if workload.collection == .statefulSets { addRevisions(of: object) }
  }

  private mutating func addRevisions(of statefulSet: ClusterObject) {
    add("status_current_revision", [("revision", statefulSet.status.text("currentRevision"))])
    add("status_update_revision", [("revision", statefulSet.status.text("updateRevision"))])
  }

  private mutating func addOutcome(ofJob job: ClusterObject) {
    addOwners(of: job)
    add("status_start_time", time: job.status.text("startTime"))
    add("status_completion_time", time: job.status.text("completionTime"))
    for type in ["Complete", "Failed"] {
      guard let status = job.condition(type) else { continue }
      add(type.lowercased(), label: ("condition", status), among: Self.conditionStatuses)
    }
  }

  mutating func add(cronJob: ClusterObject) {
    let (spec, status) = (cronJob.spec, cronJob.status)
    begin(cronJob, kind: "cronjob")
    let policy = ("concurrency_policy", spec.text("concurrencyPolicy"))
    add("info", [("schedule", spec.text("schedule")), policy])
    add("spec_suspend", isTrue: spec["suspend"]?.bool == true)
    add("status_active", value: Double(status.list("active").count))
    add("status_last_schedule_time", time: status.text("lastScheduleTime"))
    add("status_last_successful_time", time: status.text("lastSuccessfulTime"))
  }
}
