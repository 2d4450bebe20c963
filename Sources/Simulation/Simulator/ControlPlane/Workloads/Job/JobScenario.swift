import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// A plain and an Indexed Job must complete, although the user deletes their pods, suspends and
/// resizes them. A third Job fails, or is deleted while it runs.
struct JobScenario: WorkloadScenario {
  static let name = "job"
  static let plantedBugs = [PlantedBug.pendingPodsUncounted]

  let reconcilers: [any Reconciler] = [JobReconciler()]
  let checkers: [any HistoryChecker] = [JobParallelismChecker(), JobCountChecker()]
  let milestones = [
    RequiredEvent("a Job completes") { $0.new?.finalJobCondition?.type == "Complete" }
  ]
  private(set) var actions: [UserAction] = []
  /// The expected final condition of each remaining Job.
  private var expectedConditions = ["indexed Complete", "plain Complete"]

  private static let plain = ObjectKey.inDefault(.job, "plain")
  private static let indexed = ObjectKey.inDefault(.job, "indexed")
  private static let third = ObjectKey.inDefault(.job, "third")

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    // Each consecutive lost pod doubles the backoff of the next, up to ten minutes.
    plan.convergenceTimeout = .seconds(900)
    var spec = Self.randomJobSpec(&random)
    spec.completionMode = "Indexed"
    if random.oneIn(2) { spec.backoffLimitPerIndex = 50 }
    actions = [
      .create(Self.plain, ["spec": Self.randomJobSpec(&random).value]),
      .create(Self.indexed, ["spec": spec.value]),
    ]
    for _ in 0..<plan.actionCount / 2 { actions += Self.randomDisruption(&random) }
    addFailingOrEndlessJob(&random)
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let found = cluster.view.objects(.job).map {
      "\($0.meta.name) \($0.finalJobCondition?.type ?? "unfinished")"
    }
    let withFinalizers = cluster.view.objects(.pod).filter { !$0.meta.finalizers.isEmpty }
    return EndStateDescription.differences(expected: expectedConditions, found: found)
      + withFinalizers.map { "\($0.meta.name) has a finalizer" }
  }

  private static func randomJobSpec(_ random: inout PRNG) -> BatchV1.JobSpec {
    var spec = BatchV1.JobSpec.empty
    spec.completions = 3
    spec.parallelism = Int64(1 + random.randomBelow(2))
    spec.backoffLimit = 50
    spec.podReplacementPolicy = random.oneIn(2) ? "Failed" : "TerminatingOrFailed"
    spec.template = template(
      app: "work", restartPolicy: "Never", runMilliseconds: 500 + random.randomBelow(8_000))
    return spec
  }

  private static func randomDisruption(_ random: inout PRNG) -> [UserAction] {
    func edit(_ key: ObjectKey, _ change: @escaping (inout BatchV1.JobSpec) -> Void) -> UserAction {
      .edit(key, as: BatchV1.Job.self) { change(&$0.spec) }
    }
    let size = Int64(1 + random.randomBelow(4))
    switch random.randomBelow(4) {
    case 0:
      let key = random.oneIn(2) ? plain : indexed
      return [edit(key) { $0.suspend = true }, edit(key) { $0.suspend = false }]
    case 1: return [edit(plain) { $0.parallelism = size }]
    case 2: return [edit(indexed) { ($0.completions, $0.parallelism) = (size, size) }]
    default: return [.deleteAnyPod()]
    }
  }

  private mutating func addFailingOrEndlessJob(_ random: inout PRNG) {
    let endless = Self.template(app: "third", restartPolicy: "Never")
    let failing = Self.template(
      app: "third", restartPolicy: random.oneIn(2) ? "Never" : "OnFailure",
      runMilliseconds: 1_000, exitCode: 1)
    guard random.oneIn(2) else {
      let specs: [JSONValue] = [
        ["backoffLimit": 1, "template": failing.value],
        ["activeDeadlineSeconds": 5, "template": endless.value],
      ]
      actions.append(.create(Self.third, ["spec": random.pick(specs)]))
      return expectedConditions.append("third Failed")
    }
    let policies: [DeleteOptions.Propagation] = [.background, .foreground, .orphan]
    actions += [
      .create(Self.third, ["spec": ["parallelism": 2, "template": endless.value]]),
      .delete(Self.third, DeleteOptions(propagation: random.pick(policies))),
    ]
  }
}
