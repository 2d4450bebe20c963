import Base
import EtcdAPI
import Informers
import JSON
import Objects

/// The entries of the ConfigMaps and Secrets of one pod; an object that does not exist is left out.
struct SourceContents: Equatable, Sendable {
  var files: [ObjectKey: [String: Bytes]] = [:]
  /// The same without a ConfigMap's `binaryData`.
  var variables: [ObjectKey: [String: Bytes]] = [:]
}

/// The node's copy of one ConfigMap or Secret, shared by all pods that read it. Each has a watch of
/// its own, because a node may read no more than the very keys that it was granted.
struct SourceWatch: Sendable {
  var informer: Informer
  /// The read that the informer has asked for.
  var pendingList: StoreCallID?
  /// The pods that read it, each with the revision that the copy must have reached for that pod: a
  /// pod never begins with contents that are older than itself.
  var readers: [String: Int64] = [:]
  private(set) var files: [String: Bytes]?
  private(set) var variables: [String: Bytes]?
  private let isSecret: Bool

  init(_ key: ObjectKey) {
    informer = Informer(key: StoreKey.object(key).bytes)
    isSecret = key.kind == .secret
  }

  func isCurrent(for uid: String) -> Bool {
    informer.isListed && informer.revision >= readers[uid] ?? 0
  }

  /// Takes the object's text, or nil if it is gone.
  mutating func update(_ text: Bytes?) {
    guard let text else { return (files, variables) = (nil, nil) }
    do throws(JSONError) {
      // A Secret has the same fields.
      let object = CoreV1.ConfigMap(value: try JSONValue(parsing: text))
      variables = Self.entries(object.data, areEncoded: isSecret)
      files = variables?.merging(Self.entries(object.binaryData, areEncoded: true)) { $1 }
    } catch {
      // Only a write past the API can leave such a text; it holds no entries.
      (files, variables) = ([:], [:])
    }
  }

  private static func entries(_ map: StringMap, areEncoded: Bool) -> [String: Bytes] {
    map.json.members.reduce(into: [:]) { entries, member in
      let text = member.value.string ?? ""
      entries[member.name] = areEncoded ? Base64.decode(text) : Bytes(text)
    }
  }
}
