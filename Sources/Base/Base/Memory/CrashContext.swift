/// A description of the work that a thread is doing, kept where a signal handler can read it.
///
/// A core only writes to it, so it affects no decision. Use it from one thread.
@safe public final class CrashContext: @unchecked Sendable {
  /// Longer descriptions are truncated.
  public static let bytesMax = 2048

  /// The description, terminated by a zero byte.
  @unsafe public let buffer: UnsafeMutablePointer<UInt8>

  // Safety: the buffer has `bytesMax + 1` bytes and lives as long as this object.
  public init() {
    unsafe buffer = .allocate(capacity: Self.bytesMax + 1)
    clear()
  }

  deinit { unsafe buffer.deallocate() }

  /// Sets the description to `parts`, separated by spaces. Control characters become `?`.
  public func set(_ parts: String...) {
    var count = 0
    func append(_ byte: UInt8) {
      guard count < Self.bytesMax else { return }
      unsafe buffer[count] = byte < 0x20 ? UInt8(ascii: "?") : byte
      count += 1
    }
    for part in parts {
      if count > 0 { append(UInt8(ascii: " ")) }
      for byte in part.utf8.prefix(Self.bytesMax) { append(byte) }
    }
    unsafe buffer[count] = 0
  }

  /// Marks the work as finished.
  public func clear() { unsafe buffer[0] = 0 }

  /// The current description; empty between pieces of work.
  public var current: String { unsafe String(cString: buffer) }
}
