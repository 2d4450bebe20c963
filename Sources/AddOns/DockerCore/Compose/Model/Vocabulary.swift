import Base
import JSON

/// The keys that a mapping may have, and what becomes of each. No key is dropped in silence.
public struct Vocabulary: Sendable {
  /// Keys are separated by spaces, here and below.
  private let honoured: String
  /// The service runs without these, and the user is told why.
  private let ignored: [String: String]
  /// The service would not work without these.
  private let refused: [String: String]
  /// These keys hold mappings, or lists of them. `*` stands for any key.
  private let nested: [String: Vocabulary]

  /// Such mappings are the elements of a list.
  private let isListed: Bool

  public init(
    honoured: String = "", ignored: [String: String] = [:], refused: [String: String] = [:],
    nested: [String: Vocabulary] = [:], isListed: Bool = false
  ) {
    self.honoured = honoured
    self.ignored = ignored
    self.refused = refused
    self.nested = nested
    self.isListed = isListed
  }

  public func findings(in field: Field) -> [Finding] {
    switch field.content {
    case .list(let elements):
      isListed || elements.isEmpty ? elements.flatMap(findings(in:)) : [field.expected("a mapping")]
    case .mapping(let members): members.flatMap(findings(ofMember:))
    case .scalar(let value): value.isNull ? [] : [field.expected("a mapping")]
    }
  }

  private func findings(ofMember member: Field) -> [Finding] {
    func names(_ keys: String) -> Bool { keys.split(byte: " ").contains(member.name[...]) }
    if let inner = nested[member.name] ?? nested["*"] { return inner.findings(in: member) }
    if names(honoured) || member.name.hasPrefix("x-") { return [] }
    let asksNothing = ([.null, false, "", [], [:]] as [JSONValue]).contains(member.json)
    if let reason = ignored.first(where: { names($0.key) })?.value {
      return asksNothing ? [] : [member.warning("has no effect: \(reason)")]
    }
    if let reason = refused.first(where: { names($0.key) })?.value {
      return asksNothing ? [] : [member.unsupported(reason)]
    }
    let known = honoured.split(byte: " ").map(String.init) + nested.keys.sorted()
    let hint = Spelling.nearest(to: member.name, among: known).map { "did you mean `\($0)`?" }
    return [member.refusal("unknown key; \(hint ?? "check its spelling and indentation")")]
  }
}

extension Field {
  public func unsupported(_ reason: String) -> Finding { refusal("not supported: \(reason)") }
}
