import Base
public import JSON
import Objects

/// The value that the node writes to `/nodes/<node>/actual/pods/<uid>`.
public struct PodReport: Equatable, Sendable {
  public var uid: String
  public var name: String
  public var namespace: String
  /// The mod revision of the desired pod that this status reflects, or 0 if it is unknown.
  public var desiredRevision: Int64
  public var status: PodStatus
  /// The metadata and spec of a static pod that should run, from which its mirror pod is created.
  public var staticPod: JSONValue?
  /// Whether an NFS or CSI volume of the pod may be mounted.
  var hasMounts = false

  public init(
    uid: String, name: String, namespace: String, desiredRevision: Int64, status: PodStatus
  ) {
    self.uid = uid
    self.name = name
    self.namespace = namespace
    self.desiredRevision = desiredRevision
    self.status = status
  }

  /// The report in the form of a core/v1 Pod, with the additional top-level field
  /// `desiredRevision`.
  public var json: JSONValue {
    var object = JSONObject()
    object["apiVersion"] = "v1"
    object["kind"] = "Pod"
    object["metadata"] = [
      "name": .string(name), "namespace": .string(namespace), "uid": .string(uid),
    ]
    object["desiredRevision"] = .number(JSONNumber(desiredRevision))
    object["status"] = status.json
    object["staticPod"] = staticPod
    if hasMounts { object["hasMounts"] = true }
    return .object(object)
  }
}

extension PodStatus {
  public var json: JSONValue {
    var object = JSONObject()
    object["phase"] = .string(phase.rawValue)
    if !reason.isEmpty { object["reason"] = .string(reason) }
    if !message.isEmpty { object["message"] = .string(message) }
    // The status reconciler adds the lists for a single address.
    for (field, list, all) in [
      ("hostIP", "hostIPs", hostAddresses), ("podIP", "podIPs", addresses),
    ] {
      object[field] = all.first.map(JSONValue.string)
      if all.count > 1 { object[list] = .array(all.map { ["ip": .string($0)] }) }
    }
    if let startTime { object["startTime"] = .string(startTime.rfc3339) }
    if !conditions.isEmpty { object["conditions"] = .array(conditions.map(\.json)) }
    if !initContainers.isEmpty {
      object["initContainerStatuses"] = .array(initContainers.map(\.json))
    }
    if !containers.isEmpty { object["containerStatuses"] = .array(containers.map(\.json)) }
    if !ephemeralContainers.isEmpty {
      object["ephemeralContainerStatuses"] = .array(ephemeralContainers.map(\.json))
    }
    return .object(object)
  }
}

extension PodStatus.Condition {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["type"] = .string(type)
    object["status"] = .string(isTrue ? "True" : "False")
    if !reason.isEmpty { object["reason"] = .string(reason) }
    if !message.isEmpty { object["message"] = .string(message) }
    if let since { object["lastTransitionTime"] = .string(since.rfc3339) }
    return .object(object)
  }
}

extension PodStatus.ContainerStatus {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["name"] = .string(name)
    object["ready"] = .bool(isReady)
    object["started"] = .bool(isStarted)
    object["restartCount"] = .number(JSONNumber(Int64(restartCount)))
    object["image"] = .string(image)
    object["imageID"] = .string(imageID)
    if !imagePaths.isEmpty {
      var entries: [JSONValue] = imagePaths.map { ["name": "image", "mountPath": .string($0)] }
      if !imageHealthCheck.isEmpty {
        entries.append(["name": "healthcheck", "mountPath": .string(imageHealthCheck)])
      }
      object["volumeMounts"] = .array(entries)
    }
    object["allocatedResources"] = allocated?.resourceList
    if let resources {
      var lists = JSONObject()
      lists["limits"] = resources.limits.resourceList
      lists["requests"] = resources.requests.resourceList
      object["resources"] = .object(lists)
    }
    if !containerID.isEmpty { object["containerID"] = .string(containerID) }
    switch state {
    case .waiting(let reason, let message):
      var waiting = JSONObject()
      if !reason.isEmpty { waiting["reason"] = .string(reason) }
      if !message.isEmpty { waiting["message"] = .string(message) }
      object["state"] = ["waiting": .object(waiting)]
    case .running(let since):
      object["state"] = ["running": ["startedAt": .string(since.rfc3339)]]
    case .terminated(let exit):
      object["state"] = ["terminated": exit.json]
    case .neverStarted:
      // The kubelet's status for a pod that is deleted before its containers start.
      object["state"] = [
        "terminated": [
          "exitCode": 137, "reason": .string(ContainerExit.Reason.unknown.rawValue),
          "message": "The container could not be located when the pod was terminated",
        ]
      ]
    }
    object["lastState"] = lastExit.map { ["terminated": $0.json] } ?? [:]
    return .object(object)
  }
}

extension ResourceLimits {
  /// The limits as a core/v1 ResourceList, or nil if it would be empty.
  fileprivate var resourceList: JSONValue? {
    var list = JSONObject()
    list["cpu"] = cpuMillicores.map { .string("\(Quantity(milli: $0))") }
    list["memory"] = memoryBytes.map { bytes in
      let isDecimal = bytes % 1000 == 0 && bytes % (1 << 20) != 0
      return .string("\(Quantity(bytes, format: isDecimal ? .decimalSI : .binarySI))")
    }
    return list.isEmpty ? nil : .object(list)
  }
}

extension ContainerExit {
  fileprivate var json: JSONValue {
    var object = JSONObject()
    object["exitCode"] = .number(JSONNumber(Int64(code)))
    if signal != 0 { object["signal"] = .number(JSONNumber(Int64(signal))) }
    object["reason"] = .string(reason.rawValue)
    if !message.isEmpty { object["message"] = .string(message) }
    object["startedAt"] = .string(startedAt.rfc3339)
    object["finishedAt"] = .string(finishedAt.rfc3339)
    return .object(object)
  }
}
