import JSON
import Objects

/// A walk keeps its place as parts, which become text only for an error.
struct FieldPath {
  private var parts: [Part]

  enum Part {
    case field(String)
    case index(Int)
    case key(String)
  }

  /// Kubernetes prints this for the path of the whole object.
  static let rootText = "<nil>"

  init(_ base: String = "") { parts = base.isEmpty ? [] : [.field(base)] }

  mutating func push(_ part: Part) { parts.append(part) }

  mutating func pop() { parts.removeLast() }

  /// The text reads as `spec.ports[0].labels[app]`, and is empty at the root.
  var text: String {
    parts.reduce(into: "") { text, part in
      switch part {
      case .field(let name): text += text.isEmpty ? name : ".\(name.truncated())"
      case .index(let index): text += "[\(index)]"
      case .key(let key): text += "[\(key.truncated())]"
      }
    }
  }

  /// Returns the text of a path that goes on with `rest`, which may be empty.
  func text(_ rest: String) -> String { Self.joined(text, rest) }

  static func joined(_ first: String, _ second: String) -> String {
    first.isEmpty || second.isEmpty ? first + second : "\(first).\(second)"
  }
}

/// Findings are the errors of a walk, together with the place that it has reached.
struct FieldErrorCollector {
  var path: FieldPath
  var errors: [FieldError] = []

  /// Nobody reads more errors than these, and an object can be wrong in very many places.
  static let errorsMax = 256

  init(at base: String = "") { path = FieldPath(base) }

  /// Notes an error of the present place, or of `field` below it. `value` is in Go's notation.
  mutating func report(
    _ type: FieldError.ErrorType, _ field: String = "", value: @autoclosure () -> String? = nil,
    _ detail: String = ""
  ) {
    guard errors.count < Self.errorsMax else { return }
    errors.append(FieldError(path: path.text(field), type: type, value: value(), detail: detail))
  }

  mutating func within(_ parts: FieldPath.Part..., body: (inout FieldErrorCollector) -> Void) {
    for part in parts { path.push(part) }
    body(&self)
    for _ in parts { path.pop() }
  }
}
