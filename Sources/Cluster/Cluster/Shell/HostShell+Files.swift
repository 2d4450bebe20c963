import Base
public import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgent
import NodeAgentCore
import Reconcilers

extension HostShell {
  static let freeBytesMin: UInt64 = 512 << 20

  func perform(_ effect: FileEffect, _ state: inout HostState) throws {
    switch effect {
    case .readAll:
      state.files = try HostFiles(in: directory, system: state.files.environment.system)
    case .read(let path): state.contents = try Files.readIfPresent(path)
    case .checkExistence(let path): state.contents = Files.exists(path) ? Bytes() : nil
    case .write(let path, let bytes): try Files.update(path, to: bytes)
    case .replace(let path, let bytes): try Files.replace(path, with: bytes)
    case .rename(let path, let target): try Files.rename(path, to: target)
    case .remove(let paths): for path in paths { try Files.removeTree(path) }
    case .removeDurably(let path):
      try Files.remove(path)
      try Files.syncDirectory(Files.directory(of: path))
    case .lock(let lock):
      if locks[lock] == nil { locks[lock] = try acquire(lock) }
      state.locks = Set(locks.keys)
    case .unlock(let lock):
      try locks.removeValue(forKey: lock)?.file.unlock()
      state.locks = Set(locks.keys)
    case .prepareDirectory(let isRestoring): try prepareDirectory(isRestoring: isRestoring)
    case .saveSession:
      if let identity = try ProcessIdentity.current() {
        try Files.update(directory.hostAgentSession, to: identity.line)
      }
    case .deleteKeys: try directory.deleteKeys()
    case .moveDataAside(let member):
      if let previous = try directory.memberDataDirectory(of: member).moveAside() {
        steps.printStep("previous data", previous)
      }
    case .validate(let configuration): try validate(configuration)
    }
  }

  private func acquire(_ lock: HostLock) throws -> HeldFile? {
    // An observation must work on a read-only disk.
    let file = try Files.open(
      lock.path(in: directory),
      lock == .stop ? .read : [lock == .observation ? .read : .write, .create], mode: 0o600)
    if lock == .files {
      try file.lock()
    } else if try !file.tryLock(exclusive: lock != .observation) {
      return nil
    }
    return HeldFile(file)
  }

  private func validate(_ configuration: FileEffect.Configuration) throws {
    switch configuration {
    case .scheduler:
      guard Files.exists(directory.schedulerFile) else { return }
      do { _ = try SchedulerConfiguration(file: directory.schedulerFile) } catch {
        throw CommandError(error.message)
      }
    case .registries: if let problem = directory.registriesProblem { throw CommandError(problem) }
    case .apiServerFiles(let flags): try APIServerOptions.checkFiles(namedBy: flags)
    case .settings(let plan): try plan.checkSettings()
    }
  }

  private func prepareDirectory(isRestoring: Bool) throws {
    let searchPath = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    let requiredPrograms = [("sh", "dash"), ("sleep", "coreutils")]
    let missing = requiredPrograms.filter { Process.findExecutable($0.0, path: searchPath) == nil }
    guard missing.isEmpty else {
      throw CommandError(
        "required programs not found: \(missing.map(\.0).joined(separator: ", "))",
        advice: "run 'apt-get install -y \(missing.map(\.1).joined(separator: " "))'")
    }
    try directory.requireNoConflictingFiles(isRestoring: isRestoring)
    let space = try CommandError.withContext(
      "cannot use the cluster directory \(directory.path)",
      advice: "use --dir to choose a writable directory"
    ) {
      try directory.create()
      return try Files.fileSystemSpace(directory.path)
    }
    let shortage =
      "\(directory.path): only \(formatMebibytes(space.availableBytes)) of disk space is free"
    if space.availableBytes < Self.freeBytesMin {
      guard Files.exists(directory.clusterFile) else {
        throw CommandError(
          "\(shortage), but 512 MiB are required",
          advice: "free up disk space, or choose another --dir")
      }
      // The agent has to run in order to evict pods and delete unused images.
      printError("Warning: \(shortage); pods may be evicted until there is more space")
    }
    updateDiskReserve(availableBytes: space.availableBytes)
    steps.printStep(
      "preflight",
      "\(Machine.processorCount) processors, \(formatMebibytes(space.availableBytes)) free in "
        + directory.path)
  }

  /// Reserves some disk space while enough is available, and releases it when the disk is full, so
  /// that a start can still write its PID files and certificates.
  private func updateDiskReserve(availableBytes: UInt64) {
    let reservedBytes: UInt64 = 4 << 20
    do throws(Errno) {
      if availableBytes < reservedBytes {
        try Files.removeTree(directory.reserveFile)
      } else if availableBytes > 4 * reservedBytes {
        let file = try Files.open(directory.reserveFile, [.write, .create], mode: 0o600)
        try file.allocate(from: 0, count: reservedBytes)
      }
    } catch {
      printError(
        "Warning: cannot update the reserved disk space (\(directory.reserveFile)): \(error); "
          + "the cluster may fail to start if the disk is full")
    }
  }
}

extension Files {
  static func readIfPresent(_ path: String) throws -> Bytes? {
    do throws(Errno) { return try read(path) } catch {
      if error == .notFound || error == .notDirectory { return nil }
      throw CommandError("cannot read \(path): \(error)")
    }
  }
}

extension HostSystem {
  static var current: HostSystem {
    get throws {
      let start = try ProcessStatus.read(pid: Machine.processID)?.startTicks ?? 0
      var system = HostSystem(
        executable: try Machine.executablePath(), isRoot: Machine.userID == 0,
        process: HostProcess(pid: Machine.processID, startTicks: start))
      system.nsenter = Process.findExecutable(
        "nsenter", path: "/usr/bin:/bin:" + (Machine.environmentValue("PATH") ?? "/usr/sbin"))
      system.proxyVariables = Machine.environment.filter(ProxyVariables.isProxyVariable).sorted()
      return system
    }
  }
}

extension HostFiles {
  init(in directory: ClusterDirectory, system: HostSystem? = nil) throws {
    try self.init(in: directory, system: try system ?? .current, read: Files.readIfPresent) {
      MemberDataDirectory(path: $0).exists
    }
  }
}

extension HostEnvironment {
  init(of plan: ClusterPlan, in directory: ClusterDirectory) throws {
    try self.init(of: plan, in: directory, system: try .current, read: Files.readIfPresent)
  }
}

extension HostMembershipHistory {
  init(in directory: ClusterDirectory) throws {
    self.init(try Files.readJSON(directory.hostHistoryFile))
  }
}

extension ClusterPlan {
  /// Reads the plan that an earlier `up`, `init` or `join` saved. Returns nil if there is none.
  public static func read(_ directory: ClusterDirectory) throws -> ClusterPlan? {
    try read(in: directory, with: Files.readIfPresent)
  }

  public static func readExisting(in directory: ClusterDirectory) throws -> ClusterPlan {
    try read(directory).required(in: directory)
  }

  func otherHosts(in directory: ClusterDirectory) throws -> [Host] {
    membership == nil ? [] : otherHosts(in: try HostMembershipHistory(in: directory))
  }

  /// Returns the processes that this executable would run for the plan.
  func table(in directory: ClusterDirectory) throws -> ProcessTable {
    ClusterCommandLines(self, environment: try HostEnvironment(of: self, in: directory)).table
  }
}

extension ProcessTable {
  /// Reads the table that the supervisor uses.
  init(in directory: ClusterDirectory) throws {
    self = try CommandError.withContext("cannot read \(directory.processesFile)") {
      try ProcessTable(decoding: Files.read(directory.processesFile))
    }
  }
}
