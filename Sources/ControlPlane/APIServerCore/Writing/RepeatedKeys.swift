import Base
import JSON

/// Keys that come twice in a YAML body, in the words of Go's decoder (sigs.k8s.io/yaml).
struct RepeatedKeys {
  /// As warnings tell them, one each.
  let lines: [String]

  init(_ keys: [YAMLDocument.DuplicateKey]) {
    lines = keys.map { repeated in
      let key = repeated.key.string.map(GoText.quoted) ?? repeated.key.text()
      return "line \(repeated.valuePosition.line): key \(key) already set in map"
    }
  }

  /// As an error tells them, all at once; nil where there are none.
  var error: String? {
    lines.isEmpty ? nil : "yaml: unmarshal errors:\n  " + lines.joined(separator: "\n  ")
  }
}
