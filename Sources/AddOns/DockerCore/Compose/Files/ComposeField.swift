public import JSON

/// A value in a Compose file, with its source location. The location is preserved when files are
/// merged.
public struct ComposeField: Sendable {
  /// The key in the parent mapping. A list element has the name of the list.
  public var name: String
  public let location: String
  var content: Content
  /// Whether the value replaces an earlier one instead of being merged with it, because of the tag
  /// `!override` or `!reset`.
  var replaces = false

  enum Content: Sendable {
    case scalar(JSONValue)
    case list([ComposeField])
    case mapping([ComposeField])
  }

  /// `locate` returns the source location of a path such as `[services][web][ports][0]`.
  init(_ value: JSONValue, name: String, path: String = "", locate: (String) -> String) {
    self.name = name
    location = locate(path)
    let override = value["!override"]
    let isReset = value["!reset"].map { _ in true } ?? false
    replaces = isReset || override.map { _ in true } ?? false
    switch isReset ? JSONValue.null : override ?? value {
    case .array(let elements):
      content = .list(
        elements.enumerated().map {
          ComposeField($1, name: name, path: "\(path)[\($0)]", locate: locate)
        })
    case .object(let object):
      content = .mapping(
        object.members.map {
          ComposeField($0.value, name: $0.name, path: "\(path)[\($0.name)]", locate: locate)
        })
    case let scalar: content = .scalar(scalar)
    }
  }

  public var json: JSONValue {
    switch content {
    case .scalar(let value): value
    case .list(let elements): .array(elements.map(\.json))
    case .mapping(let members):
      .object(JSONObject(members.map { JSONObject.Member(name: $0.name, value: $0.json) }))
    }
  }

  /// A member with a null value counts as absent.
  public subscript(name: String) -> ComposeField? {
    get { members.first { $0.name == name && !$0.isNull } }
    set {
      var (all, member) = (members, newValue)
      member?.name = name
      let range = all.firstIndex { $0.name == name }.map { $0..<$0 + 1 } ?? all.count..<all.count
      all.replaceSubrange(range, with: member.map { [$0] } ?? [])
      content = .mapping(all)
    }
  }

  public var members: [ComposeField] {
    if case .mapping(let members) = content { members } else { [] }
  }

  var isMapping: Bool { if case .mapping = content { true } else { false } }

  var scalar: JSONValue? { if case .scalar(let value) = content { .some(value) } else { .none } }

  var isNull: Bool { scalar?.isNull == true }

  /// Returns a field with the same name and location, and another value.
  public func withValue(_ value: JSONValue) -> ComposeField {
    with(content: ComposeField(value, name: name) { _ in location }.content)
  }

  func with(content: Content) -> ComposeField {
    var field = self
    field.content = content
    return field
  }

  mutating func updateMember(
    _ name: String, _ change: (ComposeField) throws(ComposeFinding) -> ComposeField
  ) throws(ComposeFinding) {
    if let member = self[name] { self[name] = try change(member) }
  }

  public func error(_ message: String) -> ComposeFinding {
    ComposeFinding(at: location, "\(name): \(message)")
  }

  public func warning(_ message: String) -> ComposeFinding {
    ComposeFinding(at: location, "\(name): \(message)", isError: false)
  }

  public func unexpectedValueError(_ form: String) -> ComposeFinding {
    error("expected \(form), not \(json.text().prefix(60))")
  }
}
