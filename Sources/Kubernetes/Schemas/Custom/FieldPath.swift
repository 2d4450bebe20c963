import JSON
import Objects

/// The path of the value that a validator is visiting. It is formatted only for an error.
struct FieldPath {
  private var parts: [Part]

  enum Part {
    case field(String)
    case index(Int)
    case key(String)
  }

  static let rootText = "<nil>"

  init(_ base: String = "") { parts = base.isEmpty ? [] : [.field(base)] }

  mutating func push(_ part: Part) { parts.append(part) }

  mutating func pop() { parts.removeLast() }

  /// The path as text, such as `spec.ports[0].labels[app]`. It is empty at the root.
  var text: String {
    parts.reduce(into: "") { text, part in
      switch part {
      case .field(let name): text += text.isEmpty ? name : ".\(name.truncated())"
      case .index(let index): text += "[\(index)]"
      case .key(let key): text += "[\(key.truncated())]"
      }
    }
  }

  /// Returns the text of this path followed by `rest`, which may be empty.
  func textAppending(_ rest: String) -> String { Self.joined(text, rest) }

  static func joined(_ first: String, _ second: String) -> String {
    first.isEmpty || second.isEmpty ? first + second : "\(first).\(second)"
  }
}

/// Collects the errors of a traversal, and tracks its current path.
struct FieldErrorCollector {
  var path: FieldPath
  var errors: [FieldError] = []

  /// The limit on reported errors, because an object can have a very large number of them.
  static let errorsMax = 256

  init(at base: String = "") { path = FieldPath(base) }

  /// Records an error at the current path, or at `field` below it. `value` is in Go's notation.
  mutating func report(
    _ type: FieldError.ErrorType, _ field: String = "", value: @autoclosure () -> String? = nil,
    _ detail: String = ""
  ) {
    guard errors.count < Self.errorsMax else { return }
    errors.append(
      FieldError(path: path.textAppending(field), type: type, value: value(), detail: detail))
  }

  mutating func withPath(_ parts: FieldPath.Part..., body: (inout FieldErrorCollector) -> Void) {
    for part in parts { path.push(part) }
    body(&self)
    for _ in parts { path.pop() }
  }
}

/// A validator that walks a CustomResourceDefinition's schema and collects errors with their paths.
protocol SchemaWalker {
  var findings: FieldErrorCollector { get set }
}

extension SchemaWalker {
  mutating func withPath(_ parts: FieldPath.Part..., body: (inout Self) -> Void) {
    for part in parts { findings.path.push(part) }
    body(&self)
    for _ in parts { findings.path.pop() }
  }
}
