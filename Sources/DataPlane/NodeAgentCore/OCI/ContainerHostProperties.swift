import JSON

/// The host properties that a container's isolation depends on.
public struct ContainerHostProperties: Sendable {
  /// The CPU architecture as named by Go and seccomp profiles, such as `amd64`.
  var architecture: String
  var memoryBytes: Int64
  /// The capabilities that the parent process can grant.
  public var capabilities = Capabilities.all
  /// The parent process's `oom_score_adj`. A lower value requires CAP_SYS_RESOURCE.
  public var ownOOMScore = 0
  public var cgroups = CgroupVersion.v2
  public var hasSwapAccounting = true
  public var modules = SecurityModules()
  /// The devices under /dev, which a privileged container gets.
  public var devices: [Device] = []

  public struct Device: Sendable {
    public let path: String
    let json: JSONValue
    /// The cgroup rule that allows access to the device.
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

  /// Returns the `oom_score_adj` of a container, limited to what this host can set.
  func oomScore(_ qosClass: PodResources.QoSClass, requestedBytes: Int64) -> Int {
    let score = qosClass.oomScore(thousandths: Int(requestedBytes / max(1, memoryBytes / 1000)))
    return capabilities.containsCapability("SYS_RESOURCE") ? score : max(score, ownOOMScore)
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
