import Base
import HTTP

/// One clause of an Accept header (RFC 9110 §12.5.1).
struct AcceptClause: Equatable, Sendable {
  /// The type and subtype in lowercase, such as `application` and `json`. `*` matches any.
  let type: String
  let subtype: String
  let parameters: [Parameter]
  /// The weight in thousandths, from 0 to 1000.
  let quality: Int

  struct Parameter: Hashable, Sendable {
    /// The name in lowercase.
    let name: String
    let value: String
  }

  /// Further clauses are ignored. No real client sends this many.
  private static let clausesMax = 64

  private static let fieldName: Bytes = "accept"
  /// The Accept headers that client-go and most other clients send, parsed once.
  static let commonHeaders: [(line: Bytes, clauses: [AcceptClause])] = [
    "application/json", "application/json, */*", "application/vnd.kubernetes.protobuf",
    "application/vnd.kubernetes.protobuf, */*",
    "application/vnd.kubernetes.protobuf,application/json",
  ].map { (line: String) in (Bytes(line), parseClauses([Bytes(line)])) }

  /// Returns the clauses of a request by descending weight, then specificity, then position.
  /// Without the header, anything is accepted.
  static func clauses(_ fields: HeaderFields) -> [AcceptClause] {
    let lines = fields.values(of: fieldName)
    if lines.count == 1, let common = commonHeaders.first(where: { $0.line == lines[0] }) {
      return common.clauses
    }
    return parseClauses(lines)
  }

  private static func parseClauses(_ lines: [Bytes]) -> [AcceptClause] {
    let clauses = lines.flatMap { $0.text.split(byte: ",").prefix(clausesMax) }
      .compactMap { AcceptClause($0) }
    if clauses.isEmpty {
      return [AcceptClause(type: "*", subtype: "*", parameters: [], quality: 1000)]
    }
    return clauses.enumerated().sorted { left, right in
      (-left.element.quality, left.element.wildcardCount, left.offset)
        < (-right.element.quality, right.element.wildcardCount, right.offset)
    }.map(\.element)
  }

  subscript(name: String) -> String? { parameters.first { $0.name == name }?.value }

  func acceptsSubtype(_ subtype: String) -> Bool {
    (type == "*" || type == "application") && (self.subtype == "*" || self.subtype == subtype)
  }

  private var wildcardCount: Int { type == "*" ? 2 : subtype == "*" ? 1 : 0 }

  private init(type: String, subtype: String, parameters: [Parameter], quality: Int) {
    self.type = type
    self.subtype = subtype
    self.parameters = parameters
    self.quality = quality
  }

  private init?(_ text: Substring) {
    let parts = text.split(byte: ";", omittingEmptySubsequences: false).map(Self.trimmed)
    guard let range = parts.first, !range.isEmpty else { return nil }
    let sides = range.lowercased().split(byte: "/", maxSplits: 1)
    type = sides.first.map(String.init) ?? ""
    subtype = sides.count > 1 ? String(sides[1]) : type == "*" ? "*" : ""
    var parameters: [Parameter] = []
    var quality = 1000
    for part in parts.dropFirst() {
      let sides = part.split(byte: "=", maxSplits: 1).map(Self.trimmed)
      guard sides.count == 2 else { continue }
      let name = sides[0].lowercased()
      if name == "q" {
        quality = Self.parseQuality(sides[1])
      } else {
        parameters.append(Parameter(name: name, value: Self.unquoted(sides[1])))
      }
    }
    self.parameters = parameters
    self.quality = quality
  }

  private static func trimmed(_ text: Substring) -> Substring {
    var rest = text
    while let first = rest.utf8.first, first == 0x20 || first == 0x09 { rest = rest.dropFirst() }
    while let last = rest.utf8.last, last == 0x20 || last == 0x09 { rest = rest.dropLast() }
    return rest
  }

  private static func unquoted(_ text: Substring) -> String {
    guard text.count > 1, text.first == "\"", text.last == "\"" else { return String(text) }
    return String(text.dropFirst().dropLast())
  }

  /// Parses a weight such as `0.75` as 750. An invalid weight counts as 0.
  private static func parseQuality(_ text: Substring) -> Int {
    let sides = text.split(byte: ".", maxSplits: 1, omittingEmptySubsequences: false)
    guard let integerPart = Int(sides[0]), integerPart == 0 || integerPart == 1 else { return 0 }
    guard integerPart == 0, sides.count > 1 else { return integerPart * 1000 }
    let digits = sides[1].prefix(3)
    guard let thousandths = UInt16(digits), sides[1].utf8.allSatisfy({ $0 != 0x2B }) else {
      return 0
    }
    var quality = Int(thousandths)
    for _ in digits.count..<3 { quality *= 10 }
    return quality
  }
}
