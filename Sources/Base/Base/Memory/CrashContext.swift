/// A description of the work that a thread is doing, kept where a signal handler can read it.
///
/// State machines never read it, so they stay deterministic. Use it from one thread.
@safe public final class CrashContext: @unchecked Sendable {
  /// Longer descriptions are truncated.
  public static let bytesMax = 2048

  /// The description, terminated by a zero byte.
  @unsafe public let buffer: UnsafeMutablePointer<UInt8>
  /// The seconds of CPU time that the described work has used. A signal handler counts them.
  @unsafe public let seconds: UnsafeMutablePointer<Int32>

  // Safety: the buffer has `bytesMax + 1` bytes and lives as long as this object.
  public init() {
    unsafe buffer = .allocate(capacity: Self.bytesMax + 1)
    unsafe seconds = .allocate(capacity: 1)
    clear()
  }

  deinit {
    unsafe buffer.deallocate()
    unsafe seconds.deallocate()
  }

  /// Sets the description to `parts`, separated by spaces. Control characters become `?`.
  public func set(_ parts: String...) {
    var count = 0
    for part in parts where count < Self.bytesMax {
      if count > 0 {
        unsafe buffer[count] = UInt8(ascii: " ")
        count += 1
      }
      let bytes = part.utf8.span
      let length = min(bytes.count, Self.bytesMax - count)
      let destination = unsafe buffer + count
      for index in 0..<length {
        unsafe destination[index] = bytes[index] < 0x20 ? UInt8(ascii: "?") : bytes[index]
      }
      count += length
    }
    unsafe buffer[count] = 0
    unsafe seconds.pointee = 0
  }

  public func clear() {
    unsafe buffer[0] = 0
    unsafe seconds.pointee = 0
  }

  /// The current description; empty between pieces of work.
  public var current: String { unsafe String(cString: buffer) }
}
