import Base
import Foundation
import JSON
import Objects
import Testing

/// The objects of a new Kubernetes control plane, from `Fixtures/kube-bootstrap`.
enum FreshCluster {
  /// Returns the objects of a fixture file in order, keyed by namespace and name.
  static func objects(_ name: String) throws -> [(key: String, json: JSONValue)] {
    let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent()
    let data = try Data(contentsOf: root.appending(path: "Fixtures/kube-bootstrap/\(name).json"))
    let list = try JSONValue(parsing: Bytes(Array(data)))
    return try #require(list["items"]?.array).map { item in
      let meta = item["metadata"]
      let name = try #require(meta?["name"]?.string)
      return ((meta?["namespace"]?.string.map { $0 + "/" } ?? "") + name, item)
    }
  }

  /// Returns an object as the fixtures record it: without its instance-specific fields.
  static func normalized(_ object: StoredObject) -> JSONValue {
    var json = object.json
    json.editMember("metadata") { meta in
      for name in ["uid", "creationTimestamp", "generation", "managedFields"] { meta[name] = nil }
    }
    if let conditions = json["status"]?["conditions"]?.array {
      json.editMember("status") { status in
        status["conditions"] = .array(
          conditions.map { condition in
            var condition = condition.object ?? JSONObject()
            condition["lastTransitionTime"] = nil
            return .object(condition)
          })
      }
    }
    return .object(json)
  }
}
