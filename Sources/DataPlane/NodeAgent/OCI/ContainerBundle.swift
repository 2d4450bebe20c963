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
///     layer                 the path that replaces upper and work; see `PersistentLayers`
///     volumes/<n>           the directory for a `VOLUME` of the image
///
/// Each attempt gets a new bundle, and bundles are not reused after a reboot, so nothing is synced.
struct ContainerBundle: Sendable {
  let path: String
  private let directory: PodDirectory
  private let container: String

  private static let defaultProfile = "/usr/share/containers/seccomp.json"

  init(_ directory: PodDirectory, container: String) {
    self.directory = directory
    self.container = container
    path = "\(directory.path)/containers/\(container)"
  }

  /// Creates the bundle, replacing that of an earlier attempt. The pod's cgroup must exist.
  func create(
    _ spec: ContainerSpec, in sandbox: Sandbox, qosClass: PodResources.QoSClass,
    mounts: [BindMount],
    processNamespace: String?
  ) throws(HostFailure) {
    guard let oci = spec.oci else { preconditionFailure("a host's process has no bundle") }
    try remove()
    let cgroups = try ContainerCgroups(directory)
    let host = try trying(to: "list the host's devices") { () throws(Errno) in
      try ContainerHost.read(podGroup: cgroups.pod, withDevices: oci.security.isPrivileged)
    }
    let root = ContainerRoot(path: try prepareRootPath(for: sandbox.users), bundle: path)
    let layers = PersistentLayers(node: NodeDirectory(containing: directory))
    let persistentLayer = try layers.claim(oci.options, container: container, of: directory)
    if let persistentLayer { try SmallFile.write(Bytes(persistentLayer), at: path + "/layer") }
    try root.mount(layers: oci.image.layers, users: sandbox.users, persistentLayer: persistentLayer)
    var plan = BundlePlan(spec, in: sandbox, on: host)
    plan.qosClass = qosClass
    plan.processNamespace = processNamespace
    plan.seccomp = try profile(for: oci.security)
    plan.accounts = ImageAccounts(
      passwd: try root.text(of: "/etc/passwd"), group: try root.text(of: "/etc/group"))
    plan.volumes = mounts
    plan.devices = try
      (oci.edits.deviceNodes + VolumeDirectories(directory).deviceNodes(oci.blockDevices))
      .map(ContainerHost.Device.all).flatMap(\.self)
    plan.imageMounts = try root.createVolumes(plan.imageVolumes, users: sandbox.users)
    let process = try plan.process()
    let configuration = plan.configuration(
      process, root: root.path, cgroup: cgroups.path(container: container))
    try trying(to: "write the OCI bundle \(path)") { () throws(Errno) in
      try write("process", process.encoded)
      try write("config.json", Bytes(configuration.text()))
    }
  }

  /// Returns the document for `runc exec --process`.
  func process(_ arguments: [String], isTerminal: Bool) throws(HostFailure) -> JSONValue {
    let exec = ContainerControl.Exec(arguments)
    var process = try process()
    try process.apply(exec, accounts: exec.user == nil ? ImageAccounts() : currentAccounts())
    return process.json(exec.command, isTerminal: isTerminal)
  }

  /// Reads the accounts again, because many images create or renumber their user when they start.
  private func currentAccounts() throws(HostFailure) -> ImageAccounts {
    guard
      let rootPath = (try? JSONValue(parsing: Files.read(path + "/config.json")))?["root"]?["path"]?
        .string
    else {
      throw HostFailure("cannot read the OCI bundle \(path)")
    }
    let root = ContainerRoot(path: rootPath, bundle: path)
    return ImageAccounts(
      passwd: try root.text(of: "/etc/passwd"), group: try root.text(of: "/etc/group"))
  }

  func process() throws(HostFailure) -> ContainerProcess {
    let file = path + "/process"
    let bytes = try trying(to: "read \(file)") { () throws(Errno) in try Files.read(file) }
    do {
      return try ContainerProcess(decoding: bytes)
    } catch {
      throw HostFailure(PodDirectoryError.contents(path: file, error).message)
    }
  }

  /// The directory of the writable layer, if that is one of the `PersistentLayers`.
  var persistentLayerPath: String? { try? Files.read(path + "/layer").text }

  func remove() throws(HostFailure) {
    if let persistentLayerPath { PersistentLayers.markUsed(of: persistentLayerPath) }
    try trying(to: "remove the OCI bundle \(path)") { () throws(Errno) in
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
      guard try process().hasSeccompFilter else { return }
      try write("seccomp.new", ContainerEntry.seccompFilter(of: pid))
      try Files.rename(path + "/seccomp.new", to: seccompFilterPath)
    } catch {
      // Not every kernel can export filters. Probes then run through the runtime.
      return
    }
  }

  var seccompFilterPath: String { path + "/seccomp" }

  private func profile(for security: ContainerSecurity) throws(HostFailure) -> SeccompProfile? {
    switch security.seccomp {
    case .unconfined: nil
    case .runtimeDefault, .localhost(SeccompProfile.buildsName):
      try Self.profile(
        at: Self.defaultProfile, hint: " (on Debian, install golang-github-containers-common)"
      )
      .restricted(for: security, allowsNamespaces: security.seccomp != .runtimeDefault)
    case .localhost(let name):
      try Self.profile(at: "\(NodeDirectory(containing: directory).path)/seccomp/\(name)")
    }
  }

  private static func profile(at file: String, hint: String = "") throws(HostFailure)
    -> SeccompProfile
  {
    let bytes = try trying(to: "load the seccomp profile \(file)\(hint)") { () throws(Errno) in
      try Files.read(file)
    }
    return try SeccompProfile(bytes, path: file)
  }

  // MARK: - Files

  /// The directory for the overlay of a pod with a user namespace. The runtime accesses the overlay
  /// as that namespace's root, which cannot enter the node's directory. Only that user may enter
  /// this one.
  private var userNamespaceMountPath: String {
    "/run/keelson-" + directory.cgroupName(container: container)
  }

  private func prepareRootPath(for users: Sandbox.UserNamespace?) throws(HostFailure) -> String {
    try trying(to: "create the OCI bundle \(path)") { () throws(Errno) in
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

  private func write(_ name: String, _ bytes: Bytes) throws(Errno) {
    try Files.open("\(path)/\(name)", [.write, .create, .truncate]).write(bytes)
  }
}
