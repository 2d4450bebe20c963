import Linux
import NodeAgentCore

/// A `hostPath` volume. The pod's directory has a link to the path instead of a mount, so removing
/// that directory cannot delete the host's files.
struct HostPathVolume {
  private let host: HostPath

  init(_ host: HostPath) {
    self.host = host
  }

  /// Validates the path, and changes its group to `group` if the volume requests that. The link is
  /// created last, so this runs once for each pod, and again only if the path was deleted.
  func ensureVolume(linkedAt link: String, group: UInt32?) throws(HostOperationError) {
    if Files.exists(link) { return }
    let found = try mapErrnoToHostFailure(to: "create \(host.path)") {
      () throws(Errno) -> FileStatus? in
      if !Files.exists(host.path) { try createPathIfNeeded() }
      return Files.exists(host.path) ? try Files.status(host.path) : nil
    }
    if let expected, found?.kind != expected.kind {
      throw HostOperationError("hostPath type check failed: \(host.path) is not a \(expected.name)")
    }
    if let group, let found {
      try mapErrnoToHostFailure(to: "change the group of \(host.path) to \(group)") {
        () throws(Errno) in
        try applyGroupOwnership(found, with: group)
      }
    }
    try mapErrnoToHostFailure(to: "create \(link)") { () throws(Errno) in
      try Files.removeTree(link)
      try Files.makeSymbolicLink(link, to: host.path)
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

  private func createPathIfNeeded() throws(Errno) {
    switch host.kind {
    // containerd creates a directory for a path without a type, and manifests rely on that.
    case .unchecked, .directoryOrCreate:
      try Files.makeDirectories(host.path, mode: 0o755)
      try Files.setMode(host.path, 0o755)
    case .fileOrCreate:
      try Files.open(host.path, [.write, .create]).close()
      try Files.setMode(host.path, 0o644)
    case .directory, .file, .socket, .characterDevice, .blockDevice: break
    }
  }

  private func applyGroupOwnership(_ root: FileStatus, with group: UInt32) throws(Errno) {
    guard let policy = host.groupChange else { return }
    let directoryBits = 0o770 | VolumeOwnership.setGroupIDBit
    func missingPermissionBits(_ status: FileStatus) -> UInt32 {
      (status.kind == .directory ? directoryBits : 0o660) & ~status.mode
    }
    func hasGroupAccess(_ status: FileStatus) -> Bool {
      status.kind == .link || status.group == group && missingPermissionBits(status) == 0
    }
    if policy == .onRootMismatch, hasGroupAccess(root) { return }
    // The path itself may be an administrator's symbolic link, which must be followed.
    let directory = host.path + "/."
    try DirectoryWalk.visit(directory) { entry throws(Errno) in
      if !hasGroupAccess(entry.status) {
        try entry.grantAccess(with: group, adding: missingPermissionBits(entry.status))
      }
    }
    // Change the root last, because `onRootMismatch` takes it as the sign of a complete change.
    try Files.setOwner(directory, user: nil, group: group)
    try Files.setMode(directory, root.mode | directoryBits)
  }
}
