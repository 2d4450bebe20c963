import Base
import Objects

/// Finds the watches that a change may affect, by kind, namespace and name.
struct WatcherIndex: Sendable {
  /// The indexes (slots) of watches in `WatchDispatcher`, sorted by request ID.
  private struct SortedWatcherSlots: Sendable {
    private(set) var items: [(id: RequestID, slot: Int)] = []

    mutating func insert(_ id: RequestID, _ slot: Int) {
      let position = items.lastIndex { $0.id < id }.map { $0 + 1 } ?? 0
      items.insert((id, slot), at: position)
    }

    mutating func remove(_ id: RequestID) { items.removeAll { $0.id == id } }
  }

  private struct NamespaceAndName: Hashable {
    /// An empty string matches all.
    var namespace = ""
    var name = ""
  }

  private var kinds: [Kind: [NamespaceAndName: SortedWatcherSlots]] = [:]

  mutating func insert(_ id: RequestID, slot: Int, _ scope: ListWatchScope) {
    kinds[scope.kind, default: [:]][Self.namespaceAndName(scope), default: SortedWatcherSlots()]
      .insert(
        id, slot)
  }

  mutating func remove(_ id: RequestID, _ scope: ListWatchScope) {
    let names = Self.namespaceAndName(scope)
    kinds[scope.kind]?[names]?.remove(id)
    if kinds[scope.kind]?[names]?.items.isEmpty == true { kinds[scope.kind]?[names] = nil }
    if kinds[scope.kind]?.isEmpty == true { kinds[scope.kind] = nil }
  }

  /// Returns the slots of the watches that may match the key, in a deterministic order.
  func slots(of key: ObjectKey) -> [Int] {
    guard let kind = kinds[key.kind] else { return [] }
    var slots: [Int] = []
    func appendSlots(_ names: NamespaceAndName) {
      if let found = kind[names] { slots += found.items.map(\.slot) }
    }
    appendSlots(NamespaceAndName())
    if !key.namespace.isEmpty { appendSlots(NamespaceAndName(namespace: key.namespace)) }
    appendSlots(NamespaceAndName(namespace: key.namespace, name: key.name))
    return slots
  }

  private static func namespaceAndName(_ scope: ListWatchScope) -> NamespaceAndName {
    if let only = scope.singleKey {
      return NamespaceAndName(namespace: only.namespace, name: only.name)
    }
    return NamespaceAndName(namespace: scope.namespace ?? "")
  }
}
