import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers

/// A DaemonSet is updated with or without a surge and recovers from a broken template. Finally, a
/// node is tainted to exclude it.
struct DaemonSetScenario: RollingUpdateScenario {
  static let name = "daemonset"
  static let key = ObjectKey.inDefault(.daemonSet, "agent")
  static let plantedBugs: [PlantedBug] = [.daemonsReplacedAtOnce]

  let actions: [UserAction]
  let checkers: [any HistoryChecker]
  private let lastImage: String
  private let lastNodes: [String]

  var reconcilers: [any Reconciler] {
    BuiltInReconcilers.controllerManagerReconcilers().filter { $0.name == Self.name }
  }

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    let surges = random.oneIn(2)
    let taintedNode = random.pick(plan.nodes)
    lastImage = "app:v\(1 + random.randomBelow(3))"
    lastNodes = plan.nodes.filter { $0 != taintedNode }
    checkers = [DaemonSetPodChecker(surges: surges)]
    let rolling: JSONValue = ["maxSurge": surges ? 1 : 0, "maxUnavailable": surges ? 0 : 1]
    let initialActions: [UserAction] = [
      Self.createWorkload(["updateStrategy": ["rollingUpdate": rolling]]),
      Self.waitForReadyPods(plan.nodes.count), Self.rollOut(to: "app:v2"), .deleteAnyPod(),
    ]
    actions =
      initialActions + Self.rollOutBrokenTemplate(thenRollTo: lastImage)
      + Self.taintAndDrain(taintedNode)
    // Nodes are updated one at a time, which is slow if controllers keep being killed.
    plan.convergenceTimeout = .seconds(600)
  }

  /// Taints a node and deletes its pods, which must not be recreated.
  private static func taintAndDrain(_ node: String) -> [UserAction] {
    let taint = Taint(key: "closed", effect: .noSchedule).view
    let addTaint = UserAction.edit(ObjectKey(.node, name: node), as: CoreV1.Node.self) { node in
      node.spec.taints = node.spec.taints.filter { $0.key != "closed" } + [taint]
    }
    var deletePods = UserAction("clear \(node)") { context in
      guard let pod = context.randomPod(where: { $0.pod?.requirements.pinnedNode == node }) else {
        return .done
      }
      return .write(WriteStep([.delete(pod, DeleteOptions())]))
    }
    deletePods.isRepeated = true
    return [addTaint, deletePods]
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let counters = ["desiredNumberScheduled", "updatedNumberScheduled", "numberAvailable"]
    let misscheduled = cluster.view[Self.key]?.json["status"]?["numberMisscheduled"]
    return EndStateDescription.differences(
      expected: lastNodes.map { "\($0) \(lastImage) ready=true" },
      found: cluster.view.objects(.pod).map {
        "\($0.pod?.node ?? "") \($0.firstImage) ready=\($0.isServing)"
      }) + differences(of: counters, from: lastNodes.count, in: cluster.view)
      + (misscheduled == 0 ? [] : ["numberMisscheduled is not 0"])
  }
}
