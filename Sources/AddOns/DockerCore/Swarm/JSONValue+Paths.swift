import Base
import JSON

extension JSONValue {
  /// Reads or writes the value at a path such as `spec.replicas`. An absent value is null.
  subscript(at path: String) -> JSONValue {
    get { path.split(byte: ".").reduce(self) { $0[key: String($1)] } }
    set {
      let (head, tail) = path.cut(at: ".")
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

  /// This is a text as it is, a number in digits, and nothing for null.
  var plainText: String { isNull ? "" : string ?? text() }
  var integer: Int { Int(plainText) ?? 0 }

  var entries: [String: String] {
    Dictionary((object?.members ?? []).map { ($0.name, $0.value.plainText) }) { $1 }
  }

  var objectLabels: [String: String] { self[at: "metadata.labels"].entries }

  /// This is the object's `SwarmMetadata.record`, or null if that cannot be read.
  var record: JSONValue {
    get {
      let text = self[at: "metadata.annotations"][key: SwarmMetadata.record].plainText
      let record = (try? JSONValue(parsing: Bytes(text))) ?? .null
      return record[at: "version"] == 1 ? record : .null
    }
    set {
      var record = newValue
      record[at: "version"] = 1
      self[at: "metadata.annotations"][key: SwarmMetadata.record] = .string(record.text())
    }
  }
}
