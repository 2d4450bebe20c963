public import JSON
import KubeClientCore
import Objects

/// The nodes that a demo uses. They are on this host, because only this host has the image.
public struct DemoNodes: Sendable {
  let objects: [JSONValue]
  /// Whether the nodes run containers. If false, the pods are processes and need no image.
  public let runContainers: Bool

  public static let image = "keelson-demo-busybox:1"

  /// Selects from the cluster's Nodes. Fails if no node on this host is schedulable.
  public init(_ nodes: [JSONValue], isOnThisHost: (_ name: String) -> Bool) throws {
    objects = nodes.filter { node in
      let summary = NodeSummary(node.object ?? JSONObject())
      return isOnThisHost(node.name) && summary.isReady && !summary.isUnschedulable
        && summary.taints.allSatisfy { $0.effect == .preferNoSchedule }
    }
    guard !objects.isEmpty else {
      throw DemoFailure(
        "no node on this host is ready, uncordoned and untainted; check `kubectl get nodes`")
    }
    runContainers = objects.allSatisfy { node in
      node["status"]?["nodeInfo"]?["containerRuntimeVersion"]?.string?.hasPrefix("process") == false
    }
  }

  /// The affinity that restricts a pod to these nodes.
  var affinity: JSONValue {
    let terms = objects.map { node -> JSONValue in
      ["matchFields": [["key": "metadata.name", "operator": "In", "values": [.string(node.name)]]]]
    }
    let required: JSONValue = ["nodeSelectorTerms": .array(terms)]
    return ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": required]]
  }
}
