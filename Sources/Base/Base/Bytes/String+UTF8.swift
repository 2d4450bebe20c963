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

  /// Decodes a range of the bytes, with U+FFFD in place of invalid UTF-8. In contrast to a slice,
  /// it does not retain the array.
  @inlinable
  public init(decoding bytes: [UInt8], in range: Range<Int>) {
    precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count, "range out of bounds")
    // Safety: the range was checked, and the string copies the bytes.
    self = unsafe bytes.withUnsafeBufferPointer {
      unsafe String(decoding: UnsafeBufferPointer(rebasing: $0[range]), as: UTF8.self)
    }
  }

  /// Whether the text has a line feed or a carriage return.
  public var containsLineBreak: Bool {
    // Two comparisons would be compiled to branches, which prevent vector instructions.
    utf8.span.containsAny { Swift.min($0 ^ 0x0A, $0 ^ 0x0D) == 0 }
  }

  /// Whether the string's UTF-8 is the same as a range of the bytes.
  @inlinable
  public func hasSameBytes(of bytes: [UInt8], in range: Range<Int>) -> Bool {
    precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count, "range out of bounds")
    guard utf8.count == range.count else { return false }
    // Safety: the range was checked, and the buffers do not leave the closures.
    return unsafe utf8.span.withUnsafeBytes { own in
      unsafe bytes.withUnsafeBytes {
        unsafe own.firstDifference(from: UnsafeRawBufferPointer(rebasing: $0[range])) == nil
      }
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
    // Safety: the offset is within both buffers, which do not leave the closures.
    unsafe utf8.span.withUnsafeBytes { own in
      unsafe other.utf8.span.withUnsafeBytes { others in
        guard let offset = unsafe own.firstDifference(from: others) else {
          return own.count - others.count
        }
        return unsafe Int(own[offset]) - Int(others[offset])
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
