import Base
import Linux
import NodeAgentCore

/// The control group `keelson` at the root of each hierarchy, which holds the groups of all nodes
/// of this host. It is made with the first of them and removed with the last.
struct ParentCgroup: Sendable {
  let hierarchy: CgroupHierarchy
  /// Where its hierarchies are mounted.
  private let mounts: [String]

  static let path = "/keelson"
  static let controllers = ["memory", "cpu", "pids"]
  /// Version 1 counts processor time in a controller of its own, which may be mounted apart.
  static let accountingControllers = controllers + ["cpuacct"]
  /// Others may enter: the root of a user namespace is not the host's.
  private static let mode: UInt32 = 0o755
  private static let attemptsMax = 16

  var version: CgroupVersion { hierarchy.mode == .v2 ? .v2 : .v1 }

  init(_ hierarchy: CgroupHierarchy, mounts: [String]) {
    self.hierarchy = hierarchy
    self.mounts = Set(mounts).sorted()
  }

  /// The home in every hierarchy, since runc makes a container's group in each.
  static func discover() throws(Errno) -> ParentCgroup { try cached.get() }

  /// Looked for once by each process: the table of mounts grows with every pod.
  private static let cached = Result { () throws(Errno) -> ParentCgroup in
    let hierarchy = try CgroupHierarchy.discover()
    let named = ["/sys/fs/cgroup/systemd"].filter(Mounts.isMountPoint)
    let unified = hierarchy.unifiedMount.map { [$0] } ?? []
    return ParentCgroup(hierarchy, mounts: hierarchy.controllerMounts.values + named + unified)
  }

  /// A group below the home, which need not exist.
  func group(_ name: String) -> Cgroup {
    var controllerDirectories: [String: String] = [:]
    for controller in Self.accountingControllers {
      guard let mount = hierarchy.mount(of: controller), mounts.contains(mount) else { continue }
      controllerDirectories[controller] = "\(mount)\(Self.path)/\(name)"
    }
    return Cgroup(
      version: version, directories: mounts.map { "\($0)\(Self.path)/\(name)" },
      controllerDirectories: controllerDirectories, name: "\(Self.path)/\(name)")
  }

  /// Makes a group directly below the home, and answers the v2 controllers that do not reach it.
  func createChild(_ name: String) throws(Errno) -> [CgroupHierarchy.DelegationFailure] {
    try withParent { directory throws(Errno) in try Self.makeDirectory("\(directory)/\(name)") }
  }

  /// Applies a setting to the parent cgroup itself, unless it already has that value.
  func apply(_ setting: CgroupValues.Setting) throws(Errno) {
    let parent = group(".")
    guard parent.number(in: setting.file) != Int64(setting.text) else { return }
    try parent.write(setting)
  }

  /// Finds out whether groups can be made here, and leaves nothing behind. Answers nil where they
  /// cannot, and else as `createChild` does.
  func probe() -> [CgroupHierarchy.DelegationFailure]? {
    defer { removeIfEmpty() }
    return try? withParent { directory throws(Errno) in
      _ = try Files.open(directory + "/cgroup.procs", .write)
    }
  }

  /// Removes the home from each hierarchy in which it is empty.
  func removeIfEmpty() {
    for directory in mounts.map({ $0 + Self.path }) {
      do throws(Errno) {
        // An earlier release made its home for root alone. Its supervisors may still run, and would
        // not hand the controllers down a second time.
        if version == .v2, try Files.status(directory).mode != Self.mode { continue }
        try Files.removeDirectory(directory)
      } catch {
        // It is gone already, or whoever removes its last group will come here too.
        continue
      }
    }
  }

  /// Makes the home in each hierarchy and runs `body` with its folder. Another process may remove
  /// an empty home at any moment; then all is done again.
  private func withParent(
    _ body: (String) throws(Errno) -> Void
  ) throws(Errno) -> [CgroupHierarchy.DelegationFailure] {
    var missing: [CgroupHierarchy.DelegationFailure] = []
    for _ in 0..<Self.attemptsMax {
      do throws(Errno) {
        for directory in mounts.map({ $0 + Self.path }) {
          try Self.makeDirectory(directory)
          try body(directory)
          if version == .v2 { missing = hierarchy.delegate(Self.controllers, below: directory) }
        }
        if !missing.contains(where: \.cause.indicatesRemovedCgroup) { return missing }
      } catch {
        guard error.indicatesRemovedCgroup else { throw error }
      }
    }
    // A controller that the kernel lacks is answered as a removed group is.
    guard !missing.isEmpty else { throw .busy }
    return missing
  }

  private static func makeDirectory(_ path: String) throws(Errno) {
    do throws(Errno) {
      try Files.makeDirectory(path, mode: mode)
      try Files.setMode(path, mode)
    } catch {
      guard error == .exists else { throw error }
    }
  }
}

extension CgroupHierarchy {
  /// The mount in which a controller's limits are set.
  func mount(of controller: String) -> String? {
    mode == .v2 ? unifiedMount : controllerMounts[controller]
  }
}

extension Errno {
  /// The kernel answers ENODEV for a control group that is being removed.
  fileprivate var indicatesRemovedCgroup: Bool { self == .notFound || rawValue == 19 }
}

extension CgroupHierarchy.DelegationFailure {
  /// Why a limit cannot be enforced; nil for the optional controller `pids`.
  var enforcementError: String? {
    controller == "pids"
      ? nil : "cannot enable the \(controller) cgroup controller in \(path): \(cause)"
  }
}
