import Base
import JSON

/// Reads and writes the fields that objects of all kinds have.
extension JSONValue {
  var name: String { self["metadata"]?["name"]?.string ?? "" }
  var namespace: String { self["metadata"]?["namespace"]?.string ?? "" }
  var uid: String { self["metadata"]?["uid"]?.string ?? "" }
  var generation: Int64 { self["metadata"]?["generation"]?.int64 ?? 0 }
  var isBeingDeleted: Bool { self["metadata"]?["deletionTimestamp"]?.string != nil }
  var isObserved: Bool { self["status"]?["observedGeneration"]?.int64 ?? 0 >= generation }

  var controllerUID: String? {
    self["metadata"]?["ownerReferences"]?.array?.first { $0["controller"] == true }?["uid"]?.string
  }

  /// The `ownerReferences` of an object that this one controls.
  var asOwner: JSONValue {
    let reference: JSONValue = [
      "apiVersion": self["apiVersion"] ?? .null, "kind": self["kind"] ?? .null,
      "name": .string(name), "uid": .string(uid), "controller": true,
    ]
    return [reference]
  }

  func annotation(_ key: String) -> String? { self["metadata"]?["annotations"]?[key]?.string }

  func condition(_ type: JSONValue) -> JSONValue? {
    self["status"]?["conditions"]?.array?.first { $0["type"] == type }
  }

  /// Applies a merge patch, which leaves out what is null.
  func merging(_ patch: JSONValue) -> JSONValue { JSONMergePatch.apply(patch, to: self) }

  /// Only numbers of 32 bits count, so that no sum of them overflows.
  var int: Int? { int64.flatMap(Int32.init(exactly:)).map(Int.init) }
  var time: WallTime? { string.flatMap(WallTime.init(rfc3339:)) }

  static func whole(_ number: some BinaryInteger) -> JSONValue {
    .number(JSONNumber(Int64(number)))
  }

  static func optional(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }
}
