import Base
import JSON
import Objects
import ReconcilerKit
import Schemas

/// An object as a typed decoder takes it: only fields that its type has, nulls gone as if nobody
/// had written them, bytes and times in their one spelling.
struct NormalizedObject: Equatable, Sendable {
  private(set) var object: JSONObject
  /// As strict decoding spells them: `spec.containers[0].zz`.
  private(set) var unknownFields: [String] = []

  private static let problemsMax = 100

  /// Throws the first value that a decoder cannot read.
  init(_ object: JSONObject, _ type: TypeSchema) throws(SchemaProblem) {
    self.object = object
    let problems = SchemaCheck.problems(
      in: object, type: type, requiresFields: false, problemsMax: Self.problemsMax)
    for problem in problems {
      switch problem.reason {
      case .unknownField(let path): unknownFields.append(path)
      case .wrongType, .malformed: throw problem
      case .missing, .unsupported: break
      }
    }
    if problems.count >= Self.problemsMax,
      let problem = SchemaCheck.firstUndecodable(in: object, type: type)
    {
      throw problem
    }
    if !unknownFields.isEmpty { self.object = SchemaCheck.pruned(object, type: type) }
    self.object = type.decoded(self.object)
  }

  /// Fits a custom object to its schema. Throws where its metadata cannot be read.
  init(_ object: JSONObject, _ custom: CustomVersion) throws(UndecodableMetadata) {
    (self.object, unknownFields) = try custom.version.schema.pruned(object)
  }

  /// Names each unknown field of a custom object, as strict decoding does.
  var strictErrors: [String] {
    unknownFields.prefix(Self.problemsMax).map { "unknown field \(GoText.quoted($0))" }
  }

  /// Throws 422 for a custom object that says it is of another kind.
  func checkKind(is kind: Kind) throws(APIStatus) {
    let errors = [("kind", kind.name), ("apiVersion", kind.apiVersion)].compactMap {
      field, expected in
      let actual = object[field]?.string ?? ""
      return actual == expected
        ? nil
        : FieldError(
          path: field, type: .invalid, value: GoText.quoted(actual), detail: "must be \(expected)")
    }
    guard errors.isEmpty else {
      throw APIStatus(.invalid(kind, name: object["metadata"]?["name"]?.string ?? "", errors))
    }
  }
}
