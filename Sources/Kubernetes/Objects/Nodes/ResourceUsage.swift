public import Base
public import JSON

/// The CPU and memory usage of a node or a container. Neither value is negative.
public struct ResourceUsage: Hashable, Sendable {
  /// The average CPU usage over a window, in billionths of a core.
  public var cpuNanocores: Int64
  /// The working set: all memory except the inactive file cache.
  public var memoryBytes: Int64

  public static let zero = ResourceUsage(cpuNanocores: 0, memoryBytes: 0)

  public init(cpuNanocores: Int64, memoryBytes: Int64) {
    self.cpuNanocores = max(0, cpuNanocores)
    self.memoryBytes = max(0, memoryBytes)
  }

  public init(cpu: Quantity, memory: Quantity) {
    self.init(cpuNanocores: cpu.nanoValue, memoryBytes: memory.value)
  }

  /// Parses a ResourceList that has both resources.
  public init?(_ json: JSONValue?) {
    guard let cpu = Quantity(json: json?["cpu"]), let memory = Quantity(json: json?["memory"])
    else { return nil }
    self.init(cpu: cpu, memory: memory)
  }

  public var cpu: Quantity { Quantity(nano: cpuNanocores) }
  public var memory: Quantity { Quantity(memoryBytes, format: .binarySI) }
  public var json: JSONValue { ["cpu": .string("\(cpu)"), "memory": .string("\(memory)")] }

  /// Adds two usages, saturating on overflow.
  public static func + (left: ResourceUsage, right: ResourceUsage) -> ResourceUsage {
    ResourceUsage(
      cpuNanocores: Int64(clamping: Int128(left.cpuNanocores) + Int128(right.cpuNanocores)),
      memoryBytes: Int64(clamping: Int128(left.memoryBytes) + Int128(right.memoryBytes)))
  }
}

/// The time window over which a usage was measured.
public struct UsageWindow: Hashable, Sendable {
  public var end: WallTime
  public var length: Duration

  public init(end: WallTime, length: Duration) {
    self.end = end
    self.length = length
  }

  /// Reads the members `timestamp` and `window` of an object.
  init?(of json: JSONValue) {
    guard let end = json["timestamp"]?.string.flatMap(WallTime.init(rfc3339:)),
      let length = json["window"]?.string.flatMap(Duration.init(goText:)), length >= .zero
    else { return nil }
    self.init(end: end, length: length)
  }

  /// The length as Go prints it: `10.5s`.
  public var lengthText: String { length.goText }
}

/// The usage of the containers that run in one pod.
public struct PodUsage: Hashable, Sendable {
  public var uid: String
  public var window: UsageWindow
  public var containers: [String: ResourceUsage]

  public init(uid: String, window: UsageWindow, containers: [String: ResourceUsage]) {
    self.uid = uid
    self.window = window
    self.containers = containers
  }

  /// Reads a PodMetrics of metrics.k8s.io.
  public init?(_ json: JSONValue) {
    guard let uid = json["metadata"]?["uid"]?.string, let window = UsageWindow(of: json),
      let listed = json["containers"]?.array
    else { return nil }
    self.init(uid: uid, window: window, containers: [:])
    for container in listed {
      guard let name = container["name"]?.string, let usage = ResourceUsage(container["usage"])
      else { return nil }
      containers[name] = usage
    }
  }

  public var total: ResourceUsage { containers.values.reduce(.zero, +) }

  /// The usage as a PodMetrics object whose metadata has only the UID.
  public var json: JSONValue {
    let listed = containers.sorted { $0.key < $1.key }.map { name, usage -> JSONValue in
      ["name": .string(name), "usage": usage.json]
    }
    return [
      "metadata": ["uid": .string(uid)], "timestamp": .string(window.end.rfc3339),
      "window": .string(window.lengthText), "containers": .array(listed),
    ]
  }
}

/// The resource usage of a node and its pods, as its agent reports it.
public struct NodeUsage: Hashable, Sendable {
  public let window: UsageWindow
  /// The usage of the entire host, including processes outside pods.
  public let total: ResourceUsage
  public let pods: [String: PodUsage]

  public init(window: UsageWindow, total: ResourceUsage, pods: [PodUsage]) {
    self.window = window
    self.total = total
    self.pods = Dictionary(pods.map { ($0.uid, $0) }) { first, _ in first }
  }

  /// Parses an agent's report. Invalid pods are skipped.
  public init?(_ json: JSONValue) {
    guard let window = UsageWindow(of: json), let total = ResourceUsage(json["usage"]),
      let pods = json["pods"]?.array
    else { return nil }
    self.init(window: window, total: total, pods: pods.compactMap(PodUsage.init))
  }

  public var json: JSONValue {
    [
      "timestamp": .string(window.end.rfc3339), "window": .string(window.lengthText),
      "usage": total.json, "pods": .array(pods.sorted { $0.key < $1.key }.map(\.value.json)),
    ]
  }
}
