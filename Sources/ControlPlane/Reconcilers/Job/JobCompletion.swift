import Base
import JSON
import Objects
import ReconcilerKit

/// The result and finish time of a Job.
struct JobCompletion {
  let result: Result
  let time: WallTime?

  /// The raw value is the type of the final condition.
  enum Result: String, CaseIterable {
    case complete = "Complete"
    case failed = "Failed"

    /// The condition that reports the result while pods are still being stopped and counted.
    var interimCondition: String { self == .complete ? "SuccessCriteriaMet" : "FailureTarget" }
  }

  init?(_ job: StoredObject) {
    let conditions = BatchV1.Job(job).status.conditions
    guard let result = Result.allCases.first(where: { conditions.isTrue($0.rawValue) }) else {
      return nil
    }
    self.result = result
    time = conditions[result.rawValue]?.lastTransitionTime
  }
}
