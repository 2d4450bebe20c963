import Base
import Objects

extension StateMetrics {
  private static let phases = ["Pending", "Running", "Succeeded", "Failed", "Unknown"]
  private static let qosClasses = ["BestEffort", "Burstable", "Guaranteed"]

  mutating func add(pod: CoreV1.Pod) {
    let (metadata, spec, status) = (pod.metadata, pod.spec, pod.status)
    let identity = [
      ("namespace", metadata.namespace), ("pod", metadata.name), ("uid", metadata.uid),
    ]
    beginObject(metadata, kind: "pod", identity: identity)
    let (node, controller) = (("node", spec.nodeName), metadata.controllerOrEmpty)
    let infoLabels: Pairs = [
      node, ("pod_ip", status.podIP), ("host_ip", status.hostIP),
      ("created_by_kind", controller.kind), ("created_by_name", controller.name),
      ("priority_class", spec.priorityClassName), ("host_network", "\(spec.hostNetwork)"),
    ]
    addSeries("info", infoLabels)
    add(owners: metadata.ownerReferences)
    addSeries("restart_policy", [("type", spec.restartPolicy)])
    addSeries("start_time", time: status.startTime)
    addSeries("deletion_timestamp", time: metadata.deletionTimestamp)
    let ends = status.containerStatuses.compactMap { $0.state.terminated?.finishedAt }
    addSeries("completion_time", time: ends.max())
    addStateSetSeries("status_phase", label: ("phase", status.phase), among: Self.phases)
    if !status.qosClass.isEmpty {
      addStateSetSeries(
        "status_qos_class", label: ("qos_class", status.qosClass), among: Self.qosClasses)
    }
    let conditions = status.conditions
    add("status_ready", condition: conditions["Ready"])
    add("status_scheduled", condition: conditions["PodScheduled"])
    switch conditions["PodScheduled"]?.status.lowercased() {
    case "true":
      addSeries("status_scheduled_time", time: conditions["PodScheduled"]?.lastTransitionTime)
    case "false": addSeries("status_unschedulable")
    default: break
    }
    if !status.reason.isEmpty { addSeries("status_reason", [("reason", status.reason)]) }
    add(claimsOf: pod)
    add(spec.containers, statuses: status.containerStatuses, as: "container", node: spec.nodeName)
    add(
      spec.initContainers, statuses: status.initContainerStatuses, as: "init_container",
      node: spec.nodeName)
  }

  private mutating func add(claimsOf pod: CoreV1.Pod) {
    for volume in pod.spec.volumes {
      let source = volume.persistentVolumeClaim
      guard source != nil || volume.ephemeral != nil else { continue }
      let claim = source?.claimName ?? "\(pod.metadata.name)-\(volume.name)"
      let labels = [("volume", volume.name), ("persistentvolumeclaim", claim)]
      addSeries("spec_volumes_persistentvolumeclaims_info", labels)
      addSeries(
        "spec_volumes_persistentvolumeclaims_readonly", labels, isTrue: source?.readOnly == true)
    }
  }

  /// Adds the series of containers. `kind` is the part of their names that follows `kube_pod_`.
  private mutating func add(
    _ containers: [CoreV1.Container], statuses: [CoreV1.ContainerStatus], as kind: String,
    node: String
  ) {
    for container in containers {
      let labels = [("container", container.name), ("node", node)]
      add("\(kind)_resource_requests", labels, resources: container.resources.requests)
      add("\(kind)_resource_limits", labels, resources: container.resources.limits)
    }
    for status in statuses { add(status, as: kind) }
  }

  private mutating func add(_ status: CoreV1.ContainerStatus, as kind: String) {
    let (container, state) = ([("container", status.name)], status.state)
    addSeries("\(kind)_info", container + [("image", status.image)])
    addSeries("\(kind)_status_ready", container, isTrue: status.ready)
    addSeries("\(kind)_status_restarts_total", container, count: status.restartCount)
    addSeries("\(kind)_status_waiting", container, isTrue: state.waiting != nil)
    addSeries("\(kind)_status_running", container, isTrue: state.running != nil)
    addSeries("\(kind)_status_terminated", container, isTrue: state.terminated != nil)
    let start = state.running?.startedAt ?? state.terminated?.startedAt
    addSeries("\(kind)_state_started", container, time: start)
    if let last = status.lastState.terminated {
      addSeries("\(kind)_status_last_terminated_exitcode", container, count: last.exitCode)
    }
    let reasons = [
      ("waiting", state.waiting?.reason), ("terminated", state.terminated?.reason),
      ("last_terminated", status.lastState.terminated?.reason),
    ]
    for case (let state, let reason?) in reasons where !reason.isEmpty {
      addSeries("\(kind)_status_\(state)_reason", container + [("reason", reason)])
    }
  }
}
