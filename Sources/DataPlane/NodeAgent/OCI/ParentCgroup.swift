import Base
import Linux
import NodeAgentCore

/// The `keelson` cgroup at the root of each hierarchy: the parent of the pod cgroups of all nodes
/// on this host. It is created with its first child and removed with its last.
struct ParentCgroup: Sendable {
  let hierarchy: CgroupHierarchy
  private let mounts: [String]

  static let path = "/keelson"
  static let controllers = ["memory", "cpu", "pids"]
  /// cgroup v1 accounts for CPU time in a separate controller, which may be mounted separately.
  static let accountingControllers = controllers + ["cpuacct"]
  /// All users need access, because the root user of a user namespace is not the host's root user.
  private static let mode: UInt32 = 0o755
  private static let attemptsMax = 16

  var version: CgroupVersion { hierarchy.mode == .v2 ? .v2 : .v1 }

  init(_ hierarchy: CgroupHierarchy, mounts: [String]) {
    self.hierarchy = hierarchy
    self.mounts = Set(mounts).sorted()
  }

  /// Returns the parent cgroup in every hierarchy, as runc creates a container's cgroup in each.
  static func discover() throws(Errno) -> ParentCgroup { try cached.get() }

  /// Discovered once per process, because the mount table grows with every pod.
  private static let cached = Result { () throws(Errno) -> ParentCgroup in
    let hierarchy = try CgroupHierarchy.discover()
    let named = ["/sys/fs/cgroup/systemd"].filter(Mounts.isMountPoint)
    let unified = hierarchy.unifiedMount.map { [$0] } ?? []
    return ParentCgroup(hierarchy, mounts: hierarchy.controllerMounts.values + named + unified)
  }

  /// Returns a descendant cgroup, which does not have to exist.
  func descendantCgroup(_ name: String) -> Cgroup {
    var controllerDirectories: [String: String] = [:]
    for controller in Self.accountingControllers {
      guard let mount = hierarchy.mountPoint(of: controller), mounts.contains(mount) else {
        continue
      }
      controllerDirectories[controller] = "\(mount)\(Self.path)/\(name)"
    }
    return Cgroup(
      version: version, directories: mounts.map { "\($0)\(Self.path)/\(name)" },
      controllerDirectories: controllerDirectories, name: "\(Self.path)/\(name)")
  }

  /// Returns the v2 controllers that could not be enabled for the child.
  func createChild(_ name: String) throws(Errno) -> [CgroupHierarchy.DelegationFailure] {
    try withParentDirectories { directory throws(Errno) in
      try Self.makeDirectory("\(directory)/\(name)")
    }
  }

  /// Applies a setting to the parent cgroup itself, unless it already has that value.
  func apply(_ setting: CgroupValues.FileSetting) throws(Errno) {
    let parent = descendantCgroup(".")
    guard parent.readNumber(in: setting.file) != Int64(setting.text) else { return }
    try parent.write(setting)
  }

  /// Checks whether cgroups can be created here, and cleans up afterwards. Returns nil if they
  /// cannot, and otherwise the v2 controllers that could not be enabled.
  func probeCgroupCreation() -> [CgroupHierarchy.DelegationFailure]? {
    defer { removeIfEmpty() }
    return try? withParentDirectories { directory throws(Errno) in
      _ = try Files.open(directory + "/cgroup.procs", .write)
    }
  }

  func removeIfEmpty() {
    for directory in mounts.map({ $0 + Self.path }) {
      do throws(Errno) {
        try Files.removeDirectory(directory)
      } catch {
        // The cgroup is already removed, or will be removed together with its last child.
        continue
      }
    }
  }

  /// Creates the parent cgroup in each hierarchy and calls `body` with its directory. Retries if
  /// another process removes the empty cgroup concurrently.
  private func withParentDirectories(
    _ body: (String) throws(Errno) -> Void
  ) throws(Errno) -> [CgroupHierarchy.DelegationFailure] {
    var missing: [CgroupHierarchy.DelegationFailure] = []
    for _ in 0..<Self.attemptsMax {
      do throws(Errno) {
        for directory in mounts.map({ $0 + Self.path }) {
          try Self.makeDirectory(directory)
          try body(directory)
          if version == .v2 {
            missing = hierarchy.delegateControllers(Self.controllers, below: directory)
          }
        }
        if !missing.contains(where: \.cause.indicatesRemovedCgroup) { return missing }
      } catch {
        guard error.indicatesRemovedCgroup else { throw error }
      }
    }
    // The kernel returns the same error for a missing controller as for a removed cgroup.
    guard !missing.isEmpty else { throw .busy }
    return missing
  }

  private static func makeDirectory(_ path: String) throws(Errno) {
    try ignoringErrno(.exists) { () throws(Errno) in
      try Files.makeDirectory(path, mode: mode)
      try Files.setMode(path, mode)
    }
  }
}

extension CgroupHierarchy {
  func mountPoint(of controller: String) -> String? {
    mode == .v2 ? unifiedMount : controllerMounts[controller]
  }
}

extension Errno {
  /// The kernel returns ENODEV for a cgroup that is being removed.
  fileprivate var indicatesRemovedCgroup: Bool { self == .notFound || rawValue == 19 }
}

extension CgroupHierarchy.DelegationFailure {
  /// Why a limit cannot be enforced; nil for the optional controller `pids`.
  var enforcementError: String? {
    controller == "pids"
      ? nil : "cannot enable the \(controller) cgroup controller in \(path): \(cause)"
  }
}
