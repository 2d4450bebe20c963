import Base
import Linux
import NodeAgentCore

/// A cgroup, which has a directory in each hierarchy.
struct Cgroup: Sendable {
  let version: CgroupVersion
  let directories: [String]
  /// The directory of each of the controllers `memory`, `cpu`, `cpuacct` and `pids`.
  let controllerDirectories: [String: String]
  /// The cgroup's path, relative to the root of a hierarchy.
  var name = ""

  private static let killTimeout = Duration.seconds(5)

  /// The files to which a process writes to join the cgroup.
  var processFiles: [String] { directories.map { $0 + "/cgroup.procs" } }

  /// The files to which a single-threaded process writes to join the cgroup, in each hierarchy in
  /// which the cgroup exists. Moving a thread, which cgroup v1 allows, avoids a global lock that
  /// blocks every fork.
  var threadJoinFiles: [String] {
    directories.compactMap { [$0 + "/tasks", $0 + "/cgroup.procs"].first(where: Files.exists) }
  }

  // MARK: - Limits

  func hasControllerFile(_ file: String) -> Bool { path(of: file).map(Files.exists) ?? false }

  var values: CgroupValues {
    CgroupValues(quota: readText(of: version.quotaFile), memory: readText(of: version.memoryFile))
  }

  func write(_ setting: CgroupValues.FileSetting) throws(Errno) {
    guard let path = path(of: setting.file) else { throw .notFound }
    try Files.open(path, .write).write(Bytes(setting.text))
  }

  /// Throws if the memory limit is below the current usage.
  func setLimits(_ desired: CgroupValues) throws(HostOperationError) {
    // cgroup v2 would free memory by killing processes, whereas v1 returns EBUSY.
    if version == .v2 { try checkMemoryUsage(fits: desired) }
    for setting in desired.orderedSettings(
      version, hasSwapAccounting: hasControllerFile(version.swapFile),
      oldMemoryBytes: values.memoryBytes)
    {
      do throws(Errno) { try write(setting) } catch {
        if error == .busy { throw limitBelowUsageError(desired) }
        throw HostOperationError(
          "cannot set \(path(of: setting.file) ?? setting.file) to \(setting.text): \(error)")
      }
    }
  }

  /// Throws if `desired` lowers the memory limit below the memory that cannot be reclaimed.
  func checkMemoryUsage(fits desired: CgroupValues) throws(HostOperationError) {
    guard let limit = desired.memoryBytes, limit < values.memoryBytes ?? .max else { return }
    if unreclaimableBytes >= limit { throw limitBelowUsageError(desired) }
  }

  /// The error for a memory limit that is too low. Clients match the kubelet's wording.
  private func limitBelowUsageError(_ desired: CgroupValues) -> HostOperationError {
    let limit = desired.memoryBytes ?? .max
    return HostOperationError(
      "attempting to set memory limit (\(limit)) below current usage (\(memoryBytes ?? 0))")
  }

  var outOfMemoryKills: Int { Int(statValue("oom_kill", in: version.oomKillsFile)) }

  /// The memory that the kernel cannot reclaim by dropping the page cache.
  private var unreclaimableBytes: Int64 {
    // In cgroup v1, only the values with this prefix include descendants.
    let (stats, prefix) = (readKeyedStats(in: "memory.stat"), version == .v1 ? "total_" : "")
    return (memoryBytes ?? 0) - stats(prefix + "active_file") - stats(prefix + "inactive_file")
  }

  // MARK: - Members

  var threads: [Int32] {
    controllerDirectories["cpu"].map { Self.readPIDs(in: "\($0)/\(version.threadsFile)") } ?? []
  }

  func hasChildGroups() throws(Errno) -> Bool {
    guard let directory = controllerDirectories["memory"] else { return false }
    // A directory's link count is two, plus one for each subdirectory.
    return try Files.status(directory).linkCount > 2
  }

  /// Removes the cgroup and its descendants, and kills the processes that are still in them.
  func remove() throws(Errno) {
    // A removed v1 cgroup lingers, and meanwhile its parent's quota cannot be set below its own.
    if version == .v1, hasControllerFile(version.quotaFile) {
      try write(.init(version.quotaFile, "-1"))
    }
    let deadline = Machine.now() + Self.killTimeout
    for directory in directories { try Self.removeCgroupDirectory(directory, by: deadline) }
  }

  private static func removeCgroupDirectory(_ directory: String, by deadline: Instant) throws(Errno)
  {
    while Files.exists(directory) {
      do throws(Errno) { return try Files.removeDirectory(directory) } catch {
        if error == .notFound { return }
        guard error == .busy, Machine.now() < deadline else { throw error }
      }
      for name in try Files.list(directory) where Files.exists("\(directory)/\(name)/cgroup.procs")
      {
        try removeCgroupDirectory("\(directory)/\(name)", by: deadline)
      }
      try killMembers(of: directory)
    }
  }

  /// Kills all member processes, and waits briefly for the last one to exit.
  private static func killMembers(of directory: String) throws(Errno) {
    let members = readPIDs(in: directory + "/cgroup.procs")
    for pid in members {
      do throws(Errno) {
        let handle = try ProcessDescriptor(pid: pid)
        // The PID may have been reused, so check the membership after opening the handle.
        guard isMember(pid, of: directory) else { continue }
        try handle.signal(.kill)
        guard pid == members.last else { continue }
        try Epoll.wait(for: .readable, on: handle.rawValue, milliseconds: 20)
      } catch {
        if error != .noProcess { throw error }
      }
    }
  }

  private static func isMember(_ pid: Int32, of directory: String) -> Bool {
    Files.readKernelFile("/proc/\(pid)/cgroup").split(byte: "\n").contains { line in
      let group = line.drop { $0 != "/" }
      return group.hasPrefix(ParentCgroup.path) && directory.hasSuffix(group)
    }
  }

  // MARK: - Files

  private func path(of file: String) -> String? {
    controllerDirectories[String(file.prefix { $0 != "." })].map { "\($0)/\(file)" }
  }

  private func readText(of file: String) -> String {
    path(of: file).map(Files.readKernelFile) ?? ""
  }

  func readNumber(in file: String) -> Int64? { Int64(readText(of: file).prefix { $0.isNumber }) }

  /// Returns the number in the line `name number`, or 0 if there is no such line.
  func statValue(_ name: String, in file: String) -> Int64 { readKeyedStats(in: file)(name) }

  /// Reads a file of `name number` lines once, and returns a lookup function.
  func readKeyedStats(in file: String) -> (_ name: String) -> Int64 {
    let lines = readText(of: file).utf8.split(separator: UInt8(ascii: "\n"))
    return { name in
      let prefix = "\(name) ".utf8
      let line = lines.first { $0.starts(with: prefix) }
      return line.flatMap { Int64(Substring($0.dropFirst(prefix.count))) } ?? 0
    }
  }

  /// Reads a list of PIDs. Omits processes of other PID namespaces, which are listed as 0.
  private static func readPIDs(in path: String) -> [Int32] {
    Files.readKernelFile(path).split(byte: "\n").compactMap { Int32($0) }.filter { $0 > 0 }
  }
}

extension Files {
  /// Reads a file in /proc or /sys. Returns an empty string if the kernel lacks the feature, or if
  /// the process or cgroup no longer exists.
  static func readKernelFile(_ path: String) -> String { (try? read(path).text) ?? "" }
}
