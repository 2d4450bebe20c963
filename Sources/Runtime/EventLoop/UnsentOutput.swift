internal import Base

/// What a connection has to send, in order. Short writes are gathered; long ones stay where they
/// lie, for others may be sent the same bytes.
struct UnsentOutput {
  /// Before `coalesced`.
  private var chunks = Deque<Bytes>()
  private var coalesced = ByteBuffer()
  /// Bytes at the front that the kernel has taken.
  private var sentCount = 0
  /// Bytes that the kernel has not taken.
  private(set) var count = 0

  private enum Bounds {
    /// A burst's storage is not kept: connections are many, and mostly idle.
    static let retainedBytes = 16 << 10
  }

  var isEmpty: Bool { count == 0 }

  mutating func append(_ bytes: Bytes) {
    count += bytes.count
    guard bytes.count >= Limits.sharedBytesMin else { return coalesced.write(bytes) }
    sealCoalesced()
    chunks.append(bytes)
  }

  /// Empties `buffer`, whose storage is taken over where nothing is gathered.
  mutating func append(_ buffer: inout ByteBuffer) {
    count += buffer.count
    if coalesced.isEmpty {
      swap(&coalesced, &buffer)
    } else if buffer.count >= Limits.sharedBytesMin {
      sealCoalesced()
      chunks.append(buffer.take())
    } else {
      coalesced.write(0..<buffer.count, of: buffer)
      buffer.removeAll()
    }
  }

  /// What is gathered becomes a piece, behind which another one may stand.
  private mutating func sealCoalesced() {
    if !coalesced.isEmpty { chunks.append(coalesced.take()) }
  }

  /// Lends the next bytes that lie together.
  func withFirstChunk<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    // Safety: the borrowed bytes are lent during the call; `sentCount` is below their count.
    if let chunk = chunks.first {
      return unsafe chunk.withUnsafeBytes {
        unsafe body(UnsafeRawBufferPointer(rebasing: $0[sentCount...]))
      }
    }
    return unsafe coalesced.withUnsafeBytes {
      unsafe body(UnsafeRawBufferPointer(rebasing: $0[sentCount...]))
    }
  }

  /// The kernel has taken bytes of those that `withFirstChunk` lent.
  mutating func consume(_ consume: Int) {
    sentCount += consume
    count -= consume
    if let chunk = chunks.first {
      guard sentCount == chunk.count else { return }
      _ = chunks.popFirst()
    } else if sentCount == coalesced.count {
      coalesced.removeAll(keepingCapacity: coalesced.count <= Bounds.retainedBytes)
    } else {
      // What comes next is not put behind bytes that are sent.
      return sealCoalesced()
    }
    sentCount = 0
  }
}
