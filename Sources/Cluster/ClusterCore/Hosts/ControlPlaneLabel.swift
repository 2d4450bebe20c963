import JSON
import Objects
import ReconcilerKit

/// The label `node-role.kubernetes.io/control-plane`, which a node is not allowed to set on itself.
enum ControlPlaneLabel {
  private static let key = "node-role.kubernetes.io/control-plane"

  /// Waits for the Node, and adds the label if it is missing.
  static func add(toNode name: String) -> HostStep {
    let node = ObjectKey(.node, name: name)
    let timeout = CommandError(
      "timed out waiting for the Node \(name) to be registered",
      advice: "run 'keelson up' on this host to finish the setup")
    // Wait for the Node's first status update, because an earlier write would conflict with it.
    let registration = HostStep.store(.readObjects([node]))
      .repeating(within: .seconds(20), orElse: .fail(timeout)) {
        $0.store.objects[node]?.json["status"]?["addresses"] != nil
      }
    return registration.then {
      .when($0.store.objects[node]?.meta.labels[key] == nil, set("", on: name))
    }
  }

  static func remove(fromNode name: String) -> HostStep { set(nil, on: name) }

  private static func set(_ value: String?, on name: String) -> HostStep {
    .updateObject(ObjectKey(.node, name: name)) { node in
      node.editMember("metadata") {
        $0.editMember("labels") { $0[key] = value.map { .string($0) } }
      }
    }
  }

  /// Labels the first node of a single-host cluster. A failure is only a warning, because a cluster
  /// whose store is full must still start.
  static func addToFirstNode(of plan: ClusterPlan) -> HostStep {
    guard plan.membership == nil, let name = plan.nodes.first else { return [] }
    return HostStep.withStore(of: plan, add(toNode: name)).recovering {
      .warn("cannot add the label \(key) to the Node \(name): \($0.messageWithoutAdvice)")
    }
  }
}
