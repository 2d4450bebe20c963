public import JSON
public import Objects

/// An addition to a key that many unrelated transactions write: usage added to a quota, or pods
/// added to a node's read permission. It can be reapplied to a newer value of the key (rebased).
public struct SharedKeyUpdate: Hashable, Sendable {
  public let key: StoreKey
  /// The key's value that the update was computed from; empty if the key did not exist.
  public let old: JSONObject
  public let new: JSONObject

  public init(key: StoreKey, old: JSONObject, new: JSONObject) {
    (self.key, self.old, self.new) = (key, old, new)
  }
}
