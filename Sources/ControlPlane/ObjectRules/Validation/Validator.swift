import Base
import JSON
import Objects

/// Traverses an object and collects its validation errors, with field paths and Kubernetes'
/// messages (apimachinery field.ErrorList, apis/core/validation).
///
/// A field of the wrong type counts as absent, because the schema check reports it. Paths are
/// stored as components and joined only for an error, because most objects have none.
struct Validator {
  /// At most `errorsMax` errors are collected, because an object can have very many.
  private(set) var errors: [FieldError] = []
  private static let errorsMax = 256
  private var path: [PathComponent] = []
  /// The API version that the client sent for a new object. A few rules depend on it.
  var apiVersion = ""
  /// The object before an update, with defaults applied, or nil for a new object. Some fields are
  /// validated only when they change.
  var old: JSONObject?
  /// A pod template that is not validated, because the object had it before the update. Its errors
  /// would be discarded as existing ones.
  var acceptedTemplate: JSONValue?
  /// Whether a built-in workload controls the new object. A rule that is newer than the workload's
  /// stored template must not prevent its controller from replacing pods.
  var isCreatedFromTemplate = false

  private enum PathComponent {
    case field(String)
    case index(Int)
    case key(String)
  }

  // MARK: - Field paths

  // Hundreds of rules call these methods. Inlined, they would be a quarter of the target's code.
  @inline(never) private mutating func push(_ part: PathComponent) { path.append(part) }

  @inline(never) private mutating func pop() { path.removeLast() }

  /// Runs `body` with `field` appended to the current field path.
  mutating func withFieldPath(_ field: String, _ body: (inout Validator) -> Void) {
    push(.field(field))
    body(&self)
    pop()
  }

  mutating func withFieldPath(key: String, _ body: (inout Validator) -> Void) {
    push(.key(key))
    body(&self)
    pop()
  }

  mutating func withFieldPath(index: Int, _ body: (inout Validator) -> Void) {
    push(.index(index))
    body(&self)
    pop()
  }

  /// Runs `body` with a member and its field path, if the member is an object.
  mutating func withObjectIfPresent(
    _ field: String, of parent: JSONObject, _ body: (inout Validator, JSONObject) -> Void
  ) {
    guard case .object(let object)? = parent[field] else { return }
    withFieldPath(field) { body(&$0, object) }
  }

  /// Runs `body` with a member and its field path, if the member is set.
  mutating func withObjectIfPresent<View: ObjectView>(
    _ field: String, _ view: View?, _ body: (inout Validator, View) -> Void
  ) {
    if let view { withFieldPath(field) { body(&$0, view) } }
  }

  /// Runs `body` with each element of a list and its field path.
  mutating func forEach<Element>(
    _ field: String, _ elements: [Element], _ body: (inout Validator, Element) -> Void
  ) {
    guard !elements.isEmpty else { return }
    push(.field(field))
    for (position, element) in elements.enumerated() {
      push(.index(position))
      body(&self, element)
      pop()
    }
    pop()
  }

  /// An element that is not an object counts as empty.
  mutating func forEach(
    _ field: String, of parent: JSONObject, _ body: (inout Validator, JSONObject, Int) -> Void
  ) {
    guard case .array(let elements)? = parent[field], !elements.isEmpty else { return }
    push(.field(field))
    for (position, element) in elements.enumerated() {
      push(.index(position))
      body(&self, element.object ?? JSONObject(), position)
      pop()
    }
    pop()
  }

  mutating func forEachString(
    _ field: String, of parent: JSONObject, _ body: (inout Validator, String) -> Void
  ) {
    guard case .array(let elements)? = parent[field] else { return }
    push(.field(field))
    for (position, element) in elements.enumerated() {
      guard let text = element.string else { continue }
      push(.index(position))
      body(&self, text)
      pop()
    }
    pop()
  }

  // MARK: - Errors

  /// Reports an error for the current field or its member `field`. `value` is formatted as Go
  /// prints it.
  mutating func report(
    _ type: FieldError.ErrorType, _ field: String? = nil, value: @autoclosure () -> String? = nil,
    _ detail: String = ""
  ) {
    guard errors.count < Self.errorsMax else { return }
    append(type, field, value: value(), detail)
  }

  @inline(never)
  private mutating func append(
    _ type: FieldError.ErrorType, _ field: String?, value: String?, _ detail: String
  ) {
    errors.append(FieldError(path: pathText(field), type: type, value: value, detail: detail))
  }

  /// Adds errors that already have complete paths.
  mutating func add(_ found: [FieldError]) {
    errors += found.prefix(max(0, Self.errorsMax - errors.count))
  }

  /// Removes the errors from index `position` on that also occur in `former`, once for each
  /// occurrence.
  mutating func removeExistingErrors(_ former: [FieldError], from position: Int) {
    var former = former
    errors =
      errors[..<position]
      + errors[position...].filter { error in
        guard let known = former.firstIndex(of: error) else { return true }
        former.remove(at: known)
        return false
      }
  }

  @inline(never)
  mutating func reportRequired(_ field: String? = nil, _ detail: String = "") {
    report(.required, field, detail)
  }

  @inline(never)
  mutating func reportForbidden(_ field: String? = nil, _ detail: String) {
    report(.forbidden, field, detail)
  }

  @inline(never)
  mutating func reportInvalid(_ field: String? = nil, _ text: String, _ detail: String) {
    report(.invalid, field, value: Self.quoted(text), detail)
  }

  @inline(never)
  mutating func reportInvalid(_ field: String? = nil, _ number: Int64, _ detail: String) {
    report(.invalid, field, value: String(number), detail)
  }

  /// Reports an invalid struct. `goType` is the name of its type in Kubernetes' messages.
  @inline(never)
  mutating func reportInvalid(
    _ field: String?, _ value: JSONValue?, as goType: String, _ detail: String
  ) {
    report(.invalid, field, value: GoStringFormatting.formatStruct(goType, value), detail)
  }

  @inline(never)
  mutating func reportInvalid(_ field: String, list: [String], _ detail: String) {
    report(.invalid, field, value: GoStringFormatting.formatList(list), detail)
  }

  mutating func reportInvalid(_ field: String, amount: IntOrString, _ detail: String) {
    report(.invalid, field, value: GoStringFormatting.formatIntOrString(amount), detail)
  }

  /// Reports one error for each message.
  @inline(never)
  mutating func reportInvalid(_ field: String? = nil, _ text: String, _ messages: [String]) {
    for message in messages { reportInvalid(field, text, message) }
  }

  @inline(never)
  mutating func reportDuplicate(_ field: String? = nil, _ text: String) {
    report(.duplicate, field, value: Self.quoted(text))
  }

  @inline(never)
  mutating func reportUnsupported(_ field: String? = nil, _ value: String, _ supported: [String]) {
    report(.unsupported, field, value: Self.quoted(value), Self.supportedValuesMessage(supported))
  }

  /// Quotes only as much as a `FieldError` keeps. Hundreds of errors can have the same long value.
  private static func quoted(_ text: String) -> String {
    GoStringFormatting.quoted(text.truncated(bytesMax: FieldError.textBytesMax))
  }

  static func supportedValuesMessage(_ values: [String]) -> String {
    "supported values: " + values.map(GoStringFormatting.quoted).joined(separator: ", ")
  }

  // MARK: - Common checks

  mutating func validateOneOf(_ supported: [String], _ field: String?, _ text: String?) {
    if let text, !supported.contains(text) { reportUnsupported(field, text, supported) }
  }

  mutating func validateOneOf(_ supported: [String], _ field: String, of parent: JSONObject) {
    validateOneOf(supported, field, parent[field]?.string)
  }

  /// Requires the field, with one of the supported values. Defaulting has normally set it.
  mutating func requireOneOf(_ supported: [String], _ field: String, _ text: String?) {
    if text?.isEmpty == false {
      validateOneOf(supported, field, text)
    } else {
      reportRequired(field)
    }
  }

  mutating func requireOneOf(_ supported: [String], _ field: String, of parent: JSONObject) {
    requireOneOf(supported, field, parent[field]?.string)
  }

  mutating func validateNonnegative(_ field: String, of parent: JSONObject) {
    validateNonnegative(field, parent[field]?.int64)
  }

  mutating func validateNonnegative(_ field: String, _ number: Int64?) {
    guard let number, number < 0 else { return }
    reportInvalid(field, number, "must be greater than or equal to 0")
  }

  private func pathText(_ last: String?) -> String {
    var text = ""
    for part in path {
      switch part {
      case .field(let name): text += text.isEmpty ? name : ".\(name)"
      case .index(let position): text += "[\(position)]"
      case .key(let key): text += "[\(key.truncated())]"
      }
    }
    guard let last else { return text }
    return text.isEmpty ? last : "\(text).\(last)"
  }
}
