import Base
import JSON

/// The duplicate keys of a YAML body, with the messages of Go's decoder (sigs.k8s.io/yaml).
struct DuplicateYAMLKeys {
  let lines: [String]

  init(_ keys: [YAMLDocument.DuplicateKey]) {
    lines = keys.map { repeated in
      let key = repeated.key.string.map(GoStringFormatting.quoted) ?? repeated.key.text()
      return "line \(repeated.valuePosition.line): key \(key) already set in map"
    }
  }

  /// All duplicates as one error message, or nil if there are none.
  var error: String? {
    lines.isEmpty ? nil : "yaml: unmarshal errors:\n  " + lines.joined(separator: "\n  ")
  }
}
