/// Collects many small writes on the stack, and appends them to a `ByteBuffer` in batches.
///
/// Each append to an array calls the runtime to check that the storage is not shared, which costs
/// more than copying a few bytes.
@safe public struct BatchedWriter: ~Copyable {
  /// The largest temporary allocation that the standard library places on the stack.
  @inlinable static var capacity: Int { 1024 }

  // Safety: `batch` has `capacity` bytes, of which the first `count` are initialized. Only
  // `writeBatched` creates a writer, which cannot be copied out of its closure.
  @usableFromInline let batch: UnsafeMutableRawPointer
  @usableFromInline var count = 0
  @usableFromInline var output = ByteBuffer()

  @inlinable init(batch: UnsafeMutableRawPointer) { unsafe self.batch = batch }

  @inlinable
  public mutating func write(_ byte: UInt8) {
    if count == Self.capacity { flush() }
    unsafe batch.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
    count &+= 1
  }

  @inlinable
  public mutating func write(_ bytes: Bytes) {
    unsafe bytes.withUnsafeBytes { unsafe write(unsafe: $0) }
  }

  @inlinable
  public mutating func write(_ text: String) {
    unsafe text.utf8.span.withUnsafeBytes { unsafe write(unsafe: $0) }
  }

  /// Writes the text, and calls `substitute` in place of each byte that JSON escapes in strings.
  @inlinable
  public mutating func write(_ text: String, escapingWith substitute: (inout Self, UInt8) -> Void) {
    unsafe text.utf8.span.withUnsafeBytes { bytes in
      var start = 0
      while true {
        var end = unsafe bytes.endOfUnescapedASCII(from: start)
        while end < bytes.count, unsafe bytes[end] >= 0x80 {
          end = unsafe bytes.endOfUnescapedASCII(from: end + 1)
        }
        unsafe write(unsafe: UnsafeRawBufferPointer(rebasing: bytes[start..<end]))
        if end == bytes.count { return }
        substitute(&self, unsafe bytes[end])
        start = end + 1
      }
    }
  }

  @inlinable
  mutating func write(unsafe bytes: UnsafeRawBufferPointer) {
    guard let source = bytes.baseAddress else { return }
    if bytes.count > Self.capacity &- count {
      // The extra capacity is for the next batch, so that a long text is not copied again.
      output.reserve(count + bytes.count + Self.capacity)
      flush()
      return unsafe output.write(unsafe: bytes)
    }
    unsafe (batch + count).copyMemory(from: source, byteCount: bytes.count)
    count &+= bytes.count
  }

  @usableFromInline
  mutating func flush() {
    unsafe output.write(unsafe: UnsafeRawBufferPointer(start: batch, count: count))
    count = 0
  }
}

extension ByteBuffer {
  /// Appends everything that `body` writes.
  @inlinable
  public mutating func writeBatched(_ body: (inout BatchedWriter) -> Void) {
    unsafe withUnsafeTemporaryAllocation(byteCount: BatchedWriter.capacity, alignment: 1) {
      guard let batch = $0.baseAddress else { preconditionFailure("the allocation is not empty") }
      var writer = unsafe BatchedWriter(batch: batch)
      swap(&self, &writer.output)
      body(&writer)
      writer.flush()
      swap(&self, &writer.output)
    }
  }
}
