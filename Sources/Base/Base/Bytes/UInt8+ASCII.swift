/// The ASCII character classes.
extension UInt8 {
  @inlinable public var isDigit: Bool { self &- UInt8(ascii: "0") < 10 }
  @inlinable public var isLetter: Bool { (self | 0x20) &- UInt8(ascii: "a") < 26 }
  @inlinable public var isLetterOrDigit: Bool { isLetter || isDigit }
  @inlinable public var isLowerOrDigit: Bool { self &- UInt8(ascii: "a") < 26 || isDigit }
  @inlinable public var isHexDigit: Bool { hexDigitValue != nil }

  @inlinable public var hexDigitValue: UInt8? {
    switch self {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): self - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): self - UInt8(ascii: "a") + 10
    case UInt8(ascii: "A")...UInt8(ascii: "F"): self - UInt8(ascii: "A") + 10
    default: nil
    }
  }
}
