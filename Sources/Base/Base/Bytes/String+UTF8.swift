extension String {
  /// Returns nil if the bytes are not valid UTF-8. It is faster than `String(validating:as:)`,
  /// whose generic type lookup on each call dominates for short strings.
  @inlinable
  public init?(utf8 bytes: ArraySlice<UInt8>) {
    if !bytes.span.containsAny(where: { $0 >= 0x80 }) {
      self = String(decoding: bytes, as: UTF8.self)
    } else if let text = String(validating: bytes, as: UTF8.self) {
      self = text
    } else {
      return nil
    }
  }

  /// Whether both strings have the same UTF-8 bytes. In contrast, `==` treats canonically
  /// equivalent strings as equal, such as composed and decomposed accents.
  @inlinable public func hasSameBytes(of other: String) -> Bool {
    // Safety: a string is two words, which are only read.
    let own = unsafe unsafeBitCast(self, to: (UInt64, UInt64).self)
    let others = unsafe unsafeBitCast(other, to: (UInt64, UInt64).self)
    if own == others { return true }
    // Bit 61 marks a small string of up to 15 bytes, which is stored inline, so two small strings
    // with different words differ. Most JSON member names are small strings. The layout is part of
    // Swift's ABI, and StringBytesTests check it.
    if own.1 & others.1 & 1 << 61 != 0 { return false }
    return utf8.count == other.utf8.count && compareBytes(to: other) == 0
  }

  /// Returns a negative number, zero or a positive number if this string's UTF-8 sorts before, is
  /// equal to or sorts after that of the other.
  @inline(never)
  public func compareBytes(to other: String) -> Int {
    var (left, right) = (self, other)
    // Safety: every load ends at or before `shared`, and the buffers do not leave the closures.
    return left.withUTF8 { left in
      right.withUTF8 { right in
        let (own, others) = (UnsafeRawBufferPointer(left), UnsafeRawBufferPointer(right))
        let shared = min(own.count, others.count)
        var offset = 0
        while offset + 8 <= shared,
          unsafe own.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            == others.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        {
          offset += 8
        }
        while offset < shared, unsafe own[offset] == others[offset] { offset += 1 }
        return offset < shared
          ? unsafe Int(own[offset]) - Int(others[offset]) : own.count - others.count
      }
    }
  }
}

extension Span<UInt8> {
  /// Returns whether any byte matches. The loop has no early exit, so that it is compiled to vector
  /// instructions. Use it for long texts in which a match is rare.
  @inlinable @inline(__always)
  public func containsAny(where matches: (UInt8) -> Bool) -> Bool {
    var found: UInt8 = 0
    for position in indices { found |= matches(self[position]) ? 1 : 0 }
    return found != 0
  }
}
