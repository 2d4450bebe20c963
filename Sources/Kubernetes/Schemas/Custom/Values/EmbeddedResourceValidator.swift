import Base
import JSON
import Objects

/// Validates objects with `x-kubernetes-embedded-resource`, which need a type and valid metadata.
enum EmbeddedResourceValidator {
  static func errors(in value: JSONValue, _ root: SchemaNode, at base: String = "") -> [FieldError]
  {
    var findings = FieldErrorCollector(at: base)
    root.visit(value, having: .embeddedResources, &findings) { value, node, findings in
      guard node.isEmbedded, !node.isRoot, let object = value.object else { return }
      checkType(of: object, &findings)
      guard let metadata = object["metadata"]?.object else { return }
      findings.withPath(.field("metadata")) { checkMetadata(metadata, &$0) }
    }
    return findings.errors
  }

  static func checkType(of object: JSONObject, _ findings: inout FieldErrorCollector) {
    for field in ["apiVersion", "kind"] {
      guard let text = object[field]?.string else {
        findings.report(.required, field, "must not be empty")
        continue
      }
      let violations = NameSyntax.validateServiceName(text.lowercased())
      if text.isEmpty {
        findings.reportInvalid(field, text, "must not be empty")
      } else if field == "apiVersion", text.count(where: { $0 == "/" }) > 1 {
        findings.reportInvalid(field, text, "unexpected GroupVersion string: \(text)")
      } else if field == "kind", !violations.isEmpty {
        findings.reportInvalid(
          field, text,
          "may have mixed case, but should otherwise match: " + violations.joined(separator: ","))
      }
    }
  }

  private static func checkMetadata(_ metadata: JSONObject, _ findings: inout FieldErrorCollector) {
    func checkField(_ field: String, _ text: String, by validate: (String) -> [String]) {
      for message in validate(text) { findings.reportInvalid(field, text, message) }
    }
    for field in ["generateName", "name"] {
      checkField(field, metadata.stringMember(field), by: NameSyntax.validatePathSegment)
    }
    if !metadata.stringMember("namespace").isEmpty {
      checkField("namespace", metadata.stringMember("namespace"), by: NameSyntax.validateDNSLabel)
    }
    for label in metadata["labels"]?.object?.members ?? [] {
      checkField("labels", label.name, by: NameSyntax.validateQualifiedName)
      checkField("labels", label.value.string ?? "", by: NameSyntax.validateLabelValue)
    }
    for annotation in metadata["annotations"]?.object?.members ?? [] {
      checkField("annotations", annotation.name) {
        NameSyntax.validateQualifiedName($0.lowercased())
      }
    }
    for finalizer in metadata.stringArrayMember("finalizers") {
      checkField("finalizers", finalizer, by: NameSyntax.validateQualifiedName)
    }
  }
}

extension FieldErrorCollector {
  mutating func reportInvalid(_ field: String, _ text: String, _ detail: String) {
    report(.invalid, field, value: GoStringFormatting.quoted(text), detail)
  }

  mutating func reportUnsupported(_ field: String, _ value: JSONValue, _ choices: [String]) {
    report(
      .unsupported, field, value: GoStringFormatting.goSyntax(value),
      "supported values: " + choices.map { GoStringFormatting.quoted($0) }.joined(separator: ", "))
  }
}
