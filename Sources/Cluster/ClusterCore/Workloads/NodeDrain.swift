import Base
import JSON
import KubeClientCore

/// Cordons a node and evicts its pods, within their PodDisruptionBudgets.
public struct NodeDrain: Sendable {
  private let node: String

  /// The annotation that distinguishes a cordon for a reboot from an administrator's cordon, even
  /// after an interruption.
  private static let annotation = "keelson.dev/cordoned-for-reboot"

  /// `node` must be a valid node name, which needs no escaping in a URL.
  public init(_ node: String) {
    self.node = node
  }

  private var path: String { "/api/v1/nodes/" + node }

  /// Leaves the pods that no controller would replace elsewhere, because those start again after
  /// the reboot.
  public func drainForReboot(within timeout: Duration) -> HostStep {
    [
      .get(path) { .when($0.at("spec", "unschedulable") != true, setCordon(true)) },
      evictPods(includingUnmanaged: false, within: timeout, advice: "the host was not rebooted")
        .recovering { [uncordon.ignoringErrors, .fail($0)] },
    ]
  }

  public var uncordon: HostStep {
    .get(path) { .when($0.annotation(Self.annotation) != nil, setCordon(false)) }
  }

  /// Also evicts the pods without a controller, which deletes them permanently.
  public func evictAllPods(within timeout: Duration) -> HostStep {
    evictPods(
      includingUnmanaged: true, within: timeout, advice: "fix this, then run the command again")
  }

  private func setCordon(_ isOn: Bool) -> HostStep {
    let patch: JSONValue = [
      "metadata": ["annotations": [Self.annotation: isOn ? "true" : .null]],
      "spec": ["unschedulable": isOn ? true : .null],
    ]
    return .workloads(.patch(path, merging: patch))
  }

  private func evictPods(includingUnmanaged: Bool, within timeout: Duration, advice: String)
    -> HostStep
  {
    let pods = "/api/v1/pods?fieldSelector=spec.nodeName%3D" + node
    return HostStep.workloads(.list(pods)).then { host in
      let remaining = host.response.elements.filter { pod in
        let owner = pod.at("metadata", "ownerReferences").elements.first {
          $0["controller"] == true
        }
        let isMovable = owner.map { $0["kind"] != "DaemonSet" && $0["kind"] != "Node" }
        return (isMovable ?? includingUnmanaged)
          && !["Succeeded", "Failed"].contains(pod.at("status", "phase").string)
      }
      host.workloads.drainWaitReason = remaining.first.map {
        "pod \($0.namespace)/\($0.name) is still terminating"
      }
      return .forEach(remaining.filter { !$0.isBeingDeleted }, evict)
    }.repeating(within: timeout, every: .seconds(1)) {
      $0.workloads.drainWaitReason
    } orElse: {
      throw CommandError("timed out draining \(node): \($0)", advice: advice)
    }
  }

  private func evict(_ pod: JSONValue) -> HostStep {
    let eviction: JSONValue = [
      "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(pod.name)],
      "deleteOptions": ["preconditions": ["uid": pod.at("metadata", "uid")]],
    ]
    let path = "/api/v1/namespaces/\(pod.namespace)/pods/\(pod.name)/eviction"
    return .workloads(.create(eviction, in: path)).recovering { error in
      let reason = "cannot evict pod \(pod.namespace)/\(pod.name): \(error)"
      return .update { $0.workloads.drainWaitReason = reason }
    }
  }
}
