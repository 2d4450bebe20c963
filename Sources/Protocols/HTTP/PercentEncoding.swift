import Base

/// Percent-encoding of text for URLs (RFC 3986 §2.1).
public enum PercentEncoding {
  /// Encodes all characters except the unreserved ones (§2.3).
  public static func encoded(_ text: String) -> String {
    var encoded = ""
    for byte in text.utf8 {
      let character = Character(Unicode.Scalar(byte))
      switch character {
      case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": encoded.append(character)
      default: encoded += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
      }
    }
    return encoded
  }

  /// Returns nil if the bytes are not valid percent-encoded UTF-8.
  public static func decoded(_ bytes: ArraySlice<UInt8>, plusIsSpace: Bool) -> String? {
    let isPlain = bytes.allSatisfy {
      $0 != UInt8(ascii: "%") && $0 < 0x80 && !(plusIsSpace && $0 == UInt8(ascii: "+"))
    }
    if isPlain { return String(decoding: bytes, as: UTF8.self) }
    var decoded: [UInt8] = []
    decoded.reserveCapacity(bytes.count)
    var position = bytes.startIndex
    while position < bytes.endIndex {
      switch bytes[position] {
      case UInt8(ascii: "%"):
        guard position + 2 < bytes.endIndex, let high = bytes[position + 1].hexDigitValue,
          let low = bytes[position + 2].hexDigitValue
        else { return nil }
        decoded.append(high << 4 | low)
        position += 3
      case UInt8(ascii: "+") where plusIsSpace:
        decoded.append(UInt8(ascii: " "))
        position += 1
      default:
        decoded.append(bytes[position])
        position += 1
      }
    }
    return String(validating: decoded, as: UTF8.self)
  }

}
