public import Base
public import JSON

/// One key and its value as an informer holds it: immutable, shared by all readers.
public final class StoredObject: Sendable {
  public let key: StoreKey
  /// `key.bytes`, which indexes compare often.
  public let keyBytes: Bytes
  public let createRevision: Int64
  /// What a write that relies on this state compares.
  public let modRevision: Int64
  /// The lease that the key ends with; 0 for none.
  public let lease: Int64
  /// The text that `json` was read from, for who hands it on; nil if nobody does.
  /// A record under `/network/` is not JSON, and has these bytes alone.
  public let value: Bytes?
  private let state: State

  private enum State: Sendable {
    case parsed(ObjectContent)
    case unparsed(LazyObjectText)
  }

  /// `keepsTree`: false only where `value` is the text that `json` was read from. The object then
  /// holds that text alone, a fourth of the memory, and each look at `json` reads it again.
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
    state = .parsed(ObjectContent(json, at: key, keepsTree: retainsTree))
  }

  /// An object whose text is read when somebody first asks for more than its ties; nil if the
  /// text is to be read at once, since it may be none of an object's.
  public init?(
    key: StoreKey, unparsed value: Bytes, createRevision: Int64, modRevision: Int64, lease: Int64,
    retainsTree: Bool, sharing subtrees: Guarded<SharedSubtrees>
  ) {
    guard let text = LazyObjectText(value, at: key, retainsTree: retainsTree, sharing: subtrees)
    else {
      return nil
    }
    (self.key, keyBytes) = (key, key.bytes)
    self.value = value
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.lease = lease
    state = .unparsed(text)
  }

  private var content: ObjectContent {
    switch state {
    case .parsed(let content): content
    case .unparsed(let text): text.content
    }
  }

  public var meta: ObjectMeta { content.meta }
  /// For a Pod, and for what a node reports of one.
  public var pod: PodSummary? { content.pod }
  /// For a Node, and for what a node reports of itself.
  public var node: NodeSummary? { content.node }

  /// The object's uid, owners and node. Unlike `meta`, this never parses the whole text.
  public var indexFields: ObjectIndexFields {
    switch state {
    case .parsed(let content): ObjectIndexFields(content.meta, pod: content.pod)
    case .unparsed(let text): text.indexFields
    }
  }

  /// Empty for keys whose value says nothing, such as a heartbeat. Costs the reading of a text
  /// where the object holds nothing else: who looks more than once keeps it.
  public var json: JSONObject {
    if let tree = content.tree { return tree }
    guard let value else { preconditionFailure("neither tree nor text") }
    if let object = try? JSONValue(parsing: value).object { return object }
    preconditionFailure("an object's text was read before")
  }

  /// The object's name; nil for a key that is no API object's.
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
