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
  public var registration = NodeRegistration()
  /// The installed OCI runtimes; nil if they are unknown.
  public var runtimeHandlers: RuntimeHandlers?
  var pressures: Set<Pressure> = []
  var isShuttingDown = false
  /// The reason why the CNI plugins cannot set up pods; nil if they can, or are not used.
  public var networkProblem: String?
  /// The reason why the node's disk cannot be written; nil if it can.
  public var diskProblem: String?
  /// The last transition of each condition.
  var transitions: [String: Transition] = [:]
  public var isolation: Isolation
  /// The port of the kubelet API; nil if the agent does not serve it.
  public var port: Int?
  /// The node's pod CIDRs, IPv4 first; empty if they should not be routed.
  public var podRanges: [IPRange] = []
  public var images: [Image] = []
  /// The numbers of devices, by resource.
  public var devices: [String: DeviceCount] = [:]
  /// The registered CSI drivers; nil until the initial registration has finished.
  public var csiDrivers: [CSIDriver]?
  /// The size of the largest local volume whose space can be reserved; nil if it is not known.
  public var reservableBytes: Int64?
  public var enforcesPolicies = false
  /// Whether the agent has seen its Node, in which case the control plane must not recreate it.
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

  struct Transition: Hashable {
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
  public struct Isolation: Hashable, Sendable {
    /// The default runtime: `containers`, `process` or `hollow`.
    public var runtime: String
    public var cgroupMode: String
    public var enforcedLimits: [String]
    /// A human-readable reason why not all limits are enforced.
    public var enforcementError = ""
    /// Why the node cannot run containers; nil if it can.
    public var containerSupportError: String?

    var unenforcedLimits: [String] { ["cpu", "memory"].filter { !enforcedLimits.contains($0) } }

    public init(runtime: String, cgroupMode: String, enforcedLimits: [String]) {
      self.runtime = runtime
      self.cgroupMode = cgroupMode
      self.enforcedLimits = enforcedLimits
    }
  }

  public init(node: String, address: String, hostInfo: HostInfo, isolation: Isolation) {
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
      amounts[HugePages.resource(pageBytes: size)] = .string(total.description)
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

  /// Nil on a node that has no volumes, such as a hollow one.
  private var storage: JSONValue? {
    guard let bytes = reservableBytes else { return nil }
    // Only four binary digits are kept, so that the report rarely changes.
    let shift = max(0, 60 - bytes.leadingZeroBitCount)
    return .compactObject([
      "reservable": .string(Quantity((bytes >> shift) << shift, format: .binarySI).description),
      "csiDrivers": csiDrivers.map { .array($0.map(\.json)) },
    ])
  }

  public var json: JSONValue {
    var status = JSONObject(resources)
    status["addresses"] = .array(addresses)
    status["conditions"] = .array(conditions)
    if let port {
      status["daemonEndpoints"] = ["kubeletEndpoint": ["Port": .number(JSONNumber(Int64(port)))]]
    }
    status["nodeInfo"] = hostInfo.json
    if let runtimeHandlers {
      let names =
        isolation.containerSupportError == nil ? runtimeHandlers.programs.keys.sorted() : []
      status["runtimeHandlers"] = .array(names.map { ["name": .string($0)] })
    }
    let hasContainers = isolation.runtime == RuntimeClass.containers.rawValue
    status["features"] = ["supplementalGroupsPolicy": .bool(hasContainers)]
    if hasContainers || !images.isEmpty {
      status["images"] = .array(
        images.sorted { $0.sizeBytes > $1.sizeBytes }.prefix(Self.imagesMax).map {
          [
            "names": .array($0.names.map(JSONValue.string)),
            "sizeBytes": .number(JSONNumber($0.sizeBytes)),
          ]
        })
    }
    return .compactObject([
      "apiVersion": "v1", "kind": "Node",
      "hasNoExternalIP": registration.externalAddresses == [] ? true : nil,
      "metadata": .compactObject(["name": .string(node), "labels": registration.labelsJSON]),
      "spec": spec, "status": .object(status), "registered": .bool(isRegistered),
      ServiceLinks.capability: true, "storage": storage,
      "isolation": [
        "runtime": .string(isolation.runtime), "cgroups": .string(isolation.cgroupMode),
        "keptLimits": .array(isolation.enforcedLimits.map { .string($0) }),
        "notKeptLimits": .array(isolation.unenforcedLimits.map { .string($0) }),
        "networkPolicies": .bool(enforcesPolicies),
        "shared": .array(hasContainers ? [] : Self.sharedByProcesses.map { .string($0) }),
      ],
    ])
  }

  private var spec: JSONValue {
    let ranges = podRanges.map { JSONValue.string($0.description) }
    return .compactObject([
      "podCIDR": ranges.first, "podCIDRs": ranges.first.map { _ in .array(ranges) },
      "taints": registration.taintsJSON,
    ])
  }

  private var addresses: [JSONValue] {
    let name: JSONValue = ["type": "Hostname", "address": .string(hostInfo.hostName)]
    let internalAddresses = [address, ipv6Address?.description].compactMap(\.self)
    return [name] + internalAddresses.map { ["type": "InternalIP", "address": .string($0)] }
      + (registration.externalAddresses ?? []).map {
        ["type": "ExternalIP", "address": .string("\($0)")]
      }
  }

  /// The conditions' states, by type.
  private var states: [(type: String, isTrue: Bool)] {
    let customConditions = [
      (Self.limitsUnenforcedCondition, !isolation.unenforcedLimits.isEmpty),
      (Self.containersUnavailableCondition, isolation.containerSupportError != nil),
    ]
    let pressureConditions = Pressure.allCases.map { ($0.rawValue, pressures.contains($0)) }
    let isReady = !isShuttingDown && networkProblem == nil && diskProblem == nil
    return [("Ready", isReady)] + pressureConditions + customConditions
  }

  mutating func recordTransitions(at time: WallTime) {
    for (type, isTrue) in states where transitions[type]?.isTrue != isTrue {
      transitions[type] = Transition(isTrue: isTrue, time: time)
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

  private var conditions: [JSONValue] {
    states.map { type, isTrue in
      var object = JSONObject()
      object["type"] = .string(type)
      object["status"] = .string(isTrue ? "True" : "False")
      object["lastTransitionTime"] = transitions[type].map { .string($0.time.rfc3339) }
      if type == "Ready", isShuttingDown {
        object["reason"] = "KubeletNotReady"
        object["message"] = .string(Self.shutdownMessage)
      } else if type == "Ready", let diskProblem {
        object["reason"] = "KubeletNotReady"
        object["message"] = .string(diskProblem)
      } else if type == "Ready", let networkProblem {
        object["reason"] = "KubeletNotReady"
        object["message"] = .string(
          "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
            + "message:\(networkProblem)")
      } else if type == Self.limitsUnenforcedCondition {
        object["reason"] = .string(limitsCondition.reason)
        object["message"] = .string(limitsCondition.message)
      } else if type == Self.containersUnavailableCondition {
        object["reason"] = isTrue ? "RuntimeUnusable" : "RuntimeReady"
        object["message"] = .string(
          isolation.containerSupportError ?? "the node can run containers")
      }
      return .object(object)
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
  public var kernel: String
  public var system: String
  /// The architecture as named by Go and Kubernetes: `amd64` or `arm64`.
  public var architecture: String
  public var boot: String
  /// The runtime version in the format of `nodeInfo`, such as `process://1`.
  public var runtimeVersion: String
  /// The ID of the installation, as in machine-id(5); empty if the host has none.
  public var machineID = ""
  /// The firmware's ID of the machine; empty if unknown.
  public var systemUUID = ""

  /// The same version as the API server's `/version`: that of Kubernetes, with Keelson's version
  /// as build metadata.
  public static let kubeletVersion = KubernetesVersion.full

  public init(hostName: String, processors: Int, memoryKibibytes: Int64) {
    self.hostName = hostName
    self.processors = processors
    self.memoryKibibytes = memoryKibibytes
    kernel = ""
    system = ""
    architecture = "unknown"
    boot = ""
    runtimeVersion = ""
  }

  var json: JSONValue {
    [
      "kernelVersion": .string(kernel), "osImage": .string(system), "operatingSystem": "linux",
      "architecture": .string(architecture), "bootID": .string(boot),
      "containerRuntimeVersion": .string(runtimeVersion),
      "kubeletVersion": .string(Self.kubeletVersion),
      "machineID": .string(machineID), "systemUUID": .string(systemUUID),
    ]
  }
}
