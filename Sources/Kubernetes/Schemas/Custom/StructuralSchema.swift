import Base
public import JSON
public import Objects

/// The schema of one version of a custom kind. It prunes, defaults and checks the kind's objects as
/// Kubernetes' apiextensions-apiserver does.
public final class StructuralSchema: Sendable {
  private let tree: LazilyComputed<SchemaNode>

  /// Wraps a schema, which is parsed on first use. It may be invalid, because a stored
  /// CustomResourceDefinition may never have been validated.
  public init(_ openAPIV3Schema: JSONObject) {
    tree = LazilyComputed { SchemaNode(openAPIV3Schema, isRoot: true) }
  }

  /// Removes unknown fields, and nulls that are not nullable, from a complete object. Metadata is
  /// pruned by the schema of ObjectMeta. The unknown fields are returned as sorted paths, such as
  /// `spec.l[0].zz`.
  public func pruned(_ object: JSONObject) throws(UndecodableMetadataError) -> (
    object: JSONObject, unknownFields: [String]
  ) {
    var pruning = UnknownFieldPruner()
    let pruned = try pruning.prune(.object(object), tree.value)?.object
    return (pruned ?? object, pruning.unknownFields.sorted())
  }

  /// Sets the defaults of missing fields in existing objects. If they exceed `defaultBytesMax`, the
  /// object is returned unchanged and `validate` rejects it.
  public func defaulted(_ object: JSONObject) -> JSONObject { withDefaults(object) ?? object }

  /// The number of bytes that defaults may add to an object. Nested defaults grow exponentially.
  private static let defaultBytesMax = 1536 << 10

  private func withDefaults(_ object: JSONObject) -> JSONObject? {
    var budget = Self.defaultBytesMax
    let result = tree.value.withDefaults(.object(object), budget: &budget)?.object ?? object
    return budget < 0 ? nil : result
  }

  /// Validates values, list types, embedded resources and rules. An update may leave an invalid
  /// value unchanged; a rule that such a value violates produces a warning. The root's metadata is
  /// checked only as far as the schema specifies it. `statusOnly` is for the status subresource.
  public func validate(_ object: JSONObject, replacing old: JSONObject?, statusOnly: Bool = false)
    -> (errors: [FieldError], warnings: [String])
  {
    guard withDefaults(object) != nil else {
      let detail = "the defaults of the schema add more than \(Self.defaultBytesMax) bytes"
      return ([FieldError(path: FieldPath.rootText, type: .tooLong, detail: detail)], [])
    }
    let root = tree.value
    let (value, old) = (JSONValue.object(object), old.map(JSONValue.object))
    var errors: [FieldError] = []
    var values = ValueValidator()
    if !statusOnly {
      errors = values.errors(in: value, replacing: old, root)
      errors += EmbeddedResourceValidator.errors(in: value, root)
    } else if let status = object["status"], let node = root.properties["status"] {
      errors = values.errors(in: status, replacing: old?["status"], node, at: "status")
    }
    let duplicates = ListItemIdentity.duplicateErrors(in: value, root)
    if !duplicates.isEmpty,
      old.map({ ListItemIdentity.duplicateErrors(in: $0, root).isEmpty }) ?? true
    {
      errors += duplicates
    }
    guard root.features.contains(.rules) else { return (errors, []) }
    guard !errors.contains(where: { Self.blockingTypes.contains($0.type) }) else {
      return (errors + [Self.rulesSkipped], [])
    }
    var rules = RuleEvaluator()
    rules.evaluateRules(value, replacing: old, root)
    return (errors + rules.errors, rules.warnings)
  }

  /// Rules rely on the types and bounds of values, so they do not run after errors of these types.
  private static let blockingTypes: [FieldError.ErrorType] = [
    .unsupported, .required, .tooLong, .tooMany, .typeInvalid,
  ]

  private static let rulesSkipped = FieldError(
    path: FieldPath.rootText, type: .invalid, value: "\"null\"",
    detail: "some validation rules were not checked because the object was invalid; "
      + "correct the existing errors to complete validation")
}

/// The error for an object or embedded resource whose metadata has the wrong type.
public struct UndecodableMetadataError: Error {
  /// The error message, which Kubernetes prints after "cannot be handled as a Kind: ".
  public let text: String
}
