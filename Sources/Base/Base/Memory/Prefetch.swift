/// Brings scattered memory into the processor's caches.
///
/// A lookup waits for one cache miss after the other. Many addresses that are read in one tight
/// loop all miss at the same time. Nothing may be freed between `add` and `load`.
@safe public struct Prefetch {
  private var addresses: [UnsafeRawPointer] = unsafe []
  /// Keeping what was read keeps the compiler from dropping the reads.
  private var sum: UInt8 = 0

  private static let lineBytes = 64

  public init() {}

  /// Notes the first bytes from an offset on, as far as the block has them.
  public mutating func add(_ memory: SegmentMemory, at offset: Int, bytes: Int) {
    precondition(offset >= 0, "read before the start")
    // Safety: only written bytes of the block are noted.
    unsafe add(memory.base + offset, bytes: min(bytes, memory.count - offset))
  }

  /// Takes a number that was read only to have it in the caches.
  public mutating func consume(_ number: Int64) {
    sum &+= UInt8(truncatingIfNeeded: number)
  }

  mutating func add(_ address: UnsafeRawPointer, bytes: Int) {
    for offset in stride(from: 0, to: bytes, by: Self.lineBytes) {
      unsafe addresses.append(address + offset)
    }
  }

  public mutating func load() {
    var sum = sum
    for index in unsafe addresses.indices { sum &+= unsafe addresses[index].load(as: UInt8.self) }
    self.sum = sum
    unsafe addresses.removeAll(keepingCapacity: true)
  }
}
