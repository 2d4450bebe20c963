import Base
import Objects
import ReconcilerKit
import Reconcilers

/// The scenario `workloads`: each seed tells the story of one controller, on the cluster and under
/// the faults of `ControlSimulation`.
public enum WorkloadSimulation {
  private static var stories: [any WorkloadStory.Type] {
    [
      AutoscalerStory.self,
      ConfigurationStory.self,
      ReplicationStory.self,
      DaemonSetStory.self,
      StatefulSetStory.self,
      StorageStory.self,
      JobStory.self,
      JobExpiryStory.self,
      CronJobStory.self,
      CertificateStory.self,
      DisruptionStory.self,
      PreemptionStory.self,
      CanaryStory.self,
    ]
  }

  public static var storyNames: [String] { stories.map { $0.name } }

  /// Names the story that a seed tells unless another one is asked for.
  public static func story(of seed: UInt64) -> String {
    storyNames[Int(seed % UInt64(stories.count))]
  }

  /// The names of the mistakes that the stories must find.
  public static var plantedBugs: [String] { stories.flatMap { $0.plantedBugs.map(\.rawValue) } }

  /// Names the story that must find a mistake; nil for a mistake of another scenario.
  public static func story(finding bug: String) -> String? {
    stories.first { $0.plantedBugs.contains { $0.rawValue == bug } }?.name
  }

  /// Runs one seed of a story, which is one of `storyNames`, to its end. Deterministic.
  public static func run(
    story name: String, seed: UInt64, options: ControlSimulation.Options = .init()
  ) -> ControlSimulation.Report {
    guard let type = stories.first(where: { $0.name == name }) else {
      preconditionFailure("there is no story \(name)")
    }
    return ControlSimulation.run(seed: seed, options: options) { random, plan in
      // Containers end when the story says so, and thus every run must come to rest.
      plan.hasExits = false
      let story = type.init(random: &random, plan: &plan)
      if plan.groups.contains(["others"]) {
        plan.groups = [story.reconcilers.prefix(1).map(\.name), ["others", "scheduler"]]
      }
      return StagedStory(story)
    }
  }
}

/// A controller's story together with the reconcilers that every pod needs.
private struct StagedStory: Story {
  let reconcilers: [any Reconciler]
  private let story: any WorkloadStory

  private static let basicKinds: [Kind] = [.event, .lease, .namespace, .node, .pod]

  init(_ story: any WorkloadStory) {
    precondition(!story.milestones.isEmpty, "a story proves that something happened")
    self.story = story
    let own = story.reconcilers
    let watched = Set(own.flatMap(\.collections))
    let kinds = Kind.all.filter { Self.basicKinds.contains($0) || watched.contains(.objects($0)) }
    let basic = Set(ReconcilerTable.controllerManager(of: Self.basicKinds).map(\.name))
      .subtracting(own.map(\.name))
    reconcilers =
      own + ReconcilerTable.controllerManager(of: kinds).filter { basic.contains($0.name) }
  }

  var actions: [UserAction] { [.create(ObjectKey(.namespace, name: "default"))] + story.actions }
  var checkers: [any HistoryChecker] { story.checkers }
  var milestones: [Milestone] { story.milestones }

  func differences(in cluster: ControlCluster) -> [String] {
    let view = cluster.view
    let leaving = view.objects(.pod).filter(\.meta.isBeingDeleted)
    let lost = cluster.plan.nodes.filter { view[ObjectKey(.node, name: $0)]?.node?.isReady != true }
    return story.differences(in: cluster) + leaving.map { "\($0.meta.name) is on its way out" }
      + lost.map { "\($0) is not ready" }
  }
}
