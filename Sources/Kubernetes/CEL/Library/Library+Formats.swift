import Objects

/// A named format tells what is wrong with a string, as `format.dns1123Label()` does.
private struct FormatValue: OpaqueValue {
  static let typeName = "kubernetes.NamedFormat"

  let name: String
  let complaints: @Sendable (String) -> [String]

  static func == (left: FormatValue, right: FormatValue) -> Bool { left.name == right.name }

  init(_ name: String, _ complaints: @escaping @Sendable (String) -> [String]) {
    self.name = name
    self.complaints = complaints
  }

  init(_ format: StringFormat, complaint: String) {
    self.init(format.rawValue) { format.accepts($0) ? [] : [complaint] }
  }

  /// A prefix gets a suffix before it is used as a name, so it may end in a dash.
  var prefix: FormatValue {
    FormatValue(name + "Prefix") {
      complaints($0.utf8.count > 1 && $0.hasSuffix("-") ? $0.dropLast(2) + "a" : $0)
    }
  }

  static let all: [FormatValue] = {
    let names = [
      FormatValue("dns1123Label") { NameSyntax.labelComplaints($0) },
      FormatValue("dns1123Subdomain") { NameSyntax.subdomainComplaints($0) },
      FormatValue("dns1035Label") { NameSyntax.serviceNameComplaints($0) },
    ]
    return names + names.map(\.prefix) + [
      FormatValue("qualifiedName") { NameSyntax.qualifiedNameComplaints($0) },
      FormatValue("labelValue") { NameSyntax.labelValueComplaints($0) },
      FormatValue("uri") { Library.objection(toURL: $0).map { [$0] } ?? [] },
      FormatValue(.uuid, complaint: "does not match the UUID format"),
      FormatValue(.byte, complaint: "invalid base64"),
      FormatValue(.date, complaint: "invalid date"),
      FormatValue(.datetime, complaint: "invalid datetime"),
    ]
  }()
}

extension Library {
  /// Adds `format.named`, a function for each format, and `validate`.
  mutating func addFormats() {
    for format in FormatValue.all {
      add("format.\(format.name)", [], FormatValue.type) { _ in .opaque(format) }
    }
    add("format.named", [.string], .optional(FormatValue.type)) { arguments in
      .optional(FormatValue.all.first { $0.name == arguments.text(0) }.map { .opaque($0) })
    }
    add(
      ".validate", [FormatValue.type, .string], .optional(.list(.string)),
      cost: { Cost.ofPass(over: $0[1]) }
    ) { arguments in
      let complaints = arguments.opaque(0, FormatValue.self).complaints(arguments.text(1))
      return .optional(complaints.isEmpty ? nil : Value(complaints.map { Value($0) }))
    }
  }
}
