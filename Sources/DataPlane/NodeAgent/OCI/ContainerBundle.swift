import Base
import ImageStoreCore
import JSON
import Linux
import NodeAgentCore
import Objects

/// The folder from which the runtime starts a container, `<pod>/containers/<name>`:
///
///     config.json           for the runtime
///     process               how further commands run in the container
///     seccomp               the filter as the runtime has compiled it
///     rootfs, upper, work   the overlay
///     layer                 the path that replaces upper and work; see `KeptLayers`
///     volumes/<n>           the directory for a `VOLUME` of the image
///
/// Each attempt gets a new one, and none outlasts a reboot, so nothing in it is synced.
struct ContainerBundle: Sendable {
  let path: String
  private let folder: PodDirectory
  private let container: String

  private static let defaultProfile = "/usr/share/containers/seccomp.json"

  init(_ folder: PodDirectory, container: String) {
    self.folder = folder
    self.container = container
    path = "\(folder.path)/containers/\(container)"
  }

  /// Replaces whatever an earlier attempt left. The pod's cgroup must exist.
  func make(
    _ spec: ContainerSpec, in sandbox: Sandbox, quality: PodResources.Quality, mounts: [BindMount],
    processNamespace: String?
  ) throws(HostFailure) {
    guard let oci = spec.oci else { preconditionFailure("a host's process has no bundle") }
    try remove()
    let cgroups = try ContainerCgroups(folder)
    let host = try trying(to: "list the host's devices") { () throws(Errno) in
      try ContainerHost.read(podGroup: cgroups.pod, withDevices: oci.security.isPrivileged)
    }
    let root = ContainerRoot(path: try placeOfRoot(for: sandbox.users), bundle: path)
    let layers = KeptLayers(node: NodeDirectory(holding: folder))
    let kept = try layers.claim(oci.options, container: container, of: folder)
    if let kept { try SmallFile.write(Bytes(kept), at: path + "/layer") }
    try root.mount(layers: oci.image.layers, users: sandbox.users, kept: kept)
    var plan = BundlePlan(spec, in: sandbox, on: host)
    plan.quality = quality
    plan.processNamespace = processNamespace
    plan.seccomp = try profile(for: oci.security)
    plan.accounts = ImageAccounts(
      passwd: try root.text(of: "/etc/passwd"), group: try root.text(of: "/etc/group"))
    plan.volumes = mounts
    plan.devices = try
      (oci.edits.deviceNodes + VolumeDirectories(folder).deviceNodes(oci.blockDevices))
      .map(ContainerHost.Device.all).flatMap(\.self)
    plan.imageMounts = try root.makeVolumes(plan.imageVolumes, users: sandbox.users)
    let process = try plan.process()
    let configuration = plan.configuration(
      process, root: root.path, cgroup: cgroups.path(container: container))
    try trying(to: "write the OCI bundle \(path)") { () throws(Errno) in
      try write("process", process.encoded)
      try write("config.json", Bytes(configuration.text()))
    }
  }

  /// The document for `runc exec --process`.
  func process(_ arguments: [String], isTerminal: Bool) throws(HostFailure) -> JSONValue {
    let exec = ContainerControl.Exec(arguments)
    var process = try process()
    try process.apply(exec, accounts: exec.user == nil ? ImageAccounts() : currentAccounts())
    return process.json(exec.command, isTerminal: isTerminal)
  }

  /// Reads the accounts again, because many images create or renumber their user when they start.
  private func currentAccounts() throws(HostFailure) -> ImageAccounts {
    guard
      let place = (try? JSONValue(parsing: Files.read(path + "/config.json")))?["root"]?["path"]?
        .string
    else {
      throw HostFailure("cannot read the OCI bundle \(path)")
    }
    let root = ContainerRoot(path: place, bundle: path)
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

  /// The directory of the writable layer, if that is one of the `KeptLayers`.
  var keptLayer: String? { try? Files.read(path + "/layer").text }

  func remove() throws(HostFailure) {
    if let keptLayer { KeptLayers.noteUse(of: keptLayer) }
    try trying(to: "remove the OCI bundle \(path)") { () throws(Errno) in
      // The overlay goes first: its folders must not change while it is mounted.
      if Files.exists(openPlace) { try Mounts.removeTree(openPlace) }
      try Mounts.detach(path + "/rootfs")
      try Mounts.removeTree(path)
    }
  }

  // MARK: - Seccomp

  /// Copies the filter that the runtime has loaded into a container that is created and not yet
  /// started, so that probes can load the very same. To be called on the thread that reaps.
  func keepSeccompFilter(of pid: Int32) {
    do {
      guard try process().hasSeccompFilter else { return }
      try write("seccomp.new", ContainerEntry.seccompFilter(of: pid))
      try Files.rename(path + "/seccomp.new", to: seccompFilterPath)
    } catch {
      // Not every kernel hands filters out. Probes then go through the runtime.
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
      try Self.profile(at: "\(NodeDirectory(holding: folder).path)/seccomp/\(name)")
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

  /// The runtime walks to the overlay as the root of the pod's user namespace, to whom the node's
  /// folder is closed. So the overlay is mounted here, where that user alone may enter.
  private var openPlace: String { "/run/keelson-" + folder.groupName(container: container) }

  private func placeOfRoot(for users: Sandbox.UserNamespace?) throws(HostFailure) -> String {
    try trying(to: "create the OCI bundle \(path)") { () throws(Errno) in
      // It comes first, since it is by this folder that the open place is found and removed.
      try Files.makeFolders(path)
      // The runtime refuses a root whose path holds a link.
      guard let users else {
        let bundle = try Files.open(path, [.read, .folder])
        return try Files.linkTarget(bundle.procPath) + "/rootfs"
      }
      try Files.makeFolder(openPlace)
      try Files.setOwner(openPlace, user: nil, group: users.firstHostID)
      try Files.setMode(openPlace, 0o710)
      return openPlace + "/rootfs"
    }
  }

  private func write(_ name: String, _ bytes: Bytes) throws(Errno) {
    try Files.open("\(path)/\(name)", [.write, .create, .truncate]).write(bytes)
  }
}
