import JSON

/// The two interfaces of the kernel's control groups. A hybrid host has its controllers in the
/// first.
public enum CgroupVersion: Hashable, Sendable {
  case v1
  case v2
}

/// Requests and limits in the kernel's units, converted as the kubelet converts them.
public struct CgroupValues: Equatable, Sendable {
  /// 1024 for each core that is requested.
  var shares: Int64
  /// Processor time in each period; nil for no limit.
  var quotaMicroseconds: Int64?
  public private(set) var memoryBytes: Int64?

  static let periodMicroseconds: Int64 = 100_000
  /// The bounds within which the kernel takes them.
  private static let sharesRange: ClosedRange<Int64> = 2...262_144
  private static let quotaRange: ClosedRange<Int64> = 1000...(1 << 44) - 1

  /// A text for one file of a control group.
  public struct Setting: Equatable, Sendable {
    public let file: String
    public let text: String

    public init(_ file: String, _ text: String) {
      self.file = file
      self.text = text
    }

    /// The limit on processes and threads, which is the same file in both cgroup versions.
    public static func pidLimit(_ limit: Int64?) -> Setting {
      Setting("pids.max", limit.map { "\($0)" } ?? "max")
    }
  }

  public init(_ resources: ContainerResources) {
    func scaled(_ millicores: Int64, by perCore: Int64, into range: ClosedRange<Int64>) -> Int64 {
      let amount = min(millicores, range.upperBound) * perCore / 1000
      return min(max(amount, range.lowerBound), range.upperBound)
    }
    shares = scaled(resources.requests.cpuMillicores ?? 0, by: 1024, into: Self.sharesRange)
    quotaMicroseconds = resources.limits.cpuMillicores.map {
      scaled($0, by: Self.periodMicroseconds, into: Self.quotaRange)
    }
    memoryBytes = resources.limits.memoryBytes
  }

  /// Takes the limits that a group has now from the texts of its `quotaFile` and `memoryFile`.
  public init(quota: String, memory: String) {
    // Both `max` and -1 stand for no limit.
    func limit(_ text: String) -> Int64? { Int64(text.prefix { $0.isNumber }) }
    shares = Self.sharesRange.lowerBound
    quotaMicroseconds = limit(quota)
    memoryBytes = limit(memory)
  }

  /// These values with each limit raised to the other's, where that is higher.
  public func widened(to other: CgroupValues) -> CgroupValues {
    func wider(_ one: Int64?, _ other: Int64?) -> Int64? {
      guard let one, let other else { return nil }
      return max(one, other)
    }
    var values = self
    values.quotaMicroseconds = wider(quotaMicroseconds, other.quotaMicroseconds)
    values.memoryBytes = wider(memoryBytes, other.memoryBytes)
    return values
  }

  /// The settings of the limits that there are, without shares or swap: a process of the host gets
  /// no more.
  public func limitSettings(_ version: CgroupVersion) -> [Setting] {
    (memoryBytes == nil ? [] : [memory(version)])
      + (quotaMicroseconds == nil ? [] : [quota(version)])
  }

  /// All settings, in an order that the kernel accepts for a group whose memory limit is now
  /// `oldMemoryBytes`. Memory comes first: it alone can be refused, and then nothing has changed.
  public func settings(
    _ version: CgroupVersion, hasSwapAccounting: Bool, oldMemoryBytes: Int64? = nil
  ) -> [Setting] {
    var settings = [memory(version)]
    switch version {
    case .v1:
      if hasSwapAccounting { settings.append(Setting(version.swapFile, "\(memoryBytes ?? -1)")) }
      // The limit of memory and swap together may never be below that of memory alone.
      if memoryBytes ?? .max > oldMemoryBytes ?? .max { settings.reverse() }
    case .v2:
      if hasSwapAccounting { settings.append(Setting(version.swapFile, "0")) }
    }
    return settings + [weight(version), quota(version)]
  }

  /// The setting for the CPU request.
  func weight(_ version: CgroupVersion) -> Setting {
    switch version {
    case .v1: Setting("cpu.shares", "\(shares)")
    // The range of shares, mapped onto that of weights, 1...10000.
    case .v2: Setting("cpu.weight", "\(1 + (shares - 2) * 9999 / 262_142)")
    }
  }

  /// The members of `linux.resources` in a container's config.json.
  func members(_ version: CgroupVersion, hasSwapAccounting: Bool) -> JSONObject {
    var members = JSONObject()
    switch version {
    case .v1:
      let limit = memoryBytes.map { JSONValue.integer($0) }
      members["memory"] = .compactObject([
        "limit": limit, "swap": hasSwapAccounting ? limit : .none,
      ])
      members["cpu"] = .compactObject([
        "shares": .integer(shares), "quota": quotaMicroseconds.map { .integer($0) },
      ])
    case .v2:
      var files = JSONObject()
      for setting in settings(.v2, hasSwapAccounting: hasSwapAccounting) {
        files[setting.file] = .string(setting.text)
      }
      // All processes of a container are killed together, as under the kubelet.
      files["memory.oom.group"] = "1"
      members["unified"] = .object(files)
    }
    return members
  }

  private func memory(_ version: CgroupVersion) -> Setting {
    Setting(version.memoryFile, version.text(ofLimit: memoryBytes))
  }

  /// The period is left as the kernel sets it.
  private func quota(_ version: CgroupVersion) -> Setting {
    Setting(version.quotaFile, version.text(ofLimit: quotaMicroseconds))
  }
}

/// The names of a group's files. Each begins with its controller's name, if it has one.
extension CgroupVersion {
  public var memoryFile: String { self == .v1 ? "memory.limit_in_bytes" : "memory.max" }
  public var swapFile: String { self == .v1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max" }
  public var quotaFile: String { self == .v1 ? "cpu.cfs_quota_us" : "cpu.max" }
  /// Has a line `oom_kill N`.
  public var oomKillsFile: String { self == .v1 ? "memory.oom_control" : "memory.events" }
  public var threadsFile: String { self == .v1 ? "tasks" : "cgroup.threads" }

  fileprivate func text(ofLimit limit: Int64?) -> String {
    limit.map { "\($0)" } ?? (self == .v1 ? "-1" : "max")
  }
}
