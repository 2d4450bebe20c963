import Base
import JSON

extension StateMetrics {
  mutating func add(namespace: ClusterObject) {
    begin(namespace, kind: "namespace", identity: [("namespace", namespace.name)])
    let phase = namespace.status.text("phase")
    add("status_phase", label: ("phase", phase), among: ["Active", "Terminating"])
  }

  mutating func add(node: ClusterObject) {
    begin(node, kind: "node", identity: [("node", node.name)])
    let system = node.status["nodeInfo"] ?? .null
    let address = node.status.list("addresses").first { $0.text("type") == "InternalIP" }
    let infoLabels: Pairs = [
      ("kernel_version", system.text("kernelVersion")), ("os_image", system.text("osImage")),
      ("kubelet_version", system.text("kubeletVersion")),
      ("container_runtime_version", system.text("containerRuntimeVersion")),
      ("pod_cidr", node.spec.text("podCIDR")), ("internal_ip", address?.text("address") ?? ""),
    ]
    add("info", infoLabels)
    let rolePrefix = "node-role.kubernetes.io/"
    for label in node.labels.keys.sorted() where label.hasPrefix(rolePrefix) {
      add("role", [("role", String(label.dropFirst(rolePrefix.count)))])
    }
    add("spec_unschedulable", isTrue: node.spec["unschedulable"]?.bool == true)
    for taint in node.spec.list("taints") {
      add("spec_taint", ["key", "value", "effect"].map { ($0, taint.text($0)) })
    }
    add("status_capacity", resources: node.status["capacity"])
    add("status_allocatable", resources: node.status["allocatable"])
    addConditions(of: node)
  }
}
