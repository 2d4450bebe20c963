public import Base
import EtcdAPI

/// The key range of a request (etcd's key and range_end).
///
/// An empty range end means a single key, and `\0` means no upper bound. The range is empty if its
/// end is not after its key.
public struct KeyRange: Hashable, Sendable {
  public let start: Bytes
  /// The exclusive end, or nil if there is no upper bound.
  public let end: Bytes?
  /// Whether the range contains only `start`.
  public let isSingle: Bool

  public init(key: Bytes, rangeEnd: Bytes) {
    start = key
    isSingle = rangeEnd.isEmpty
    end = isSingle || (rangeEnd.count == 1 && rangeEnd[0] == 0) ? nil : rangeEnd
  }

  /// Like `end`, but also set for a single key.
  var exclusiveEnd: Bytes? { isSingle ? start.successor : end }

  public func contains(_ key: Bytes) -> Bool {
    if isSingle { return key == start }
    if key < start { return false }
    guard let end else { return true }
    return key < end
  }

  public var isEmpty: Bool {
    guard !isSingle, let end else { return false }
    return !(start < end)
  }

  /// A copy with its own storage, so that it does not retain the request's buffer.
  var detached: KeyRange {
    KeyRange(start: start.detached, end: end?.detached, isSingle: isSingle)
  }

  private init(start: Bytes, end: Bytes?, isSingle: Bool) {
    self.start = start
    self.end = end
    self.isSingle = isSingle
  }
}

extension Bytes {
  /// A copy with its own storage.
  var detached: Bytes { Bytes(array) }

  /// The next key after this one: `key + "\0"`.
  var successor: Bytes { Bytes(array + [0]) }

  /// The exclusive end of the keys with this prefix, or nil if there is no upper bound.
  var prefixEnd: Bytes? {
    let end = KeyRanges.end(ofPrefix: self)
    return end == KeyRanges.unbounded ? nil : end
  }
}
