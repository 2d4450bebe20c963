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

  /// The length of the description.
  private var count = 0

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
    clear()
    for part in parts { append(part) }
  }

  /// Adds a part to the description, in the same way as `set`.
  public func append(_ part: String) {
    // Safety: the bytes are copied while the borrowed buffer is valid.
    var part = part
    part.withUTF8 { unsafe append(bytes: UnsafeRawBufferPointer($0)) }
  }

  /// Adds a part that is UTF-8 text.
  public func append(utf8 part: Bytes) {
    // Safety: the bytes are copied while the borrowed buffer is valid.
    unsafe part.withUnsafeBytes { unsafe append(bytes: $0) }
  }

  // Safety: at most `bytesMax` bytes and the terminator are written.
  private func append(bytes: UnsafeRawBufferPointer) {
    var start = count
    guard start < Self.bytesMax else { return }
    if start > 0 {
      unsafe buffer[start] = UInt8(ascii: " ")
      start += 1
    }
    let length = min(bytes.count, Self.bytesMax - start)
    let destination = unsafe buffer + start
    for index in 0..<length {
      let byte = unsafe bytes[index]
      unsafe destination[index] = byte < 0x20 ? UInt8(ascii: "?") : byte
    }
    unsafe destination[length] = 0
    count = start + length
  }

  public func clear() {
    count = 0
    unsafe buffer[0] = 0
    unsafe seconds.pointee = 0
  }

  /// The current description; empty between pieces of work.
  public var current: String { unsafe String(cString: buffer) }
}
