import Base
import JSON
import Objects

/// The pod defaults that depend on other fields. Each function returns whether it changed anything.
enum PodDefaults {
  private static let containerLists = ["initContainers", "containers"]

  // MARK: - Pods and templates

  static func applyToSpec(_ spec: inout JSONObject) -> Bool {
    var isChanged = false
    for list in containerLists + ["ephemeralContainers"] {
      if edit(list, of: &spec, container) { isChanged = true }
    }
    if edit("volumes", of: &spec, volume) { isChanged = true }
    if Defaults.edit("overhead", of: &spec, Quantities.canonicalize) { isChanged = true }
    if Defaults.edit("resources", of: &spec, canonicalize) { isChanged = true }
    return syncServiceAccountFields(&spec) || isChanged
  }

  /// Keeps `serviceAccountName` and the deprecated `serviceAccount` equal.
  private static func syncServiceAccountFields(_ spec: inout JSONObject) -> Bool {
    let new = spec["serviceAccountName"]?.string ?? ""
    let old = spec["serviceAccount"]?.string ?? ""
    let name = new.isEmpty ? old : new
    guard new != old else { return false }
    spec["serviceAccountName"] = .string(name)
    spec["serviceAccount"] = .string(name)
    return true
  }

  private static func container(_ container: inout JSONObject) -> Bool {
    var isChanged = false
    if (container["imagePullPolicy"]?.string ?? "").isEmpty {
      let image = container["image"]?.string ?? ""
      container["imagePullPolicy"] = .string(pullPolicy(of: image))
      isChanged = true
    }
    return Defaults.edit("resources", of: &container, canonicalize) || isChanged
  }

  private static func canonicalize(resources: inout JSONObject) -> Bool {
    let limits = Defaults.edit("limits", of: &resources, Quantities.canonicalize)
    return Defaults.edit("requests", of: &resources, Quantities.canonicalize) || limits
  }

  /// Returns `Always` for the tag `latest`, explicit or implied, because that image may change. A
  /// digest without a tag never changes.
  static func pullPolicy(of image: String) -> String {
    guard !image.isEmpty else { return "IfNotPresent" }
    let parts = image.split(byte: "@", maxSplits: 1, omittingEmptySubsequences: false)
    let name = parts[0].split(byte: "/", omittingEmptySubsequences: false).last ?? ""
    let tag = name.split(byte: ":", maxSplits: 1).dropFirst().first
    return tag == "latest" || tag == nil && parts.count == 1 ? "Always" : "IfNotPresent"
  }

  private static func volume(_ volume: inout JSONObject) -> Bool {
    if volume.members.allSatisfy({ $0.name == "name" || $0.value.isNull }) {
      volume["emptyDir"] = .object(JSONObject())
      return true
    }
    return Defaults.edit("image", of: &volume) { image in
      guard (image["pullPolicy"]?.string ?? "").isEmpty else { return false }
      image["pullPolicy"] = .string(pullPolicy(of: image["reference"]?.string ?? ""))
      return true
    } || Defaults.edit("emptyDir", of: &volume) { Quantities.canonicalize("sizeLimit", of: &$0) }
  }

  // MARK: - Pods only

  static func applyPodOnlyDefaults(_ spec: inout JSONObject) -> Bool {
    let onHostNetwork = spec["hostNetwork"]?.bool == true
    var isChanged = false
    if let grace = spec["terminationGracePeriodSeconds"]?.int64, grace < 0 {
      spec["terminationGracePeriodSeconds"] = 1
      isChanged = true
    }
    for list in containerLists {
      let containersChanged = edit(list, of: &spec) { container in
        let requests = Defaults.edit("resources", of: &container, requestsFromLimits)
        return onHostNetwork && edit("ports", of: &container, hostPort) || requests
      }
      if containersChanged { isChanged = true }
    }
    return podRequests(&spec) || isChanged
  }

  /// A pod with its own limits requests what its containers request, or else its limits.
  private static func podRequests(_ spec: inout JSONObject) -> Bool {
    guard spec["resources"]?["limits"]?.object?.isEmpty == false else { return false }
    let sums = PodSums.ofContainers("requests", .object(spec))
    return Defaults.edit("resources", of: &spec) { resources in
      let before = resources
      for name in PodSums.podLevel where resources["requests"]?[name] == nil {
        guard let sum = sums[name] else { continue }
        resources.edit("requests") { $0[name] = .string(sum.description) }
      }
      return requestsFromLimits(&resources) || resources != before
    }
  }

  /// A resource with a limit but no request gets the limit as its request.
  private static func requestsFromLimits(_ resources: inout JSONObject) -> Bool {
    guard case .object(let limits)? = resources["limits"] else { return false }
    let requests = resources["requests"]?.object ?? JSONObject()
    let missing = limits.members.filter { requests[$0.name] == nil }
    guard !missing.isEmpty else { return false }
    resources["requests"] = .object(JSONObject(requests.members + missing))
    return true
  }

  private static func hostPort(_ port: inout JSONObject) -> Bool {
    guard let number = port["containerPort"], port["hostPort"]?.int64 ?? 0 == 0 else {
      return false
    }
    port["hostPort"] = number
    return true
  }

  // MARK: - Status

  /// Returns the status of a new pod: Pending, with a condition if it has scheduling gates.
  static func newStatus(of pod: JSONObject) -> JSONObject {
    var status = JSONObject([JSONObject.Member(name: "phase", value: "Pending")])
    if !(pod["spec"]?["schedulingGates"]?.array ?? []).isEmpty {
      status["conditions"] = [
        [
          "type": "PodScheduled", "status": "False", "lastProbeTime": nil,
          "lastTransitionTime": pod["metadata"]?["creationTimestamp"] ?? nil,
          "reason": "SchedulingGated",
          "message": "Scheduling is blocked due to non-empty scheduling gates",
        ]
      ]
    }
    status["qosClass"] = .string(qosClass(of: pod["spec"]?.object ?? JSONObject()))
    return status
  }

  /// Returns the QoS class, by the CPU and memory of the pod, or else of its containers
  /// (ComputePodQOS).
  static func qosClass(of spec: JSONObject) -> String {
    let resources = ["cpu", "memory"]
    var hasAny = false
    var isGuaranteed = true
    let resourceHolders =
      PodSums.hasOwnResources(.object(spec))
      ? [.object(spec)] : containerLists.flatMap { spec[$0]?.array ?? [] }
    for holder in resourceHolders {
      for resource in resources {
        let request = amount(holder["resources"]?["requests"]?[resource])
        let limit = amount(holder["resources"]?["limits"]?[resource])
        hasAny = hasAny || request != nil || limit != nil
        isGuaranteed = isGuaranteed && limit != nil && request == limit
      }
    }
    return hasAny ? (isGuaranteed ? "Guaranteed" : "Burstable") : "BestEffort"
  }

  /// Returns a positive quantity, or nil. Zero is the same as unset.
  private static func amount(_ value: JSONValue?) -> Quantity? {
    guard let quantity = Quantity(json: value), !quantity.isZero, !quantity.isNegative else {
      return nil
    }
    return quantity
  }

  /// Changes each element of a list that is an object.
  private static func edit(
    _ name: String, of object: inout JSONObject, _ body: (inout JSONObject) -> Bool
  ) -> Bool {
    guard case .array(let elements)? = object[name] else { return false }
    var changed: [JSONValue]?
    for (position, element) in elements.enumerated() {
      guard case .object(var nested) = element, body(&nested) else { continue }
      changed = changed ?? elements
      changed?[position] = .object(nested)
    }
    guard let changed else { return false }
    object[name] = .array(changed)
    return true
  }
}
