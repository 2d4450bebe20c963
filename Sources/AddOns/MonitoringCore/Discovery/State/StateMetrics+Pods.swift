import JSON

extension StateMetrics {
  private static let phases = ["Pending", "Running", "Succeeded", "Failed", "Unknown"]

  mutating func add(pod: ClusterObject) {
    let uid = pod.json.text("metadata", "uid")
    begin(
      pod, kind: "pod", identity: [("namespace", pod.namespace), ("pod", pod.name), ("uid", uid)])
    let node = ("node", pod.spec.text("nodeName"))
    let infoLabels: Pairs = [
      node, ("pod_ip", pod.status.text("podIP")), ("host_ip", pod.status.text("hostIP")),
      ("created_by_kind", pod.controller.text("kind")),
      ("created_by_name", pod.controller.text("name")),
      ("priority_class", pod.spec.text("priorityClassName")),
      ("host_network", "\(pod.spec["hostNetwork"]?.bool ?? false)"),
    ]
    add("info", infoLabels)
    addOwners(of: pod)
    add("start_time", time: pod.status.text("startTime"))
    add("status_phase", label: ("phase", pod.status.text("phase")), among: Self.phases)
    for (name, type) in [("status_ready", "Ready"), ("status_scheduled", "PodScheduled")] {
      guard let status = pod.condition(type) else { continue }
      add(name, label: ("condition", status), among: Self.conditionStatuses)
    }
    if pod.condition("PodScheduled") == "false" { add("status_unschedulable") }
    if let reason = pod.status["reason"]?.string { add("status_reason", [("reason", reason)]) }
    for container in pod.spec.list("containers") {
      let labels = [("container", container.text("name")), node]
      add("container_resource_requests", labels, resources: container["resources"]?["requests"])
      add("container_resource_limits", labels, resources: container["resources"]?["limits"])
    }
    for status in pod.status.list("containerStatuses") { add(containerStatus: status) }
  }

  private mutating func add(containerStatus status: JSONValue) {
    let container = [("container", status.text("name"))]
    add("container_info", container + [("image", status.text("image"))])
    add("container_status_ready", container, isTrue: status["ready"]?.bool == true)
    add("container_status_restarts_total", container, count: status["restartCount"])
    for state in ["waiting", "running", "terminated"] {
      add("container_status_\(state)", container, isTrue: status["state"]?[state]?.object != nil)
    }
    let reasons = [
      ("waiting", status.text("state", "waiting", "reason")),
      ("terminated", status.text("state", "terminated", "reason")),
      ("last_terminated", status.text("lastState", "terminated", "reason")),
    ]
    for (state, reason) in reasons where !reason.isEmpty {
      add("container_status_\(state)_reason", container + [("reason", reason)])
    }
  }
}
