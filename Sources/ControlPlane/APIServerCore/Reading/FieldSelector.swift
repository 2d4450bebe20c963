import Base
import JSON
import Objects
import Schemas

/// A field selector such as `a=b,c!=d` (apimachinery fields.ParseSelector).
struct FieldSelector: Equatable, Sendable {
  /// All terms must match.
  private let terms: [Term]
  /// The version in which custom objects are matched against terms on custom fields.
  private var version: Kind?

  struct Term: Hashable, Sendable {
    let field: Field
    let isEqual: Bool
    let value: String
  }

  enum Field: Hashable, Sendable {
    case name
    case namespace
    /// An index into the kind's selectable fields.
    case selectable(Int)
    /// One of a CRD's `selectableFields`.
    case custom(MemberPath)
  }

  static let everything = FieldSelector(terms: [])

  private init(terms: [Term]) {
    self.terms = terms
  }

  /// Throws 400 for an invalid selector or a field that the kind does not support.
  init(parsing text: String, of kind: Kind) throws(APIStatus) {
    let selectable = SelectableFields[kind]
    var terms: [Term] = []
    for part in Self.splitIntoTerms(of: text) where !part.isEmpty {
      guard let (label, isEqual, value) = Self.splitTerm(of: part) else {
        throw .badRequest("invalid selector: '\(text)'; can't understand '\(part)'")
      }
      let isCustom = kind.custom?.version.selectableFields.contains(label) == true
      if isCustom { version = kind }
      terms.append(
        Term(
          field: isCustom ? .custom(MemberPath(label)) : try Self.parseField(label, selectable),
          isEqual: isEqual,
          value: try Self.unescaped(value)))
    }
    self.terms = terms
  }

  var isEverything: Bool { terms.isEmpty }

  var name: String? { requiredValue(.name) }
  var namespace: String? { requiredValue(.namespace) }

  func requiredValue(_ label: String, of kind: Kind) -> String? {
    SelectableFields[kind].index(of: label).flatMap { requiredValue(.selectable($0)) }
  }

  /// Returns the selector restricted to the name in a watch path (apiserver ListResource).
  func restrictedToName(_ name: String) throws(APIStatus) -> FieldSelector {
    if isEverything {
      return FieldSelector(terms: [Term(field: .name, isEqual: true, value: name)])
    }
    guard self.name == name else {
      throw .badRequest("fieldSelector metadata.name doesn't match requested name")
    }
    return self
  }

  private func requiredValue(_ field: Field) -> String? {
    terms.first { $0.field == field && $0.isEqual }?.value
  }

  /// Whether the terms on custom fields match. An object that still needs webhook conversion counts
  /// as matching, and is checked again afterwards.
  func matchesCustomFields(_ state: ObjectAtRevision) -> Bool {
    guard let custom = version?.custom, !state.needsWebhook(for: custom) else { return true }
    let json = state.json(as: custom)
    return terms.allSatisfy { term in
      guard case .custom(let path) = term.field else { return true }
      let actual = path.value(in: json).flatMap { $0.isNull ? nil : $0.string ?? $0.text() } ?? ""
      return actual.hasSameBytes(of: term.value) == term.isEqual
    }
  }

  var hasCustomFields: Bool { version != nil }

  /// Whether the terms on built-in fields match. `value` returns the selectable field at an index.
  func matches(_ key: ObjectKey, _ value: (Int) -> String) -> Bool {
    terms.allSatisfy { term in
      let actual: String
      switch term.field {
      case .name: actual = key.name
      case .namespace: actual = key.namespace
      case .selectable(let position): actual = value(position)
      case .custom: return true
      }
      return actual.hasSameBytes(of: term.value) == term.isEqual
    }
  }

  // MARK: - Parsing

  private static func parseField(
    _ label: String, _ selectable: SelectableFields
  ) throws(APIStatus) -> Field {
    switch label {
    case "metadata.name": return .name
    case "metadata.namespace": return .namespace
    default:
      guard let position = selectable.index(of: label) else {
        throw .badRequest("field label not supported: \(label)")
      }
      return .selectable(position)
    }
  }

  /// Splits the text at unescaped commas.
  private static func splitIntoTerms(of text: String) -> [String] {
    var parts: [[UInt8]] = [[]]
    var isEscaped = false
    for byte in text.utf8 {
      if byte == UInt8(ascii: ","), !isEscaped {
        parts.append([])
        continue
      }
      isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
      parts[parts.count - 1].append(byte)
    }
    return parts.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Splits a term at the first `!=`, `==` or `=`.
  private static func splitTerm(of part: String) -> (String, isEqual: Bool, String)? {
    let bytes = Array(part.utf8)
    var position = 0
    while position < bytes.count {
      let next = position + 1 < bytes.count ? bytes[position + 1] : 0
      let (length, isEqual): (Int, Bool)
      switch (bytes[position], next) {
      case (UInt8(ascii: "\\"), _):
        position += 2
        continue
      case (UInt8(ascii: "!"), UInt8(ascii: "=")): (length, isEqual) = (2, false)
      case (UInt8(ascii: "="), UInt8(ascii: "=")): (length, isEqual) = (2, true)
      case (UInt8(ascii: "="), _): (length, isEqual) = (1, true)
      default:
        position += 1
        continue
      }
      return (
        String(decoding: bytes[..<position], as: UTF8.self), isEqual,
        String(decoding: bytes[(position + length)...], as: UTF8.self)
      )
    }
    return nil
  }

  /// Removes the backslash that escapes a backslash, a comma or an equals sign.
  private static func unescaped(_ text: String) throws(APIStatus) -> String {
    var unescaped: [UInt8] = []
    var isEscaped = false
    for byte in text.utf8 {
      let isSign = byte == UInt8(ascii: ",") || byte == UInt8(ascii: "=")
      if isEscaped {
        guard isSign || byte == UInt8(ascii: "\\") else {
          throw .badRequest(
            "invalid field selector: invalid escape sequence: "
              + "\\\(String(decoding: [byte], as: UTF8.self))")
        }
        unescaped.append(byte)
        isEscaped = false
      } else if byte == UInt8(ascii: "\\") {
        isEscaped = true
      } else {
        if isSign {
          throw .badRequest("invalid field selector: unescaped character in value: \(byte)")
        }
        unescaped.append(byte)
      }
    }
    if isEscaped { throw .badRequest("invalid field selector: invalid escape sequence: \\") }
    return String(decoding: unescaped, as: UTF8.self)
  }
}

/// A label selector and a field selector.
struct ObjectSelector: Equatable, Sendable {
  var labels = LabelSelector.everything
  var fields = FieldSelector.everything

  var isEverything: Bool { labels.isEverything && fields.isEverything }

  func matches(_ object: StoredObject) -> Bool {
    guard let key = object.objectKey else { return false }
    if !labels.isEverything, !labels.matches(object.meta.labels) { return false }
    if fields.isEverything { return true }
    if fields.hasCustomFields, ObjectAtRevision(object).map(fields.matchesCustomFields) != true {
      return false
    }
    let selectable = SelectableFields[key.kind]
    let json = object.json
    return fields.matches(key) { selectable.fields[$0].value(in: json) }
  }

  func matches(_ key: ObjectKey, _ attributes: SelectableAttributes) -> Bool {
    if !labels.isEverything, !labels.matches(attributes.labels) { return false }
    return fields.isEverything || fields.matches(key) { attributes.fields[$0] }
  }
}

/// The values that selectors match, retained when the object itself is not.
struct SelectableAttributes: Equatable, Sendable {
  let labels: [String: String]
  /// One value for each of the kind's selectable fields.
  let fields: [String]

  init(_ object: StoredObject, _ selectable: SelectableFields) {
    labels = object.meta.labels
    fields = selectable.fields.isEmpty ? [] : selectable.values(of: object.json)
  }
}
