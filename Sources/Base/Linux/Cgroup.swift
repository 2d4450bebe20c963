internal import Base

/// Where the host's control groups are mounted: v1, v2, or both at once (hybrid).
public struct CgroupHierarchy: Hashable, Sendable {
  public enum Mode: Hashable, Sendable { case none, v1, hybrid, v2 }

  /// v1 controllers (`memory`, `cpu`, `pids`, ...) and where each is mounted.
  public let controllerMounts: [String: String]
  public let unifiedMount: String?
  public let unifiedControllers: [String]
  /// The group of this process in each v1 controller's tree, and in v2 under the empty name.
  public let ownGroups: [String: String]

  public var mode: Mode {
    switch (controllerMounts.isEmpty, unifiedMount) {
    case (true, nil): .none
    case (true, .some): .v2
    case (false, nil): .v1
    case (false, .some): .hybrid
    }
  }

  /// Returns the directory of this process's cgroup for a controller, preferring v1 to v2. Returns
  /// nil if the host does not have the controller.
  public func ownDirectory(controller: String) -> String? {
    if let mount = controllerMounts[controller], let group = ownGroups[controller] {
      return mount + (group == "/" ? "" : group)
    }
    if let unifiedMount, unifiedControllers.contains(controller), let group = ownGroups[""] {
      return unifiedMount + (group == "/" ? "" : group)
    }
    return nil
  }

  public struct DelegationFailure: Error, Hashable, Sendable {
    public let controller: String
    /// The cgroup.subtree_control file that does not list the controller.
    public let path: String
    public let cause: Errno
  }

  /// Enables v2 controllers at each level from the mount's root to `directory`, because a cgroup
  /// has only those in its parent's cgroup.subtree_control (cgroups(7)). Returns those that failed.
  public func delegateControllers(_ controllers: [String], below directory: String)
    -> [DelegationFailure]
  {
    guard let root = unifiedMount, directory == root || directory.hasPrefix(bytes: root + "/")
    else { return [] }
    var levels = [root]
    for name in directory.dropFirst(root.count).split(byte: "/") {
      levels.append("\(levels[levels.count - 1])/\(name)")
    }
    return controllers.compactMap { controller in
      for level in levels {
        let path = level + "/cgroup.subtree_control"
        do throws(Errno) {
          let enabled = try Files.read(path).text.split(whereSeparator: \.isWhitespace)
          if enabled.contains(Substring(controller)) { continue }
          try enableController(controller, in: level)
        } catch {
          return DelegationFailure(controller: controller, path: path, cause: error)
        }
      }
      return nil
    }
  }

  /// Enables a controller for the children of a cgroup. That fails if the cgroup has processes,
  /// except in the host's root cgroup, so those in a container's root cgroup are moved to a child.
  private func enableController(_ controller: String, in cgroup: String) throws(Errno) {
    // Retry, because a process can fork while the cgroup's processes are being moved.
    var attemptsLeft = 8
    while true {
      do throws(Errno) {
        try Files.open(cgroup + "/cgroup.subtree_control", .write).write(Bytes("+\(controller)"))
        return
      } catch {
        guard error == .busy, cgroup == unifiedMount, attemptsLeft > 0 else { throw error }
      }
      attemptsLeft -= 1
      try Files.makeDirectories(cgroup + "/init", mode: 0o755)
      let target = try Files.open(cgroup + "/init/cgroup.procs", .write)
      for pid in try Files.read(cgroup + "/cgroup.procs").text.split(byte: "\n") {
        // The process may have exited. If it remains, the next attempt fails.
        try? target.write(Bytes(String(pid)))
      }
    }
  }

  /// Reads /proc/self/mountinfo, /proc/self/cgroup and the v2 root's cgroup.controllers.
  public static func discover() throws(Errno) -> CgroupHierarchy {
    // Filter the lines as bytes, because a node has hundreds of mounts and `String` is slow.
    let mounts = try Files.read("/proc/self/mountinfo").array.split(separator: UInt8(ascii: "\n"))
      .filter {
        $0.split(separator: UInt8(ascii: " ")).dropLast(2).last?.starts(with: "cgroup".utf8) == true
      }
      .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
    let groups = try Files.read("/proc/self/cgroup").text
    let unified = unifiedMount(in: mounts)
    var controllers = ""
    if let unified {
      do { controllers = try Files.read(unified + "/cgroup.controllers").text } catch .notFound {}
    }
    return CgroupHierarchy(mountInfo: mounts, groups: groups, unifiedControllers: controllers)
  }

  /// Parses the contents of mountinfo (proc_pid_mountinfo(5)), cgroup (cgroups(7)) and
  /// cgroup.controllers.
  public init(mountInfo: String, groups: String, unifiedControllers: String) {
    var own: [String: String] = [:]
    for line in groups.split(byte: "\n") {
      let parts = line.split(byte: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard parts.count == 3 else { continue }
      for controller in parts[1].split(byte: ",", omittingEmptySubsequences: false) {
        own[String(controller)] = String(parts[2])
      }
    }
    var mounts: [String: String] = [:]
    for mount in CgroupHierarchy.mounts(in: mountInfo) where mount.type == "cgroup" {
      for option in mount.options where own[option] != nil && !option.hasPrefix("name=") {
        mounts[option] = mounts[option] ?? mount.directory
      }
    }
    controllerMounts = mounts
    ownGroups = own
    unifiedMount = CgroupHierarchy.unifiedMount(in: mountInfo)
    self.unifiedControllers = unifiedControllers.split(whereSeparator: \.isWhitespace)
      .map(String.init)
  }

  private static func unifiedMount(in mountInfo: String) -> String? {
    mounts(in: mountInfo).first { $0.type == "cgroup2" }?.directory
  }

  private static func mounts(
    in mountInfo: String
  ) -> [(type: String, directory: String, options: [String])] {
    mountInfo.split(byte: "\n").compactMap { line in
      let fields = line.split(byte: " ")
      guard let dash = fields.firstIndex(of: "-"), dash >= 6, fields.count > dash + 3 else {
        return nil
      }
      return (
        String(fields[dash + 1]), String(fields[4]),
        fields[dash + 3].split(byte: ",").map(String.init)
      )
    }
  }
}
