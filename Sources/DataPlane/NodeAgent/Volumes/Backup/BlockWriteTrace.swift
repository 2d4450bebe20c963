import Base
import Linux

/// A mount point of tracefs, and the trace instances that were created through it.
struct TracefsDirectory {
  let path: String

  /// The prefix of this node's instance names, because all nodes of a host share the instances.
  private var prefix: String { "keelson-\(CRC32C.checksum(Bytes(path)))-" }

  func makeInstance(_ name: String) throws(Errno) -> String {
    try Files.makeDirectories(path)
    if !Mounts.isMountPoint(path) { try Mounts.mount("tracefs", at: path, type: "tracefs") }
    let instance = "\(path)/instances/\(prefix)\(name)"
    try Files.makeDirectories(instance)
    return instance
  }

  /// Frees the kernel's buffers, including those of a node agent that was killed.
  func removeInstances() {
    for name in (try? Files.list(path + "/instances")) ?? [] where name.hasPrefix(bytes: prefix) {
      // An instance that remains is used again or removed by the next backup.
      try? Files.removeDirectory("\(path)/instances/\(name)")
    }
  }
}

/// The completed writes to a block device, from the kernel's tracepoint `block_rq_complete`.
///
/// The kernel's buffer is small, so a thread empties it regularly.
final class BlockWriteTrace: Sendable {
  private let pipe: FileDescriptor
  private let statisticsFile: String
  private let sizeBytes: UInt64
  private let state: Guarded<State>

  private struct State {
    /// The blocks that were written, or nil if trace events were lost.
    var blocks: BlockSet?
    /// The device's count of written sectors, according to the trace events read so far.
    var sectors: UInt64
  }

  /// `device` is a name such as `loop0`.
  init(device: String, sizeBytes: UInt64, in directory: TracefsDirectory) throws(Errno) {
    let block = "/sys/block/" + device
    let numbers = Files.readKernelFile(block + "/dev").split { !$0.isNumber }.compactMap {
      UInt32($0)
    }
    // I/O statistics are required, because lost trace events cannot be detected without them.
    guard numbers.count == 2, Files.readKernelFile(block + "/queue/iostats").hasPrefix("1") else {
      throw .notFound
    }
    let (instance, event) = (try directory.makeInstance(device), "events/block/block_rq_complete")
    // Disable `context-info`, because it contains the process name, which a pod controls.
    let settings = [
      ("buffer_size_kb", "1024"), ("options/context-info", "0"),
      (event + "/filter", "dev == \(numbers[0] << 20 | numbers[1]) && !(rwbs ~ \"R*\")"),
      (event + "/enable", "1"),
    ]
    for (file, value) in settings {
      try Files.open("\(instance)/\(file)", .write).write(Bytes(value))
    }
    let sectors = try Self.writtenSectors(in: block + "/stat")
    pipe = try Files.open(instance + "/trace_pipe", [.read, .nonblocking])
    (statisticsFile, self.sizeBytes) = (block + "/stat", sizeBytes)
    state = Guarded(State(blocks: nil, sectors: sectors))
    try Thread.start(name: "block-trace") { [weak self] in
      guard var timer = try? Epoll() else { return }
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      while self?.readEvents() != nil { try? timer.wait(milliseconds: 50, into: &events) }
    }
  }

  /// Returns the blocks written since the last call; nil at the first call, or if some are unknown.
  func drainWrittenBlocks() throws(Errno) -> BlockSet? {
    let written = try Self.writtenSectors(in: statisticsFile)
    readEvents()
    return state.withLock { state in
      defer {
        state = State(blocks: .init(sizeBytes: sizeBytes), sectors: max(state.sectors, written))
      }
      return state.sectors >= written ? state.blocks : nil
    }
  }

  private func readEvents() {
    state.withLock { state in
      do throws(Errno) {
        // Each read returns whole lines.
        while case let lines = try readNextLines(), !lines.isEmpty {
          for bytes in lines.map(Self.parseByteRange(ofEvent:)) {
            state.sectors += UInt64(bytes?.count ?? 0) / 512
            if let bytes { state.blocks?.insertBlocks(bytes) } else { state.blocks = nil }
          }
        }
      } catch {
        state.blocks = nil
      }
    }
  }

  /// Parses `block_rq_complete: 7,0 WS () 2048 + 8 [0]`. Returns nil for a report of lost events.
  static func parseByteRange(ofEvent line: Substring) -> Range<UInt64>? {
    let fields = line.utf8.split(separator: UInt8(ascii: " ")).map(Substring.init)
    guard let plus = fields.firstIndex(of: "+"), plus > 0, plus + 1 < fields.count,
      let sector = UInt64(fields[plus - 1]), let count = UInt32(fields[plus + 1])
    else { return nil }
    // A flush has no sectors, and an invalid position.
    if count == 0 { return 0..<0 }
    return sector < 1 << 52 ? sector * 512..<(sector + UInt64(count)) * 512 : nil
  }

  private func readNextLines() throws(Errno) -> [Substring] {
    let bytes = try ignoringErrno(.wouldBlock) { () throws(Errno) in try pipe.read(128 << 10) }
    return bytes?.text.split(byte: "\n") ?? []
  }

  private static func writtenSectors(in file: String) throws(Errno) -> UInt64 {
    let fields = try Files.read(file).text.split(byte: " ")
    guard fields.count > 6, let sectors = UInt64(fields[6]) else { throw .inputOutput }
    return sectors
  }
}
