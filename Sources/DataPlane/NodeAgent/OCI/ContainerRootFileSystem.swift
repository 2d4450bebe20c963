import Base
import Linux
import NodeAgentCore

/// A container's root file system: an overlay of the image's layers with a writable upper
/// directory. The image is untrusted, so paths in it are never resolved outside of it.
struct ContainerRootFileSystem {
  /// The mount point of the overlay.
  let path: String
  /// The directory for `upper`, `work` and the other files of the overlay.
  let bundle: String

  /// The mount options, which list every layer, must fit in one memory page.
  static let layersMax = 200
  private static let textBytesMax: UInt64 = 4 << 20
  private static let volumesMax = 256
  private static let copyTimeout = Duration.seconds(600)

  /// Mounts the layers, given from bottom to top. `persistentLayer` is a directory from
  /// `PersistentWritableLayers`.
  func mount(layers: [String], users: Sandbox.UserNamespace?, persistentLayer: String? = nil)
    throws(HostOperationError)
  {
    // Keep only the topmost copy of a repeated layer. The kernel rejects duplicate directories, and
    // that copy hides the lower ones anyway.
    var seen: Set<String> = []
    var lower = layers.reversed().filter { seen.insert($0).inserted }
    // The image store can add one layer of directory metadata to the layers of an image.
    guard lower.count <= Self.layersMax + 1 else {
      throw HostOperationError(
        "the image has \(lower.count) layers; at most \(Self.layersMax) can be mounted: "
          + "rebuild the image with fewer layers")
    }
    if let users {
      lower = try mapErrnoToHostFailure(
        to: "apply hostUsers: false, which requires idmapped mounts (Linux 5.19)"
      ) { () throws(Errno) in try createIDMappedMounts(lower, into: users) }
    }
    try mapErrnoToHostFailure(
      to: "mount overlayfs in \(bundle) (this directory must not be on overlayfs)"
    ) { () throws(Errno) in
      let upper = (persistentLayer ?? bundle) + "/upper"
      let work = (persistentLayer ?? bundle) + "/work"
      for directory in [path, upper, work] { try Files.makeDirectories(directory) }
      try Files.setMode(upper, 0o755)
      try Files.setOwner(upper, user: users?.firstHostID, group: users?.firstHostID)
      // An image without layers uses the empty mount point as its lower directory.
      try Self.withDescriptorPaths(for: [upper, work] + (lower.isEmpty ? [path] : lower)) {
        names throws(Errno) in
        // Without `volatile`, unmounting syncs the whole disk. With it, fsync does nothing, so
        // persistent layers do not use it.
        let durability = persistentLayer == nil ? "volatile," : ""
        let options = "upperdir=\(names[0]),workdir=\(names[1]),index=off,\(durability)lowerdir="
        try Mounts.mount(
          "overlay", at: path, type: "overlay",
          options: options + Array(names[2...]).joined(separator: ":"))
      }
      // The overlay keeps its own references to the idmapped mounts.
      try Mounts.removeTree(bundle + "/layers")
    }
  }

  func readAccounts() throws(HostOperationError) -> ImageAccounts {
    ImageAccounts(passwd: try readText(of: "/etc/passwd"), group: try readText(of: "/etc/group"))
  }

  /// Returns the contents of a file in the image, or an empty string if it does not exist.
  func readText(of file: String) throws(HostOperationError) -> String {
    let text: String? = try mapErrnoToHostFailure(to: "read the image's \(file)") {
      () throws(Errno) in
      guard let found = try locateFile(file) else { return "" }
      // Opening a FIFO would block, and opening a device file would access the host's device.
      let status = try found.status()
      guard status.kind == .file, status.size <= Self.textBytesMax else { return nil }
      return try Files.read(found.procPath).text
    }
    guard let text else {
      throw HostOperationError(
        "\(file) in the image must be a regular file of at most \(Self.textBytesMax) bytes")
    }
    return text
  }

  /// Creates a directory on the node's disk for each `VOLUME` of the image. As under containerd, it
  /// starts as a copy of the image's directory.
  func createVolumes(_ targets: [String], users: Sandbox.UserNamespace?) throws(HostOperationError)
    -> [BindMount]
  {
    guard targets.count <= Self.volumesMax else {
      throw HostOperationError(
        "the image declares \(targets.count) volumes; the limit is \(Self.volumesMax)")
    }
    var mounts: [BindMount] = []
    for target in targets {
      let source = "\(bundle)/volumes/\(mounts.count)"
      var original: String?
      let isMountable = try mapErrnoToHostFailure(to: "create the image's volume \(target)") {
        () throws(Errno) in
        if let found = try locateFile(target) {
          original = try Files.linkTarget(found.procPath)
          let status = try found.status()
          guard status.kind == .directory, original != path else { return false }
          // Verify that the decoded path refers to the same directory. Decoding changes a name that
          // is not valid UTF-8, and the result could be the name of a symbolic link.
          guard try Files.status(original ?? path) == status else { throw .invalid }
        }
        try Files.makeDirectories(source)
        try Files.setMode(source, 0o755)
        try Files.setOwner(source, user: users?.firstHostID, group: users?.firstHostID)
        return true
      }
      guard isMountable else { continue }
      if let original { try Self.copyDirectory(original, to: source) }
      mounts.append(BindMount(source: source, target: target))
    }
    return mounts
  }

  /// Copies a directory with its owners, modes and attributes, without following symbolic links.
  private static func copyDirectory(_ source: String, to target: String) throws(HostOperationError)
  {
    guard let program = Process.findExecutable("cp", path: SubprocessResult.searchPath) else {
      throw HostOperationError(
        "the cp program is not installed on the node: install the coreutils package")
    }
    let run = try SubprocessResult(
      ProcessSpecification(program, ["-a", source + "/.", target]), input: Bytes(),
      timeout: copyTimeout)
    guard run.hasSucceeded else {
      throw HostOperationError(
        "cannot copy the image's files into a volume (Dockerfile VOLUME): \(run.errorSummary)")
    }
  }

  private func locateFile(_ file: String) throws(Errno) -> FileDescriptor? {
    do throws(Errno) {
      return try Files.resolvePath(file, in: Files.open(path, [.read, .directory]), .asRoot)
    } catch {
      guard error == .notFound || error == .notDirectory else { throw error }
      return nil
    }
  }

  /// An overlay cannot be idmapped itself, but its layers can.
  private func createIDMappedMounts(_ layers: [String], into users: Sandbox.UserNamespace)
    throws(Errno) -> [String]
  {
    let namespace = try Files.open(users.path, .read)
    var mapped: [String] = []
    for layer in layers {
      let target = "\(bundle)/layers/\(mapped.count)"
      try Files.makeDirectories(target)
      try Mounts.bind(layer, at: target, idMappedTo: namespace, isReadOnly: true)
      mapped.append(target)
    }
    return mapped
  }

  /// Refers to directories by file descriptor paths, which are short and contain no comma or colon.
  private static func withDescriptorPaths(
    for directories: [String], after names: [String] = [], _ body: ([String]) throws(Errno) -> Void
  ) throws(Errno) {
    guard names.count < directories.count else { return try body(names) }
    let next = try Files.open(directories[names.count], [.read, .directory])
    try withDescriptorPaths(for: directories, after: names + [next.procPath], body)
    try next.close()
  }
}
