import Base
import JSON
import Objects

/// Checks that each default is valid for its own schema and has no fields that would be pruned.
struct DefaultsValidator: SchemaWalker {
  var findings: FieldErrorCollector
  /// All defaults of a schema share these validators, and so the cost limits of a single object.
  private var values = ValueValidator()
  private var rules = RuleEvaluator()

  static func errors(in root: SchemaNode, at path: String) -> [FieldError] {
    var check = DefaultsValidator(findings: FieldErrorCollector(at: path))
    check.checkDefaults(root, isInMetadata: false)
    return Array((check.findings.errors + check.rules.errors).prefix(FieldErrorCollector.errorsMax))
  }

  private mutating func checkDefaults(_ node: SchemaNode, isInMetadata: Bool) {
    guard node.features.contains(.defaults), findings.errors.count < FieldErrorCollector.errorsMax
    else { return }
    if let value = node.defaultValue {
      withPath(.field("default")) { $0.checkDefaultValue(value, node, isInMetadata: isInMetadata) }
    }
    if let items = node.items {
      withPath(.field("items")) { $0.checkDefaults(items, isInMetadata: isInMetadata) }
    }
    for (name, _) in node.source.properties {
      guard let property = node.properties[name] else { continue }
      let isInMetadata = isInMetadata || (node.isResource && name == "metadata")
      withPath(.field("properties"), .key(name)) {
        $0.checkDefaults(property, isInMetadata: isInMetadata)
      }
    }
  }

  /// Validates one default. Unknown fields are allowed in metadata, which is pruned separately.
  private mutating func checkDefaultValue(
    _ value: JSONValue, _ node: SchemaNode, isInMetadata: Bool
  ) {
    var pruning = UnknownFieldPruner()
    do { _ = try pruning.prune(value, node) } catch {
      return findings.report(.invalid, value: GoStringFormatting.goSyntax(value), error.text)
    }
    if !isInMetadata, !pruning.unknownFields.isEmpty {
      findings.report(
        .invalid, value: GoStringFormatting.goSyntax(value), "must not have unknown fields")
    }
    let (errorCount, path) = (findings.errors.count, findings.path.text)
    if node.isRoot {
      EmbeddedResourceValidator.checkType(of: value.object ?? JSONObject(), &findings)
    }
    findings.errors += EmbeddedResourceValidator.errors(in: value, node, at: path)
    guard findings.errors.count == errorCount else { return }
    findings.errors += values.errors(in: value, replacing: nil, node, at: path)
    guard findings.errors.count == errorCount else { return }
    rules.path = findings.path
    rules.evaluateRules(value, replacing: nil, node)
  }
}
