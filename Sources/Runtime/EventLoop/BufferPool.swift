public import Base

/// The buffers that the sockets of one event loop share for data that is needed only briefly, such
/// as ciphertext. Their memory is already mapped, and usually in the CPU's cache.
///
/// Bytes that are still in use when their buffer is recycled stay valid, because the pool then
/// gets new storage.
public struct BufferPool {
  private var idle: [ByteBuffer] = []

  /// One buffer is for a read, and one for a write that its handler makes.
  static let idleCountMax = 2
  /// A larger buffer is freed, because few writes need it.
  static let capacityMax = 512 << 10

  /// Returns an empty buffer.
  public mutating func take() -> ByteBuffer { idle.popLast() ?? ByteBuffer() }

  /// Keeps the storage of `buffer` for a later `take`, and leaves `buffer` empty.
  public mutating func recycle(_ buffer: inout ByteBuffer) {
    if idle.count < Self.idleCountMax, buffer.capacity <= Self.capacityMax {
      buffer.removeAll()
      idle.append(buffer)
    }
    buffer = ByteBuffer()
  }
}
