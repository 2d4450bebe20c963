import Objects

/// Applies a selector to a list's candidates at one revision in slices, so that a large scan does
/// not block other requests.
public struct IncrementalListScan: Sendable {
  /// The number of objects in one slice. Matching an object may require parsing it.
  static let batchSize = 512

  let scope: ListWatchScope
  let revision: Int64
  private(set) var found: [StoredObject] = []
  private(set) var hasMore = false
  private var rest: ArraySlice<StoredObject>
  private let limit: Int64

  /// A limit of 0 selects all matching objects.
  init(_ scope: ListWatchScope, among candidates: ArraySlice<StoredObject>, at: Int64, limit: Int64)
  {
    self.scope = scope
    revision = at
    rest = candidates
    self.limit = limit
  }

  var isDone: Bool { hasMore || rest.isEmpty }

  mutating func scanNextBatch() {
    for object in rest.prefix(Self.batchSize) where scope.selector.matches(object) {
      hasMore = limit > 0 && found.count == limit
      if hasMore { return }
      found.append(object)
    }
    rest = rest.dropFirst(Self.batchSize)
  }
}
