import Base
import Linux
import NodeAgentCore

/// The cgroups of one pod's containers:
///
///     /keelson/pod-<uid>-<checksum of its directory>/container-<name>-<container ID>
///
/// The names are derived from the pod's directory, so the cgroups can be found after a crash.
/// Tracing agents read the container ID from the path; earlier releases did not append it. Pods of
/// all QoS classes are siblings, weighted by their requests.
struct ContainerCgroups: Sendable {
  private let parent: ParentCgroup
  private let name: String
  private let directory: PodDirectory

  init(_ directory: PodDirectory) throws(HostFailure) {
    self.init(directory, in: try trying(to: "find the cgroup hierarchy", ParentCgroup.discover))
  }

  init(_ directory: PodDirectory, in parent: ParentCgroup) {
    self.parent = parent
    self.directory = directory
    name = "pod-" + directory.hostWideName
  }

  var pod: Cgroup { parent.group(name) }

  func group(container: String) -> Cgroup { parent.group(name(of: container)) }

  /// Returns the container's cgroup path, as used in config.json.
  func path(container: String) -> String { "\(ParentCgroup.path)/\(name(of: container))" }

  /// Creates the pod's cgroup. While containers run in it, its limits are only raised. `resize`
  /// lowers them, after lowering those of the containers.
  func ensure(_ resources: PodResources) throws(HostFailure) {
    if let bytes = resources.total.limits.memoryBytes, bytes < 1 << 20 {
      // Nothing can start with less, and the kernel's error would not point to the usual cause, a
      // missing unit.
      throw HostFailure(
        "resources.limits.memory is too low (\(bytes) bytes): specify a unit, for example 128Mi")
    }
    let pod = pod
    let (missing, isInUse) = try trying(to: "create the cgroup \(ParentCgroup.path)/\(name)") {
      () throws(Errno) in (try parent.createChild(name), try pod.hasChildGroups())
    }
    if let message = missing.compactMap(\.enforcementError).first { throw HostFailure(message) }
    let values = CgroupValues(resources.total)
    try pod.set(isInUse ? values.widened(to: pod.values) : values)
  }

  /// Limits the processes and threads of the whole pod, if the host has the `pids` controller. The
  /// node agent does not start without that controller if the user has set a limit.
  func limitPIDs(to limit: Int64?) throws(HostFailure) {
    let (pod, setting) = (pod, CgroupValues.Setting.pidLimit(limit))
    guard pod.has(setting.file) else { return }
    try trying(to: "set the pod's PID limit") { () throws(Errno) in try pod.write(setting) }
  }

  /// Sets a container's limits for huge pages, in bytes by page size, before it is created.
  func limitHugePages(of container: String, to limits: [Int64: Int64]) throws(HostFailure) {
    try HugePagePools.limit(group: path(container: container), to: limits, in: parent.hierarchy)
  }

  /// Updates the cgroups of the pod and its running containers, so that a container's limit never
  /// exceeds its pod's.
  func resize(
    pod resources: PodResources, containers: [String: ContainerResources]
  ) throws(HostFailure) {
    try ensure(resources)
    for (name, resources) in containers.sorted(by: { $0.key < $1.key }) {
      try group(container: name).set(CgroupValues(resources))
    }
    try pod.set(CgroupValues(resources.total))
  }

  /// Call this before the container's cgroup is removed.
  func wasOutOfMemory(container: String) -> Bool {
    group(container: container).outOfMemoryKills > 0
  }

  /// Kills the remaining processes of a container, and removes its cgroup.
  func remove(container: String) throws(HostFailure) {
    try trying(
      to: "remove the cgroup \(path(container: container))",
      group(container: container).remove)
  }

  func removeAll() throws(HostFailure) {
    try trying(to: "remove the cgroup \(ParentCgroup.path)/\(name)", pod.remove)
    parent.removeIfEmpty()
  }

  /// Without a prefix, a container named `tasks` would collide with the kernel's file of that name.
  private func name(of container: String) -> String {
    let id = AttemptDirectory(pod: directory, container: container).runtime?.id
    return "\(name)/container-\(container)" + (id.map { "-" + $0 } ?? "")
  }
}
