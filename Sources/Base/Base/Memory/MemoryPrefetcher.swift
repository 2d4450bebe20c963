/// Loads scattered memory into the CPU caches.
///
/// A lookup waits for its cache misses one at a time. Reading many addresses in one tight loop
/// overlaps their misses. Nothing may be freed between `addRange` and `loadIntoCache`.
@safe public struct MemoryPrefetcher {
  private var addresses: [UnsafeRawPointer] = unsafe []
  /// A sum of the bytes read, which prevents the compiler from removing the reads.
  private var sum: UInt8 = 0

  private static let lineBytes = 64

  public init() {}

  /// Adds a range of `memory`, limited to its written bytes, for `loadIntoCache` to read.
  public mutating func addRange(_ memory: AppendOnlyBuffer, at offset: Int, bytes: Int) {
    precondition(offset >= 0, "read before the start")
    // Safety: only written bytes of the block are added.
    unsafe addRange(memory.base + offset, bytes: min(bytes, memory.count - offset))
  }

  /// Consumes a number that was read only to load it into the caches, so that the read is not
  /// optimized away.
  public mutating func preventReadElimination(_ number: Int64) {
    sum &+= UInt8(truncatingIfNeeded: number)
  }

  mutating func addRange(_ address: UnsafeRawPointer, bytes: Int) {
    for offset in stride(from: 0, to: bytes, by: Self.lineBytes) {
      unsafe addresses.append(address + offset)
    }
    // A range that does not start at a cache line usually ends in one more line.
    if bytes > 1 { unsafe addresses.append(address + (bytes - 1)) }
  }

  public mutating func loadIntoCache() {
    var sum = sum
    for index in unsafe addresses.indices { sum &+= unsafe addresses[index].load(as: UInt8.self) }
    self.sum = sum
    unsafe addresses.removeAll(keepingCapacity: true)
  }
}
