import Linux
import NodeAgentCore

/// A path of the host as a volume. The pod's folder holds a link to it and no mount, so whoever
/// removes that folder cannot reach the host's files.
struct HostVolume {
  private let host: HostPath

  init(_ host: HostPath) {
    self.host = host
  }

  /// Checks the path, and gives it to `group` where the volume asks for that. The link comes last,
  /// so this happens once for a pod, and again only where the path has gone.
  func ensure(linkedAt link: String, group: UInt32?) throws(HostFailure) {
    if Files.exists(link) { return }
    let found = try trying(to: "create \(host.path)") { () throws(Errno) -> FileStatus? in
      if !Files.exists(host.path) { try create() }
      return Files.exists(host.path) ? try Files.status(host.path) : nil
    }
    if let expected, found?.kind != expected.kind {
      throw HostFailure("hostPath type check failed: \(host.path) is not a \(expected.name)")
    }
    if let group, let found {
      try trying(to: "change the group of \(host.path) to \(group)") { () throws(Errno) in
        try applyGroup(found, with: group)
      }
    }
    try trying(to: "create \(link)") { () throws(Errno) in
      try Files.removeTree(link)
      try Files.makeLink(link, to: host.path)
    }
  }

  private var expected: (kind: FileStatus.Kind, name: String)? {
    switch host.kind {
    case .unchecked: nil
    case .directory, .directoryOrCreate: (.directory, "directory")
    case .file, .fileOrCreate: (.file, "file")
    case .socket: (.socket, "socket file")
    case .characterDevice: (.characterDevice, "character device")
    case .blockDevice: (.blockDevice, "block device")
    }
  }

  private func create() throws(Errno) {
    switch host.kind {
    // containerd makes a folder for a path without a type, and manifests rely on that.
    case .unchecked, .directoryOrCreate:
      try Files.makeDirectories(host.path, mode: 0o755)
      try Files.setMode(host.path, 0o755)
    case .fileOrCreate:
      try Files.open(host.path, [.write, .create]).close()
      try Files.setMode(host.path, 0o644)
    case .directory, .file, .socket, .characterDevice, .blockDevice: break
    }
  }

  private func applyGroup(_ root: FileStatus, with group: UInt32) throws(Errno) {
    guard let policy = host.groupChange else { return }
    let directoryBits = 0o770 | VolumeOwners.setGroupIDBit
    func missingBits(_ status: FileStatus) -> UInt32 {
      (status.kind == .directory ? directoryBits : 0o660) & ~status.mode
    }
    func hasGroupAccess(_ status: FileStatus) -> Bool {
      status.kind == .link || status.group == group && missingBits(status) == 0
    }
    if policy == .onRootMismatch, hasGroupAccess(root) { return }
    // The path itself may be a link of the administrator's, which is to be followed.
    let directory = host.path + "/."
    try DirectoryWalk.visit(directory) { entry throws(Errno) in
      if !hasGroupAccess(entry.status) {
        try entry.share(with: group, adding: missingBits(entry.status))
      }
    }
    // The root comes last, since `onRootMismatch` takes it for a sign that all is done.
    try Files.setOwner(directory, user: nil, group: group)
    try Files.setMode(directory, root.mode | directoryBits)
  }
}
