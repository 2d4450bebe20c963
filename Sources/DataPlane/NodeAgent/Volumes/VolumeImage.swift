import Base
import Linux
import Node

/// An ext4 file system in a sparse file, mounted through a loop device. Every call blocks.
struct VolumeImage {
  let file: String
  let mountPoint: String

  /// To check and copy a large volume takes long.
  private static let patience = Duration.seconds(3600)
  private static let packages = ["mount": "mount", "losetup": "mount"]

  /// Says why this host cannot make images; nil where it may be able to.
  static var obstacle: String? {
    do throws(HostFailure) {
      _ = try (program("mke2fs"), program("mount"))
      return nil
    } catch {
      return error.message
    }
  }

  var isMounted: Bool { Mounts.isMountPoint(mountPoint) }

  /// Makes the file system, with the files of `model` in it.
  func format(bytes: Int64, from model: String) throws(HostFailure) {
    try lengthen(to: bytes)
    // `default` gives a small volume the layout of the large one that it may become. Tables and
    // journal need no zeroing, since holes read as zeros.
    try Self.run(
      "mke2fs", "-q", "-F", "-t", "ext4", "-T", "default", "-m", "0", "-d", model, "-E",
      "nodiscard,lazy_itable_init=1,lazy_journal_init=1", file)
  }

  /// Makes the file at least so long. The file system in it stays as it is.
  func lengthen(to bytes: Int64) throws(HostFailure) {
    try trying(to: "give \(file) a size of \(bytes) bytes") { () throws(Errno) in
      let image = try Files.open(file, [.write, .create])
      guard try image.status().size < bytes else { return }
      try image.truncate(to: UInt64(bytes))
      try image.sync()
    }
  }

  /// mount(8) takes the loop device that the file may have already, since a second one would
  /// corrupt it, and has the kernel free the device with its last mount.
  func mount() throws(HostFailure) {
    if isMounted { return }
    try trying(to: "make \(mountPoint)") { () throws(Errno) in try Files.makeFolders(mountPoint) }
    // With `discard` the room of deleted files goes back to the host.
    try Self.run(
      "mount", "-n", "-t", "ext4", "-o", "loop,nodev,discard,noinit_itable", file, mountPoint)
  }

  func unmount() throws(HostFailure) {
    guard Files.exists(mountPoint) else { return }
    try trying(to: "unmount \(mountPoint)") { () throws(Errno) in
      try Mounts.detach(mountPoint)
      // This also ends the copies of the mount in other namespaces.
      try Files.removeFolder(mountPoint)
    }
  }

  /// Lets the mounted file system fill its file. Returns false where the kernel refuses, as it does
  /// without CAP_SYS_RESOURCE.
  func growMounted() throws(HostFailure) -> Bool {
    guard let device = try loopDevice() else { return false }
    try Self.run("losetup", "--set-capacity", device)
    return try Self.attempt("resize2fs", [device]).hasSucceeded
  }

  /// Lets the unmounted file system fill its file. Returns false where somebody still holds it.
  ///
  /// Such a resize has no journal and must not be cut short, so it is done on a copy.
  func growUnmounted(to bytes: Int64) throws(HostFailure) -> Bool {
    guard try loopDevice() == nil else { return false }
    let copy = VolumeImage(file: file + ".grown", mountPoint: mountPoint)
    try copy.remove()
    try checkRoomForCopy()
    do throws(HostFailure) {
      try Self.run("e2image", "-ra", file, copy.file)
      try copy.lengthen(to: bytes)
      let check = try Self.attempt("e2fsck", ["-fp", copy.file])
      // With 1 it says that it has corrected something.
      guard check.exit.shellCode <= 1 else { throw HostFailure("e2fsck: \(check.complaint)") }
      try Self.run("resize2fs", copy.file)
      // resize2fs cuts off what is less than a block.
      try copy.lengthen(to: bytes)
    } catch {
      try copy.remove()
      throw error
    }
    try trying(to: "replace \(file)") { () throws(Errno) in
      try Files.open(copy.file, .write).sync()
      try Files.rename(copy.file, to: file)
      try Files.syncFolder(Files.folder(of: file))
    }
    return true
  }

  /// A copy that filled the disk would have pods evicted and make the writes to other volumes fail,
  /// at every try. So a twentieth of the disk must stay free.
  private func checkRoomForCopy() throws(HostFailure) {
    let (used, disk) = try trying(to: "look at \(file)") { () throws(Errno) in
      (try Files.status(file).allocatedBytes, try Files.space(Files.folder(of: file)))
    }
    let needed = used + disk.totalBytes / 20
    guard disk.availableBytes < needed else { return }
    throw HostFailure("no room for a copy of \(file): it needs \((needed >> 20) + 1) MiB free")
  }

  func remove() throws(HostFailure) {
    try trying(to: "remove \(file)") { () throws(Errno) in try Files.removeTree(file) }
  }

  private func loopDevice() throws(HostFailure) -> String? {
    try Self.run("losetup", "--noheadings", "--output", "NAME", "--associated", file)
      .split(whereSeparator: \.isWhitespace).first.map(String.init)
  }

  // MARK: - Programs

  @discardableResult
  private static func run(_ name: String, _ arguments: String...) throws(HostFailure) -> String {
    let run = try attempt(name, arguments)
    guard run.hasSucceeded else { throw HostFailure("\(name) failed: \(run.complaint)") }
    return run.output.text
  }

  private static func attempt(
    _ name: String, _ arguments: [String]
  ) throws(HostFailure) -> ProgramRun {
    try ProgramRun(
      ProcessSpecification(program(name), arguments), input: Bytes(), patience: patience)
  }

  private static func program(_ name: String) throws(HostFailure) -> String {
    guard let path = Process.find(name, path: ProgramRun.searchPath) else {
      throw HostFailure(
        "the node lacks \(name): install the package \(packages[name] ?? "e2fsprogs")")
    }
    return path
  }
}
