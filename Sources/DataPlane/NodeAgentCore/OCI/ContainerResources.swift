import JSON

/// The requests and limits of one container, or of a whole pod.
public struct ContainerResources: Hashable, Sendable {
  public var requests = ResourceLimits()
  public var limits = ResourceLimits()

  public init() {}
}

/// The resources of the cgroup that contains all containers of a pod.
public struct PodResources: Hashable, Sendable {
  public var qosClass = QoSClass.bestEffort
  public var total = ContainerResources()

  /// The pod's quality of service (core/v1 PodQOSClass).
  public enum QoSClass: String, Sendable {
    case guaranteed = "Guaranteed"
    case burstable = "Burstable"
    case bestEffort = "BestEffort"
  }

  public init() {}
}

// MARK: - State file encoding

extension ContainerResources {
  var json: JSONValue {
    .objectOmittingNils([
      "cpuRequest": requests.cpuMillicores.map { .integer($0) },
      "memoryRequest": requests.memoryBytes.map { .integer($0) },
      "cpuLimit": limits.cpuMillicores.map { .integer($0) },
      "memoryLimit": limits.memoryBytes.map { .integer($0) },
    ])
  }

  init(_ file: StateFileReader) throws(PodFileError) {
    func readAmount(_ name: String) throws(PodFileError) -> Int64? {
      try file.optionalMember(name)?.integer(in: 0...Int64.max)
    }
    requests = ResourceLimits(
      cpuMillicores: try readAmount("cpuRequest"), memoryBytes: try readAmount("memoryRequest"))
    limits = ResourceLimits(
      cpuMillicores: try readAmount("cpuLimit"), memoryBytes: try readAmount("memoryLimit"))
  }
}

extension PodResources {
  var json: JSONValue { ["quality": .string(qosClass.rawValue), "total": total.json] }

  init(_ file: StateFileReader) throws(PodFileError) {
    guard let sums = file.optionalMember("total") else { throw .invalid(field: "total") }
    qosClass = try file["quality"].readEnumCase()
    total = try ContainerResources(sums)
  }
}
