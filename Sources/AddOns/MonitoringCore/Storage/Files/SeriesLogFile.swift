import Base

/// The write-ahead log of one head block: how much of it is durable, and the bytes that are still
/// to be written.
struct SeriesLogFile {
  let path: FilePath
  private var durableBytes = 0
  private var unwritten = ByteBuffer()

  init(number: Int, durableBytes: Int = 0) {
    path = FilePath("\(number).log")
    self.durableBytes = durableBytes
  }

  /// Returns the number of the head whose log has this name, or nil for any other file.
  static func number(inName name: String) -> Int? {
    let number = UInt32(name.prefix { $0 != "." }).map { Int($0) }
    return number.flatMap { SeriesLogFile(number: $0).path.text == name ? $0 : nil }
  }

  var byteCount: Int { durableBytes + unwritten.count }
  var isDurable: Bool { unwritten.isEmpty }

  mutating func append(_ batch: WALSampleBatch) {
    if byteCount == 0 { unwritten.write(FileHeader().encoded) }
    batch.write(to: &unwritten)
  }

  /// The operations that make `byteCount` bytes durable. After a failure they write the same bytes
  /// again, because a failed sync may have dropped them.
  var operations: [DiskOperation] {
    let write = DiskOperation.write(path, offset: UInt64(durableBytes), unwritten.bytes)
    guard durableBytes == 0 else { return [write, .sync(path)] }
    return [.create(path, size: 0), write, .sync(path), .syncDirectory(nil)]
  }

  mutating func markDurable(upTo end: Int) {
    let rest = unwritten.take().dropFirst(end - durableBytes)
    unwritten.write(rest)
    durableBytes = end
  }
}
