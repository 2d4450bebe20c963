import Objects

/// An index of object names by label. It changes only when an object's labels do.
struct ObjectsByLabel: Sendable {
  private var names: [LabelIndexKey: Set<String>] = [:]

  /// Whether objects of this kind are indexed. These are the kinds that reconcilers select by
  /// label.
  static func isIndexed(_ kind: Kind) -> Bool {
    kind == .pod || kind == .endpointSlice || kind == .replicaSet || kind == .node
  }

  mutating func update(_ key: ObjectKey, from old: StoredObject?, to new: StoredObject?) {
    let (before, after) = (old?.meta.labels ?? [:], new?.meta.labels ?? [:])
    // Versions of an object usually share the storage of their labels, so this is fast.
    guard before != after else { return }
    for (name, value) in before where after[name] != value {
      let term = LabelIndexKey(name, value, on: key.kind, in: key.namespace)
      names[term]?.remove(key.name)
      if names[term]?.isEmpty == true { names[term] = nil }
    }
    for (name, value) in after where before[name] != value {
      names[LabelIndexKey(name, value, on: key.kind, in: key.namespace), default: []].insert(
        key.name)
    }
  }

  /// Returns the names of the objects that meet the selector's most selective requirement, or nil
  /// if no requirement specifies a value.
  func candidates(for selector: LabelSelector, _ kind: Kind, in namespace: String) -> [String]? {
    let choices = selector.requiredValues.map { name, values in
      values.compactMap { names[LabelIndexKey(name, $0, on: kind, in: namespace)] }
    }
    func totalCount(_ sets: [Set<String>]) -> Int { sets.reduce(0) { $0 + $1.count } }
    return choices.min { totalCount($0) < totalCount($1) }.map { Array($0.joined()) }
  }
}
