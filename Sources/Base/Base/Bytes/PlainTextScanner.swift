extension [UInt8] {
  /// Finds the first byte, from `start` on, that is not ASCII or that JSON escapes in strings: a
  /// quotation mark, a backslash or a control character (RFC 8259 section 7).
  ///
  /// Returns its index, or `count` if there is none, or `start` if that is past the end. It scans
  /// eight bytes at a time.
  @inlinable
  public func endOfUnescapedASCII(from start: Int) -> Int {
    precondition(start >= 0, "offsets count from 0")
    // Safety: the buffer does not leave the closure.
    return unsafe withUnsafeBytes { unsafe $0.endOfUnescapedASCII(from: start) }
  }

  /// The eight bytes from `offset` on, as a little-endian integer.
  @inlinable
  public func word(at offset: Int) -> UInt64 {
    precondition(offset >= 0 && offset <= count - 8, "offset out of range")
    // Safety: the offset was checked.
    return unsafe withUnsafeBytes {
      UInt64(littleEndian: unsafe $0.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
  }

  /// Like `endOfUnescapedASCII`, but skips non-ASCII characters.
  @inlinable
  public func unescapedTextEnd(from start: Int) -> Int {
    var offset = endOfUnescapedASCII(from: start)
    while offset < count, self[offset] >= 0x80 {
      // Non-ASCII bytes usually occur in runs.
      repeat { offset += 1 } while offset < count && self[offset] >= 0x80
      offset = endOfUnescapedASCII(from: offset)
    }
    return offset
  }
}

extension UnsafeRawBufferPointer {
  @inlinable
  func endOfUnescapedASCII(from start: Int) -> Int {
    var offset = start
    // Safety: every load ends at or before the end of the buffer.
    while offset <= count &- 8 {
      let word = unsafe loadUnaligned(fromByteOffset: offset, as: UInt64.self)
      let ends = PlainTextScanner.specialByteMask(in: UInt64(littleEndian: word))
      if ends != 0 { return offset &+ ends.trailingZeroBitCount / 8 }
      offset &+= 8
      if offset &- start == 128 { offset = unsafe endOfUnescapedBlocks(from: offset) }
    }
    while offset < count,
      unsafe PlainTextScanner.specialByteMask(in: UInt64(self[offset])) & 0x80 == 0
    {
      offset += 1
    }
    return offset
  }

  /// Skips whole blocks of unescaped ASCII, which is faster in long strings.
  @usableFromInline @inline(never)
  func endOfUnescapedBlocks(from start: Int) -> Int {
    var offset = start
    while count - offset >= 8 {
      let words = Swift.min((count - offset) / 8, 64)
      // The loop has no early exit, so that it is compiled to vector instructions.
      var found: UInt64 = 0
      for index in 0..<words {
        // Safety: every load ends at or before the end of the buffer.
        let word = unsafe loadUnaligned(fromByteOffset: offset &+ index &* 8, as: UInt64.self)
        found |= PlainTextScanner.specialByteMask(in: word)
      }
      if found != 0 { break }
      offset += words * 8
    }
    return offset
  }
}

@usableFromInline enum PlainTextScanner {
  /// Returns a mask with the top bit of each byte that is not ASCII or that JSON escapes. Only the
  /// lowest set bit is reliable, because a subtraction may borrow from the next byte.
  ///
  /// XOR turns the searched byte into 0, and 0 - 1 sets its top bit.
  @inlinable static func specialByteMask(in word: UInt64) -> UInt64 {
    let ones: UInt64 = 0x0101_0101_0101_0101
    let quotes = word ^ ones &* UInt64(UInt8(ascii: "\""))
    let backslashes = word ^ ones &* UInt64(UInt8(ascii: "\\"))
    let ends = (word &- ones &* 0x20) | (quotes &- ones) | (backslashes &- ones) | word
    return ends & (ones &* 0x80)
  }
}
