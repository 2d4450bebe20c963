import Base

/// Recent results of an operation on field sets, by a text that determines the result. It is
/// emptied when it is full.
struct FieldSetCache<Result: Sendable>: Sendable {
  /// The length of the longest key that is cached.
  static var keyBytesMax: Int { 16 << 10 }
  /// The limit for all keys together. The size of a result is proportional to that of its key.
  private let totalKeyBytesMax: Int

  private(set) var results: [Bytes: Result] = [:]
  private var totalKeyBytes = 0

  init(totalKeyBytesMax: Int) {
    self.totalKeyBytesMax = totalKeyBytesMax
  }

  mutating func insert(_ result: Result, for key: Bytes) {
    guard key.count <= Self.keyBytesMax else { return }
    // A short key also occupies the unused capacity of its buffer.
    let size = max(key.count, 512)
    if totalKeyBytes + size > totalKeyBytesMax { (results, totalKeyBytes) = ([:], 0) }
    totalKeyBytes += size
    results[key] = result
  }
}
