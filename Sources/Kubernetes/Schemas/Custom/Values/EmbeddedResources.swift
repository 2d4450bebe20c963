import Base
import JSON
import Objects

/// Validates objects with `x-kubernetes-embedded-resource`, which need a type and valid metadata.
enum EmbeddedResources {
  static func errors(in value: JSONValue, _ root: SchemaNode, at base: String = "") -> [FieldError]
  {
    var findings = FieldErrorCollector(at: base)
    root.visit(value, having: .embeddedResources, &findings) { value, node, findings in
      guard node.isEmbedded, !node.isRoot, let object = value.object else { return }
      checkType(of: object, &findings)
      guard let metadata = object["metadata"]?.object else { return }
      findings.within(.field("metadata")) { check(metadata, &$0) }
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
        findings.invalid(field, text, "must not be empty")
      } else if field == "apiVersion", text.count(where: { $0 == "/" }) > 1 {
        findings.invalid(field, text, "unexpected GroupVersion string: \(text)")
      } else if field == "kind", !violations.isEmpty {
        findings.invalid(
          field, text,
          "may have mixed case, but should otherwise match: " + violations.joined(separator: ","))
      }
    }
  }

  private static func check(_ metadata: JSONObject, _ findings: inout FieldErrorCollector) {
    func check(_ field: String, _ text: String, by validate: (String) -> [String]) {
      for message in validate(text) { findings.invalid(field, text, message) }
    }
    for field in ["generateName", "name"] {
      check(field, metadata.text(field), by: NameSyntax.validatePathSegment)
    }
    if !metadata.text("namespace").isEmpty {
      check("namespace", metadata.text("namespace"), by: NameSyntax.validateLabel)
    }
    for label in metadata["labels"]?.object?.members ?? [] {
      check("labels", label.name, by: NameSyntax.validateQualifiedName)
      check("labels", label.value.string ?? "", by: NameSyntax.validateLabelValue)
    }
    for annotation in metadata["annotations"]?.object?.members ?? [] {
      check("annotations", annotation.name) { NameSyntax.validateQualifiedName($0.lowercased()) }
    }
    for finalizer in metadata.strings("finalizers") {
      check("finalizers", finalizer, by: NameSyntax.validateQualifiedName)
    }
  }
}

extension FieldErrorCollector {
  mutating func invalid(_ field: String, _ text: String, _ detail: String) {
    report(.invalid, field, value: GoText.quoted(text), detail)
  }

  mutating func unsupported(_ field: String, _ value: JSONValue, _ choices: [String]) {
    report(
      .unsupported, field, value: GoText.value(value),
      "supported values: " + choices.map { GoText.quoted($0) }.joined(separator: ", "))
  }
}
