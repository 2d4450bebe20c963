import Base
import JSON
import NodeAgentCore
import Objects
import ReconcilerKit

/// Describes the end state as lines of text without random names, so that two states can be
/// compared.
///
/// The expected state is derived only from the user's script, and is compared with the store in
/// runs with and without faults. Comparing those runs with each other would hide a bug that affects
/// both. Values that depend on the history (empty ReplicaSets of old versions, restarts, revisions)
/// are excluded.
enum EndStateDescription {
  static func expectedLines(_ script: UserScript, nodes: [String]) -> [String] {
    let systemNamespaces =
      script.scope.hasNamespaces ? ["kube-node-lease", "kube-public", "kube-system"] : []
    var lines = (["default"] + systemNamespaces + script.namespaces).map { "Namespace \($0)" }
    for workload in script.workloads {
      let name = "\(workload.namespace)/\(workload.name)"
      lines.append("\(workload.kind.name) \(name) replicas=\(workload.replicas) is settled")
      if workload.kind == .deployment, workload.replicas > 0 {
        lines.append(
          "ReplicaSet of \(name) image=app:v\(workload.version) replicas=\(workload.replicas)")
      }
      for _ in 0..<workload.replicas {
        lines.append("Pod of \(name) image=app:v\(workload.version) Running ready")
        lines.append("container of \(name)")
      }
    }
    for identity in script.namedPods {
      lines.append("Pod default/\(identity) image=db:v1 Running ready")
      lines.append("container of default/\(identity)")
    }
    let pods = script.workloads.filter { $0.namespace == "default" }.map(\.replicas).reduce(0, +)
    for quota in script.scope.quotas {
      lines.append("ResourceQuota default/\(quota) pods=\(pods + script.namedPods.count)")
    }
    lines += nodes.map { "Node \($0) ready" }
    return lines.sorted()
  }

  /// Describes the actual state. `running` has the UIDs of the pods with running containers.
  static func actualLines(in view: ClusterView, running: [String]) -> [String] {
    var lines: [String] = []
    for namespace in view.objects(.namespace) {
      lines.append("Namespace \(namespace.meta.name)" + deletionSuffix(namespace))
    }
    for deployment in view.objects(.deployment) {
      let names = ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"]
      lines.append(summaryLine(ofRoot: deployment, counting: names))
    }
    lines += view.objects(.replicaSet).compactMap { summaryLine(ofSet: $0, view) }
    for quota in view.objects(.resourceQuota) {
      let used = quota.json["status"]?["used"]?["pods"]?.string ?? "?"
      lines.append("ResourceQuota \(qualifiedName(quota)) pods=\(used)" + deletionSuffix(quota))
    }
    for pod in view.objects(.pod) { lines.append(summaryLine(ofPod: pod, view)) }
    for node in view.objects(.node) {
      let taints = CoreV1.Node(node).spec.taints
      lines.append(
        "Node \(node.meta.name)" + (node.node?.isReady == true ? " ready" : " not ready")
          + taints.map { " \($0.key)" }.joined() + deletionSuffix(node))
    }
    for pod in running.compactMap(view.object(uid:)) {
      lines.append("container of \(ownerDescription(pod, view).replacing(bytes: "of ", with: ""))")
    }
    return lines.sorted()
  }

  private static func summaryLine(ofRoot root: StoredObject, counting names: [String]) -> String {
    let status = AnyKind.Object(root).status
    let replicas = root.specReplicas ?? -1
    let counts = names.map { status.json[$0]?.int64 ?? 0 }
    let isSettled =
      status.observedGeneration == root.meta.generation && counts.allSatisfy { $0 == replicas }
    return "\(root.objectKey?.kind.name ?? "?") \(qualifiedName(root)) replicas=\(replicas)"
      + (isSettled ? " is settled" : " with \(counts)") + deletionSuffix(root)
  }

  private static func summaryLine(ofSet set: StoredObject, _ view: ClusterView) -> String? {
    let replicas = set.specReplicas ?? -1
    guard set.meta.controller != nil else {
      let names = ["replicas", "fullyLabeledReplicas", "readyReplicas", "availableReplicas"]
      return summaryLine(ofRoot: set, counting: names)
    }
    guard let owner = set.meta.controller.flatMap({ view.object(uid: $0.uid) }) else {
      return "ReplicaSet without owner replicas=\(replicas)" + deletionSuffix(set)
    }
    let statusReplicas = AppsV1.ReplicaSet(set).status.replicas
    guard replicas != 0 || statusReplicas != 0 || set.meta.isBeingDeleted else { return nil }
    let image = Self.image(AppsV1.ReplicaSet(set).spec.template.spec)
    return "ReplicaSet of \(qualifiedName(owner)) image=\(image) replicas=\(replicas)"
      + (statusReplicas == replicas ? "" : " but \(statusReplicas)") + deletionSuffix(set)
  }

  private static func summaryLine(ofPod pod: StoredObject, _ view: ClusterView) -> String {
    let owner = ownerDescription(pod, view)
    return "Pod \(owner) image=\(image(CoreV1.Pod(pod).spec)) \(pod.pod?.phase.rawValue ?? "?")"
      + (pod.pod?.isReady == true ? " ready" : "") + deletionSuffix(pod)
  }

  /// Lists the per-node pod keys and the containers that belong to no pod bound to that node. No
  /// scenario may end with any.
  static func orphanedResources(on nodes: [SimulatedNode], in view: ClusterView) -> [String] {
    var lines: [String] = []
    for entry in view.objects(in: .nodes) {
      switch entry.key {
      case .desiredPod(let node, let uid):
        if view.object(uid: uid)?.pod?.node != node {
          lines.append("a pod desired on \(node) that is not bound to it")
        }
      case .actualPod(let node, let uid):
        if view.object(uid: uid)?.pod?.node != node {
          lines.append("a pod reported by \(node) that is not bound to it")
        }
      case .actualNode, .heartbeat, .grant, .object, .candidate, .policy, .balancer, .allocation,
        .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
        .desiredVolume, .actualVolume, .record, .drain:
        break
      }
    }
    for node in nodes {
      for uid in node.runningPods where view.object(uid: uid)?.pod?.node != node.name {
        lines.append("a container of no pod on \(node.name)")
      }
    }
    return lines
  }

  /// Returns `of default/web` for a Deployment's pod, or the name of a standalone pod.
  private static func ownerDescription(_ pod: StoredObject, _ view: ClusterView) -> String {
    guard let controller = pod.meta.controller else { return qualifiedName(pod) }
    guard let set = view.object(uid: controller.uid) else { return "without owner" }
    guard set.meta.controller != nil else { return "of \(qualifiedName(set))" }
    guard let deployment = set.meta.controller.flatMap({ view.object(uid: $0.uid) }) else {
      return "of a ReplicaSet without owner"
    }
    return "of \(qualifiedName(deployment))"
  }

  private static func qualifiedName(_ object: StoredObject) -> String {
    object.meta.namespace.isEmpty
      ? object.meta.name : "\(object.meta.namespace)/\(object.meta.name)"
  }

  private static func image(_ podSpec: CoreV1.PodSpec) -> String {
    podSpec.containers.first?.image ?? "?"
  }

  private static func deletionSuffix(_ object: StoredObject) -> String {
    object.meta.isBeingDeleted ? " on its way out" : ""
  }

  /// Describes the missing and surplus lines. Empty if the states are equal.
  static func differences(expected: [String], found: [String]) -> [String] {
    var surplus = found
    var missing: [String] = []
    for line in expected {
      if let position = surplus.firstIndex(of: line) {
        surplus.remove(at: position)
      } else {
        missing.append(line)
      }
    }
    return missing.map { "missing: \($0)" } + surplus.map { "too much: \($0)" }
  }
}
