import Base
public import JSON
public import Objects

/// Validates the schema of a CustomResourceDefinition before it is stored, in the same order and
/// with the same messages as Kubernetes: structure, defaults, keywords, then rules.
public enum SchemaDefinitionValidator {
  /// Returns the errors in the `openAPIV3Schema` at `path`. Errors that the `stored` schemas had
  /// before an update are tolerated, because a stored definition must remain editable.
  public static func errors(
    in schema: JSONObject, at path: String, hasStatus: Bool, replacing stored: [JSONObject] = []
  ) -> [FieldError] {
    let errors = hasStatus ? statusSubresourceErrors(in: schema, at: path) : []
    guard !stored.contains(schema) else { return errors }
    let newErrors = validate(schema, at: path).errors
    guard !newErrors.isEmpty, !stored.isEmpty else { return errors + newErrors }
    let previous = stored.map { validate($0, at: path) }
    let known = Set(previous.flatMap(\.errors))
    return errors
      + validate(schema, at: path, tolerating: Set(previous.flatMap(\.refusedExpressions))).errors
      .filter { !known.contains($0) }
  }

  private static func validate(
    _ schema: JSONObject, at path: String, tolerating tolerated: Set<String> = []
  ) -> (errors: [FieldError], refusedExpressions: Set<String>) {
    var findings = FieldErrorCollector(at: path)
    if schema["nullable"] == true {
      findings.report(.forbidden, "nullable", "nullable cannot be true at the root")
    }
    var keywords = KeywordValidator(at: path)
    keywords.check(schema, isRoot: true)
    var errors =
      keywords.hasUnsupported ? [] : StructuralSchemaValidator.errors(in: schema, at: path)
    guard errors.isEmpty, !keywords.hasUnsupported else {
      return (findings.errors + errors + keywords.findings.errors, [])
    }
    let root = SchemaNode(schema, isRoot: true)
    errors =
      findings.errors + DefaultsValidator.errors(in: root, at: path) + keywords.findings.errors
    var rules = RuleDefinitionValidator(at: path, tolerating: tolerated)
    if errors.isEmpty { rules.checkRules(root) }
    return (errors + rules.findings.errors, rules.rejectedExpressions)
  }

  /// Rejects root keywords that relate the status to other fields, since it is validated alone.
  private static func statusSubresourceErrors(in schema: JSONObject, at path: String)
    -> [FieldError]
  {
    var findings = FieldErrorCollector(at: path)
    let forbiddenKeywords = [
      "default", "enum", "maxProperties", "minProperties", "allOf", "oneOf", "anyOf", "not",
      "additionalProperties", "x-kubernetes-embedded-resource", "x-kubernetes-int-or-string",
      "x-kubernetes-list-type", "x-kubernetes-map-type",
    ]
    if !["", "object"].contains(schema.stringMember("type")) {
      findings.reportInvalid(
        "type", schema.stringMember("type"),
        "only \"object\" is allowed as the type at the root of the schema if the status "
          + "subresource is enabled")
    } else if let keyword = forbiddenKeywords.first(where: schema.hasKeyword) {
      findings.reportInvalid(
        "", keyword,
        "only [Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum "
          + "MaxLength MinLength Pattern MaxItems MinItems UniqueItems MultipleOf Required Items "
          + "Properties ExternalDocs Example XPreserveUnknownFields XValidations] fields are "
          + "allowed at the root of the schema if the status subresource is enabled")
    }
    return findings.errors
  }
}

extension JSONObject {
  /// Returns whether a keyword is set. Go's structs do not distinguish an empty value from a
  /// missing one.
  func hasKeyword(_ keyword: String) -> Bool {
    guard let value = self[keyword], !value.isNull else { return false }
    return ["default", "not", "items", "additionalProperties", "additionalItems"].contains(keyword)
      || ![false, "", [], [:]].contains(value)
  }

  var properties: [(name: String, schema: JSONObject)] {
    (self["properties"]?.object?.members ?? []).map { ($0.name, $0.value.object ?? JSONObject()) }
  }

  /// The schemas under `allOf`, `anyOf`, `oneOf` and `not`, with their paths.
  var branches: [(place: String, schema: JSONObject)] {
    ["allOf", "anyOf", "oneOf"].flatMap { keyword in
      arrayMember(keyword).enumerated().map { ("\(keyword)[\($0)]", $1.object ?? JSONObject()) }
    } + (self["not"]?.object.map { [("not", $0)] } ?? [])
  }
}
