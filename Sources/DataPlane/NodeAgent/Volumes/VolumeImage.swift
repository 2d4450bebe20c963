import Base
import Linux
import NodeAgentCore

/// An ext4 file system in a preallocated file, mounted through a loop device. Every call blocks.
struct VolumeImage {
  let file: String
  let mountPoint: String

  /// The timeout is long, because checking or copying a large volume is slow.
  private static let programTimeout = Duration.seconds(3600)
  private static let readOnlyFileSystem = Errno(rawValue: 30)
  private static let checkBytesMin = 16 << 20

  /// Why this host cannot create images, or nil if the required programs are installed.
  static var unsupportedReason: String? {
    do throws(HostOperationError) {
      _ = try (VolumeHostProgram("mke2fs"), VolumeHostProgram("mount"))
      return nil
    } catch {
      return error.message
    }
  }

  var isMounted: Bool { Mounts.isMountPoint(mountPoint) }

  /// Whether the mounted file system rejects writes, as ext4 does after an error.
  var hasFailed: Bool {
    do throws(Errno) {
      try Files.open(mountPoint + "/.write-check", [.write, .create]).close()
      return false
    } catch {
      return error == .inputOutput || error == Self.readOnlyFileSystem
    }
  }

  /// Creates the file system in the reserved file, with the files of `template` in it.
  func format(from template: String) throws(HostOperationError) {
    // `-T default` gives a small volume the same layout as a large one, because it may be expanded.
    // The inode tables and the journal need no zeroing, because unwritten blocks read as zeros.
    try Self.runProgram(
      "mke2fs", "-q", "-F", "-t", "ext4", "-T", "default", "-m", "0", "-d", template, "-E",
      "nodiscard,lazy_itable_init=1,lazy_journal_init=1", file)
    try allocateHoles()
  }

  /// Extends the file to at least `bytes`, without changing the file system in it.
  private func extend(to bytes: Int64) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "resize \(file) to \(bytes) bytes") { () throws(Errno) in
      let image = try Files.open(file, [.write, .create])
      guard try image.status().size < bytes else { return }
      try image.truncate(to: UInt64(bytes))
      try image.sync()
    }
  }

  /// Mounts the image. mount(8) reuses the file's existing loop device, because a second one would
  /// corrupt it, and makes the kernel free the device on the last unmount.
  func mount() throws(HostOperationError) {
    if isMounted { return }
    try HostFileOperations.makeDirectories(mountPoint)
    // A loop device means that the file system is still mounted in some namespace.
    if try loopDevice() == nil { try checkAndRepairFileSystem() }
    // Mount with `nodiscard`, because `discard` would release the reserved space.
    try Self.runProgram(
      "mount", "-n", "-w", "-t", "ext4", "-o",
      "loop,nodev,nodiscard,noinit_itable,errors=remount-ro", file, mountPoint)
  }

  /// Replays the journal, and repairs errors as far as that is safe without an administrator.
  private func checkAndRepairFileSystem() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "check the file system in \(file)") { () throws(Errno) in
      let (status, disk) = (try Files.status(file), try Files.fileSystemSpace(file))
      // A journal replay that runs out of disk space would damage the file system further.
      if status.allocatedBytes < status.size, disk.availableBytes < Self.checkBytesMin {
        throw .noSpace
      }
    }
    // The exit codes below 4 mean that no error is left.
    guard try Self.runProgramAllowingFailure("e2fsck", ["-p", file]).exit.shellCode >= 4 else {
      return
    }
    throw HostOperationError(
      "the volume's file system needs manual repair: on the node, back up the file \(file), "
        + "then run 'e2fsck -f \(file)'")
  }

  func unmount() throws(HostOperationError) {
    guard Files.exists(mountPoint) else { return }
    try mapErrnoToHostFailure(to: "unmount \(mountPoint)") { () throws(Errno) in
      try Mounts.detach(mountPoint)
      // This also removes the copies of the mount in other namespaces.
      try Files.removeDirectory(mountPoint)
    }
  }

  /// Expands the mounted file system to fill its file. Returns false if the kernel rejects that, as
  /// it does without CAP_SYS_RESOURCE.
  func growMounted() throws(HostOperationError) -> Bool {
    guard let device = try loopDevice() else { return false }
    try Self.runProgram("losetup", "--set-capacity", device)
    return try Self.runProgramAllowingFailure("resize2fs", [device]).hasSucceeded
  }

  /// Expands the unmounted file system to fill its file. Returns false if it is still in use.
  ///
  /// An offline resize has no journal and must not be interrupted, so it is done on a copy.
  func growUnmounted(to bytes: Int64, usedBytes: UInt64) throws(HostOperationError) -> Bool {
    guard try loopDevice() == nil else { return false }
    let copy = VolumeImage(file: file + ".grown", mountPoint: mountPoint)
    try copy.remove()
    try checkSpaceForCopy(of: usedBytes)
    do throws(HostOperationError) {
      try Self.runProgram("e2image", "-ra", file, copy.file)
      try copy.extend(to: bytes)
      let check = try Self.runProgramAllowingFailure("e2fsck", ["-fp", copy.file])
      // The exit code 1 means that errors were corrected.
      guard check.exit.shellCode <= 1 else {
        throw HostOperationError("e2fsck: \(check.errorSummary)")
      }
      try Self.runProgram("resize2fs", copy.file)
      // resize2fs truncates a partial last block.
      try copy.extend(to: bytes)
    } catch {
      try copy.remove()
      throw error
    }
    try mapErrnoToHostFailure(to: "replace \(file)") { () throws(Errno) in
      try Files.open(copy.file, .write).sync()
      try Files.rename(copy.file, to: file)
      try Files.syncDirectory(Files.directory(of: file))
    }
    try allocateHoles()
    return true
  }

  /// Throws unless 5% of the disk stays free after the copy. A copy that filled the disk would
  /// cause evictions and fail writes to other volumes, on every retry.
  private func checkSpaceForCopy(of used: UInt64) throws(HostOperationError) {
    let disk = try HostFileOperations.fileSystemSpace(file)
    let needed = used + disk.totalBytes / 20
    guard disk.availableBytes < needed else { return }
    throw HostOperationError(
      "cannot expand the volume: not enough disk space to copy its data (\(file)); "
        + "the node needs \((needed >> 20) + 1) MiB of free space")
  }

  func remove() throws(HostOperationError) {
    try HostFileOperations.removeTree(file)
  }

  func loopDevice() throws(HostOperationError) -> String? {
    try Self.runProgram("losetup", "--noheadings", "--output", "NAME", "--associated", file)
      .split(whereSeparator: \.isWhitespace).first.map(String.init)
  }

  // MARK: - Programs

  @discardableResult
  private static func runProgram(_ name: String, _ arguments: String...) throws(HostOperationError)
    -> String
  {
    try VolumeHostProgram(name).run(arguments, timeout: programTimeout)
  }

  private static func runProgramAllowingFailure(
    _ name: String, _ arguments: [String]
  ) throws(HostOperationError) -> SubprocessResult {
    try VolumeHostProgram(name).runAllowingFailure(arguments, timeout: programTimeout)
  }
}
