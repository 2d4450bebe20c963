import Base
import ClusterCore
import CommandKit
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux

extension Command {
  static let hostsDrain = makeNodeCommand("__drain", "Drain a node for keelson fleet.") {
    try await $0.drain(timeout: $1.duration("timeout"))
  }

  static let hostsUncordon = makeNodeCommand("__uncordon", "Undo the cordon of keelson fleet.") {
    drain, _ in
    try await drain.uncordon()
  }

  private static func makeNodeCommand(
    _ name: String, _ summary: String,
    _ body: @escaping @Sendable (NodeDrain, FlagValues) async throws -> Void
  ) -> Command {
    Command(name, summary: summary) {
      var flags = FlagSet.forClusterCommand("keelson hosts " + name, operands: "NAME")
      flags.declare("timeout", .duration, default: "10m", help: "maximum time to wait")
      return flags
    } runOnCluster: { values, plan, directory, loop in
      guard values.operands.count == 1 else {
        throw InvalidFlagError("expected the name of one node")
      }
      try plan.requireControlPlane()
      let api = try APIClient(kubeconfig: directory.kubeconfig, loop: loop)
      try await body(NodeDrain(node: values.operands[0], api: api, loop: loop), values)
      return 0
    }
  }
}

/// Cordons a node and evicts its pods, within their PodDisruptionBudgets. It leaves the pods that
/// no controller would replace elsewhere, because those start again after the reboot.
struct NodeDrain {
  let node: String
  let api: APIClient
  let loop: EventLoop
  /// Whether pods without a controller are evicted too, which deletes them permanently.
  var evictsUnmanagedPods = false

  /// The annotation that distinguishes a cordon for a reboot from an administrator's cordon, even
  /// after an interruption.
  private static let annotation = "keelson.dev/cordoned-for-reboot"

  private var path: String { "/api/v1/nodes/" + PercentEncoding.encoded(node) }

  func drain(timeout: Duration) async throws {
    if try await api.get(path)?["spec"]?["unschedulable"] != true { try await setCordon(true) }
    do { try await evictPods(within: timeout, advice: "the host was not rebooted") } catch {
      try? await uncordon()
      throw error
    }
  }

  func evictPods(within timeout: Duration, advice: String) async throws {
    var blocked = ""
    try await loop.pollUntil(within: timeout, every: .seconds(1)) {
      CommandError("timed out draining \(node): \(blocked)", advice: advice)
    } _: {
      guard let reason = try await evictPods() else { return Optional(true) }
      blocked = reason
      return nil
    }
  }

  func uncordon() async throws {
    guard try await api.get(path)?["metadata"]?["annotations"]?[Self.annotation] != nil else {
      return
    }
    try await setCordon(false)
  }

  private func setCordon(_ isOn: Bool) async throws {
    _ = try await api.patch(
      path,
      merging: [
        "metadata": ["annotations": [Self.annotation: isOn ? "true" : .null]],
        "spec": ["unschedulable": isOn ? true : .null],
      ])
  }

  /// Returns the reason why a pod is still on the node, or nil if none is.
  private func evictPods() async throws -> String? {
    var reason: String?
    let selector = PercentEncoding.encoded("spec.nodeName=" + node)
    for pod in try await api.list("/api/v1/pods?fieldSelector=" + selector)
    where isEvictable(pod) {
      let metadata = pod["metadata"]
      let namespace = metadata?["namespace"]?.string ?? ""
      let name = metadata?["name"]?.string ?? ""
      reason = reason ?? "pod \(namespace)/\(name) is still terminating"
      guard metadata?["deletionTimestamp"]?.string == nil else { continue }
      let eviction: JSONValue = [
        "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(name)],
        "deleteOptions": ["preconditions": ["uid": metadata?["uid"] ?? .null]],
      ]
      do {
        _ = try await api.create(
          eviction, in: "/api/v1/namespaces/\(namespace)/pods/\(name)/eviction")
      } catch {
        reason = "cannot evict pod \(namespace)/\(name): \(error)"
      }
    }
    return reason
  }

  private func isEvictable(_ pod: JSONValue) -> Bool {
    let owner = pod["metadata"]?["ownerReferences"]?.array?.first { $0["controller"] == true }
    let isMovable =
      owner.map { $0["kind"] != "DaemonSet" && $0["kind"] != "Node" } ?? evictsUnmanagedPods
    return isMovable && !["Succeeded", "Failed"].contains(pod["status"]?["phase"]?.string)
  }
}
