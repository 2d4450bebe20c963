public import Base

/// Requests for single keys mostly wait for memory. Looking at several of them ahead of time lets
/// them wait together, and changes no answer.
extension KeySpace {
  /// So many keys are looked at together.
  public static let prefetchedKeysMax = 32

  /// Prepares for reading these keys with their values.
  public mutating func prefetch(_ keys: [Bytes]) {
    prefetch(keys, isForWrites: false)
  }

  /// Prepares for decoding a batch, which would else wait for each command's first bytes in turn.
  public mutating func prefetch(batch bytes: Bytes) {
    for offset in stride(from: 0, to: min(bytes.count, 256 << 10), by: 64) {
      prefetcher.consume(Int64(bytes[offset]))
    }
  }

  /// Prepares for the puts among some commands, which read the fields of their keys' last records.
  mutating func prefetchPuts(of commands: ArraySlice<KVCommand>) {
    guard commands.count >= Self.prefetchedKeysMin else { return }
    var keys: [Bytes] = []
    keys.reserveCapacity(commands.count)
    for index in commands.indices where commands[index].kind == .put {
      var reader = ByteReader(commands[index].body)
      do {
        // Encoders write the key first, as field 1.
        if try reader.readUInt8() == 0x0A { keys.append(try reader.readPrefixed()) }
      } catch {
        // It is refused when its turn comes.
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
