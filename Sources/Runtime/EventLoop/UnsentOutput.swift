internal import Base

/// The unsent output of a connection. Small writes are coalesced. Large ones are not copied,
/// because the same bytes may be sent to other connections.
struct UnsentOutput {
  /// The chunks to send before `coalesced`.
  private var chunks = Deque<Bytes>()
  private var coalesced = ByteBuffer()
  /// The bytes at the front that the kernel has already accepted.
  private var sentCount = 0
  /// The bytes that the kernel has not accepted yet.
  private(set) var count = 0

  /// A larger buffer is released after a burst, because most connections are idle.
  private static let retainedBytes = 16 << 10

  var isEmpty: Bool { count == 0 }

  mutating func append(_ bytes: Bytes) {
    count += bytes.count
    guard bytes.count >= Limits.sharedBytesMin else { return coalesced.write(bytes) }
    moveCoalescedBytesToChunk()
    chunks.append(bytes)
  }

  /// Empties `buffer`, taking over its storage if `coalesced` is empty.
  mutating func append(_ buffer: inout ByteBuffer) {
    count += buffer.count
    if coalesced.isEmpty {
      swap(&coalesced, &buffer)
    } else if buffer.count >= Limits.sharedBytesMin {
      moveCoalescedBytesToChunk()
      chunks.append(buffer.take())
    } else {
      coalesced.write(0..<buffer.count, of: buffer)
      buffer.removeAll()
    }
  }

  private mutating func moveCoalescedBytesToChunk() {
    if !coalesced.isEmpty { chunks.append(coalesced.take()) }
  }

  /// Calls `body` with the next contiguous bytes.
  func withFirstChunk<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    // Safety: the bytes are borrowed only during the call, and `sentCount` is less than their
    // count.
    if let chunk = chunks.first {
      return unsafe chunk.withUnsafeBytes {
        unsafe body(UnsafeRawBufferPointer(rebasing: $0[sentCount...]))
      }
    }
    return unsafe coalesced.withUnsafeBytes {
      unsafe body(UnsafeRawBufferPointer(rebasing: $0[sentCount...]))
    }
  }

  /// Removes bytes that the kernel has accepted from those passed by `withFirstChunk`.
  mutating func consume(_ accepted: Int) {
    sentCount += accepted
    count -= accepted
    if let chunk = chunks.first {
      guard sentCount == chunk.count else { return }
      _ = chunks.popFirst()
    } else if sentCount == coalesced.count {
      coalesced.removeAll(keepingCapacity: coalesced.count <= Self.retainedBytes)
    } else {
      // Do not append new output to a partially sent buffer.
      return moveCoalescedBytesToChunk()
    }
    sentCount = 0
  }
}
