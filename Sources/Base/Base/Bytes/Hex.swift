/// Lowercase Base16 (RFC 4648 §8), as etcd prints member and lease IDs.
public enum Hex {
  public static func encode(_ bytes: Bytes) -> String {
    let digits = Array("0123456789abcdef".utf8)
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count * 2)
    for offset in 0..<bytes.count {
      text.append(digits[Int(bytes[offset] >> 4)])
      text.append(digits[Int(bytes[offset] & 15)])
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// Formats a number as 16 digits, padded with zeros.
  public static func zeroPadded(_ number: UInt64) -> String {
    let digits = String(number, radix: 16)
    return String(repeating: "0", count: 16 - digits.utf8.count) + digits
  }

  /// Returns the decoded bytes, or nil for an invalid digit or an odd length. Accepts both cases.
  public static func decode(_ text: String) -> Bytes? {
    let digits = Array(text.utf8)
    guard digits.count % 2 == 0 else { return nil }
    var bytes: [UInt8] = []
    for pair in 0..<digits.count / 2 {
      guard let high = digits[2 * pair].hexDigitValue, let low = digits[2 * pair + 1].hexDigitValue
      else { return nil }
      bytes.append(high << 4 | low)
    }
    return Bytes(bytes)
  }
}
