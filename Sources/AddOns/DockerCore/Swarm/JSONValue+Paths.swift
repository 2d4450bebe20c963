import Base
import JSON

extension JSONValue {
  /// Reads or writes the value at a path such as `spec.replicas`. An absent value is null.
  subscript(at path: String) -> JSONValue {
    get { path.split(byte: ".").reduce(self) { $0[key: String($1)] } }
    set {
      let (head, tail) = path.splitOnce(at: ".")
      if let tail { self[key: head][at: tail] = newValue } else { self[key: head] = newValue }
    }
  }

  /// Reads or writes one member, whose key may have dots. Writing null removes it.
  subscript(key key: String) -> JSONValue {
    get { self[key] ?? .null }
    set {
      var members = object ?? JSONObject()
      members[key] = newValue.isNull ? .none : .some(newValue)
      self = .object(members)
    }
  }

  /// The value as plain text: a string unchanged, a number in digits, and an empty string for null.
  var plainText: String { isNull ? "" : string ?? text() }
  var integer: Int { Int(plainText) ?? 0 }

  var entries: [String: String] {
    Dictionary((object?.members ?? []).map { ($0.name, $0.value.plainText) }) { $1 }
  }

  var objectLabels: [String: String] { self[at: "metadata.labels"].entries }

  /// The parsed JSON of the object's `SwarmMetadata.record` annotation, or null if it cannot be
  /// parsed.
  var record: JSONValue {
    get {
      let record = jsonAnnotation(SwarmMetadata.record)
      return record[at: "version"] == 1 ? record : .null
    }
    set {
      var record = newValue
      record[at: "version"] = 1
      self[at: "metadata.annotations"][key: SwarmMetadata.record] = .string(record.text())
    }
  }
}
