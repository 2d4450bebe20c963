import Base
import JSON
import Objects

@testable import Reconcilers

/// Builds stored objects for the views of tests.
extension StoredObject {
  /// Returns an API object, keyed by its own `kind` and `metadata`.
  static func of(_ json: JSONValue, revision: Int64 = 1) -> StoredObject {
    guard let object = json.object,
      let kind = Kind.storedKind(
        apiVersion: object["apiVersion"]?.string ?? "", name: object["kind"]?.string ?? "")
    else { preconditionFailure("no object of a kept kind: \(json.text())") }
    let meta = ObjectMeta(of: object)
    let key = ObjectKey(kind, namespace: meta.namespace, name: meta.name)
    return StoredObject(
      key: .object(key), json: object, createRevision: revision, modRevision: revision)
  }
}

extension JSONValue {
  /// Returns a copy with `value` at a path of member names, creating missing objects.
  func setting(_ path: [String], _ value: JSONValue?) -> JSONValue {
    guard let name = path.first else { return value ?? .null }
    var members = object ?? JSONObject()
    if path.count == 1 {
      members[name] = value
    } else {
      members[name] = (members[name] ?? [:]).setting(Array(path.dropFirst()), value)
    }
    return .object(members)
  }
}
