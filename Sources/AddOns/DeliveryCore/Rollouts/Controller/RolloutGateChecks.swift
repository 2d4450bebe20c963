import Base
import ControllerRuntimeCore
import HTTP
import JSON
import KubeClientCore
import Objects

/// The queries and Jobs that one Rollout's analysis checks (gates) need now, and their results so
/// far.
struct RolloutGateChecks {
  /// The results, by the measurement names in `RolloutAttempt.pendingGates`.
  private(set) var measurements: [String: GateMeasurement] = [:]
  private(set) var queries: [APIQuery] = []
  /// The writes for each Job, by its path.
  private(set) var plans: [String: [APIWrite]] = [:]
  private let rollout: JSONValue
  /// The Rollout's Jobs that have not been matched to an analysis check so far.
  private var unusedJobs: [JSONValue]

  /// The label on the Job of an analysis check. Its value is `RolloutAttempt.name`.
  static let attemptLabel = "keelson.dev/rollout-attempt"
  private static let monitorPath =
    "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy"
  /// The query timeout. With the default interval, timeouts roll a canary back within 10 s.
  private static let queryTimeout = Duration.seconds(4)

  init(
    for pair: RolloutAndDeployment, in cache: ControllerCache, replies: RolloutAPIResponses,
    now: WallTime
  ) {
    rollout = pair.rollout
    unusedJobs = cache.objects(of: .gateJobs, controlledBy: pair.rollout)
    defer { removeUnusedJobs(during: pair.progress?.attempt) }
    guard let progress = pair.progress, let attempt = progress.attempt, let workload = pair.workload
    else { return }
    let names = PlaceholderValues(
      canary: workload.replicaSetName(of: attempt.candidate),
      stable: workload.replicaSetName(of: progress.stable), namespace: rollout.namespace)
    for (name, run) in attempt.pendingGates where run.due <= now {
      switch run.gate.check {
      case .query(let query, let condition):
        // The author of the query may be allowed to read only this namespace.
        let path =
          "\(Self.monitorPath)/namespaces/\(rollout.namespace)/api/v1/query?query="
          + PercentEncoding.encoded(names.substitute(query))
        let apiQuery = APIQuery(key: rollout.uid + name, path: path, timeout: Self.queryTimeout)
        queries.append(apiQuery)
        measurements[name] = replies.responses[apiQuery].map(condition.evaluate)
      case .job(let spec):
        let job = makeJob(
          names.substitute(within: spec), of: attempt, within: workload.progressDeadline)
        measurements[name] = runMeasurementJob(name, by: job, replies: replies)
      }
    }
  }

  private func makeJob(_ spec: JSONValue, of attempt: RolloutAttempt, within limit: Duration)
    -> JSONValue
  {
    let defaults: JSONValue = [
      "backoffLimit": 0, "activeDeadlineSeconds": .integer(limit.milliseconds / 1000),
      "template": ["spec": ["restartPolicy": "Never"]],
    ]
    return [
      "metadata": [
        "labels": [Self.attemptLabel: .string(attempt.name)], "ownerReferences": rollout.asOwner,
      ],
      // Remove the TTL, because a Job that is deleted before its outcome is stored would run again.
      "spec": defaults.merging(spec).merging(["ttlSecondsAfterFinished": .null]),
    ]
  }

  /// Starts the Job unless it exists, and returns its outcome once it has one.
  private mutating func runMeasurementJob(
    _ measurement: String, by job: JSONValue, replies: RolloutAPIResponses
  )
    -> GateMeasurement?
  {
    // Shorten the name to fit the limit of 63 characters. The UID prefix keeps shortened names
    // unique.
    let stem = rollout.name.prefix(36).prefix { $0 != "." }
    let name = "\(stem)-\(rollout.uid.prefix(4))\(measurement)"
    if let index = unusedJobs.firstIndex(where: { $0.name == name }) {
      return Self.outcome(of: unusedJobs.remove(at: index))
    }
    let address = WatchedCollection.gateJobs.objectReference(of: name, in: rollout.namespace)
    plans[address.path] = [.create(address, job)]
    return replies.rejections[address.path].map { .bad("the API server rejected the Job: \($0)") }
  }

  private static func outcome(of job: JSONValue) -> GateMeasurement? {
    let conditions = BatchV1.Job(value: job).status.conditions
    if conditions.isTrue("Complete") { return .good("job/\(job.name) completed") }
    guard let failed = conditions["Failed"], failed.status == "True" else { return nil }
    return .bad(
      "\(failed.reason.isEmpty ? "Failed" : failed.reason); run 'kubectl logs job/\(job.name)'")
  }

  /// Deletes the Jobs that no analysis check needs. A finished Job is retained for its log until
  /// the next rollout attempt.
  private mutating func removeUnusedJobs(during attempt: RolloutAttempt?) {
    for job in unusedJobs where !job.isBeingDeleted {
      let label = job.label(Self.attemptLabel)
      guard Self.outcome(of: job) == nil || attempt != nil && label != attempt?.name else {
        continue
      }
      let address = WatchedCollection.gateJobs.objectReference(like: job)
      plans[address.path] = [.delete(address)]
    }
  }
}
