import Base
import Objects
import ReconcilerKit
import Reconcilers

/// The `workloads` simulation: each seed runs the scenario of one controller, with the cluster and
/// faults of `ControlPlaneSimulation`.
public enum WorkloadSimulation {
  private static var scenarios: [any WorkloadScenario.Type] {
    [
      AutoscalerScenario.self, ConfigMapRolloutScenario.self, ReplicationControllerScenario.self,
      DaemonSetScenario.self, StatefulSetScenario.self, StorageScenario.self, JobScenario.self,
      JobExpiryScenario.self, CronJobScenario.self, CertificateScenario.self,
      DisruptionScenario.self, PreemptionScenario.self, CanaryScenario.self,
    ]
  }

  public static var scenarioNames: [String] { scenarios.map { $0.name } }

  public static func defaultScenarioName(of seed: UInt64) -> String {
    scenarioNames[Int(seed % UInt64(scenarios.count))]
  }

  public static var plantedBugs: [String] { scenarios.flatMap { $0.plantedBugs.map(\.rawValue) } }

  /// Returns the name of the scenario that must detect a bug, or nil if the bug belongs to another
  /// simulation.
  public static func scenarioName(finding bug: String) -> String? {
    scenarios.first { $0.plantedBugs.contains { $0.rawValue == bug } }?.name
  }

  /// Runs one seed of a scenario from `scenarioNames` to its end. Deterministic.
  public static func run(
    scenario name: String, seed: UInt64, options: ControlPlaneSimulation.Options = .init()
  ) -> ControlPlaneSimulation.Report {
    guard let type = scenarios.first(where: { $0.name == name }) else {
      preconditionFailure("there is no scenario \(name)")
    }
    return ControlPlaneSimulation.run(seed: seed, options: options) { random, plan in
      // Containers exit only as the scenario specifies, so every run must converge.
      plan.hasExits = false
      let scenario = type.init(random: &random, plan: &plan)
      if plan.groups.contains(["others"]) {
        plan.groups = [scenario.reconcilers.prefix(1).map(\.name), ["others", "scheduler"]]
      }
      return WorkloadClusterScenario(scenario)
    }
  }
}

/// A `WorkloadScenario` plus the `default` namespace and the reconcilers that every pod needs.
private struct WorkloadClusterScenario: ClusterScenario {
  let reconcilers: [any Reconciler]
  private let scenario: any WorkloadScenario

  private static let basicKinds: [Kind] = [.event, .lease, .namespace, .node, .pod]

  init(_ scenario: any WorkloadScenario) {
    precondition(!scenario.milestones.isEmpty, "a scenario requires a recorded event")
    self.scenario = scenario
    let own = scenario.reconcilers
    let watched = Set(own.flatMap(\.collections))
    let kinds = Kind.all.filter { Self.basicKinds.contains($0) || watched.contains(.objects($0)) }
    let basic = Set(
      BuiltInReconcilers.controllerManagerReconcilers(of: Self.basicKinds).map(\.name)
    )
    .subtracting(own.map(\.name))
    reconcilers =
      own
      + BuiltInReconcilers.controllerManagerReconcilers(of: kinds).filter {
        basic.contains($0.name)
      }
  }

  var actions: [UserAction] { [.create(ObjectKey(.namespace, name: "default"))] + scenario.actions }
  var checkers: [any HistoryChecker] { scenario.checkers }
  var milestones: [RequiredEvent] { scenario.milestones }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let view = cluster.view
    let terminating = view.objects(.pod).filter(\.meta.isBeingDeleted)
    let notReady = cluster.plan.nodes.filter {
      view[ObjectKey(.node, name: $0)]?.node?.isReady != true
    }
    return scenario.endStateDifferences(in: cluster)
      + terminating.map { "\($0.meta.name) is on its way out" }
      + notReady.map { "\($0) is not ready" }
  }
}
