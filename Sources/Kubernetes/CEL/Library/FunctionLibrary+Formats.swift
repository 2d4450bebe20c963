import Objects

/// A named format that validates a string, such as `format.dns1123Label()`.
private struct NamedFormatValue: OpaqueValue {
  static let typeName = "kubernetes.NamedFormat"

  let name: String
  let violations: @Sendable (String) -> [String]

  static func == (left: NamedFormatValue, right: NamedFormatValue) -> Bool {
    left.name == right.name
  }

  init(_ name: String, _ violations: @escaping @Sendable (String) -> [String]) {
    self.name = name
    self.violations = violations
  }

  init(_ format: StringFormat, message: String) {
    self.init(format.rawValue) { format.accepts($0) ? [] : [message] }
  }

  /// The variant of this format for name prefixes. A prefix gets a suffix before it is used as a
  /// name, so it may end in a dash.
  var prefix: NamedFormatValue {
    NamedFormatValue(name + "Prefix") {
      violations($0.utf8.count > 1 && $0.hasSuffix("-") ? $0.dropLast(2) + "a" : $0)
    }
  }

  static let all: [NamedFormatValue] = {
    let names = [
      NamedFormatValue("dns1123Label") { NameSyntax.validateDNSLabel($0) },
      NamedFormatValue("dns1123Subdomain") { NameSyntax.validateSubdomain($0) },
      NamedFormatValue("dns1035Label") { NameSyntax.validateServiceName($0) },
    ]
    return names + names.map(\.prefix) + [
      NamedFormatValue("qualifiedName") { NameSyntax.validateQualifiedName($0) },
      NamedFormatValue("labelValue") { NameSyntax.validateLabelValue($0) },
      NamedFormatValue("uri") { FunctionLibrary.validationError(forURL: $0).map { [$0] } ?? [] },
      NamedFormatValue(.uuid, message: "does not match the UUID format"),
      NamedFormatValue(.byte, message: "invalid base64"),
      NamedFormatValue(.date, message: "invalid date"),
      NamedFormatValue(.datetime, message: "invalid datetime"),
    ]
  }()
}

extension FunctionLibrary {
  mutating func addFormatFunctions() {
    for format in NamedFormatValue.all {
      addFunction("format.\(format.name)", [], NamedFormatValue.type) { _ in .opaque(format) }
    }
    addFunction("format.named", [.string], .optional(NamedFormatValue.type)) { arguments in
      .optional(
        NamedFormatValue.all.first { $0.name == arguments.stringValue(0) }.map { .opaque($0) })
    }
    addFunction(
      ".validate", [NamedFormatValue.type, .string], .optional(.list(.string)),
      cost: { EvaluationCost.ofTraversal(over: $0[1]) }
    ) { arguments in
      let violations = arguments.opaqueValue(0, NamedFormatValue.self).violations(
        arguments.stringValue(1))
      return .optional(violations.isEmpty ? nil : Value(violations.map { Value($0) }))
    }
  }
}
