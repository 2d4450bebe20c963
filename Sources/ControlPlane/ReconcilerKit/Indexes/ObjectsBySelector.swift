import JSON
public import Objects

/// An index of objects by their selectors, for finding the objects that select a set of labels.
///
/// Each selector is stored under one label that it requires: the one with the fewest selectors so
/// far. So few selectors are stored under labels that all applications have in common.
struct ObjectsBySelector: Sendable {
  private var selectors: [LabelIndexKey: [String: LabelSelector]] = [:]

  static func isIndexed(_ kind: Kind) -> Bool { kinds.contains(kind) }

  private static let kinds: Set<Kind> = [
    .daemonSet, .deployment, .job, .podDisruptionBudget, .replicaSet, .replicationController,
    .service, .statefulSet,
  ]

  mutating func update(_ key: ObjectKey, from old: StoredObject?, to new: StoredObject?) {
    if let old, let new, old.json["spec"]?["selector"] == new.json["spec"]?["selector"] { return }
    for term in old.map({ Self.terms(of: $0.selector, at: key) }) ?? [] {
      selectors[term]?[key.name] = nil
      if selectors[term]?.isEmpty == true { selectors[term] = nil }
    }
    guard let selector = new?.selector, !selector.isNothing else { return }
    let term = Self.terms(of: selector, at: key).min {
      selectors[$0]?.count ?? 0 < selectors[$1]?.count ?? 0
    }
    if let term { selectors[term, default: [:]][key.name] = selector }
  }

  /// Returns the names of the objects whose selectors match, and how many selectors were tested.
  func names(
    selecting labels: [String: String], _ kind: Kind, in namespace: String
  ) -> (names: [String], tested: Int) {
    var found: (names: [String], tested: Int) = ([], 0)
    for (name, value) in labels.merging(["": ""], uniquingKeysWith: { $1 }) {
      let candidates = selectors[LabelIndexKey(name, value, on: kind, in: namespace)] ?? [:]
      found.tested += candidates.count
      for (name, selector) in candidates where selector.matches(labels) { found.names.append(name) }
    }
    return found
  }

  /// Returns the terms that a selector can be stored under. A selector that requires no single
  /// value is stored under the empty label, and is tested in every lookup.
  private static func terms(of selector: LabelSelector, at key: ObjectKey) -> [LabelIndexKey] {
    let labels = selector.requiredValues.filter { $0.values.count == 1 && !$0.key.isEmpty }
    return (labels.isEmpty ? [("", [""])] : labels).map {
      LabelIndexKey($0.key, $0.values[0], on: key.kind, in: key.namespace)
    }
  }
}

extension StoredObject {
  /// An invalid selector selects nothing.
  public var selector: LabelSelector {
    let json = json["spec"]?["selector"]
    guard objectKey?.kind == .service || objectKey?.kind == .replicationController else {
      return (try? LabelSelector(json: json)) ?? .nothing
    }
    let requirements = (json?.object?.members ?? []).compactMap { label in
      label.value.string.map { LabelSelector.Requirement(label.name, .equals($0)) }
    }
    return requirements.isEmpty ? .nothing : LabelSelector(requirements)
  }
}
