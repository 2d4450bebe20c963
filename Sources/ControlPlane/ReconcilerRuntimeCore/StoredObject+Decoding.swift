public import Base
public import EtcdAPI
public import JSON
public import Objects

/// The reason why a key or its value cannot be decoded.
public enum UndecodableObjectError: Error, Equatable, Sendable {
  case unknownKey
  case notJSON(JSONError.Reason, line: Int, column: Int)
  case notAnObject
  /// The metadata does not identify the object that the key names.
  case wrongIdentity
}

extension StoredObject {
  /// Decodes a key-value pair from the store. The values of heartbeat and candidate keys are
  /// ignored. With `keepsText`, the object retains a copy of the encoded value.
  public convenience init(
    decoding kv: KeyValue, keepsText: Bool = false
  ) throws(UndecodableObjectError) {
    var unshared = SubtreeInterner(below: [])
    try self.init(decoding: kv, keepsText: keepsText, sharing: &unshared)
  }

  /// Like `init(decoding:)`, but shares the subtrees that are already in `subtrees`. Objects of the
  /// kinds in `asText` retain only their text, not a parsed tree. `key` is `kv.key`, if the caller
  /// has already parsed it.
  public convenience init(
    decoding kv: KeyValue, at key: StoreKey? = nil, keepsText: Bool = false,
    asText kinds: Set<Kind> = [], sharing subtrees: inout SubtreeInterner
  ) throws(UndecodableObjectError) {
    guard let key = key ?? StoreKey(kv.key) else { throw .unknownKey }
    let isTextOnly = Self.shouldKeepAsText(key, kv.value, kinds)
    let keepsValue = keepsText || isTextOnly || key.collection == .network
    self.init(
      key: key, json: try Self.decodeJSON(of: kv, at: key, &subtrees),
      createRevision: kv.createRevision, modRevision: kv.modRevision, lease: kv.lease,
      value: keepsValue ? Bytes(kv.value.array) : nil, retainsTree: !isTextOnly)
  }

  /// Creates an object whose JSON is parsed on first access, which makes long lists cheap. Text
  /// that `JSONMemberOffsets` does not accept is parsed immediately, so that errors are thrown
  /// here. The object retains its text.
  public static func decodingLazily(
    _ kv: KeyValue, asText kinds: Set<Kind> = [], sharing subtrees: Guarded<SubtreeInterner>
  ) throws(UndecodableObjectError) -> StoredObject {
    guard let key = StoreKey(kv.key) else { throw .unknownKey }
    let unread = StoredObject(
      key: key, unparsed: Bytes(kv.value.array), createRevision: kv.createRevision,
      modRevision: kv.modRevision, lease: kv.lease,
      retainsTree: !shouldKeepAsText(key, kv.value, kinds), sharing: subtrees)
    if let unread, !unread.indexFields.uid.isEmpty { return unread }
    return try subtrees.withLock { subtrees throws(UndecodableObjectError) in
      try StoredObject(decoding: kv, keepsText: true, asText: kinds, sharing: &subtrees)
    }
  }

  /// The size limit for values that are retained only as text. Longer values mostly consist of one
  /// long string, so they would save little memory and be slow to parse again.
  private static let textBytesMax = 2048

  private static func shouldKeepAsText(_ key: StoreKey, _ value: Bytes, _ kinds: Set<Kind>) -> Bool
  {
    guard case .object(let object) = key else { return false }
    // A parsed CRD is ten times the size of its text, and `APIResourceRegistry` caches the parts
    // that are used.
    return (value.count <= textBytesMax || object.kind == .customResourceDefinition)
      && kinds.contains(object.kind)
  }

  static func decodeJSON(
    of kv: KeyValue, at key: StoreKey, _ subtrees: inout SubtreeInterner
  ) throws(UndecodableObjectError) -> JSONObject {
    switch key {
    case .heartbeat, .candidate, .record: return JSONObject()
    case .grant:
      // An administrator may create a node's read permission key with any value.
      return (try? JSONValue(parsing: kv.value).object) ?? JSONObject()
    // The registry encodes an empty object as an empty value.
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
      // A value with the wrong name, or a claim without a uid, would be treated as a different
      // object, which would cause its dependents or its volume to be deleted.
      let metadata = object["metadata"]
      guard metadata?["name"] == .string(key.name),
        key.kind != .persistentVolumeClaim || metadata?["uid"]?.string != nil
      else { throw .wrongIdentity }
    }
    return object
  }
}

extension SubtreeInterner {
  /// The parts of API objects that the pods of one owner, or successive versions, have in common.
  public static var forAPIObjects: SubtreeInterner {
    SubtreeInterner(below: [
      "affinity", "conditions", "containers", "fieldsV1", "initContainers", "labels",
      "ownerReferences", "securityContext", "selector", "state", "tolerations",
      "topologySpreadConstraints", "volumes",
    ])
  }
}
