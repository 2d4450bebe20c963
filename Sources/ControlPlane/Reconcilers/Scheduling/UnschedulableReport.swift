import Base
import JSON
import Objects
import ReconcilerKit

/// Tells a pod that fits nowhere why: its condition PodScheduled, with an event for each change of
/// reason, and what each node said as an annotation.
///
/// The verdicts change whenever any node does; they are written at most every `interval`, so that
/// many waiting pods do not keep the store busy.
struct UnschedulableReport {
  let pod: StoredObject
  let verdict: SchedulingVerdict
  /// The node on which room is being made for the pod.
  var nominatedNode: String?
  let now: WallTime

  static let interval = Duration.seconds(10)

  /// The next thing to write; nil if all is told. Metadata and status are written one by one: a
  /// transaction writes an object once.
  var step: Step? {
    if !hasCondition { return conditionStep }
    if hasVerdicts { return hasMessage ? nil : conditionStep }
    return delay == nil ? annotationStep : nil
  }

  /// After this time there may be something to write although nothing changes.
  var delay: Duration? {
    guard hasCondition, !hasVerdicts, let writtenAt else { return nil }
    let (age, overflow) = now.milliseconds.subtractingReportingOverflow(writtenAt.milliseconds)
    // A time ahead of this clock's counts as one long past.
    guard !overflow, age >= 0, age < Self.interval.milliseconds else { return nil }
    return Self.interval - .milliseconds(age)
  }

  // MARK: - The condition

  private var condition: Condition? { CoreV1.Pod(pod).status.conditions["PodScheduled"] }

  private var hasCondition: Bool {
    condition?.status == "False" && condition?.reason == "Unschedulable"
      && pod.nominatedNode == nominatedNode
  }

  private var hasMessage: Bool { condition?.message == verdict.message }

  private var conditionStep: Step {
    var changed = CoreV1.Pod(pod)
    changed.status.conditions.set(
      Condition("PodScheduled", "False", "Unschedulable", verdict.message), at: now)
    changed.status.nominatedNodeName = nominatedNode ?? ""
    let event = PlannedEvent(
      regarding: pod, type: .warning, reason: "FailedScheduling", message: verdict.message)
    let hasNewReasons = !verdict.hasReasons(of: condition?.message ?? "")
    return Step([.updateStatus(from: pod, to: changed.json)], event: hasNewReasons ? event : nil)
  }

  // MARK: - The annotation

  private var storedAnnotation: String { pod.meta.annotations[Scheduler.verdictsAnnotation] ?? "" }

  /// The verdicts with the time that they were written at in front.
  private var newAnnotation: String {
    "{\"time\":\"\(now.rfc3339)\",\(verdict.json.dropFirst())"
  }

  /// All but the time is compared, as text: it was written just so.
  private var hasVerdicts: Bool {
    let known = storedAnnotation.utf8
    let expected = verdict.json.utf8.dropFirst()
    return known.count == newAnnotation.utf8.count
      && known.suffix(expected.count).elementsEqual(expected)
  }

  private var writtenAt: WallTime? {
    // A missing or foreign note is rewritten now.
    try? JSONValue(parsing: Bytes(storedAnnotation))["time"]?.string.flatMap(
      WallTime.init(rfc3339:))
  }

  private var annotationStep: Step {
    var changed = CoreV1.Pod(pod)
    changed.metadata.annotations[Scheduler.verdictsAnnotation] = newAnnotation
    return Step([.update(from: pod, to: changed.json)])
  }
}
