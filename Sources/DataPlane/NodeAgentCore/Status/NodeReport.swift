public import Base
public import JSON
import NetworkModel
import Objects

/// The value that the node writes to `/nodes/<node>/actual/node`: a core/v1 Node status, and the
/// isolation that its runtime provides.
public struct NodeReport: Hashable, Sendable {
  public var node: String
  public var address: String
  /// The second address of a node of a dual-stack cluster.
  public var ipv6Address: IPAddress?
  public var hostInfo: HostInfo
  /// The amounts that pods can request; nil for the whole capacity.
  public var allocatable: Allocatable?
  public var podsMax = NodeReport.podsMaxDefault
  public var registration = NodeRegistrationSettings()
  /// The installed OCI runtimes; nil if they are unknown.
  public var runtimeHandlers: RuntimeHandlers?
  var pressures: Set<PressureCondition> = []
  var isShuttingDown = false
  /// The reason why the CNI plugins cannot set up pods; nil if they can, or are not used.
  public var networkProblem: String?
  public var diskProblem: String?
  var transitions: [String: ConditionTransition] = [:]
  public var isolation: IsolationSupport
  /// The port of the kubelet API; nil if the agent does not serve it.
  public var port: Int?
  /// The node's pod CIDRs, IPv4 first; empty if other nodes should not add routes to them.
  public var podRanges: [IPRange] = []
  public var images: [Image] = []
  public var devices: [String: DeviceCount] = [:]
  /// The registered CSI drivers; nil until the initial registration has finished.
  public var csiDrivers: [CSIDriver]?
  /// The size of the largest local volume whose space can be reserved; nil if it is not known.
  public var reservableBytes: Int64?
  public var enforcesPolicies = false
  /// Whether the agent has seen its Node object. If so, a deleted Node must not be recreated.
  public var isRegistered = false

  /// The capacity of a node minus its reservations.
  public struct Allocatable: Hashable, Sendable {
    var cpuMillicores: Int64
    var memoryKibibytes: Int64
    var storageKibibytes: Int64
  }

  public struct DeviceCount: Hashable, Sendable {
    let total: Int
    let healthy: Int

    public init(total: Int, healthy: Int) {
      (self.total, self.healthy) = (total, healthy)
    }
  }

  struct ConditionTransition: Hashable {
    let isTrue: Bool
    let time: WallTime
  }

  public struct Image: Hashable, Sendable {
    public var names: [String]
    public var sizeBytes: Int64

    public init(names: [String], sizeBytes: Int64) {
      self.names = names
      self.sizeBytes = sizeBytes
    }
  }

  /// The node's runtime, and which of the `cpu` and `memory` limits it enforces.
  public struct IsolationSupport: Hashable, Sendable {
    /// The default runtime: `containers`, `process` or `hollow`.
    public var runtime: String
    public var cgroupMode: String
    public var enforcedLimits: [String]
    public var enforcementError = ""
    public var containerSupportError: String?
    /// Whether the agent runs as root, so that a privileged pod would too.
    public var isRoot = false

    var unenforcedLimits: [String] { ["cpu", "memory"].filter { !enforcedLimits.contains($0) } }

    public init(runtime: String, cgroupMode: String, enforcedLimits: [String]) {
      self.runtime = runtime
      self.cgroupMode = cgroupMode
      self.enforcedLimits = enforcedLimits
    }
  }

  public init(node: String, address: String, hostInfo: HostInfo, isolation: IsolationSupport) {
    self.node = node
    self.address = address
    self.hostInfo = hostInfo
    self.isolation = isolation
  }

  /// Kubernetes' default for the kubelet's `--max-pods`.
  public static let podsMaxDefault: Int64 = 110

  /// As in the kubelet, only this many of the largest images are reported.
  private static let imagesMax = 50

  private static let sharedByProcesses = ["filesystem", "network", "ports", "processes", "users"]

  private var resources: [JSONObject.Member] {
    var amounts = JSONObject([
      .init(name: "cpu", value: .string("\(hostInfo.processors)")),
      .init(name: "memory", value: .string("\(hostInfo.memoryKibibytes)Ki")),
      .init(name: "pods", value: .string("\(podsMax)")),
    ])
    if hostInfo.storageKibibytes > 0 {
      amounts["ephemeral-storage"] = .string("\(hostInfo.storageKibibytes)Ki")
    }
    for (size, count) in hostInfo.hugePages.sorted(by: <) {
      let total = Quantity(size * count, format: .binarySI)
      amounts[HugePages.resourceName(pageBytes: size)] = .string(total.description)
    }
    var capacity = amounts
    for (resource, count) in devices.sorted(by: { $0.key < $1.key }) {
      (capacity[resource], amounts[resource]) = (
        .string("\(count.total)"), .string("\(count.healthy)")
      )
    }
    if let allocatable {
      let cpu = allocatable.cpuMillicores
      amounts["cpu"] = .string(cpu.isMultiple(of: 1000) ? "\(cpu / 1000)" : "\(cpu)m")
      amounts["memory"] = .string("\(allocatable.memoryKibibytes)Ki")
      if hostInfo.storageKibibytes > 0 {
        amounts["ephemeral-storage"] = .string("\(allocatable.storageKibibytes)Ki")
      }
    }
    return [
      .init(name: "capacity", value: .object(capacity)),
      .init(name: "allocatable", value: .object(amounts)),
    ]
  }

  /// The report's `storage` member. Nil on a node without local volumes, such as a hollow node.
  private var storage: JSONValue? {
    guard let bytes = reservableBytes else { return nil }
    // Round down to four significant bits, so that the report rarely changes.
    let shift = max(0, 60 - bytes.leadingZeroBitCount)
    return .objectOmittingNils([
      "reservable": .string(Quantity((bytes >> shift) << shift, format: .binarySI).description),
      "csiDrivers": csiDrivers.map { .array($0.map(\.json)) },
    ])
  }

  public var json: JSONValue {
    var status = CoreV1.NodeStatus(JSONObject(resources))
    (status.addresses, status.conditions) = (addresses, conditions)
    if let port { status.daemonEndpoints.kubeletEndpoint.Port = Int64(port) }
    status.nodeInfo = hostInfo.view
    // The typed setters omit empty lists, and the Node would then keep its previous entries.
    if let runtimeHandlers {
      let handlers =
        isolation.containerSupportError == nil
        ? runtimeHandlers.statuses(onKernel: hostInfo.kernel) : []
      status.json["runtimeHandlers"] = .array(handlers.map(\.value))
    }
    let hasContainers = isolation.runtime == RuntimeClass.containers.rawValue
    status.features = .init { $0.supplementalGroupsPolicy = hasContainers }
    if hasContainers || !images.isEmpty {
      status.json["images"] = .array(
        images.sorted { $0.sizeBytes > $1.sizeBytes }.prefix(Self.imagesMax).map {
          ["names": .strings($0.names), "sizeBytes": .integer($0.sizeBytes)]
        })
    }
    let metadata = MetaV1.ObjectMeta {
      ($0.name, $0.labels) = (node, StringMap(registration.labels))
    }
    return .objectOmittingNils([
      "apiVersion": "v1", "kind": "Node",
      "hasNoExternalIP": registration.externalAddresses == [] ? true : nil,
      "metadata": metadata.value, "spec": spec.value, "status": status.value,
      "registered": .bool(isRegistered), ServiceLinks.capability: true, "storage": storage,
      "isolation": [
        "runtime": .string(isolation.runtime), "cgroups": .string(isolation.cgroupMode),
        "keptLimits": .strings(isolation.enforcedLimits),
        "notKeptLimits": .strings(isolation.unenforcedLimits),
        "networkPolicies": .bool(enforcesPolicies), "root": .bool(isolation.isRoot),
        "shared": .strings(hasContainers ? [] : Self.sharedByProcesses),
      ],
    ])
  }

  private var spec: CoreV1.NodeSpec {
    let ranges = podRanges.map(\.description)
    return CoreV1.NodeSpec {
      ($0.podCIDR, $0.podCIDRs) = (ranges.first ?? "", ranges)
      $0.taints = registration.taints.map(\.view)
    }
  }

  private var addresses: [CoreV1.NodeAddress] {
    var entries = [("Hostname", hostInfo.hostName), ("InternalIP", address)]
    if let ipv6Address { entries.append(("InternalIP", "\(ipv6Address)")) }
    entries += (registration.externalAddresses ?? []).map { ("ExternalIP", "\($0)") }
    return entries.map { entry in .init { ($0.type, $0.address) = entry } }
  }

  private var states: [(type: String, isTrue: Bool)] {
    let customConditions = [
      (Self.limitsUnenforcedCondition, !isolation.unenforcedLimits.isEmpty),
      (Self.containersUnavailableCondition, isolation.containerSupportError != nil),
    ]
    let pressureConditions = PressureCondition.allCases.map {
      ($0.rawValue, pressures.contains($0))
    }
    return [("Ready", notReadyMessage == nil)] + pressureConditions + customConditions
  }

  mutating func recordConditionTransitions(at time: WallTime) {
    for (type, isTrue) in states where transitions[type]?.isTrue != isTrue {
      transitions[type] = ConditionTransition(isTrue: isTrue, time: time)
    }
  }

  /// The type of a Keelson condition that shows unenforced limits in `kubectl describe node`.
  public static let limitsUnenforcedCondition = "LimitsUnkept"

  /// The type of a Keelson condition that explains why the node cannot run containers.
  public static let containersUnavailableCondition = "ContainersUnavailable"
  /// The message of the `Ready` condition during a shutdown, as in the kubelet.
  public static let shutdownMessage = "node is shutting down"

  private var limitsCondition: (reason: String, message: String) {
    let unenforced = isolation.unenforcedLimits.joined(separator: " and ")
    if unenforced.isEmpty { return ("LimitsKept", "cpu and memory limits are enforced") }
    let cause = isolation.enforcementError.isEmpty ? "" : ": " + isolation.enforcementError
    return ("ControllersMissing", "\(unenforced) limits are not enforced" + cause)
  }

  private var notReadyMessage: String? {
    if isShuttingDown { return Self.shutdownMessage }
    return diskProblem
      ?? networkProblem.map {
        "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
          + "message:\($0)"
      }
  }

  private var conditions: [Condition] {
    states.map { type, isTrue in
      var condition = Condition { ($0.type, $0.status) = (type, isTrue ? "True" : "False") }
      condition.lastTransitionTime = transitions[type]?.time
      if type == "Ready", let notReadyMessage {
        (condition.reason, condition.message) = ("KubeletNotReady", notReadyMessage)
      } else if type == Self.limitsUnenforcedCondition {
        (condition.reason, condition.message) = limitsCondition
      } else if type == Self.containersUnavailableCondition {
        condition.reason = isTrue ? "RuntimeUnusable" : "RuntimeReady"
        condition.message = isolation.containerSupportError ?? "the node can run containers"
      }
      return condition
    }
  }
}

/// The hardware and operating system information of a host.
public struct HostInfo: Hashable, Sendable {
  public var hostName: String
  public var processors: Int
  public var memoryKibibytes: Int64
  /// The size of the file system that pods write to; 0 if it is unknown.
  public var storageKibibytes: Int64 = 0
  /// The number of huge pages that pods can use, by page size in bytes.
  public var hugePages: [Int64: Int64] = [:]
  public var kernel = ""
  public var system = ""
  /// The architecture as named by Go and Kubernetes: `amd64` or `arm64`.
  public var architecture = "unknown"
  public var boot = ""
  /// The runtime version in the format of `nodeInfo`, such as `process://1`.
  public var runtimeVersion = ""
  /// The ID of the installation, as in machine-id(5); empty if the host has none.
  public var machineID = ""
  /// The firmware's ID of the machine; empty if unknown.
  public var systemUUID = ""

  /// The Kubernetes version with Keelson's as build metadata, as in the API server's `/version`.
  public static let kubeletVersion = KubernetesVersion.full

  public init(hostName: String, processors: Int, memoryKibibytes: Int64) {
    self.hostName = hostName
    self.processors = processors
    self.memoryKibibytes = memoryKibibytes
  }

  var view: CoreV1.NodeSystemInfo {
    CoreV1.NodeSystemInfo {
      ($0.kernelVersion, $0.osImage, $0.operatingSystem) = (kernel, system, "linux")
      ($0.architecture, $0.bootID) = (architecture, boot)
      ($0.containerRuntimeVersion, $0.kubeletVersion) = (runtimeVersion, Self.kubeletVersion)
      ($0.machineID, $0.systemUUID) = (machineID, systemUUID)
    }
  }
}
