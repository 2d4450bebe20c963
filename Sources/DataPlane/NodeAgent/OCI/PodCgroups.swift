import Base
import Linux
import NodeAgentCore

/// Control groups for pods that are processes of the host: one for each process, in each hierarchy
/// that the caller may write. On a host that lets it write none, they run without.
struct PodCgroups {
  typealias Group = Cgroup

  private let home: CgroupHome
  /// Which limits can be kept on this host.
  let keepsMemory: Bool
  let keepsProcessor: Bool
  let limitsPIDs: Bool
  /// The reason why it keeps less than both; empty where it does not.
  let shortcoming: String

  /// Probes by creating a cgroup, which tests permissions, read-only mounts and delegation.
  init(hierarchy: CgroupHierarchy) {
    var writable: [String] = []
    var missing: [CgroupHierarchy.Undelegated] = []
    for mount in Set(CgroupHome.countingControllers.compactMap(hierarchy.mount(of:))) {
      guard let undelegated = CgroupHome(hierarchy, mounts: [mount]).tryOut() else { continue }
      writable.append(mount)
      missing += undelegated
    }
    func keeps(_ controller: String) -> Bool {
      writable.contains { $0 == hierarchy.mount(of: controller) }
        && !missing.contains { $0.controller == controller }
    }
    home = CgroupHome(hierarchy, mounts: writable)
    keepsMemory = keeps("memory")
    keepsProcessor = keeps("cpu")
    limitsPIDs = keeps("pids")
    shortcoming =
      if hierarchy.mode == .none {
        "no cgroup file system is mounted"
      } else if writable.isEmpty {
        "the node agent cannot create cgroups"
      } else if hierarchy.mode != .v2, !(keeps("memory") && keeps("cpu")) {
        "with cgroup v1, the node agent needs write access to both the cpu and memory controllers"
      } else {
        missing.compactMap(\.shortcoming).joined(separator: "; ")
      }
  }

  /// Makes the group of a process and sets the limits that can be kept. `name` is unique on the
  /// host.
  func make(_ name: String, limits: ResourceLimits, pidsMax: Int64?) throws(Errno) -> Group {
    let group = home.group(name)
    _ = try home.make(name)
    var resources = ContainerResources()
    resources.limits.memoryBytes = keepsMemory ? limits.memoryBytes : nil
    resources.limits.cpuMillicores = keepsProcessor ? limits.cpuMillicores : nil
    for setting in CgroupValues(resources).limitSettings(home.version) { try group.write(setting) }
    if limitsPIDs { try group.write(.pidLimit(pidsMax)) }
    return group
  }

  /// The group as an earlier supervisor made it.
  func existing(_ name: String) -> Group { home.group(name) }

  func remove(_ group: Group) throws(Errno) {
    try group.remove()
    home.removeIfEmpty()
  }

  func outOfMemoryKills(_ group: Group) -> Int { group.outOfMemoryKills }
}
