import Base
import JSON
import Objects
import ReconcilerKit

extension ObjectStatusExplainer {
  func explain(job: StoredObject) -> StatusExplanation {
    let (spec, status) = (BatchV1.Job(job).spec, BatchV1.Job(job).status)
    let conditions = status.conditions
    if conditions.isTrue("Complete") { return StatusExplanation("\(job.title) is complete") }
    let pods = view.pods(of: job).sorted { $0.createRevision > $1.createRevision }
    if let verdict = ["Failed", "FailureTarget"].first(where: conditions.isTrue) {
      return explainFailure(of: job, conditions[verdict], pods).prependingEffect(
        "\(job.title) has failed")
    }
    let state =
      "\(job.title) has \(status.succeeded) of \(pluralize(spec.completions ?? 1, "completion"))"
    if spec.suspend == true {
      return StatusExplanation(state, "it is suspended", suggestion: "set spec.suspend to false")
    }
    if spec.parallelism == 0 { return StatusExplanation(state, "its parallelism is 0") }
    if let manager = spec.managedBy, manager != "kubernetes.io/job-controller" {
      return StatusExplanation(
        state, "it is managed by \(manager)", suggestion: "check that this controller is running")
    }
    let active = pods.filter(\.isActivePod)
    if let stuck = active.first(where: { !isServing($0) }) {
      return explain(pod: stuck).prependingEffect(state)
    }
    guard active.isEmpty else {
      return StatusExplanation(
        state,
        "\(pluralize(active.count, "pod")) \(active.count == 1 ? "is" : "are") still running")
    }
    return explainStall(of: job, pods: pods, missing: 1).prependingEffect(state)
  }

  private func explainFailure(of job: StoredObject, _ verdict: Condition?, _ pods: [StoredObject])
    -> StatusExplanation
  {
    let spec = BatchV1.Job(job).spec
    if verdict?.reason == "DeadlineExceeded" {
      let seconds = spec.activeDeadlineSeconds ?? 0
      return StatusExplanation("it ran longer than its activeDeadlineSeconds (\(seconds))")
    }
    let reason =
      verdict?.reason == "BackoffLimitExceeded"
      ? "it reached its backoffLimit (\(spec.backoffLimit ?? 0))"
      : formatAsClause(of: verdict?.message ?? "")
    guard let pod = pods.first(where: { $0.pod?.phase == .failed }) else {
      return StatusExplanation(reason)
    }
    return explain(pod: pod).prependingEffect(reason)
  }
}
