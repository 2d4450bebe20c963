import Base
import JSON
import Objects
import Schemas

/// Validates the versions of a CustomResourceDefinition. Kubernetes reports a part that all
/// versions share once, directly under `spec`, and any other part under its version.
extension Validator {
  private static let selectableFieldsMax = 8
  private static let deprecationWarningBytesMax = 256

  mutating func validateCRDVersions(_ versions: [JSONObject]) {
    for (index, version) in versions.enumerated() where Self.schema(of: version) == nil {
      reportRequired("versions[\(index)].schema.openAPIV3Schema", "schemas are required")
    }
    let shared = Self.sharedFields(of: versions)
    let names = versions.map { $0["name"]?.string ?? "" }
    for (index, version) in versions.enumerated() {
      withFieldPath("versions[\(index)]") { validator in
        validator.reportInvalid("name", names[index], NameSyntax.validateServiceName(names[index]))
        validator.validateDeprecation(of: version)
        if !shared.contains("schema") {
          validator.validateSchema(
            of: version, at: "versions[\(index)].schema",
            hasStatus: version["subresources"]?["status"] != nil)
        }
        validator.validateSubresourcesAndColumns(of: version) { !shared.contains($0) }
      }
    }
    let written =
      "[]apiextensions.CustomResourceDefinitionVersion{\(names.joined(separator: ", "))}"
    if Set(names).count < names.count {
      report(.invalid, "versions", value: written, "must contain unique version names")
    }
    if versions.count(where: { $0["storage"] == true }) != 1 {
      report(
        .invalid, "versions", value: written,
        "must have exactly one version marked as storage version")
    }
    if let first = names.first, !first.isEmpty {
      reportInvalid("version", first, NameSyntax.validateServiceName(first))
    }
  }

  mutating func validateFieldsSharedByVersions(of versions: [JSONObject]) {
    guard let first = versions.first else { return }
    let shared = Self.sharedFields(of: versions)
    if shared.contains("schema") {
      let hasStatus = versions.contains { $0["subresources"]?["status"] != nil }
      validateSchema(of: first, at: "validation", hasStatus: hasStatus)
    }
    validateSubresourcesAndColumns(of: first, where: shared.contains)
  }

  private static func sharedFields(of versions: [JSONObject]) -> [String] {
    let shared = ["schema", "subresources", "additionalPrinterColumns", "selectableFields"].filter {
      field in versions.dropFirst().allSatisfy { $0[field] == versions[0][field] }
    }
    // Selectable fields are validated against a schema, so they count as shared only if the schema
    // is shared too.
    return shared.filter { $0 != "selectableFields" || shared.contains("schema") }
  }

  private static func schema(of version: JSONObject) -> JSONObject? {
    version["schema"]?["openAPIV3Schema"]?.object
  }

  /// `fieldPath` is the path of the version's `schema` below `spec`.
  private mutating func validateSchema(
    of version: JSONObject, at fieldPath: String, hasStatus: Bool
  ) {
    guard let schema = Self.schema(of: version) else { return }
    let stored = (old?["spec"]?["versions"]?.array ?? []).compactMap {
      $0.object.flatMap(Self.schema)
    }
    add(
      SchemaDefinitionValidator.errors(
        in: schema, at: "spec.\(fieldPath).openAPIV3Schema", hasStatus: hasStatus, replacing: stored
      ))
  }

  private mutating func validateDeprecation(of version: JSONObject) {
    let field = "deprecationWarning"
    guard let warning = version[field]?.string else { return }
    guard version["deprecated"] == true else {
      return reportInvalid(field, warning, "can only be set for deprecated versions")
    }
    if warning.utf8.count > Self.deprecationWarningBytesMax {
      reportInvalid(field, warning, "must be <= \(Self.deprecationWarningBytesMax) characters long")
    }
    if warning.isEmpty { reportInvalid(field, warning, "must not be an empty string") }
    // The warning becomes a response header.
    if let index = Array(warning.utf8).firstIndex(where: { $0 < 0x20 || $0 == 0x7F }) {
      reportInvalid(
        field, warning,
        "must only contain printable UTF-8 characters; non-printable character found at index "
          + "\(index)")
    }
  }

  private mutating func validateSubresourcesAndColumns(
    of version: JSONObject, where isIncluded: (String) -> Bool
  ) {
    if isIncluded("subresources"), let scale = version["subresources"]?["scale"]?.object {
      withFieldPath("subresources.scale") { $0.validateScalePaths(scale) }
    }
    if isIncluded("additionalPrinterColumns") {
      forEach("additionalPrinterColumns", of: version) { validator, column, _ in
        validator.validatePrinterColumn(column)
      }
    }
    if isIncluded("selectableFields") { validateSelectableFields(of: version) }
  }

  private mutating func validateScalePaths(_ scale: JSONObject) {
    for (field, roots) in [
      ("specReplicasPath", [".spec"]), ("statusReplicasPath", [".status"]),
      ("labelSelectorPath", [".spec", ".status"]),
    ] {
      let path = scale[field]?.string ?? ""
      if path.isEmpty {
        if roots.count == 1 { reportRequired(field) }
      } else if !path.hasPrefix(bytes: ".") {
        reportInvalid(field, path, "must be a simple json path starting with .")
      } else if !roots.contains(where: { path.hasPrefix($0 + ".") }) {
        let fieldPath = (roots.count > 1 ? "either " : "") + roots.joined(separator: " or ")
        reportInvalid(field, path, "should be a json path under \(fieldPath)")
      }
    }
  }

  private mutating func validatePrinterColumn(_ column: JSONObject) {
    func choicesMessage(_ choices: [String]) -> String {
      "must be one of \(choices.joined(separator: ","))"
    }
    let types = ["boolean", "date", "integer", "number", "string"]
    let formats = ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"]
    if (column["name"]?.string ?? "").isEmpty { reportRequired("name") }
    if (column["type"]?.string ?? "").isEmpty { reportRequired("type", choicesMessage(types)) }
    for (field, choices) in [("type", types), ("format", formats)] {
      guard let text = column[field]?.string, !text.isEmpty, !choices.contains(text) else {
        continue
      }
      reportInvalid(field, text, choicesMessage(choices))
    }
    let path = column["jsonPath"]?.string ?? ""
    if path.isEmpty {
      reportRequired("JSONPath")
    } else if !path.hasPrefix(bytes: ".") {
      reportInvalid("JSONPath", path, "must be a simple json path starting with .")
    }
  }

  private mutating func validateSelectableFields(of version: JSONObject) {
    let schema = Self.schema(of: version) ?? JSONObject()
    var seen: Set<String> = []
    forEach("selectableFields", of: version) { validator, field, _ in
      let path = field["jsonPath"]?.string ?? ""
      guard !path.isEmpty else { return validator.reportRequired("jsonPath") }
      switch SchemaPath.resolve(path, in: schema, allowsBrackets: false) {
      case .failure(let fault):
        validator.reportInvalid("jsonPath", path, "is an invalid path: \(fault.rawValue)")
      case .success(let found):
        if "\(path).".hasPrefix(".metadata.") {
          validator.reportInvalid("jsonPath", path, "must not point to fields in metadata")
        }
        if !["string", "boolean", "integer"].contains(found.schema["type"]?.string) {
          validator.reportInvalid(
            "jsonPath", path,
            "must point to a field of type string, boolean or integer. Enum string fields and "
              + "strings with formats are allowed.")
        }
        if !seen.insert(path).inserted { validator.reportDuplicate("jsonPath", path) }
      }
    }
    validateCount("selectableFields", seen.count, atMost: Self.selectableFieldsMax)
  }
}
