public import Base

/// Key ranges as etcd defines them: from `key` up to, but excluding, `range_end`.
public enum KeyRanges {
  /// The range end that includes every key from `key` on.
  public static let unbounded = Bytes([0])

  /// Returns the range end for all keys with `prefix`, by incrementing its last byte below 0xFF.
  /// Returns `unbounded` if there is no such byte. For an empty prefix, use `unbounded` (etcd's
  /// "\0") as `key` too.
  public static func end(ofPrefix prefix: Bytes) -> Bytes {
    var end = prefix.array
    while let last = end.popLast() {
      if last < 0xFF { return Bytes(end + [last + 1]) }
    }
    return unbounded
  }
}

extension RangeRequest {
  public init(prefix: Bytes) {
    self.init(
      key: prefix.isEmpty ? KeyRanges.unbounded : prefix,
      rangeEnd: KeyRanges.end(ofPrefix: prefix))
  }
}

extension DeleteRangeRequest {
  public init(prefix: Bytes) {
    self.init(
      key: prefix.isEmpty ? KeyRanges.unbounded : prefix,
      rangeEnd: KeyRanges.end(ofPrefix: prefix))
  }
}

extension WatchCreateRequest {
  public init(prefix: Bytes, startRevision: Int64 = 0) {
    self.init(
      key: prefix.isEmpty ? KeyRanges.unbounded : prefix,
      rangeEnd: KeyRanges.end(ofPrefix: prefix),
      startRevision: startRevision)
  }
}
