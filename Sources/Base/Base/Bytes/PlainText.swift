extension [UInt8] {
  /// Finds the first byte, from `start` on, that is not ASCII or that JSON escapes in strings: a
  /// quotation mark, a backslash or a control character (RFC 8259 section 7).
  ///
  /// Gives its place, or the count where there is none; `start` itself where that lies behind the
  /// end. It looks at eight bytes at a time.
  @inlinable
  public func plainTextEnd(from start: Int) -> Int {
    // Safety: every load ends at or before the borrowed bytes' end.
    unsafe withUnsafeBytes { text in
      var offset = start
      while offset + 8 <= text.count {
        let word = unsafe text.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        let ends = PlainText.ends(in: UInt64(littleEndian: word))
        if ends != 0 { return offset + ends.trailingZeroBitCount / 8 }
        offset += 8
      }
      while offset < text.count, unsafe PlainText.ends(in: UInt64(text[offset])) & 0x80 == 0 {
        offset += 1
      }
      return offset
    }
  }

  /// Does the same as `plainTextEnd`, but passes over characters beyond ASCII.
  @inlinable
  public func unescapedTextEnd(from start: Int) -> Int {
    var offset = plainTextEnd(from: start)
    while offset < count, self[offset] >= 0x80 {
      // Such characters come in runs.
      repeat { offset += 1 } while offset < count && self[offset] >= 0x80
      offset = plainTextEnd(from: offset)
    }
    return offset
  }
}

@usableFromInline
enum PlainText {
  /// Sets the top bit of each byte that ends a run of plain ones, and no other bits. Only the
  /// lowest one is sure: a subtraction may borrow from the byte above.
  ///
  /// An exclusive or makes the byte that is looked for 0, and 0 - 1 sets its top bit.
  @inlinable
  static func ends(in word: UInt64) -> UInt64 {
    let ones: UInt64 = 0x0101_0101_0101_0101
    let quotes = word ^ ones &* UInt64(UInt8(ascii: "\""))
    let backslashes = word ^ ones &* UInt64(UInt8(ascii: "\\"))
    let ends = (word &- ones &* 0x20) | (quotes &- ones) | (backslashes &- ones) | word
    return ends & (ones &* 0x80)
  }
}
