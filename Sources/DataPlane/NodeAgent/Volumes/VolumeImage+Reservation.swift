import Linux
import NodeAgentCore

/// Preallocates the blocks of an image file. A write to a hole in a sparse file succeeds in the
/// page cache, but is lost if the node's disk is full when it is written back.
extension VolumeImage {
  /// The magic numbers of btrfs, ZFS and bcachefs, on which overwriting needs free space too.
  private static let copyOnWrite: Set<UInt64> = [0x9123_683E, 0x2FC1_2FC1, 0xCA45_1A4E]
  private static let synchronous = Mounts.Flags(rawValue: 16)

  /// Extends the file to at least `bytes` and allocates all of it. Returns the reason if that is
  /// not possible, and the file then keeps its length.
  func reserveSpace(bytes: Int64) throws(HostOperationError) -> String? {
    try mapErrnoToHostFailure(to: "reserve space for \(file)") { () throws(Errno) -> String? in
      // Concurrent reservations would both count the same free space.
      let volumesPath = Files.directory(of: Files.directory(of: file))
      let volumes = try Files.open(volumesPath, [.read, .directory])
      try volumes.lock()
      defer { extendLifetime(volumes) }
      let image = try Files.open(file, [.write, .create])
      let before = try image.status()
      let size = max(before.size, UInt64(clamping: bytes))
      let missing = size - min(size, before.allocatedBytes)
      let reason = "cannot reserve \(size >> 20) MiB on the node's disk: "
      let disk = try Files.fileSystemSpace(file)
      if Self.copyOnWrite.contains(disk.fileSystem) {
        return reason + "the file system is copy-on-write"
      }
      if missing == 0, size == before.size { return nil }
      try DeletedVolumeStore(in: volumesPath).freeSpace {
        VolumeSpaceCheck($0, freeing: $1).bytesMax >= missing
      }
      guard missing <= VolumeSpaceCheck(try Files.fileSystemSpace(file)).bytesMax else {
        return reason + "the disk would be almost full"
      }
      do throws(Errno) {
        try image.allocate(from: 0, count: size)
        try image.sync()
      } catch {
        try image.truncate(to: before.size)
        return reason + "\(error)"
      }
      return nil
    }
  }

  /// Allocates the holes that a tool has left in a file whose space was reserved before.
  func allocateHoles() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "reserve space for \(file)") { () throws(Errno) in
      let image = try Files.open(file, .write)
      try image.allocate(from: 0, count: image.status().size)
      try image.sync()
    }
  }

  /// Reserves the space of a mounted image that is sparse, for example after `fstrim`. If that is
  /// not possible, returns the reason, and makes writes synchronous while the disk is low on space.
  func reserveSpaceIfSparse() throws(HostOperationError) -> String? {
    let (status, disk) = try mapErrnoToHostFailure(to: "inspect \(file)") { () throws(Errno) in
      (try Files.status(file), try Files.fileSystemSpace(file))
    }
    let reason = try reserveSpace(bytes: 0)
    if reason == nil, status.allocatedBytes >= status.size { return nil }
    let isAtRisk = reason != nil && VolumeSpaceCheck(disk).isLow
    try mapErrnoToHostFailure(to: "remount \(mountPoint)") { () throws(Errno) in
      try Mounts.mount(
        "", at: mountPoint, [.remount, .noDevices, isAtRisk ? Self.synchronous : []],
        options: (reason == nil ? "nodiscard" : "discard") + ",errors=remount-ro")
    }
    return reason
  }
}

extension VolumeSpaceCheck {
  init(_ disk: FileSystemSpace, freeing freed: UInt64 = 0) {
    self.init(
      availableBytes: Int64(clamping: disk.availableBytes + freed),
      totalBytes: Int64(clamping: disk.totalBytes))
  }
}
