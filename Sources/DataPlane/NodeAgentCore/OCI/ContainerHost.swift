import JSON

/// The facts about a host that a container's walls depend on.
public struct ContainerHost: Sendable {
  /// The processor's kind as Go and seccomp profiles name it, such as `amd64`.
  var architecture: String
  var memoryBytes: Int64
  /// The capabilities that the starting process can hand on.
  public var capabilities = Capabilities.all
  /// The starting process's `oom_score_adj`. Going below it takes CAP_SYS_RESOURCE.
  public var ownOOMScore = 0
  public var cgroups = CgroupVersion.v2
  public var hasSwapAccounting = true
  public var modules = SecurityModules()
  /// The devices under /dev, which a privileged container gets.
  public var devices: [Device] = []

  /// A file that stands for a device.
  public struct Device: Sendable {
    public let path: String
    let json: JSONValue
    /// The rule of the device cgroup that allows access to it.
    let rule: JSONValue

    public init(
      path: String, isBlock: Bool, number: (major: UInt32, minor: UInt32), mode: UInt32,
      owner: (user: UInt32, group: UInt32), permissions: String = "rwm"
    ) {
      self.path = path
      rule = [
        "allow": true, "type": isBlock ? "b" : "c", "major": .integer(number.major),
        "minor": .integer(number.minor), "access": .string(permissions),
      ]
      json = [
        "path": .string(path), "type": isBlock ? "b" : "c", "major": .integer(number.major),
        "minor": .integer(number.minor), "fileMode": .integer(mode), "uid": .integer(owner.user),
        "gid": .integer(owner.group),
      ]
    }
  }

  public init(architecture: String, memoryBytes: Int64) {
    self.architecture = architecture
    self.memoryBytes = memoryBytes
  }

  /// The `oom_score_adj` of a container, as far as this host can set it.
  func oomScore(_ qosClass: PodResources.QoSClass, requestedBytes: Int64) -> Int {
    let score = qosClass.oomScore(thousandths: Int(requestedBytes / max(1, memoryBytes / 1000)))
    return capabilities.has("SYS_RESOURCE") ? score : max(score, ownOOMScore)
  }
}

extension PodResources.QoSClass {
  /// The `oom_score_adj` for a request of this share of the host's memory, by the table in
  /// Kubernetes' "Node-pressure Eviction".
  public func oomScore(thousandths: Int = 0) -> Int {
    switch self {
    case .guaranteed: -997
    case .bestEffort: 1000
    case .burstable: min(max(3, 1000 - thousandths), 999)
    }
  }
}
