import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// Decides whether a Job has failed or succeeded. If several reasons apply, failures take
/// precedence, as in Kubernetes.
extension JobProgress {
  struct FinalResult {
    let result: JobCompletion.Result
    let reason: String
    let message: String
  }

  /// The Job's result according to its stored FailureTarget or SuccessCriteriaMet condition. The
  /// result is final, regardless of later pod changes.
  var storedFinalResult: FinalResult? {
    JobCompletion.Result.allCases.first { conditions.isTrue($0.interimCondition) }.map { result in
      let condition = conditions[result.interimCondition]
      return FinalResult(
        result: result, reason: condition?.reason ?? "", message: condition?.message ?? "")
    }
  }

  var failure: FinalResult? {
    func makeFailedResult(_ reason: String, _ message: String) -> FinalResult {
      FinalResult(result: .failed, reason: reason, message: message)
    }
    for case .failed(.failJob(let message))? in unlisted.map(\.outcome) {
      return makeFailedResult("PodFailurePolicy", message)
    }
    if exceedsBackoffLimit {
      return makeFailedResult("BackoffLimitExceeded", "Job has reached the specified backoff limit")
    }
    if let deadline, deadline <= now {
      return makeFailedResult("DeadlineExceeded", "Job was active longer than specified deadline")
    }
    let failedCount = counts.failedIndexes.count
    if let limit = spec.failedIndexesMax, failedCount > limit {
      return makeFailedResult(
        "MaxFailedIndexesExceeded",
        "Job has exceeded the specified maximal number of failed indexes")
    }
    if let count = spec.indexCount, failedCount > 0, failedCount + counts.successCount >= count {
      return makeFailedResult("FailedIndexes", "Job has failed indexes")
    }
    return nil
  }

  private var exceedsBackoffLimit: Bool {
    let retainedFailures = predecessors.count { $0.value.outcome != .failed(.ignore) }
    if counts.failed.total + Int64(retainedFailures) > spec.backoffLimit { return true }
    guard spec.restartsInPlace else { return false }
    let restarts = pods.filter { $0.object.pod?.isTerminal == false }.map(\.restartCount)
    return restarts.reduce(0, +) >= max(1, spec.backoffLimit)
  }

  var success: FinalResult? {
    if let index = spec.successRules.firstIndex(where: meetsSuccessRule) {
      return FinalResult(
        result: .complete, reason: "SuccessPolicy", message: "Matched rules at index \(index)")
    }
    guard counts.successCount >= spec.completions ?? 1, !pods.contains(where: \.isActive) else {
      return nil
    }
    return FinalResult(
      result: .complete, reason: "CompletionsReached",
      message: "Reached expected number of succeeded pods")
  }

  /// Whether a success rule is met. A rule requires specific indexes, a number of indexes, or a
  /// number out of specific ones.
  private func meetsSuccessRule(_ rule: BatchV1.SuccessPolicyRule) -> Bool {
    let completed = counts.completedIndexes
    guard let count = spec.indexCount, completed.count > 0 else { return false }
    guard let text = rule.succeededIndexes else {
      return completed.count >= rule.succeededCount?.asCount ?? .max
    }
    let named = JobIndexes(stored: text, completions: count)
    let shared = named.count + completed.count - named.union(completed).count
    return named.count > 0 && shared >= rule.succeededCount?.asCount ?? named.count
  }
}
