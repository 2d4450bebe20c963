// These methods shadow those of the standard library in every file that imports Base, and return
// the same results. The optimizer compiles the library's sort again for each element type and each
// comparison, about 300 times in Keelson. These share one copy, which sorts indices.
//
// The cost is an indirect call for each comparison. Where that matters, use `sort` in place.

extension Sequence {
  /// Returns the sorted elements. Equal elements keep their relative order.
  @inlinable @inline(never)
  public func sorted(by precedes: (Element, Element) throws -> Bool) rethrows -> [Element] {
    let elements = Array(self)
    guard elements.count > 1 else { return elements }
    return try sortedIndices(count: elements.count) { try precedes(elements[$0], elements[$1]) }
      .map { elements[$0] }
  }
}

extension Sequence where Element: Comparable {
  @inlinable public func sorted() -> [Element] { sorted(by: <) }
}

@usableFromInline @_semantics("optimize.no.crossmodule")
func sortedIndices(count: Int, by precedes: (Int, Int) throws -> Bool) rethrows -> [Int] {
  var indices = Array(0..<count)
  try indices.sort(by: precedes)
  return indices
}
