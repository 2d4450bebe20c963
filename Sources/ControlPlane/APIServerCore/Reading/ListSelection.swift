import Objects

/// A selection goes through a list's candidates of one revision in slices, so that a selector over
/// many objects holds nobody up.
public struct ListSelection: Sendable {
  /// One slice looks at this many objects. A look may have to parse the object's text.
  static let sliceCount = 512

  let scope: ObjectScope
  let revision: Int64
  private(set) var found: [StoredObject] = []
  /// More objects match than the limit allows.
  private(set) var hasMore = false
  private var rest: ArraySlice<StoredObject>
  private let limit: Int64

  /// A limit of 0 takes all that match.
  init(_ scope: ObjectScope, among candidates: ArraySlice<StoredObject>, at: Int64, limit: Int64) {
    self.scope = scope
    revision = at
    rest = candidates
    self.limit = limit
  }

  var isDone: Bool { hasMore || rest.isEmpty }

  mutating func scanSlice() {
    for object in rest.prefix(Self.sliceCount) where scope.selector.matches(object) {
      hasMore = limit > 0 && found.count == limit
      if hasMore { return }
      found.append(object)
    }
    rest = rest.dropFirst(Self.sliceCount)
  }
}
