import Base
import ImageStoreCore
import JSON
import Linux
import NodeAgentCore
import Objects

/// The OCI bundle from which the runtime starts a container, `<pod>/containers/<name>`:
///
///     config.json           for the runtime
///     process               the process settings for exec commands
///     seccomp               the filter as compiled by the runtime
///     rootfs, upper, work   the overlay
///     layer                 the path that replaces upper and work; see `PersistentWritableLayers`
///     volumes/<n>           the directory for a `VOLUME` of the image
///
/// Each attempt gets a new bundle, and bundles are not reused after a reboot, so nothing is synced.
struct ContainerBundle: Sendable {
  let path: String
  private let directory: PodDirectory
  private let container: String

  init(_ directory: PodDirectory, container: String) {
    self.directory = directory
    self.container = container
    path = "\(directory.path)/containers/\(container)"
  }

  /// Creates the bundle, replacing that of an earlier attempt. The pod's cgroup must exist.
  func create(
    _ spec: ContainerSpec, in sandbox: Sandbox, qosClass: PodResources.QoSClass,
    mounts: [BindMount], processNamespace: String?
  ) throws(HostOperationError) {
    guard let oci = spec.oci else { preconditionFailure("a host's process has no bundle") }
    try remove()
    let cgroups = try ContainerCgroups(directory)
    let host = try mapErrnoToHostFailure(to: "list the host's devices") { () throws(Errno) in
      try ContainerHostProperties.read(
        podGroup: cgroups.pod, withDevices: oci.security.isPrivileged)
    }
    let root = ContainerRootFileSystem(path: try prepareRootPath(for: sandbox.users), bundle: path)
    let layers = PersistentWritableLayers(node: NodeDirectory(containing: directory))
    let persistentLayer = try layers.claimLayer(oci.options, container: container, of: directory)
    if let persistentLayer { try SmallStateFile.write(Bytes(persistentLayer), at: path + "/layer") }
    try root.mount(layers: oci.image.layers, users: sandbox.users, persistentLayer: persistentLayer)
    var plan = OCIBundlePlan(spec, in: sandbox, on: host)
    plan.qosClass = qosClass
    plan.processNamespace = processNamespace
    plan.seccomp = try seccompProfile(for: oci.security)
    plan.accounts = try root.readAccounts()
    plan.volumes = mounts
    plan.devices = try
      (oci.edits.deviceNodes + VolumeDirectories(directory).deviceNodes(oci.blockDevices))
      .map(ContainerHostProperties.Device.findDevices).flatMap(\.self)
    plan.imageMounts = try root.createVolumes(plan.imageVolumes, users: sandbox.users)
    let process = try plan.makeContainerProcess()
    let configuration = plan.makeConfigJSON(
      process, root: root.path, cgroup: cgroups.cgroupPath(container: container))
    try mapErrnoToHostFailure(to: "write the OCI bundle \(path)") { () throws(Errno) in
      try writeFile("process", process.encoded)
      try writeFile("config.json", Bytes(configuration.text()))
    }
  }

  /// Returns the document for `runc exec --process`.
  func execProcessJSON(_ arguments: [String], isTerminal: Bool) throws(HostOperationError)
    -> JSONValue
  {
    let exec = DockerCompatibility.ExecOptions(arguments)
    var process = try readProcessSettings()
    try process.apply(exec, accounts: exec.user == nil ? ImageAccounts() : readCurrentAccounts())
    return process.ociProcessJSON(exec.command, isTerminal: isTerminal)
  }

  /// Reads the accounts again, because many images create or renumber their user when they start.
  private func readCurrentAccounts() throws(HostOperationError) -> ImageAccounts {
    let configuration = try? JSONValue(parsing: Files.read(path + "/config.json"))
    guard let rootPath = configuration?["root"]?["path"]?.string else {
      throw HostOperationError("cannot read the OCI bundle \(path)")
    }
    return try ContainerRootFileSystem(path: rootPath, bundle: path).readAccounts()
  }

  func readProcessSettings() throws(HostOperationError) -> ContainerProcessSettings {
    let file = path + "/process"
    let bytes = try HostFileOperations.read(file)
    do { return try ContainerProcessSettings(decoding: bytes) } catch {
      throw HostOperationError(PodDirectoryError.contents(path: file, error).message)
    }
  }

  /// The directory of the writable layer, if that is one of the `PersistentWritableLayers`.
  var persistentLayerPath: String? { try? Files.read(path + "/layer").text }

  func remove() throws(HostOperationError) {
    if let persistentLayerPath { PersistentWritableLayers.markUsed(of: persistentLayerPath) }
    try mapErrnoToHostFailure(to: "remove the OCI bundle \(path)") { () throws(Errno) in
      // Unmount the overlay first, because its directories must not change while it is mounted.
      if Files.exists(userNamespaceMountPath) { try Mounts.removeTree(userNamespaceMountPath) }
      try Mounts.detach(path + "/rootfs")
      try Mounts.removeTree(path)
    }
  }

  // MARK: - Seccomp

  /// Saves the seccomp filter that the runtime has loaded into a created but not yet started
  /// container, so that probes can load the same filter. Call it on the thread that reaps children.
  func saveSeccompFilter(of pid: Int32) {
    do {
      guard try readProcessSettings().hasSeccompFilter else { return }
      try writeFile("seccomp.new", ContainerExecSpecification.seccompFilter(of: pid))
      try Files.rename(path + "/seccomp.new", to: seccompFilterPath)
    } catch {
      // Not every kernel can export filters. Probes then run through the runtime.
      return
    }
  }

  var seccompFilterPath: String { path + "/seccomp" }

  private func seccompProfile(for security: ContainerSecurityContext) throws(HostOperationError)
    -> SeccompProfile?
  {
    switch security.seccomp {
    case .unconfined: return nil
    case .runtimeDefault, .localhost(SeccompProfile.buildsName):
      return SeccompProfile(
        defaultFor: security, allowsNamespaces: security.seccomp != .runtimeDefault)
    case .localhost(let name):
      let file = "\(NodeDirectory(containing: directory).path)/seccomp/\(name)"
      let bytes = try mapErrnoToHostFailure(to: "load the seccomp profile \(file)") {
        () throws(Errno) in
        try Files.read(file)
      }
      return try SeccompProfile(bytes, path: file)
    }
  }

  // MARK: - Files

  /// The mount point of the overlay for a pod with a user namespace. The runtime accesses the
  /// overlay as that namespace's root user, which cannot enter the node's directory. Only that user
  /// may enter this directory.
  private var userNamespaceMountPath: String {
    "/run/keelson-" + directory.cgroupName(container: container)
  }

  private func prepareRootPath(for users: Sandbox.UserNamespace?) throws(HostOperationError)
    -> String
  {
    try mapErrnoToHostFailure(to: "create the OCI bundle \(path)") { () throws(Errno) in
      // Create the bundle first, because cleanup finds `userNamespaceMountPath` through it.
      try Files.makeDirectories(path)
      // The runtime rejects a root path that contains a symbolic link.
      guard let users else {
        let bundle = try Files.open(path, [.read, .directory])
        return try Files.linkTarget(bundle.procPath) + "/rootfs"
      }
      try Files.makeDirectory(userNamespaceMountPath)
      try Files.setOwner(userNamespaceMountPath, user: nil, group: users.firstHostID)
      try Files.setMode(userNamespaceMountPath, 0o710)
      return userNamespaceMountPath + "/rootfs"
    }
  }

  private func writeFile(_ name: String, _ bytes: Bytes) throws(Errno) {
    try Files.open("\(path)/\(name)", [.write, .create, .truncate]).write(bytes)
  }
}
