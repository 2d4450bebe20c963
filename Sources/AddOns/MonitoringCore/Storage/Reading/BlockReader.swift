import Base

/// Reads parts of blocks, and records the errors for parts that it must skip.
struct BlockReader {
  let read: StorageSnapshot.Read
  let failures = Guarded<[Int: StorageError]>([:])

  /// Returns nil if the bytes cannot be read or decoded.
  func decode<Value>(
    _ range: Range<Int>, of block: SeriesBlock, _ decode: (Bytes) throws(FormatError) -> Value
  ) -> Value? {
    guard let bytes = bytes(range, of: block) else { return nil }
    do {
      return try decode(bytes)
    } catch {
      recordFailure(StorageError(error, in: block.path, at: range.lowerBound), in: block)
      return nil
    }
  }

  private func bytes(_ range: Range<Int>, of block: SeriesBlock) -> Bytes? {
    do {
      return try read(block.path, range.clamped(to: 0..<block.byteCount))
    } catch {
      // A block may expire while a query runs.
      if error != .notFound(block.path) { recordFailure(.disk(error), in: block) }
      return nil
    }
  }

  private func recordFailure(_ failure: StorageError, in block: SeriesBlock) {
    failures.withLock { $0[block.number] = $0[block.number] ?? failure }
  }
}
