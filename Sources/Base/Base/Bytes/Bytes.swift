/// An immutable slice of shared bytes: keys, values, messages and frames.
///
/// Slicing shares the storage and costs one retain. Values are ordered as etcd orders keys:
/// lexicographically by unsigned bytes.
public struct Bytes: Sendable {
  @usableFromInline let storage: [UInt8]
  @usableFromInline let start: Int
  public let count: Int

  @inlinable
  public init(_ array: [UInt8]) {
    storage = array
    start = 0
    count = array.count
  }

  @inlinable
  public init() {
    self.init([])
  }

  @inlinable
  public init(_ text: String) {
    self.init(Array(text.utf8))
  }

  @inlinable
  public init(_ text: StaticString) {
    // Safety: the bytes are copied while the borrowed buffer is valid.
    self.init(text.withUTF8Buffer { unsafe Array($0) })
  }

  @inlinable
  init(storage: [UInt8], start: Int, count: Int) {
    self.storage = storage
    self.start = start
    self.count = count
  }

  /// Concatenates the pieces. If there is only one, its storage is shared.
  public init(joining pieces: [Bytes]) {
    if pieces.count == 1 {
      self = pieces[0]
      return
    }
    var buffer: [UInt8] = []
    buffer.reserveCapacity(pieces.reduce(0) { $0 + $1.count })
    for piece in pieces { buffer += piece.storage[piece.start..<piece.start + piece.count] }
    self.init(buffer)
  }

  @inlinable public var isEmpty: Bool { count == 0 }

  /// The byte at `offset`, 0..<count.
  @inlinable
  public subscript(offset: Int) -> UInt8 {
    precondition(offset >= 0 && offset < count, "offset out of range")
    return storage[start + offset]
  }

  /// The bytes in `range`, which must lie within 0..<count. Shares the storage.
  @inlinable
  public subscript(range: Range<Int>) -> Bytes {
    precondition(range.lowerBound >= 0 && range.upperBound <= count, "range out of bounds")
    return Bytes(storage: storage, start: start + range.lowerBound, count: range.count)
  }

  @inlinable
  public func dropFirst(_ dropped: Int) -> Bytes {
    self[min(dropped, count)..<count]
  }

  @inlinable
  public func prefix(_ length: Int) -> Bytes {
    self[0..<min(length, count)]
  }

  /// The bytes as an array. They are copied unless the slice covers the entire storage.
  @inlinable public var array: [UInt8] {
    start == 0 && count == storage.count ? storage : Array(storage[start..<start + count])
  }

  public var utf8: String? {
    String(utf8: storage[start..<start + count])
  }

  /// The bytes as a string, with U+FFFD in place of invalid UTF-8.
  public var text: String {
    String(decoding: storage[start..<start + count], as: UTF8.self)
  }

  @inlinable
  public func withUnsafeBytes<Result>(
    _ body: (UnsafeRawBufferPointer) throws -> Result
  ) rethrows -> Result {
    // Safety: the pointer lives only as long as the borrowed storage.
    unsafe try storage.withUnsafeBytes { buffer in
      unsafe try body(UnsafeRawBufferPointer(rebasing: buffer[start..<start + count]))
    }
  }

  /// Returns the offset of the first matching byte at or after `start`, or nil. It is faster than a
  /// loop over offsets, which checks the bounds of each.
  @inlinable
  public func firstOffset(from start: Int = 0, where matches: (UInt8) -> Bool) -> Int? {
    precondition(start >= 0, "offsets count from 0")
    // Safety: every load is below the borrowed bytes' count.
    return unsafe withUnsafeBytes { bytes in
      var offset = start
      while offset < bytes.count {
        if unsafe matches(bytes[offset]) { return offset }
        offset += 1
      }
      return nil
    }
  }

  public func hasPrefix(_ prefix: Bytes) -> Bool {
    count >= prefix.count && firstDifference(from: prefix) == nil
  }

  /// Returns whether `part` occurs in these bytes. The complexity is O(`count * part.count`).
  public func contains(_ part: Bytes) -> Bool {
    guard !part.isEmpty, part.count <= count else { return part.isEmpty }
    let (first, last, distance) = (part[0], part[part.count - 1], part.count - 1)
    // Safety: every load is below the borrowed bytes' count.
    return unsafe withUnsafeBytes { bytes in
      for offset in 0..<count - distance
      where unsafe (bytes[offset] ^ first) | (bytes[offset + distance] ^ last) == 0 {
        if self[offset..<count].hasPrefix(part) { return true }
      }
      return false
    }
  }
}

extension Bytes: Equatable {
  @inlinable
  public static func == (left: Bytes, right: Bytes) -> Bool {
    left.count == right.count && left.firstDifference(from: right) == nil
  }
}

extension Bytes: Comparable {
  @inlinable
  public static func < (left: Bytes, right: Bytes) -> Bool {
    guard let offset = left.firstDifference(from: right) else { return left.count < right.count }
    return left[offset] < right[offset]
  }

  /// Returns the offset of the first differing byte within the shorter length, or nil.
  @inlinable
  func firstDifference(from other: Bytes) -> Int? {
    // Safety: the buffers do not leave the closures.
    unsafe withUnsafeBytes { own in
      unsafe other.withUnsafeBytes { unsafe own.firstDifference(from: $0) }
    }
  }
}

extension UnsafeRawBufferPointer {
  /// Returns the offset of the first differing byte within the shorter length, or nil.
  @inlinable
  func firstDifference(from other: UnsafeRawBufferPointer) -> Int? {
    // A cached value is often compared with the bytes whose storage it shares.
    if unsafe baseAddress == other.baseAddress { return nil }
    let shared = Swift.min(count, other.count)
    var offset = 0
    // Safety: every load ends at or before `shared`.
    while offset &+ 8 <= shared {
      let difference =
        unsafe loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        ^ other.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
      if difference != 0 { return offset &+ difference.littleEndian.trailingZeroBitCount / 8 }
      offset &+= 8
    }
    while offset < shared {
      if unsafe self[offset] != other[offset] { return offset }
      offset += 1
    }
    return nil
  }
}

extension Bytes: Hashable {
  @inlinable
  public func hash(into hasher: inout Hasher) {
    // Safety: the hasher reads the borrowed bytes and keeps nothing.
    unsafe withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
  }
}

extension Bytes: ExpressibleByStringLiteral {
  @inlinable
  public init(stringLiteral value: String) {
    self.init(value)
  }
}

extension Bytes: CustomStringConvertible {
  public var description: String { text }
}
