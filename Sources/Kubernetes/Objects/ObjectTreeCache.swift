public import Base
public import JSON

/// The parsed JSON of an object, which an `ObjectTreeCache` may release and parse again.
public struct ObjectTree: Sendable {
  private enum Storage: Sendable {
    case retained(JSONObject)
    case cached(Guarded<TreeOrText>, ObjectTreeCache)
  }

  private let storage: Storage

  /// Creates a tree that is never released.
  public init(retaining json: JSONObject) { storage = .retained(json) }

  public init(_ json: JSONObject, in cache: ObjectTreeCache) {
    storage = .cached(cache.insert(json), cache)
  }

  public var json: JSONObject {
    switch storage {
    case .retained(let json): json
    case .cached(let object, let cache): cache.tree(of: object)
    }
  }
}

/// An object's tree, its text, or both.
private struct TreeOrText: Sendable {
  var tree: JSONObject?
  /// Nil until the tree is first released.
  var text: DeltaEncodedBytes?
}

/// Limits how long objects stay parsed. Afterwards only their text is retained, and the next access
/// parses it again.
///
/// A pod's text is about as large as the parts of its tree that it does not share. The text is
/// therefore stored as its differences from that of a similar object, which take a tenth as much.
public struct ObjectTreeCache: Sendable {
  /// How long an object stays parsed. Reconcilers read it repeatedly just after it has changed.
  public static let retention = Duration.seconds(10)
  /// How long an object that was parsed again stays parsed. It spans several syncs of a periodic
  /// reader, such as the autoscaler.
  public static let reparsedRetention = Duration.seconds(60)

  private let state: Guarded<State>

  /// At most `reparsedMax` objects are parsed again at a time, so that a scan of all objects needs
  /// limited memory. The default is more than one reconcile usually reads.
  public init(sharing subtrees: SubtreeInterner, reparsedMax: Int = 30_000) {
    state = Guarded(State(subtrees: subtrees, reparsedMax: reparsedMax))
  }

  /// The number of trees that have not been released.
  public var count: Int { state.withLock { $0.inserted.count + $0.reparsed.count } }

  /// The time at which the oldest tree expires, or nil if there is none.
  public var nextExpiry: Instant? {
    state.withLock { state in
      guard let inserted = state.inserted.first?.expiry else { return state.reparsed.first?.expiry }
      return min(inserted, state.reparsed.first?.expiry ?? inserted)
    }
  }

  public func advance(to now: Instant) { state.withLock { $0.now = now } }

  /// Releases up to `limit` expired trees.
  public func releaseExpired(limit: Int) {
    state.withLock { state in
      for _ in 0..<limit {
        guard var entry = state.popExpired() else { return }
        state.release(&entry)
      }
    }
  }

  fileprivate func insert(_ json: JSONObject) -> Guarded<TreeOrText> {
    let object = Guarded(TreeOrText(tree: json))
    state.withLock { state in
      let entry = Entry(object: object, expiry: state.now + Self.retention)
      state.inserted.append(entry)
    }
    return object
  }

  fileprivate func tree(of object: Guarded<TreeOrText>) -> JSONObject {
    object.withLock { $0.tree } ?? state.withLock { $0.reparse(object) }
  }

  private struct Entry: Sendable {
    var object: Guarded<TreeOrText>
    let expiry: Instant
  }

  private struct State: Sendable {
    var subtrees: SubtreeInterner
    let reparsedMax: Int
    var now = Instant(nanoseconds: 0)
    /// The objects that still have their first tree, oldest first.
    var inserted = Deque<Entry>()
    /// The objects that were parsed again, oldest first.
    var reparsed = Deque<Entry>()
    var encoder = DeltaEncoder()

    mutating func popExpired() -> Entry? {
      if let expiry = reparsed.first?.expiry, expiry <= now { return reparsed.popFirst() }
      if let expiry = inserted.first?.expiry, expiry <= now { return inserted.popFirst() }
      return nil
    }

    mutating func release(_ removed: inout Entry) {
      // A version that nothing else refers to has been replaced or deleted, and needs no text.
      guard !isKnownUniquelyReferenced(&removed.object) else { return }
      let held = removed.object.withLock { $0 }
      guard let tree = held.tree else { return }
      let text = held.text ?? encoder.encode(tree.bytes)
      removed.object.withLock { $0 = TreeOrText(text: text) }
    }

    mutating func reparse(_ object: Guarded<TreeOrText>) -> JSONObject {
      if reparsed.count >= reparsedMax, var oldest = reparsed.popFirst() { release(&oldest) }
      let held = object.withLock { $0 }
      guard let text = held.text?.decoded,
        let tree = try? JSONValue(parsing: text, sharing: &subtrees).object
      else { preconditionFailure("the text was written from a parsed tree") }
      object.withLock { $0.tree = tree }
      reparsed.append(Entry(object: object, expiry: now + ObjectTreeCache.reparsedRetention))
      return tree
    }
  }
}
