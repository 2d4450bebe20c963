import Base
import JSON

/// The keys that a mapping may have, and what becomes of each. No key is dropped in silence.
struct Vocabulary {
  /// Keys are separated by spaces, here and below.
  var honoured = ""
  /// The service runs without these, and the user is told why.
  var ignored: [String: String] = [:]
  /// The service would not work without these.
  var refused: [String: String] = [:]
  /// These keys hold mappings, or lists of them. `*` stands for any key.
  var nested: [String: Vocabulary] = [:]

  func findings(in field: Field) -> [Finding] {
    switch field.content {
    case .list(let elements): elements.flatMap(findings(in:))
    case .mapping(let members): members.flatMap(findings(ofMember:))
    case .scalar(let value): value.isNull ? [] : [field.expected("a mapping")]
    }
  }

  private func findings(ofMember member: Field) -> [Finding] {
    func names(_ keys: String) -> Bool { keys.split(separator: " ").contains(member.name[...]) }
    if let inner = nested[member.name] ?? nested["*"] { return inner.findings(in: member) }
    if names(honoured) || member.name.hasPrefix("x-") { return [] }
    let asksNothing = ([.null, false, "", [], [:]] as [JSONValue]).contains(member.json)
    if let reason = ignored.first(where: { names($0.key) })?.value {
      return asksNothing ? [] : [member.warning("has no effect: \(reason)")]
    }
    if let reason = refused.first(where: { names($0.key) })?.value {
      return asksNothing ? [] : [member.unsupported(reason)]
    }
    let known = honoured.split(separator: " ").map(String.init) + nested.keys.sorted()
    let hint = Spelling.nearest(to: member.name, among: known).map { "did you mean `\($0)`?" }
    return [member.refusal("unknown key; \(hint ?? "check its spelling and indentation")")]
  }
}

extension Field {
  /// Names the keys of this mapping that are unknown, or ignored for the given reasons.
  public func findings(honouring keys: String, ignoring reasons: [String: String] = [:])
    -> [Finding]
  {
    Vocabulary(honoured: keys, ignored: reasons).findings(in: self)
  }

  public func unsupported(_ reason: String) -> Finding { refusal("not supported: \(reason)") }
}
