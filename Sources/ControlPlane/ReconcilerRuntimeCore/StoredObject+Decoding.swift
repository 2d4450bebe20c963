public import Base
public import EtcdAPI
public import JSON
public import Objects

/// The reason why a key or its value cannot be decoded.
public enum UndecodableObject: Error, Equatable, Sendable {
  /// The control plane knows no such key.
  case unknownKey
  case notJSON(JSONError.Reason, line: Int, column: Int)
  /// A text, a number, an array.
  case notAnObject
  /// The metadata does not identify the object that the key names.
  case wrongIdentity
}

extension StoredObject {
  /// Reads a key and its value as the store gives them. The value of a heartbeat or a candidate
  /// says nothing: their keys do. `keepsText`: a copy of the value stays with the object.
  public convenience init(
    decoding kv: KeyValue, keepsText: Bool = false
  ) throws(UndecodableObject) {
    var unshared = SharedSubtrees(below: [])
    try self.init(decoding: kv, keepsText: keepsText, sharing: &unshared)
  }

  /// As `init(decoding:)`; what `subtrees` has of the value already is held once. Objects of the
  /// kinds `asText` hold no tree.
  public convenience init(
    decoding kv: KeyValue, keepsText: Bool = false, asText kinds: Set<Kind> = [],
    sharing subtrees: inout SharedSubtrees
  ) throws(UndecodableObject) {
    guard let key = StoreKey(kv.key) else { throw .unknownKey }
    let isTextOnly = Self.isTextOnly(key, kv.value, kinds)
    let keepsValue = keepsText || isTextOnly || key.collection == .network
    self.init(
      key: key, json: try Self.json(of: kv, at: key, &subtrees), createRevision: kv.createRevision,
      modRevision: kv.modRevision, lease: kv.lease,
      value: keepsValue ? Bytes(kv.value.array) : nil, retainsTree: !isTextOnly)
  }

  /// Makes an object of a key and its value without parsing the JSON yet: that happens when its
  /// content is first asked for, so that a long list costs little. Text that `JSONOutline` does not
  /// take is parsed at once, so that an error is thrown here. The object keeps its text.
  public static func decodingLazily(
    _ kv: KeyValue, asText kinds: Set<Kind> = [], sharing subtrees: Guarded<SharedSubtrees>
  ) throws(UndecodableObject) -> StoredObject {
    guard let key = StoreKey(kv.key) else { throw .unknownKey }
    let unread = StoredObject(
      key: key, unparsed: Bytes(kv.value.array), createRevision: kv.createRevision,
      modRevision: kv.modRevision, lease: kv.lease,
      retainsTree: !isTextOnly(key, kv.value, kinds), sharing: subtrees)
    if let unread, !unread.indexFields.uid.isEmpty { return unread }
    return try subtrees.with { subtrees throws(UndecodableObject) in
      try StoredObject(decoding: kv, keepsText: true, asText: kinds, sharing: &subtrees)
    }
  }

  /// A long text is mostly one long string of the tree's, and slow to read again.
  private static let textBytesMax = 2048

  private static func isTextOnly(_ key: StoreKey, _ value: Bytes, _ kinds: Set<Kind>) -> Bool {
    guard case .object(let object) = key else { return false }
    // A definition's tree is ten times its text, and `APITypes` keeps what is asked of it.
    return (value.count <= textBytesMax || object.kind == .customResourceDefinition)
      && kinds.contains(object.kind)
  }

  private static func json(
    of kv: KeyValue, at key: StoreKey, _ subtrees: inout SharedSubtrees
  ) throws(UndecodableObject) -> JSONObject {
    switch key {
    case .heartbeat, .candidate, .record: return JSONObject()
    case .grant:
      // One that an administrator made may hold anything, and is a grant all the same.
      return (try? JSONValue(parsing: kv.value).object) ?? JSONObject()
    // The registry writes an object without members as no bytes.
    case .desiredPod, .actualPod, .actualNode, .actualProxy, .actualBalancer, .desiredIngress,
      .actualIngress, .desiredVolume, .actualVolume, .allocation, .drain, .policy, .balancer:
      if kv.value.isEmpty { return JSONObject() }
    case .object: break
    }
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue(parsing: kv.value, sharing: &subtrees)
    } catch {
      throw .notJSON(error.reason, line: error.line, column: error.column)
    }
    guard let object = value.object else { throw .notAnObject }
    if case .object(let key) = key {
      // Such a value would count as a different object, and its dependents or volume be deleted.
      let metadata = object["metadata"]
      guard metadata?["name"] == .string(key.name),
        key.kind != .persistentVolumeClaim || metadata?["uid"]?.string != nil
      else { throw .wrongIdentity }
    }
    return object
  }
}

extension SharedSubtrees {
  /// The parts of API objects that the pods of one owner, or successive versions, have in common.
  public static var forAPIObjects: SharedSubtrees {
    SharedSubtrees(below: [
      "affinity", "conditions", "containers", "fieldsV1", "initContainers", "labels",
      "ownerReferences", "securityContext", "selector", "state", "tolerations",
      "topologySpreadConstraints", "volumes",
    ])
  }
}
