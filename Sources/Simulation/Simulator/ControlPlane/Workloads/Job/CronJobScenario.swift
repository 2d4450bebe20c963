import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// Two CronJobs that have missed years of schedules run every minute. The Jobs of one take longer
/// than a minute, so the next run is delayed or replaces them. The Jobs of the other are short,
/// with a small history limit.
struct CronJobScenario: WorkloadScenario {
  static let name = "cronjob"
  static let plantedBugs = [PlantedBug.concurrentRun]

  let reconcilers: [any Reconciler] = [CronJobReconciler(), JobReconciler()]
  let checkers: [any HistoryChecker] = [CronStartChecker(), JobCountChecker()]
  let milestones = [RequiredEvent("a Job is started") { $0.kind == .job && $0.created != nil }]
  private(set) var actions: [UserAction] = []
  private let historyLimit: Int64

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    // Faults continue past the second scheduled run.
    plan.faultTime = .seconds(70)
    historyLimit = Int64(random.randomBelow(2))
    let keys = ["slow", "brief"].map { ObjectKey.inDefault(.cronJob, $0) }
    let policy: JSONValue = random.randomBool(Probability(2, in: 3)) ? "Forbid" : "Replace"
    actions = [
      createCronJob(keys[0], policy: policy, runSeconds: 62), Self.backdateCreation(keys[0]),
      createCronJob(keys[1], policy: "Allow", runSeconds: 1), Self.backdateCreation(keys[1]),
    ]
    for key in keys {
      let started = UserAction.wait(until: "\(key.name) has gone on") { view in
        guard let last = view[key]?.lastScheduleTime, let createdAt = view[key]?.meta.creationTime
        else { return false }
        return last > createdAt
      }
      actions += [started, .edit(key, as: BatchV1.CronJob.self) { $0.spec.suspend = true }]
    }
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let view = cluster.view
    let unconverged = view.objects(.cronJob).filter { cronJob in
      let finalConditions = view.dependents(of: cronJob.meta.uid).map {
        $0.finalJobCondition?.type
      }
      return !BatchV1.CronJob(cronJob).status.active.isEmpty || finalConditions.count > historyLimit
        || finalConditions.contains { $0 != "Complete" }
    }
    let orphans = view.objects(.pod).filter {
      view.object(uid: $0.meta.controller?.uid ?? "") == nil
    }
    return unconverged.map { "\($0.meta.name) has active or too many Jobs" }
      + orphans.map { "\($0.meta.name) has outlived its Job" }
  }

  private func createCronJob(_ key: ObjectKey, policy: JSONValue, runSeconds: Int) -> UserAction {
    let template = Self.template(
      app: key.name, restartPolicy: "Never", runMilliseconds: 1_000 * runSeconds)
    let spec: JSONValue = [
      "schedule": "* * * * *", "timeZone": "Asia/Kathmandu", "concurrencyPolicy": policy,
      "successfulJobsHistoryLimit": .number(historyLimit), "failedJobsHistoryLimit": 0,
      "jobTemplate": ["spec": ["backoffLimit": 0, "template": template.value]],
    ]
    return .create(key, ["spec": spec])
  }

  private static func backdateCreation(_ key: ObjectKey) -> UserAction {
    UserAction("backdate \(key.name)") { context in
      guard let old = context.view[key] else { return .wait }
      guard old.lastScheduleTime == nil else { return .done }
      var object = old.json
      object["status"] = ["lastScheduleTime": "2020-01-01T00:00:00Z"]
      return .write(WriteStep([.updateStatus(from: old, to: object)]))
    }
  }
}

/// Checks that each scheduled run starts once and not early, that missed runs are not started one
/// by one, and that Jobs overlap only with the policy `Allow`.
private struct CronStartChecker: HistoryChecker {
  static let name = "cron starts"
  /// The last scheduled time, by CronJob UID.
  private var lastStarts: [String: WallTime] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    guard let job = moment.changes.first(where: { $0.kind == .job })?.created else { return nil }
    let name = job.meta.name
    guard let owner = moment.view.object(uid: job.meta.controller?.uid ?? ""),
      case let spec = BatchV1.CronJob(owner).spec, spec.suspend != true,
      let createdAt = job.meta.creationTime,
      let text = job.meta.annotations["batch.kubernetes.io/cronjob-scheduled-timestamp"],
      let time = WallTime(rfc3339: text)
    else { return "\(name) is not scheduled" }
    guard (time..<time.adding(seconds: 60)).contains(createdAt) else {
      return "\(name) is made at \(createdAt.rfc3339) for \(text)"
    }
    if let last = lastStarts.updateValue(time, forKey: owner.meta.uid), last >= time {
      return "\(name) is started again"
    }
    let running = moment.view.dependents(of: owner.meta.uid).count { $0.finalJobCondition == nil }
    return running > 1 && spec.concurrencyPolicy != "Allow" ? "\(name) runs beside another" : nil
  }
}

extension StoredObject {
  fileprivate var lastScheduleTime: WallTime? { BatchV1.CronJob(self).status.lastScheduleTime }
}
