import JSON
import ObjectRules
import Objects

/// The part of a Job's status that counts each ended pod exactly once.
///
///     pod ends --> its uid is listed --> it loses its finalizer --> the uid becomes a count
///
/// Each arrow is one write, and after each the store says which comes next. A Txn could count a
/// pod and release it at once, but only one pod at a time; the lists take hundreds in a write. A
/// succeeded index needs no list, since a set takes it only once.
struct JobLedger {
  var succeeded: Column
  var failed: Column
  var completedIndexes: JobIndexes
  var failedIndexes: JobIndexes
  private let spec: JobSpec

  struct Column {
    fileprivate var counted: Int64
    /// The uids of pods that may still have their finalizer (`status.uncountedTerminatedPods`).
    var listed: [String]

    var total: Int64 { counted + Int64(listed.count) }
  }

  /// Reads a status, and counts the listed pods whose uids are no longer among `tracked`.
  init(_ status: JSONValue?, of spec: JobSpec, tracked: Set<String>) {
    func column(_ name: String) -> Column {
      let uids = status?["uncountedTerminatedPods"]?[name]?.array?.compactMap(\.string) ?? []
      let listed = uids.filter(tracked.contains)
      let counted = (status?.count(name) ?? 0) + Int64(uids.count - listed.count)
      return Column(counted: counted, listed: listed)
    }
    func indexes(_ name: String) -> JobIndexes {
      JobIndexes(stored: status?[name]?.string, completions: spec.indexCount ?? 0)
    }
    self.spec = spec
    (succeeded, failed) = (column("succeeded"), column("failed"))
    (completedIndexes, failedIndexes) = (indexes("completedIndexes"), indexes("failedIndexes"))
  }

  var successCount: Int64 { spec.indexCount == nil ? succeeded.total : completedIndexes.count }

  /// Tells whether an index has succeeded, or failed for good.
  func isSettled(_ index: Int64) -> Bool {
    completedIndexes.contains(index) || failedIndexes.contains(index)
  }

  /// Enters the indexes that these pods have completed, or whose last attempt they were.
  mutating func settleIndexes(by pods: [JobPod]) {
    let completed = pods.filter { $0.outcome == .succeeded }.compactMap(\.index)
    completedIndexes = completedIndexes.adding(completed.filter { !isSettled($0) })
    guard let limit = spec.backoffLimitPerIndex else { return }
    let last = pods.filter {
      $0.outcome == .failed(.failIndex) || $0.hasFailed && $0.attempts.counted > limit
    }
    failedIndexes = failedIndexes.adding(last.compactMap(\.index).filter { !isSettled($0) })
  }

  /// Pods beyond one burst are left out. They keep their finalizer, and so are listed later.
  func write(into status: inout JSONObject) {
    var lists = JSONObject()
    for (name, column) in [("succeeded", succeeded), ("failed", failed)] {
      status.setCount(name, min(column.counted, Int64(Int32.max)))
      let uids = Array(column.listed.prefix(PodControl.burst))
      if !uids.isEmpty { lists[name] = .strings(uids) }
    }
    status["uncountedTerminatedPods"] = .object(lists)
    guard spec.indexCount != nil else { return }
    status.setCount("succeeded", successCount)
    status["completedIndexes"] = successCount == 0 ? nil : .string(completedIndexes.text)
    if spec.backoffLimitPerIndex != nil { status["failedIndexes"] = .string(failedIndexes.text) }
  }
}
