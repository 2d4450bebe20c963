import Base
import Linux
import NodeAgentCore

/// Control groups for pods that are processes of the host: one for each process, in each hierarchy
/// that the caller may write. On a host that lets it write none, they run without.
struct HostProcessCgroups {
  typealias Group = Cgroup

  private let parent: ParentCgroup
  /// Which limits can be kept on this host.
  let limitsMemory: Bool
  let limitsCPU: Bool
  let limitsPIDs: Bool
  /// The reason why it keeps less than both; empty where it does not.
  let enforcementError: String

  /// Probes by creating a cgroup, which tests permissions, read-only mounts and delegation.
  init(hierarchy: CgroupHierarchy) {
    var writable: [String] = []
    var missing: [CgroupHierarchy.DelegationFailure] = []
    for mount in Set(ParentCgroup.accountingControllers.compactMap(hierarchy.mount(of:))) {
      guard let undelegated = ParentCgroup(hierarchy, mounts: [mount]).probe() else { continue }
      writable.append(mount)
      missing += undelegated
    }
    func canEnforce(_ controller: String) -> Bool {
      writable.contains { $0 == hierarchy.mount(of: controller) }
        && !missing.contains { $0.controller == controller }
    }
    parent = ParentCgroup(hierarchy, mounts: writable)
    limitsMemory = canEnforce("memory")
    limitsCPU = canEnforce("cpu")
    limitsPIDs = canEnforce("pids")
    enforcementError =
      if hierarchy.mode == .none {
        "no cgroup file system is mounted"
      } else if writable.isEmpty {
        "the node agent cannot create cgroups"
      } else if hierarchy.mode != .v2, !(canEnforce("memory") && canEnforce("cpu")) {
        "with cgroup v1, the node agent needs write access to both the cpu and memory controllers"
      } else {
        missing.compactMap(\.enforcementError).joined(separator: "; ")
      }
  }

  /// Makes the group of a process and sets the limits that can be kept. `name` is unique on the
  /// host.
  func create(_ name: String, limits: ResourceLimits, pidsMax: Int64?) throws(Errno) -> Group {
    let group = parent.group(name)
    _ = try parent.createChild(name)
    var resources = ContainerResources()
    resources.limits.memoryBytes = limitsMemory ? limits.memoryBytes : nil
    resources.limits.cpuMillicores = limitsCPU ? limits.cpuMillicores : nil
    for setting in CgroupValues(resources).limitSettings(parent.version) {
      try group.write(setting)
    }
    if limitsPIDs { try group.write(.pidLimit(pidsMax)) }
    return group
  }

  /// The group as an earlier supervisor made it.
  func existing(_ name: String) -> Group { parent.group(name) }

  func remove(_ group: Group) throws(Errno) {
    try group.remove()
    parent.removeIfEmpty()
  }

  func outOfMemoryKills(_ group: Group) -> Int { group.outOfMemoryKills }
}
