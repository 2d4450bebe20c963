import Base
import JSON
import Objects
import ReconcilerKit
import Schemas

/// An object as a typed decoder would read it: unknown fields and nulls are removed, and bytes and
/// times are normalized.
struct NormalizedObject: Equatable, Sendable {
  private(set) var object: JSONObject
  /// The paths in the format of strict decoding, such as `spec.containers[0].zz`.
  private(set) var unknownFields: [String] = []

  private static let problemsMax = 100

  /// Throws for the first value that cannot be decoded.
  init(_ object: JSONObject, _ type: TypeSchema) throws(SchemaProblem) {
    self.object = object
    let problems = SchemaValidator.problems(
      in: object, type: type, requiresFields: false, problemsMax: Self.problemsMax)
    for problem in problems {
      switch problem.reason {
      case .unknownField(let path): unknownFields.append(path)
      case .wrongType, .malformed: throw problem
      case .missing, .unsupported: break
      }
    }
    if problems.count >= Self.problemsMax,
      let problem = SchemaValidator.firstDecodingProblem(in: object, type: type)
    {
      throw problem
    }
    if !unknownFields.isEmpty { self.object = SchemaValidator.pruned(object, type: type) }
    self.object = type.roundTripped(self.object)
  }

  /// Prunes a custom object to its schema. Throws if its metadata cannot be decoded.
  init(_ object: JSONObject, _ custom: CustomKindVersion) throws(UndecodableMetadataError) {
    (self.object, unknownFields) = try custom.version.schema.pruned(object)
  }

  /// A strict decoding error for each unknown field of a custom object.
  var strictErrors: [String] {
    unknownFields.prefix(Self.problemsMax).map { "unknown field \(GoStringFormatting.quoted($0))" }
  }

  /// Throws 422 if a custom object's kind or apiVersion does not match.
  func checkKind(is kind: Kind) throws(APIStatus) {
    let errors = [("kind", kind.name), ("apiVersion", kind.apiVersion)].compactMap {
      field, expected in
      let actual = object[field]?.string ?? ""
      return actual == expected
        ? nil
        : FieldError(
          path: field, type: .invalid, value: GoStringFormatting.quoted(actual),
          detail: "must be \(expected)")
    }
    guard errors.isEmpty else {
      throw APIStatus(.invalid(kind, name: object.metadata.name, errors))
    }
  }
}
