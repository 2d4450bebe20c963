import Base
import JSON
import Objects

/// The pod defaults that depend on other fields.
enum PodDefaults {
  // MARK: - Pods and templates

  static func applyToSpec(_ spec: inout CoreV1.PodSpec) {
    spec.editEach(of: \.initContainers, applyToContainer)
    spec.editEach(of: \.containers, applyToContainer)
    spec.editEach(of: \.ephemeralContainers) {
      applyToContainer(&$0.json[as: CoreV1.Container.self])
    }
    spec.editEach(of: \.volumes, applyToVolume)
    Defaults.editMember("overhead", of: &spec.json, QuantityCanonicalizer.canonicalize)
    Defaults.editMember("resources", of: &spec.json, canonicalize)
    // `serviceAccount` is a deprecated alias.
    guard spec.serviceAccountName != spec.serviceAccount else { return }
    if spec.serviceAccountName.isEmpty { spec.serviceAccountName = spec.serviceAccount }
    spec.serviceAccount = spec.serviceAccountName
  }

  private static func applyToContainer(_ container: inout CoreV1.Container) {
    if container.imagePullPolicy.isEmpty {
      container.imagePullPolicy = pullPolicy(of: container.image)
    }
    Defaults.editMember("resources", of: &container.json, canonicalize)
  }

  static func canonicalize(resources: inout JSONObject) -> Bool {
    let limits = Defaults.editMember("limits", of: &resources, QuantityCanonicalizer.canonicalize)
    return Defaults.editMember("requests", of: &resources, QuantityCanonicalizer.canonicalize)
      || limits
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

  private static func applyToVolume(_ volume: inout CoreV1.Volume) {
    if volume.json.members.allSatisfy({ $0.name == "name" || $0.value.isNull }) {
      volume.emptyDir = .empty
    } else if let image = volume.image, (image["pullPolicy"]?.string ?? "").isEmpty {
      volume.image?["pullPolicy"] = .string(pullPolicy(of: image["reference"]?.string ?? ""))
    } else {
      Defaults.editMember("emptyDir", of: &volume.json) {
        QuantityCanonicalizer.canonicalize("sizeLimit", of: &$0)
      }
    }
  }

  // MARK: - Pods only

  static func applyPodOnlyDefaults(_ pod: inout CoreV1.Pod) {
    var spec = pod.spec
    let isOnHostNetwork = spec.hostNetwork
    if spec.terminationGracePeriodSeconds ?? 0 < 0 { spec.terminationGracePeriodSeconds = 1 }
    for list in [\CoreV1.PodSpec.initContainers, \.containers] {
      spec.editEach(of: list) { container in
        var requests = container.resources.requests
        if !requests.addMissing(from: container.resources.limits).isEmpty {
          container.resources.requests = requests
        }
        guard isOnHostNetwork else { return }
        container.editEach(of: \.ports) { if $0.hostPort == 0 { $0.hostPort = $0.containerPort } }
      }
    }
    setPodRequests(&spec)
    if spec != pod.spec { pod.spec = spec }
  }

  /// Defaults the pod-level requests of a pod that has pod-level limits: to the sum of its
  /// containers' requests, or else to its limits.
  private static func setPodRequests(_ spec: inout CoreV1.PodSpec) {
    guard var resources = spec.resources, case let limits = resources.limits, !limits.isEmpty
    else { return }
    let sums = PodResourceTotals.sumOfContainers("requests", spec.value)
    var requests = resources.requests
    requests.addMissing(from: sums.filtered(PodResourceTotals.podLevel.contains).list)
    requests.addMissing(from: limits)
    resources.requests = requests
    spec.resources = resources
  }

  // MARK: - Status

  /// Sets the status of a new pod: Pending, with a condition if it has scheduling gates.
  static func setInitialStatus(of pod: inout CoreV1.Pod) {
    var status = CoreV1.PodStatus { $0.phase = "Pending" }
    if !pod.spec.schedulingGates.isEmpty {
      var gated = Condition(value: [
        "type": "PodScheduled", "status": "False", "lastProbeTime": nil,
      ])
      gated.lastTransitionTime = pod.metadata.creationTimestamp
      gated.reason = "SchedulingGated"
      gated.message = "Scheduling is blocked due to non-empty scheduling gates"
      status.conditions = [gated]
    }
    status.qosClass = qosClass(of: pod.spec.json)
    pod.status = status
  }

  /// Returns the QoS class, by the CPU and memory of the pod, or else of its containers
  /// (ComputePodQOS).
  static func qosClass(of spec: JSONObject) -> String {
    let spec = CoreV1.PodSpec(spec)
    var hasAny = false
    var isGuaranteed = true
    let requirements =
      PodResourceTotals.hasPodLevelResources(spec)
      ? [spec.resources ?? .empty] : (spec.initContainers + spec.containers).map(\.resources)
    for resources in requirements {
      for name in ["cpu", "memory"] {
        let (request, limit) = (
          nilUnlessPositive(resources.requests[name]), nilUnlessPositive(resources.limits[name])
        )
        hasAny = hasAny || request != nil || limit != nil
        isGuaranteed = isGuaranteed && limit != nil && request == limit
      }
    }
    return hasAny ? (isGuaranteed ? "Guaranteed" : "Burstable") : "BestEffort"
  }

  /// Returns a positive quantity, or nil. Zero is the same as unset.
  private static func nilUnlessPositive(_ quantity: Quantity?) -> Quantity? {
    quantity.flatMap { $0.isZero || $0.isNegative ? nil : $0 }
  }
}
