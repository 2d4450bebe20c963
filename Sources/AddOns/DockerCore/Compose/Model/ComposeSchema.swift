import Base
import JSON

/// The keys that a mapping may have, and how each is handled. No key is dropped silently.
public struct ComposeSchema: Sendable {
  /// The supported keys. Here and in the other properties, keys are separated by spaces.
  private let supported: String
  /// The keys that are ignored with a warning, and the reason for each.
  private let ignored: [String: String]
  /// The keys that are rejected because the service would not work without them, and the reason for
  /// each.
  private let rejected: [String: String]
  /// The schemas of keys that contain mappings, or lists of mappings. `*` matches any key.
  private let nested: [String: ComposeSchema]

  private let isListElement: Bool

  public init(
    supported: String = "", ignored: [String: String] = [:], rejected: [String: String] = [:],
    nested: [String: ComposeSchema] = [:], isListElement: Bool = false
  ) {
    self.supported = supported
    self.ignored = ignored
    self.rejected = rejected
    self.nested = nested
    self.isListElement = isListElement
  }

  public func findings(in field: ComposeField) -> [ComposeFinding] {
    switch field.content {
    case .list(let elements):
      isListElement || elements.isEmpty
        ? elements.flatMap(findings(in:)) : [field.unexpectedValueError("a mapping")]
    case .mapping(let members): members.flatMap(findings(ofMember:))
    case .scalar(let value): value.isNull ? [] : [field.unexpectedValueError("a mapping")]
    }
  }

  private func findings(ofMember member: ComposeField) -> [ComposeFinding] {
    func containsMemberName(_ keys: String) -> Bool {
      keys.split(byte: " ").contains(member.name[...])
    }
    if let inner = nested[member.name] ?? nested["*"] { return inner.findings(in: member) }
    if containsMemberName(supported) || member.name.hasPrefix("x-") { return [] }
    let isEmptyValue = ([.null, false, "", [], [:]] as [JSONValue]).contains(member.json)
    if let reason = ignored.first(where: { containsMemberName($0.key) })?.value {
      return isEmptyValue ? [] : [member.warning("has no effect: \(reason)")]
    }
    if let reason = rejected.first(where: { containsMemberName($0.key) })?.value {
      return isEmptyValue ? [] : [member.unsupportedError(reason)]
    }
    let known = supported.split(byte: " ").map(String.init) + nested.keys.sorted()
    let hint = SpellingSuggester.nearest(to: member.name, among: known).map {
      "did you mean `\($0)`?"
    }
    return [member.error("unknown key; \(hint ?? "check its spelling and indentation")")]
  }
}

extension ComposeField {
  public func unsupportedError(_ reason: String) -> ComposeFinding {
    error("not supported: \(reason)")
  }
}
