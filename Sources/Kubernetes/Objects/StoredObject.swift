public import Base
public import JSON

/// A key and its value in an informer's cache. It is immutable and shared by all readers.
public final class StoredObject: Sendable {
  public let key: StoreKey
  /// `key.bytes`, which indexes compare often.
  public let keyBytes: Bytes
  public let createRevision: Int64
  /// The revision of the last change. Conditional writes compare against it.
  public let modRevision: Int64
  /// The ID of the key's lease, or 0 if it has none.
  public let lease: Int64
  /// The raw value that `json` was parsed from, or nil if no consumer needs it. A value under
  /// `/network/` is not JSON, and has only these bytes.
  public let value: Bytes?
  /// The range of the metadata in the object's text, which an API server needs for each response.
  public let cachedMetadataRange = LazyValue<Range<Int>?>()
  private let state: State

  private enum State: Sendable {
    case parsed(ParsedObjectContent)
    case unparsed(LazyObjectText)
  }

  /// `retainsTree` may be false only if `value` is the text that `json` was parsed from. The object
  /// then retains only that text, which takes a quarter of the memory, and each access to `json`
  /// parses it again.
  public init(
    key: StoreKey, json: JSONObject, createRevision: Int64, modRevision: Int64, lease: Int64 = 0,
    value: Bytes? = nil, retainsTree: Bool = true
  ) {
    precondition(retainsTree || value != nil, "an object has its tree or its text")
    (self.key, keyBytes) = (key, key.bytes)
    self.value = value
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.lease = lease
    state = .parsed(
      ParsedObjectContent(ObjectTree(retaining: json), at: key, keepsTree: retainsTree))
  }

  /// Creates an object whose tree may be released. Access to `meta` never parses it again.
  public init(
    key: StoreKey, tree: ObjectTree, createRevision: Int64, modRevision: Int64, lease: Int64
  ) {
    (self.key, keyBytes) = (key, key.bytes)
    value = nil
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.lease = lease
    state = .parsed(ParsedObjectContent(tree, at: key, keepsTree: true))
  }

  /// Creates an object that is parsed on first access to anything other than `indexFields`. Returns
  /// nil if the text must be parsed immediately, because it may not be a valid object.
  public init?(
    key: StoreKey, unparsed value: Bytes, createRevision: Int64, modRevision: Int64, lease: Int64,
    retainsTree: Bool, sharing subtrees: Guarded<SubtreeInterner>
  ) {
    guard let text = LazyObjectText(value, at: key, retainsTree: retainsTree, sharing: subtrees)
    else { return nil }
    (self.key, keyBytes) = (key, key.bytes)
    self.value = value
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.lease = lease
    state = .unparsed(text)
  }

  private var content: ParsedObjectContent {
    switch state {
    case .parsed(let content): content
    case .unparsed(let text): text.content
    }
  }

  public var meta: ObjectMeta { content.meta }
  /// The decoded fields of a Pod, or of the pod status that a node has reported.
  public var pod: PodSummary? { content.pod }
  /// The decoded fields of a Node, or of the status that a node has reported for itself.
  public var node: NodeSummary? { content.node }

  /// The object's UID, owners and node. Unlike `meta`, this never parses the entire text.
  public var indexFields: ObjectIndexFields {
    switch state {
    case .parsed(let content): ObjectIndexFields(content.meta, pod: content.pod)
    case .unparsed(let text): text.indexFields
    }
  }

  /// The value as JSON. It is empty for keys without a meaningful value, such as a heartbeat. If
  /// only the text is retained, each access parses it, so store the result to use it repeatedly.
  public var json: JSONObject {
    if let tree = content.tree { return tree.json }
    guard let value else { preconditionFailure("neither tree nor text") }
    if let object = try? JSONValue(parsing: value).object { return object }
    preconditionFailure("an object's text was read before")
  }

  public var objectKey: ObjectKey? {
    if case .object(let key) = key { key } else { nil }
  }
}

extension StoredObject: Hashable {
  public static func == (left: StoredObject, right: StoredObject) -> Bool {
    left === right
      || left.key == right.key && left.modRevision == right.modRevision && left.json == right.json
        && left.createRevision == right.createRevision && left.lease == right.lease
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(key)
    hasher.combine(modRevision)
  }
}
