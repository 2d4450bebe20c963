import Base
import Linux
import NodeAgentCore

/// The cgroups of one pod's containers:
///
///     /keelson/pod-<uid>-<checksum of its directory>/container-<name>-<container ID>
///
/// The names are derived from the pod's directory, so the cgroups can be found after a crash.
/// Tracing agents read the container ID from the path. Pods of all QoS classes are siblings,
/// weighted by their requests.
struct ContainerCgroups: Sendable {
  private let parent: ParentCgroup
  private let name: String
  private let directory: PodDirectory

  init(_ directory: PodDirectory) throws(HostOperationError) {
    self.init(
      directory,
      in: try mapErrnoToHostFailure(to: "find the cgroup hierarchy", ParentCgroup.discover))
  }

  init(_ directory: PodDirectory, in parent: ParentCgroup) {
    self.parent = parent
    self.directory = directory
    name = "pod-" + directory.hostWideName
  }

  var pod: Cgroup { parent.descendantCgroup(name) }

  func cgroup(container: String) -> Cgroup { parent.descendantCgroup(cgroupName(of: container)) }

  /// Returns the container's cgroup path, as used in config.json.
  func cgroupPath(container: String) -> String {
    "\(ParentCgroup.path)/\(cgroupName(of: container))"
  }

  /// Creates the pod's cgroup. While containers run in it, its limits are only raised. `resize`
  /// lowers them, after lowering those of the containers.
  func ensurePodCgroup(_ resources: PodResources) throws(HostOperationError) {
    if let bytes = resources.total.limits.memoryBytes, bytes < 1 << 20 {
      // No container can start with less than 1 MiB, and the kernel's error would not point to the
      // usual cause, a missing unit.
      throw HostOperationError(
        "resources.limits.memory is too low (\(bytes) bytes): specify a unit, for example 128Mi")
    }
    try createOrRaisePodCgroup(resources)
  }

  private func createOrRaisePodCgroup(_ resources: PodResources) throws(HostOperationError) {
    let pod = pod
    let (missing, isInUse) = try mapErrnoToHostFailure(
      to: "create the cgroup \(ParentCgroup.path)/\(name)"
    ) { () throws(Errno) in (try parent.createChild(name), try pod.hasChildGroups()) }
    if let message = missing.compactMap(\.enforcementError).first {
      throw HostOperationError(message)
    }
    let values = CgroupValues(resources.total)
    try pod.setLimits(isInUse ? values.withLimitsRaised(to: pod.values) : values)
  }

  /// Limits the processes and threads of the whole pod, if the host has the `pids` controller. The
  /// node agent does not start without that controller if the user has set a limit.
  func limitPIDs(to limit: Int64?) throws(HostOperationError) {
    let (pod, setting) = (pod, CgroupValues.FileSetting.pidLimit(limit))
    guard pod.hasControllerFile(setting.file) else { return }
    try mapErrnoToHostFailure(to: "set the pod's PID limit") { () throws(Errno) in
      try pod.write(setting)
    }
  }

  /// Sets a container's limits for huge pages, in bytes by page size, before it is created.
  func limitHugePages(of container: String, to limits: [Int64: Int64]) throws(HostOperationError) {
    try HugePagePools.createLimitedCgroup(
      group: cgroupPath(container: container), to: limits, in: parent.hierarchy)
  }

  /// Updates the cgroups of the pod and its running containers, so that a container's limit never
  /// exceeds its pod's. Changes nothing if any of the new memory limits is below the usage.
  func resize(
    pod resources: PodResources, containers: [String: ContainerResources]
  ) throws(HostOperationError) {
    var changes = containers.sorted { $0.key < $1.key }.map {
      (cgroup(container: $0.key), CgroupValues($0.value))
    }
    changes.append((pod, CgroupValues(resources.total)))
    for (cgroup, values) in changes { try cgroup.checkMemoryUsage(fits: values) }
    try createOrRaisePodCgroup(resources)
    for (cgroup, values) in changes { try cgroup.setLimits(values) }
  }

  func remove(container: String) throws(HostOperationError) {
    try mapErrnoToHostFailure(
      to: "remove the cgroup \(cgroupPath(container: container))",
      cgroup(container: container).remove)
  }

  func removeAll() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "remove the cgroup \(ParentCgroup.path)/\(name)", pod.remove)
    parent.removeIfEmpty()
  }

  /// Without a prefix, a container named `tasks` would collide with the kernel's file of that name.
  private func cgroupName(of container: String) -> String {
    let id = ContainerAttemptDirectory(pod: directory, container: container).runtime?.id
    return "\(name)/container-\(container)" + (id.map { "-" + $0 } ?? "")
  }
}
