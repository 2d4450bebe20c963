import Base
import JSON
import Regex

/// A function that templates may call.
struct TemplateFunction: Sendable {
  let argumentCounts: ClosedRange<Int>
  let body: Implementation

  typealias Plain = @Sendable ([TemplateValue]) throws -> TemplateValue

  enum Implementation {
    case plain(Plain)
    case query, externalURL, urlQuery
    /// `and` or `or`. The result is the first argument with this truth value, or else the last one.
    /// Later arguments are not evaluated.
    case first(isTrue: Bool)
  }

  static let named = ofGo.merging(ofPrometheus) { $1 }.merging(ofDocker) { $1 }
    .merging(ofAlertmanager) { $1 }

  /// The methods that take arguments. The receiver is passed as the last argument.
  static let methods: [String: TemplateFunction] = [
    "Format": date,
    "Remove": makeFunction(2) {
      let names = Set(try $0[0].elements().map(\.element.description))
      let pairs = try $0[1].elements().map { ($0.key.description, $0.element.description) }
      return .labels(Labels(pairs.filter { !names.contains($0.0) }))
    },
  ]

  private static let argumentsMax = 100

  private static let ofGo: [String: TemplateFunction] = [
    "and": TemplateFunction(argumentCounts: 1...argumentsMax, body: .first(isTrue: false)),
    "or": TemplateFunction(argumentCounts: 1...argumentsMax, body: .first(isTrue: true)),
    "not": makeFunction(1) { .bool(!$0[0].isTrue) },
    "eq": makeVariadicFunction(atLeast: 2) {
      .bool(try $0.dropFirst().contains(where: $0[0].isSame))
    },
    "ne": makeFunction(2) { .bool(try !$0[0].isSame(as: $0[1])) },
    "lt": makeFunction(2) { .bool(try $0[0].isLess(than: $0[1])) },
    "le": makeFunction(2) { .bool(try $0[0].isAtMost($0[1])) },
    "gt": makeFunction(2) { .bool(try !$0[0].isAtMost($0[1])) },
    "ge": makeFunction(2) { .bool(try !$0[0].isLess(than: $0[1])) },
    "len": makeFunction(1) {
      .integer($0[0].isText ? "\($0[0])".utf8.count : try $0[0].elements().count)
    }, "index": makeFunction(2) { try $0[0].element(at: $0[1]) },
    "print": makeVariadicFunction(atLeast: 0) { .text(GoFormatDirective.sprint($0)) },
    "println": makeVariadicFunction(atLeast: 0) {
      .text($0.map(\.description).joined(separator: " ") + "\n")
    },
    "printf": makeVariadicFunction(atLeast: 1) {
      .text(GoFormatDirective.sprintf(try $0[0].asText(), $0.dropFirst()))
    },
    "urlquery": TemplateFunction(argumentCounts: 0...argumentsMax, body: .urlQuery),
  ]

  private static let ofPrometheus: [String: TemplateFunction] = [
    "query": TemplateFunction(argumentCounts: 1...1, body: .query),
    "first": makeFunction(1) { try $0[0].element(at: .integer(0)) },
    "label": makeFunction(2) { try $0[1].field("Labels").element(at: $0[0]) },
    "value": makeFunction(1) { try $0[0].field("Value") },
    "sortByLabel": makeFunction(2) { try sorted($0[1], byLabel: $0[0]) },
    "humanize": makeNumberFunction(HumanizeFormatter.formatWithSIPrefix),
    "humanize1024": makeNumberFunction(HumanizeFormatter.formatWithBinaryPrefix),
    "humanizeDuration": makeNumberFunction(HumanizeFormatter.duration),
    "humanizePercentage": makeNumberFunction(HumanizeFormatter.percentage),
    "humanizeTimestamp": makeNumberFunction(HumanizeFormatter.timestamp),
    "parseDuration": makeFunction(1) { try durationSeconds(of: $0[0].asText()) },
    "toUpper": makeStringFunction { $0.uppercased() },
    "toLower": makeStringFunction { $0.lowercased() }, "title": makeStringFunction(titleCased),
    "safeHtml": makeStringFunction { $0 },
    "stripPort": makeStringFunction {
      try replacing(#"^(?:\[(.*)\]|([^:]*)):[^:]*$"#, with: "$1$2", in: $0)
    }, "stripDomain": makeStringFunction(withoutDomain),
    "match": makeFunction(2) {
      .bool(try Pattern($0[0].asText()).matches(in: Bytes($0[1].asText())))
    },
    "reReplaceAll": makeFunction(3) {
      .text(try replacing($0[0].asText(), with: $0[1].asText(), in: $0[2].asText()))
    }, "graphLink": makeStringFunction { "/graph?g0.expr=\(queryEscaped($0))&g0.tab=0" },
    "tableLink": makeStringFunction(Template.queryPagePath),
    "externalURL": TemplateFunction(argumentCounts: 0...0, body: .externalURL),
  ]

  private static let ofAlertmanager: [String: TemplateFunction] = [
    "date": date,
    "stringSlice": makeVariadicFunction(atLeast: 0) {
      .list(try $0.map { .text(try $0.asText()) })
    },
    "trimSpace": makeStringFunction { try replacing(#"^\s+|\s+$"#, with: "", in: $0) },
  ]

  private static let date = makeFunction(2) {
    guard let time = WallTime(rfc3339: try $0[1].asText()) else {
      throw TemplateError.wrongType(expected: "time", got: $0[1].typeName)
    }
    return .text(GoTimeLayout.format(time, layout: try $0[0].asText()))
  }

  private static let ofDocker: [String: TemplateFunction] = [
    "json": makeFunction(1) { .text($0[0].asJSON.text()) },
    "join": makeFunction(2) {
      // In Alertmanager the separator is the first argument, and in Docker it is the last.
      let (list, separator) = $0[0].isText ? ($0[1], $0[0]) : ($0[0], $0[1])
      return .text(
        try list.elements().map(\.element.description).joined(separator: separator.asText()))
    },
    "split": makeFunction(2) {
      let parts = try $0[0].asText().split(
        separator: $0[1].asText(), omittingEmptySubsequences: false)
      return .list(parts.map { .text(String($0)) })
    }, "upper": makeStringFunction { $0.uppercased() },
    "lower": makeStringFunction { $0.lowercased() },
  ]

  private static func makeFunction(_ count: Int, _ body: @escaping Plain) -> TemplateFunction {
    TemplateFunction(argumentCounts: count...count, body: .plain(body))
  }

  private static func makeVariadicFunction(atLeast count: Int, _ body: @escaping Plain)
    -> TemplateFunction
  {
    TemplateFunction(argumentCounts: count...argumentsMax, body: .plain(body))
  }

  private static func makeNumberFunction(_ body: @escaping @Sendable (Double) -> String)
    -> TemplateFunction
  {
    makeFunction(1) { .text(body(try $0[0].asNumber())) }
  }

  private static func makeStringFunction(_ body: @escaping @Sendable (String) throws -> String)
    -> TemplateFunction
  {
    makeFunction(1) { .text(try body($0[0].asText())) }
  }

  private static func sorted(_ samples: TemplateValue, byLabel name: TemplateValue) throws
    -> TemplateValue
  {
    let keyed = try samples.elements().map { _, sample in
      (key: try sample.field("Labels").element(at: name).description, sample: sample)
    }
    return .list(keyed.sorted { $0.key < $1.key }.map(\.sample))
  }

  private static func durationSeconds(of text: String) throws(TemplateError) -> TemplateValue {
    guard let milliseconds = MillisecondParser.parseDuration(text) else {
      throw .wrongType(expected: "duration", got: GoStringFormatting.quoted(text))
    }
    return .number(Double(milliseconds) / 1000)
  }

  private static func titleCased(_ text: String) -> String {
    zip(" " + text, text).map { before, own in
      before.isLetter || before.isNumber || before == "_" ? String(own) : own.uppercased()
    }.joined()
  }

  /// Removes the domain from a host name. An IP address and the port are preserved.
  private static func withoutDomain(_ text: String) -> String {
    let host = text.prefix { $0 != ":" }
    guard host.contains(where: \.isLetter) else { return text }
    return String(host.prefix { $0 != "." } + text[host.endIndex...])
  }

  private static func replacing(_ pattern: String, with template: String, in text: String) throws
    -> String
  {
    // Every character may match, so the product of both lengths bounds the result size.
    guard template.utf8.count * text.utf8.count < 16 << 20 else { throw TemplateError.tooLarge }
    return try CapturingPattern(pattern).replacingMatches(in: text, with: template)
  }

  static func queryEscaped(_ text: String) -> String {
    text.utf8.map { byte in
      let character = Character(Unicode.Scalar(byte))
      let isUnreserved = character.isLetter || character.isNumber || "-_.~".contains(character)
      if character.isASCII, isUnreserved { return String(character) }
      return character == " " ? "+" : "%" + Hex.encode(Bytes([byte])).uppercased()
    }.joined()
  }
}
