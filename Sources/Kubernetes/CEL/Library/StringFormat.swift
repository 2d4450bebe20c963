import Base
import Objects
import Regex

/// The OpenAPI string formats that Kubernetes validates (kube-openapi's `strfmt`).
public enum StringFormat: String, Sendable {
  case bsonobjectid, uri, email, hostname, ipv4, ipv6, cidr, mac, uuid, uuid3, uuid4, uuid5
  case isbn, isbn10, isbn13, creditcard, ssn, hexcolor, rgbcolor, byte, date, duration, datetime

  /// Finds a format by name, ignoring dashes. Returns nil if it is not validated, such as `int32`.
  public init?(name: String) { self.init(rawValue: name.filter { $0 != "-" }) }

  public func accepts(_ text: String) -> Bool {
    switch self {
    case .uri: FunctionLibrary.validationError(forURL: text) == nil
    case .hostname: Self.isHostName(text)
    case .ipv4: text.contains(".") && Self.addressBitWidth(text) != nil
    case .ipv6: IPv6Address(text) != nil
    case .cidr: Self.isCIDR(text)
    case .isbn: Self.isbn10.accepts(text) || Self.isbn13.accepts(text)
    case .isbn10, .isbn13: Self.isISBN(text, length: self == .isbn10 ? 10 : 13)
    case .creditcard: Self.isCardNumber(text)
    case .byte, .date, .duration, .datetime: typedValue(of: text) != nil
    case .bsonobjectid, .email, .mac, .uuid, .uuid3, .uuid4, .uuid5, .ssn, .hexcolor, .rgbcolor:
      matchesPattern(text)
    }
  }

  /// Returns the bytes, timestamp or duration that a rule sees for a string of this format. Returns
  /// nil for an invalid string, and for formats that rules see as strings.
  public func typedValue(of text: String) -> Value? {
    if self == .byte { return Base64.decode(text).map(Value.bytes) }
    if self == .date { return Timestamp(text + "T00:00:00Z").map(Value.timestamp) }
    if self == .datetime { return Timestamp(text.uppercased()).map(Value.timestamp) }
    return self == .duration ? Value(goDuration: text) ?? Self.parseVerboseDuration(text) : nil
  }

  private func matchesPattern(_ text: String) -> Bool {
    Self.patterns[self]?.matches(in: Bytes(text)) == true
  }

  private static let patterns: [StringFormat: Pattern] = {
    func uuidPattern(_ version: String, _ variant: String) -> String {
      #"(?i)\h{8}-?\h{4}-?\#(version)\h{3}-?\#(variant)\h{3}-?\h{12}"#
    }
    let atoms = #"[^\x00-\x20\x7f"(),.:;<>@\[\\\]]+"#
    let dotted = #"\#(atoms)(\.\#(atoms))*"#
    let address = #"(\#(dotted)|"([^"\\]|\\.)+")@(\#(dotted)|\[[^\[\]\\]+\])"#
    let level = #"\s*(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\s*"#
    let hardware = [5, 7, 19].flatMap { [#"(\h\h:){\#($0)}\h\h"#, #"(\h\h-){\#($0)}\h\h"#] }
    let texts: [StringFormat: String] = [
      .bsonobjectid: #"\h{24}"#, .email: #"\s*(\#(address)|[^<>]*<\#(address)>)\s*"#,
      .mac: hardware.joined(separator: "|") + #"|((\h{4}\.){2,3}|(\h{4}\.){9})\h{4}"#,
      .uuid: uuidPattern(#"\h"#, #"\h"#), .uuid3: uuidPattern("3", #"\h"#),
      .uuid4: uuidPattern("4", "[89ab]"),
      .uuid5: uuidPattern("5", "[89ab]"), .ssn: #"\d{3}[- ]\d\d[- ]\d{4}"#,
      .hexcolor: #"#?(\h{3}){1,2}"#, .rgbcolor: #"rgb\(\#(level),\#(level),\#(level)\)"#,
      .hostname: #"[\pL\pS\d]([-\pL\pS\d]*[\pL\pS\d])?"#,
      .creditcard: #"4\d{12}(\d{3})?|(5[1-5]\d\d|6011|65\d\d|35\d\d)\d{12}"#
        + #"|(3[47]\d\d|2131|1800)\d{11}|3(0[0-5]|[68]\d)\d{11}"#,
    ]
    return texts.mapValues { text in
      // In this table, `\h` is shorthand for a hexadecimal digit.
      let parts = text.split(separator: #"\h"#, omittingEmptySubsequences: false)
      do {
        return try Pattern("^(?:\(parts.joined(separator: "[[:xdigit:]]")))$")
      } catch {
        preconditionFailure("the pattern of a format is wrong: \(error)")
      }
    }
  }()

  /// Validates a host name. The last of several labels must consist of at least two letters.
  private static func isHostName(_ text: String) -> Bool {
    guard text.utf8.count <= 255 else { return false }
    let labels = text.split(byte: ".", omittingEmptySubsequences: false).map(String.init)
    guard labels.allSatisfy({ $0.utf8.count <= 63 && hostname.matchesPattern($0) }),
      let last = labels.last
    else { return false }
    return labels.count == 1 || (last.count >= 2 && last.allSatisfy(\.isLetter))
  }

  private static func addressBitWidth(_ text: String) -> Int? {
    IPv4Address(text) != nil ? 32 : IPv6Address(text) != nil ? 128 : nil
  }

  private static func isCIDR(_ text: String) -> Bool {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let bits = addressBitWidth(String(parts[0])),
      parts[1].allSatisfy(\.isNumber), let length = Int(parts[1])
    else { return false }
    return length <= bits
  }

  /// Validates the length and the check digit of an ISBN (ISO 2108).
  private static func isISBN(_ text: String, length: Int) -> Bool {
    let characters = text.utf8.filter { $0 != UInt8(ascii: "-") && $0 > 0x20 }
    guard characters.count == length else { return false }
    var sum = 0
    for (position, character) in characters.enumerated() {
      let isTen = length == 10 && position == 9 && character == UInt8(ascii: "X")
      guard isTen || character.isDigit else { return false }
      sum +=
        (isTen ? 10 : Int(character) - 0x30) * (length == 10 ? position + 1 : 1 + position % 2 * 2)
    }
    return sum % (length == 10 ? 11 : 10) == 0
  }

  /// Validates the Luhn check digit. Characters other than digits are ignored.
  private static func isCardNumber(_ text: String) -> Bool {
    let digits = text.utf8.filter(\.isDigit)
    guard creditcard.matchesPattern(String(decoding: digits, as: UTF8.self)) else { return false }
    let sum = digits.reversed().enumerated().reduce(0) { sum, digit in
      let weighted = (Int(digit.element) - 0x30) * (1 + digit.offset % 2)
      return sum + weighted / 10 + weighted % 10
    }
    return sum % 10 == 0
  }

  /// The units of a duration. A word matches a short name exactly, or starts with the long name.
  private static let units: [(short: [String], long: String, nanoseconds: Int64)] = [
    (["ns"], "nano", 1), (["us", "µs"], "micro", 1000), (["ms"], "milli", 1_000_000),
    (["s"], "sec", 1_000_000_000), (["m"], "min", 60_000_000_000),
    (["h", "hr"], "hour", 3_600_000_000_000), (["d"], "day", 86_400_000_000_000),
    (["w", "wk"], "week", 604_800_000_000_000),
  ]

  /// Parses durations such as `1d` and `3 weeks 2 days`. Anything between the amounts is skipped.
  private static func parseVerboseDuration(_ text: String) -> Value? {
    var rest = text.drop { !$0.isNumber }
    var total: Int64?
    while !rest.isEmpty {
      let digits = rest.prefix(while: \.isNumber)
      rest = rest[digits.endIndex...].drop(while: \.isWhitespace)
      let word = rest.prefix(while: \.isLetter).lowercased()
      rest = rest.drop { !$0.isNumber }
      guard let unit = units.first(where: { $0.short.contains(word) || word.hasPrefix($0.long) })
      else { continue }
      guard let count = Int64(digits),
        let sum = Int64(exactly: Int128(total ?? 0) + Int128(count) * Int128(unit.nanoseconds))
      else { return nil }
      total = sum
    }
    return total.map { .duration(nanoseconds: $0) }
  }
}
