import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// Two Jobs finish and expire with their pods. The user extends the TTL of one at about the time
/// that it expires.
struct JobExpiryScenario: WorkloadScenario {
  static let name = "job-expiry"
  static let plantedBugs = [PlantedBug.expiredEarly]

  let reconcilers: [any Reconciler] = [JobTTLReconciler(), JobReconciler()]
  let checkers: [any HistoryChecker] = [JobExpiryChecker(), JobCountChecker()]
  let milestones = [RequiredEvent("a Job expires") { $0.kind == .job && $0.isDeletion }]
  private(set) var actions: [UserAction] = []

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    let keys = ["good", "bad"].map { ObjectKey.inDefault(.job, $0) }
    let seconds = Int64(3 + random.randomBelow(10))
    for (exitCode, key) in keys.enumerated() {
      let template = Self.template(
        app: key.name, restartPolicy: "Never", runMilliseconds: 1 + random.randomBelow(4_000),
        exitCode: exitCode)
      let spec: JSONValue = [
        "backoffLimit": 0, "ttlSecondsAfterFinished": .number(seconds), "template": template.value,
      ]
      actions.append(.create(key, ["spec": spec]))
    }
    var extendTTL = UserAction.edit(keys[1], as: BatchV1.Job.self) {
      $0.spec.ttlSecondsAfterFinished = 25
    }
    extendTTL.isOptional = true
    actions += [.sleep(for: .seconds(seconds)), extendTTL]
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    (cluster.view.objects(.job) + cluster.view.objects(.pod)).map { "\($0.meta.name) is left" }
  }
}

/// Checks that no Job is deleted before its current TTL has expired.
private struct JobExpiryChecker: HistoryChecker {
  static let name = "time to live"

  func findViolation(_ moment: ObservedRevision) -> String? {
    guard let job = moment.changes.first(where: { $0.kind == .job && $0.isDeletion })?.old else {
      return nil
    }
    // Allow one second, because a process's clock may be ahead by almost that much.
    guard let end = job.finalJobCondition?.lastTransitionTime,
      let seconds = BatchV1.Job(job).spec.ttlSecondsAfterFinished,
      end.adding(seconds: seconds - 1) < moment.at.wall
    else { return "\(job.meta.name) is deleted early" }
    return nil
  }
}
