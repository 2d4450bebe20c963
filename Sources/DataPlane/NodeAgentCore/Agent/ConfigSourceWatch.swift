import Base
import EtcdAPI
import Informers
import JSON
import Objects

/// The data of one pod's ConfigMaps and Secrets. Objects that do not exist are omitted.
struct ConfigSourceContents: Equatable, Sendable {
  var files: [ObjectKey: [String: Bytes]] = [:]
  /// The same data without a ConfigMap's `binaryData`.
  var variables: [ObjectKey: [String: Bytes]] = [:]
}

/// The node's copy of one ConfigMap or Secret, shared by all pods that read it. Each object has its
/// own watch, because a node may read only the exact keys that it was granted.
struct ConfigSourceWatch: Sendable {
  var informer: Informer
  var pendingList: StoreCallID?
  /// The pods that read the object, each with the revision that the copy must reach first, so that
  /// a pod never starts with data that is older than the pod.
  var consumerPods: [String: Int64] = [:]
  private(set) var files: [String: Bytes]?
  private(set) var variables: [String: Bytes]?
  private let isSecret: Bool

  init(_ key: ObjectKey) {
    informer = Informer(key: StoreKey.object(key).bytes)
    isSecret = key.kind == .secret
  }

  func isCurrent(for uid: String) -> Bool {
    informer.isListed && informer.revision >= consumerPods[uid] ?? 0
  }

  /// Updates the copy from the object's JSON, which is nil if the object was deleted.
  mutating func updateContents(_ text: Bytes?) {
    guard let text else { return (files, variables) = (nil, nil) }
    do throws(JSONError) {
      // A Secret has the same fields.
      let object = CoreV1.ConfigMap(value: try JSONValue(parsing: text))
      variables = Self.decodeEntries(object.data, areEncoded: isSecret)
      files = variables?.merging(Self.decodeEntries(object.binaryData, areEncoded: true)) { $1 }
    } catch {
      // Only a write that bypasses the API can store invalid JSON. It counts as empty.
      (files, variables) = ([:], [:])
    }
  }

  private static func decodeEntries(_ map: StringMap, areEncoded: Bool) -> [String: Bytes] {
    map.json.members.reduce(into: [:]) { entries, member in
      let text = member.value.string ?? ""
      entries[member.name] = areEncoded ? Base64.decode(text) : Bytes(text)
    }
  }
}
