public import Base

/// Prefetching of keys. Single-key requests are dominated by memory latency, and prefetching
/// several keys overlaps their cache misses. It does not change any response.
extension KeySpace {
  /// The number of keys that are prefetched together.
  public static let prefetchedKeysMax = 32

  public mutating func prefetch(_ keys: [Bytes]) {
    prefetch(keys, isForWrites: false)
  }

  /// Prefetches an encoded batch. Decoding would otherwise stall on the first bytes of each
  /// command.
  public mutating func prefetch(batch bytes: Bytes) {
    for offset in stride(from: 0, to: min(bytes.count, 256 << 10), by: 64) {
      prefetcher.preventReadElimination(Int64(bytes[offset]))
    }
  }

  /// Prefetches for the puts among the commands, which read their keys' last records.
  mutating func prefetchPuts(of commands: ArraySlice<KVCommand>) {
    guard commands.count >= Self.prefetchedKeysMin else { return }
    var keys: [Bytes] = []
    keys.reserveCapacity(commands.count)
    for index in commands.indices where commands[index].kind == .put {
      var reader = ByteReader(commands[index].body)
      do {
        // Encoders write the key first, as field 1.
        if try reader.readUInt8() == 0x0A { keys.append(try reader.readLengthPrefixed()) }
      } catch {
        // Skip a malformed command. It is rejected later, when it is applied.
      }
    }
    prefetch(keys, isForWrites: true)
  }

  private static let prefetchedKeysMin = 4

  private mutating func prefetch(_ keys: [Bytes], isForWrites: Bool) {
    guard keys.count >= Self.prefetchedKeysMin else { return }
    let ordinals = tree.prefetch(keys, by: &prefetcher).map { $0 & ~KeyTree.uncounted }
    log.prefetch(ordinals, isForWrites: isForWrites, by: &prefetcher)
  }
}
