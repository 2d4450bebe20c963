/// A mismatch between a value and its schema type.
public struct SchemaProblem: Error, Equatable, Sendable {
  /// The field path as validation writes it: `spec.containers[0].name`, or `metadata.labels[app]`
  /// for a map entry.
  public let path: String
  public let reason: Reason

  public enum Reason: Hashable, Sendable {
    /// The type has no such field. `strictPath` is the path as strict decoding writes it, with map
    /// entries as fields.
    case unknownField(strictPath: String)
    /// The value has the wrong JSON type. `field` and `goType` are the field's name and type in Go.
    case wrongType(expected: String, found: String, field: String, goType: String)
    /// A string has the wrong format for its type. `text` is Kubernetes' error message.
    case malformed(expected: String, found: String, text: String)
    case missing(expected: String)
    case unsupported(found: String, allowed: [String])
  }

  /// The expected value, such as `a 32-bit integer`.
  public var expected: String {
    switch reason {
    case .unknownField: "no such field"
    case .wrongType(let expected, _, _, _), .malformed(let expected, _, _), .missing(let expected):
      expected
    case .unsupported(_, let allowed): "one of \(Self.quoted(allowed))"
    }
  }

  /// The actual value, such as `string` or `number 80.5`.
  public var found: String {
    switch reason {
    case .unknownField: "an unknown field"
    case .wrongType(_, let found, _, _), .malformed(_, let found, _): found
    case .missing: "nothing"
    case .unsupported(let found, _): "\"\(found)\""
    }
  }

  /// The message that kube-apiserver returns, from Go's decoder, strict decoding or validation.
  public var kubernetesText: String {
    switch reason {
    case .unknownField(let strictPath): "unknown field \"\(strictPath)\""
    case .wrongType(_, let found, let field, let goType):
      "json: cannot unmarshal \(found) into Go struct field \(field) of type \(goType)"
    case .malformed(_, _, let text): text
    case .missing: "\(path): Required value"
    case .unsupported(let found, let allowed):
      "\(path): Unsupported value: \"\(found)\": supported values: \(Self.quoted(allowed))"
    }
  }

  private static func quoted(_ texts: [String]) -> String {
    texts.map { "\"\($0)\"" }.joined(separator: ", ")
  }
}

extension SchemaProblem: CustomStringConvertible {
  public var description: String { "\(path): expected \(expected), found \(found)" }
}
