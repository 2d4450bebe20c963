public import Base

/// Generates object names and uids.
public enum ObjectNameGenerator {
  /// Kubernetes' alphabet: no vowels, to avoid forming words, and no look-alike characters.
  private static let alphabet = Array("bcdfghjklmnpqrstvwxz2456789")
  private static let suffixLength = 5
  /// A generated name must be a DNS label, so at most 63 characters.
  private static let baseMax = 63 - suffixLength

  /// Returns `base`, truncated if necessary, plus five random characters (apiserver
  /// names.SimpleNameGenerator).
  public static func generateName(_ base: String, _ random: inout PRNG) -> String {
    var name = String(decoding: base.utf8.prefix(baseMax), as: UTF8.self)
    for _ in 0..<suffixLength { name.append(alphabet[random.randomBelow(alphabet.count)]) }
    return name
  }

  /// Returns a random UUID string (RFC 9562 version 4).
  public static func generateUID(_ random: inout PRNG) -> String {
    let high = random.next() & 0xFFFF_FFFF_FFFF_0FFF | 0x4000
    let low = random.next() & 0x3FFF_FFFF_FFFF_FFFF | 0x8000_0000_0000_0000
    let digits = Array((Hex.zeroPadded(high) + Hex.zeroPadded(low)).utf8)
    var text: [UInt8] = []
    text.reserveCapacity(36)
    for (index, digit) in digits.enumerated() {
      if [8, 12, 16, 20].contains(index) { text.append(UInt8(ascii: "-")) }
      text.append(digit)
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// Returns an Event name, `<object>.<16 hexadecimal digits>`, within the limit of 253 characters.
  public static func generateEventName(of object: String, _ random: inout PRNG) -> String {
    eventPrefix(of: object) + Hex.zeroPadded(random.next())
  }

  /// Returns the name prefix shared by all Events for objects with this name.
  static func eventPrefix(of object: String) -> String {
    var base = Array(object.utf8.prefix(253 - 17))
    while let last = base.last, last == UInt8(ascii: ".") || last == UInt8(ascii: "-") {
      base.removeLast()
    }
    return String(decoding: base, as: UTF8.self) + "."
  }
}
