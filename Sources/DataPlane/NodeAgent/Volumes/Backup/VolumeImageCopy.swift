import Base
import Linux
import NodeAgentCore

/// A copy of a mounted `VolumeImage`. It copies the used blocks, and then the blocks that were
/// written meanwhile, until no writes remain. The result equals the image at one point in time.
final class VolumeImageCopy: VolumeCopy {
  private let original: VolumeImage
  private let copy: VolumeImage
  /// The open root directory, which keeps the file system mounted, so that only the loop device
  /// writes to the image.
  private let root: FileDescriptor
  private let source: FileDescriptor
  private let target: FileDescriptor
  private let sizeBytes: UInt64
  private var trace: BlockWriteTrace?
  private var isTargetEmpty = true

  private static let passesMax = 8
  private static let stepBytes: UInt64 = 16 << 20
  /// The size below which a copy pass is short enough to run while the pods are frozen.
  private static let smallPassBytes: UInt64 = 4 << 20
  /// tar can archive longer paths, but not extract them.
  private static let pathBytesMax = 4000
  private static let zeros = Bytes([UInt8](repeating: 0, count: Int(BlockSet.blockBytes) * 64))

  /// Throws if the volume has no image, or if the kernel cannot report the writes to it.
  init(of original: VolumeImage, to copy: VolumeImage, tracing: TracefsDirectory) throws {
    let root = try Files.open(original.mountPoint, [.read, .directory])
    guard original.isMounted, let device = try original.loopDevice()?.removingPrefix("/dev/") else {
      throw Errno.notFound
    }
    _ = try root.freeExtents()
    let source = try Files.open(original.file, .read)
    let target = try Files.open(copy.file, [.write, .create, .exclusive])
    let size = try source.status().size
    try target.truncate(to: size)
    trace = try BlockWriteTrace(device: device, sizeBytes: size, in: tracing)
    (self.original, self.copy, sizeBytes) = (original, copy, size)
    self.root = root
    self.source = source
    self.target = target
  }

  func copyWhileRunning() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "copy \(original.file)") { () throws(Errno) in
      var previous = UInt64.max
      for _ in 0..<Self.passesMax {
        try Files.syncFileSystem(of: root.procPath)
        let bytes = try copyChangedBlocks(deadline: nil)
        // Sync now, or the last sync would wait for these writes while the pods are frozen.
        try target.syncData()
        guard bytes > Self.smallPassBytes, bytes < previous else { return }
        previous = bytes
      }
    }
  }

  func copyWhileFrozen(deadline: Instant) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "copy \(original.file)") { () throws(Errno) in
      try Files.syncFileSystem(of: root.procPath)
      // The file system itself can still write, for example to clear its journal.
      while try copyChangedBlocks(deadline: deadline) > 0 {}
    }
    guard (try? source.status().size) == sizeBytes else {
      throw HostOperationError("the volume was expanded during the copy")
    }
  }

  func makeReadable() throws(HostOperationError) {
    trace = nil
    try copy.mount()
    let length = copy.mountPoint.utf8.count + Self.pathBytesMax
    let tooLong = try VolumeHostProgram("find").run(
      [copy.mountPoint, "-path", String(repeating: "?", count: length) + "*", "-print", "-quit"],
      timeout: .seconds(3600))
    guard tooLong.isEmpty else {
      throw HostOperationError("a path in the volume is longer than \(Self.pathBytesMax) bytes")
    }
  }

  private func copyChangedBlocks(deadline: Instant?) throws(Errno) -> UInt64 {
    let blocks =
      if let written = try trace?.drainWrittenBlocks() { written } else { try usedBlocks() }
    var (total, checked): (UInt64, UInt64) = (0, 0)
    for range in blocks.ranges {
      if total >= checked {
        if let deadline, Machine.now() > deadline { throw .timedOut }
        // A large backlog of writes would delay the pods' own syncs.
        if deadline == nil { try target.syncData() }
        checked = total + Self.stepBytes
        try Files.requireSpace(Self.stepBytes, for: copy.file)
      }
      let bytes = try source.read(range.count, at: range.lowerBound)
      guard bytes.count == range.count else { throw .inputOutput }
      // Skip blocks of zeros while the target is empty. They are common, because unused inode
      // tables count as used blocks.
      if !isTargetEmpty || bytes != Self.zeros.prefix(bytes.count) {
        try target.write(bytes, at: range.lowerBound)
      }
      total += UInt64(bytes.count)
    }
    isTargetEmpty = false
    return total
  }

  private func usedBlocks() throws(Errno) -> BlockSet {
    BlockSet(sizeBytes: sizeBytes, except: try root.freeExtents())
  }
}
