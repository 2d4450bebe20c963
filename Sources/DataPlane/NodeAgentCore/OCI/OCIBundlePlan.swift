import Base
import ImageStoreCore
public import JSON

/// Computes a container's config.json (OCI runtime specification 1.0.2) from the pod's spec and the
/// host's properties.
public struct OCIBundlePlan: Sendable {
  private let spec: ContainerSpec
  private let container: OCIContainer
  private let sandbox: Sandbox
  private let host: ContainerHostProperties
  public var qosClass = PodResources.QoSClass.bestEffort
  public var accounts = ImageAccounts()
  public var seccomp: SeccompProfile?
  public var volumes: [BindMount] = []
  /// The block volumes, and the devices from plugins.
  public var devices: [ContainerHostProperties.Device] = []
  public var imageMounts: [BindMount] = []
  /// The path of a PID namespace to join; nil if the container uses a new one or the host's.
  public var processNamespace: String?

  public init(_ spec: ContainerSpec, in sandbox: Sandbox, on host: ContainerHostProperties) {
    guard let container = spec.oci else { preconditionFailure("a host's process has no bundle") }
    self.spec = spec
    self.container = container
    self.sandbox = sandbox
    self.host = host
  }

  /// The image's `VOLUME` paths that need a mount, because none of the pod's `volumes` covers them.
  /// The root and the kernel's directories are omitted. Parents come first.
  public var imageVolumes: [String] {
    let paths = container.image.volumes.compactMap { path -> String? in
      let parts = VolumePath.components(path)
      guard let first = parts.first, !parts.contains(".."), !path.utf8.contains(0),
        !["dev", "proc", "sys"].contains(first), !volumes.contains(where: { $0.coversPath(path) })
      else { return nil }
      return "/" + parts.joined(separator: "/")
    }
    return Set(paths.map { ByteComparedString($0) }).sorted().map(\.string)
  }

  /// Returns the process settings. Throws if the user is not in the image, or if the host cannot
  /// enforce the container's confinement.
  public func makeContainerProcess() throws(HostOperationError) -> ContainerProcessSettings {
    let security = container.security
    var user = try accounts.resolveUser(for: security, imageUser: container.image.user)
    // CDI ignores the group 0.
    var added = security.otherGroups + container.edits.groups.filter { $0 != 0 }
    if security.mergesImageGroups {
      added += try Set(container.options.groupNames).sorted().map(accounts.groupID(named:))
    }
    user.groups = Set(user.groups + added).sorted()
    if let count = sandbox.users?.count, let id = ([user.id] + user.groups).max(), id >= count {
      throw HostOperationError(
        "user and group IDs must be below \(count) when hostUsers is false, "
          + "but the container uses \(id)")
    }
    // The Pod Security level `restricted` allows any Localhost profile, but not CAP_SETUID.
    // Requiring that capability keeps restricted pods from using this profile.
    if security.seccomp == .localhost(SeccompProfile.buildsName),
      sandbox.users == nil || !security.capabilities.containsCapability("SETUID")
    {
      let missing =
        sandbox.users == nil
        ? "hostUsers: false in the pod spec" : "SETUID in securityContext.capabilities.add"
      throw HostOperationError(
        "the seccomp profile \(SeccompProfile.buildsName) requires \(missing)")
    }
    let defaults = [
      EnvironmentVariable("PATH", ContainerTemplate.searchPath),
      EnvironmentVariable("HOME", accounts.homeDirectory(of: user)),
    ]
    let missing = defaults.filter { variable in
      !spec.environment.contains { $0.name == variable.name }
    }
    let directory = spec.workingDirectory ?? "/"
    return ContainerProcessSettings(
      user: user, environment: (spec.environment + missing).map(\.assignment),
      directory: directory.hasPrefix(bytes: "/") ? directory : "/" + directory,
      capabilities: security.capabilities.intersection(host.capabilities),
      forbidsNewPrivileges: security.forbidsNewPrivileges,
      oomScore: host.oomScore(
        qosClass,
        requestedBytes: (container.resources.requests.memoryBytes ?? 0)
          &+ container.sharedMemoryBytes),
      appArmorProfile: try host.modules.resolveAppArmorProfile(for: security),
      hasSeccompFilter: seccomp != nil, hasUserNamespace: sandbox.users != nil, addedGroups: added)
  }

  /// Returns config.json. It sets no host name, because the pod's containers share one.
  public func makeConfigJSON(_ process: ContainerProcessSettings, root: String, cgroup: String)
    -> JSONValue
  {
    let security = container.security
    let mounts = ContainerMounts(
      volumes: volumes, ofImage: imageMounts, sandbox: sandbox, security: security)
    let mapping = sandbox.users.map { users -> JSONValue in
      [["containerID": 0, "hostID": .integer(users.firstHostID), "size": .integer(users.count)]]
    }
    var resources = CgroupValues(container.resources)
      .ociResourceFields(host.cgroups, hasSwapAccounting: host.hasSwapAccounting)
    // The runtime itself allows /dev/null and the other standard devices.
    resources["devices"] = .array(
      [["allow": .bool(security.isPrivileged), "access": "rwm"]]
        + (security.isPrivileged ? [] : devices.map(\.rule)))
    let paths = Set(devices.map(\.path))
    let hostDevices = security.isPrivileged ? host.devices.filter { !paths.contains($0.path) } : []
    let linux = JSONValue.objectOmittingNils([
      "namespaces": namespaces, "uidMappings": mapping, "gidMappings": mapping,
      "cgroupsPath": .string(cgroup), "resources": .object(resources),
      "devices": .array((hostDevices + devices).map(\.json)),
      "maskedPaths": .strings(security.masksKernelFiles ? ContainerMounts.maskedPaths : []),
      "readonlyPaths": .strings(security.masksKernelFiles ? ContainerMounts.readOnlyPaths : []),
      "rootfsPropagation": mounts.rootPropagation.map { .string($0) },
      "seccomp": seccomp?.json(architecture: host.architecture, capabilities: process.capabilities),
    ])
    return .objectOmittingNils([
      "ociVersion": "1.0.2",
      "process": process.ociProcessJSON(spec.arguments, isTerminal: container.console.isTerminal),
      "root": ["path": .string(root), "readonly": .bool(security.isRootReadOnly)],
      "mounts": .array((mounts.json.array ?? []) + container.edits.runtimeMounts),
      "hooks": container.edits.runtimeHooks, "linux": linux,
    ])
  }

  /// A namespace with a path is joined, one without is created, and an omitted one is the host's.
  private var namespaces: JSONValue {
    let shared = [
      ("user", sandbox.users?.path), ("network", sandbox.network), ("ipc", sandbox.ipc),
      ("uts", sandbox.uts),
    ]
    var all = shared.filter { $0.1 != nil } + [("mount", nil)]
    if sandbox.processes != .host { all.append(("pid", processNamespace)) }
    if host.cgroups == .v2, !container.security.isPrivileged { all.append(("cgroup", nil)) }
    return .array(
      all.map { type, path in
        .objectOmittingNils(["type": .string(type), "path": path.map { .string($0) }])
      })
  }
}
