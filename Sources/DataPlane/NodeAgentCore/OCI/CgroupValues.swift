import JSON

/// The version of the kernel's cgroup interface. A hybrid host has its controllers in v1.
public enum CgroupVersion: Hashable, Sendable {
  case v1
  case v2
}

/// Requests and limits in the kernel's units, converted as in the kubelet.
public struct CgroupValues: Equatable, Sendable {
  /// The CPU shares: 1024 for each requested core.
  var shares: Int64
  /// The CPU time in each period; nil for no limit.
  var quotaMicroseconds: Int64?
  public private(set) var memoryBytes: Int64?

  static let periodMicroseconds: Int64 = 100_000
  /// The ranges that the kernel accepts.
  private static let sharesRange: ClosedRange<Int64> = 2...262_144
  private static let quotaRange: ClosedRange<Int64> = 1000...(1 << 44) - 1

  public struct FileSetting: Equatable, Sendable {
    public let file: String
    public let text: String

    public init(_ file: String, _ text: String) {
      self.file = file
      self.text = text
    }

    /// The limit on processes and threads, which is the same file in both cgroup versions.
    public static func pidLimit(_ limit: Int64?) -> FileSetting {
      FileSetting("pids.max", limit.map { "\($0)" } ?? "max")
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

  /// Parses a cgroup's current limits from the contents of its `quotaFile` and `memoryFile`.
  public init(quota: String, memory: String) {
    // Both `max` and -1 mean no limit.
    func parseLimit(_ text: String) -> Int64? { Int64(text.prefix { $0.isNumber }) }
    shares = Self.sharesRange.lowerBound
    quotaMicroseconds = parseLimit(quota)
    memoryBytes = parseLimit(memory)
  }

  public func withLimitsRaised(to other: CgroupValues) -> CgroupValues {
    func higherLimit(_ one: Int64?, _ other: Int64?) -> Int64? {
      guard let one, let other else { return nil }
      return max(one, other)
    }
    var values = self
    values.quotaMicroseconds = higherLimit(quotaMicroseconds, other.quotaMicroseconds)
    values.memoryBytes = higherLimit(memoryBytes, other.memoryBytes)
    return values
  }

  /// Returns the settings for a host process: only the specified limits, without shares or swap.
  public func limitSettings(_ version: CgroupVersion) -> [FileSetting] {
    (memoryBytes == nil ? [] : [memoryLimitSetting(version)])
      + (quotaMicroseconds == nil ? [] : [cpuQuotaSetting(version)])
  }

  /// Returns all settings, in an order that the kernel accepts for a cgroup whose memory limit is
  /// `oldMemoryBytes`. Only memory can be rejected, so it comes first: a rejection changes nothing.
  public func orderedSettings(
    _ version: CgroupVersion, hasSwapAccounting: Bool, oldMemoryBytes: Int64? = nil
  ) -> [FileSetting] {
    var settings = [memoryLimitSetting(version)]
    switch version {
    case .v1:
      if hasSwapAccounting {
        settings.append(FileSetting(version.swapFile, "\(memoryBytes ?? -1)"))
      }
      // The limit for memory plus swap must never be below the memory limit.
      if memoryBytes ?? .max > oldMemoryBytes ?? .max { settings.reverse() }
    case .v2:
      if hasSwapAccounting { settings.append(FileSetting(version.swapFile, "0")) }
    }
    return settings + [cpuWeightSetting(version), cpuQuotaSetting(version)]
  }

  func cpuWeightSetting(_ version: CgroupVersion) -> FileSetting {
    switch version {
    case .v1: FileSetting("cpu.shares", "\(shares)")
    // Maps the range of shares to the range of weights, 1...10000.
    case .v2: FileSetting("cpu.weight", "\(1 + (shares - 2) * 9999 / 262_142)")
    }
  }

  /// The members of `linux.resources` in a container's config.json.
  func ociResourceFields(_ version: CgroupVersion, hasSwapAccounting: Bool) -> JSONObject {
    var members = JSONObject()
    switch version {
    case .v1:
      let limit = memoryBytes.map { JSONValue.integer($0) }
      members["memory"] = .objectOmittingNils([
        "limit": limit, "swap": hasSwapAccounting ? limit : .none,
      ])
      members["cpu"] = .objectOmittingNils([
        "shares": .integer(shares), "quota": quotaMicroseconds.map { .integer($0) },
      ])
    case .v2:
      var files = JSONObject()
      for setting in orderedSettings(.v2, hasSwapAccounting: hasSwapAccounting) {
        files[setting.file] = .string(setting.text)
      }
      // All processes of a container are OOM-killed together, as in the kubelet.
      files["memory.oom.group"] = "1"
      members["unified"] = .object(files)
    }
    return members
  }

  private func memoryLimitSetting(_ version: CgroupVersion) -> FileSetting {
    FileSetting(version.memoryFile, version.text(ofLimit: memoryBytes))
  }

  /// Sets only the quota. The CFS period keeps the kernel's default.
  private func cpuQuotaSetting(_ version: CgroupVersion) -> FileSetting {
    FileSetting(version.quotaFile, version.text(ofLimit: quotaMicroseconds))
  }
}

/// The names of a cgroup's files. Each starts with its controller's name, if it has one.
extension CgroupVersion {
  public var memoryFile: String { self == .v1 ? "memory.limit_in_bytes" : "memory.max" }
  public var swapFile: String { self == .v1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max" }
  public var quotaFile: String { self == .v1 ? "cpu.cfs_quota_us" : "cpu.max" }
  /// The file that contains the line `oom_kill N`.
  public var oomKillsFile: String { self == .v1 ? "memory.oom_control" : "memory.events" }
  public var threadsFile: String { self == .v1 ? "tasks" : "cgroup.threads" }

  fileprivate func text(ofLimit limit: Int64?) -> String {
    limit.map { "\($0)" } ?? (self == .v1 ? "-1" : "max")
  }
}
