import Base
import Linux
import NodeAgentCore

/// Creates cgroups for pods that run as host processes: one for each process, in each writable
/// hierarchy. If no hierarchy is writable, the processes run without cgroups.
struct HostProcessCgroups {

  private let parent: ParentCgroup
  /// Whether each kind of limit can be enforced on this host.
  let limitsMemory: Bool
  let limitsCPU: Bool
  let limitsPIDs: Bool
  /// Why memory or CPU limits cannot be enforced, or an empty string if both can.
  let enforcementError: String

  /// Probes by creating a cgroup, which tests permissions, read-only mounts and delegation.
  init(hierarchy: CgroupHierarchy) {
    var writable: [String] = []
    var missing: [CgroupHierarchy.DelegationFailure] = []
    for mount in Set(ParentCgroup.accountingControllers.compactMap(hierarchy.mountPoint(of:))) {
      guard let undelegated = ParentCgroup(hierarchy, mounts: [mount]).probeCgroupCreation() else {
        continue
      }
      writable.append(mount)
      missing += undelegated
    }
    func canEnforce(_ controller: String) -> Bool {
      writable.contains { $0 == hierarchy.mountPoint(of: controller) }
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

  /// Creates a process's cgroup, with the enforceable limits. `name` must be unique on the host.
  func createCgroup(_ name: String, limits: ResourceLimits, pidsMax: Int64?) throws(Errno) {
    let group = parent.descendantCgroup(name)
    _ = try parent.createChild(name)
    var resources = ContainerResources()
    resources.limits.memoryBytes = limitsMemory ? limits.memoryBytes : nil
    resources.limits.cpuMillicores = limitsCPU ? limits.cpuMillicores : nil
    for setting in CgroupValues(resources).limitSettings(parent.version) {
      try group.write(setting)
    }
    if limitsPIDs { try group.write(.pidLimit(pidsMax)) }
  }

  func existingCgroup(_ name: String) -> Cgroup { parent.descendantCgroup(name) }

  func remove(_ group: Cgroup) throws(Errno) {
    try group.remove()
    parent.removeIfEmpty()
  }

}
