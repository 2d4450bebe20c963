import Base
import JSON
import Objects
import ReconcilerKit

extension JobProgress {
  /// Returns the write of the Job's status with its event; nil where the status is as it should be.
  func statusStep() -> Step? {
    var object = job.json
    let event = object.edit("status") { status in
      ledger.write(into: &status)
      countPods(in: &status)
      // A suspended Job of no completions finishes without ever having been active.
      if let start = startTime ?? (verdict == nil ? nil : now) {
        status["startTime"] = .string(start.rfc3339)
      }
      guard let verdict else { return stateSuspension(in: &status) }
      return state(verdict, in: &status)
    }
    return job.isSame(as: object) ? nil : Step([.updateStatus(from: job, to: object)], event: event)
  }

  /// Returns the write of the numbers of living pods alone, for a Job that is being deleted.
  func countStep() -> Step? {
    var object = job.json
    object.edit("status") { countPods(in: &$0) }
    return job.isSame(as: object) ? nil : Step([.updateStatus(from: job, to: object)])
  }

  private func countPods(in status: inout JSONObject) {
    status.setCount("active", Int64(pods.count(where: \.isActive)))
    status["ready"] = .number(Int64(pods.count { $0.isActive && $0.object.pod?.isReady == true }))
    status["terminating"] = .number(Int64(pods.count(where: \.isTerminating)))
  }

  private func stateSuspension(in status: inout JSONObject) -> EventNote? {
    guard spec.isSuspended != conditions.holds("Suspended") else { return nil }
    let reason = spec.isSuspended ? "Suspended" : "Resumed"
    let message = "Job \(reason.lowercased())"
    put(.init("Suspended", spec.isSuspended ? "True" : "False", "Job\(reason)", message), &status)
    return EventNote(regarding: job, reason: reason, message: message)
  }

  /// The final condition follows the interim one when every pod has stopped and is counted.
  private func state(_ verdict: Verdict, in status: inout JSONObject) -> EventNote? {
    let (reason, message) = (verdict.reason, verdict.message)
    if announcedVerdict == nil {
      put(.init(verdict.result.interimCondition, "True", reason, message), &status)
    }
    if pods.contains(where: { $0.isActive || $0.isTerminating || JobTracking.isTracked($0.object) })
    {
      return nil
    }
    put(.init(verdict.result.rawValue, "True", reason, message), &status)
    switch verdict.result {
    case .failed: return EventNote(regarding: job, type: .warning, reason: reason, message: message)
    case .complete:
      // The clock of the leader that started the Job may be ahead of this one's.
      status["completionTime"] = .string(max(now, startTime ?? now).rfc3339)
      return EventNote(regarding: job, reason: "Completed", message: "Job completed")
    }
  }

  /// Unlike those of other workloads, a Job's conditions have a `lastProbeTime`.
  private func put(_ statement: Conditions.Statement, _ status: inout JSONObject) {
    var others = Conditions(.object(status))
    others.remove(statement.type)
    let time = JSONValue.string(now.rfc3339)
    let condition: JSONValue = [
      "type": .string(statement.type), "status": .string(statement.status),
      "lastProbeTime": time, "lastTransitionTime": time,
      "reason": .string(statement.reason), "message": .string(statement.message),
    ]
    status["conditions"] = .array(others.list + [condition])
  }
}
