import Linux
import NodeAgentCore

/// The user and the group that a pod's volumes belong to, as the host numbers them.
struct VolumeOwners {
  /// The pod's user and group 0. Its other numbers follow this one.
  let root: UInt32
  /// The pod's `fsGroup`.
  let sharedGroup: UInt32?
  var users: Sandbox.UserNamespace?

  /// Files that are made in a folder with this bit get the folder's group.
  static let setGroupIDBit: UInt32 = 0o2000

  var group: UInt32 { sharedGroup ?? root }

  func directoryMode(_ mode: UInt32) -> UInt32 {
    sharedGroup == nil ? mode : mode | Self.setGroupIDBit
  }

  /// Makes a folder of theirs, whatever the umask is. One that exists already is no error.
  func makeDirectory(_ path: String, mode: UInt32) throws(Errno) {
    try Files.makeDirectories(path)
    try Files.setOwner(path, user: root, group: group)
    try Files.setMode(path, directoryMode(mode))
  }
}

extension VolumeOwners {
  init(of contents: VolumeContents, in users: Sandbox.UserNamespace?) throws(HostFailure) {
    var highest = contents.group ?? 0
    for case .files(let files) in contents.volumes.map(\.backing) {
      highest = files.values.map(\.owner).reduce(highest, max)
    }
    if let users, highest >= users.count {
      throw HostFailure(
        "fsGroup and runAsUser must be below \(users.count) when hostUsers is false, "
          + "but the pod uses \(highest)")
    }
    let root = users?.firstHostID ?? 0
    (self.root, self.users) = (root, users)
    sharedGroup = contents.group.map { root + $0 }
  }
}
