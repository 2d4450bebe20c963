import Base

/// Base64 as protobuf's JSON mapping uses it. It works on bytes, because values can be megabytes
/// long and `Base64` converts through `String`.
enum GatewayBase64 {
  private static let digits = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

  /// The value of each digit of the standard and the URL-safe alphabet; 255 for other bytes.
  private static let values: [UInt8] = {
    var values = [UInt8](repeating: 255, count: 256)
    for (value, digit) in digits.enumerated() { values[Int(digit)] = UInt8(value) }
    (values[Int(UInt8(ascii: "-"))], values[Int(UInt8(ascii: "_"))]) = (62, 63)
    return values
  }()

  /// Encodes with the standard alphabet and padding.
  static func encode(_ bytes: Bytes) -> [UInt8] {
    var text = [UInt8](repeating: UInt8(ascii: "="), count: (bytes.count + 2) / 3 * 4)
    let (source, alphabet) = (bytes.array, Self.digits)
    let (input, digits) = (source.span, alphabet.span)
    var output = text.mutableSpan
    var (read, written) = (0, 0)
    while read &+ 3 <= input.count {
      let group = Int(input[read]) << 16 | Int(input[read &+ 1]) << 8 | Int(input[read &+ 2])
      output[written] = digits[group >> 18]
      output[written &+ 1] = digits[group >> 12 & 63]
      output[written &+ 2] = digits[group >> 6 & 63]
      output[written &+ 3] = digits[group & 63]
      (read, written) = (read &+ 3, written &+ 4)
    }
    if read < input.count {
      let hasTwo = read + 1 < input.count
      let group = Int(input[read]) << 16 | (hasTwo ? Int(input[read + 1]) << 8 : 0)
      output[written] = digits[group >> 18]
      output[written + 1] = digits[group >> 12 & 63]
      if hasTwo { output[written + 2] = digits[group >> 6 & 63] }
    }
    return text
  }

  /// Decodes either alphabet, with or without padding, and skips line breaks as Go does. Returns
  /// nil for any other input.
  static func decode(_ text: Bytes) -> Bytes? {
    var bytes = [UInt8](repeating: 0, count: text.count / 4 * 3 + 2)
    let (source, table) = (text.array, Self.values)
    let (input, values) = (source.span, table.span)
    var output = bytes.mutableSpan
    var (group, pendingDigits, padding, written) = (0, 0, 0, 0)
    for index in input.indices {
      let value = values[Int(input[index])]
      guard value < 64, padding == 0 else {
        if input[index] == UInt8(ascii: "=") {
          padding += 1
        } else if input[index] != 0x0A, input[index] != 0x0D {
          return nil
        }
        continue
      }
      group = group &<< 6 | Int(value)
      pendingDigits &+= 1
      guard pendingDigits == 4 else { continue }
      output[written] = UInt8(truncatingIfNeeded: group >> 16)
      output[written &+ 1] = UInt8(truncatingIfNeeded: group >> 8)
      output[written &+ 2] = UInt8(truncatingIfNeeded: group)
      (pendingDigits, written) = (0, written &+ 3)
    }
    guard pendingDigits != 1, padding == 0 || padding == (4 - pendingDigits) % 4 else { return nil }
    if pendingDigits > 0 {
      group &<<= 6 * (4 - pendingDigits)
      output[written] = UInt8(truncatingIfNeeded: group >> 16)
      output[written + 1] = UInt8(truncatingIfNeeded: group >> 8)
      written += pendingDigits - 1
    }
    return Bytes(bytes).prefix(written)
  }
}
