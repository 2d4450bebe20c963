import Base

/// A union of key ranges, kept as disjoint ranges in order.
struct RangeUnion {
  /// A nil end means that the range is unbounded.
  typealias Element = (start: Bytes, end: Bytes?)

  private(set) var ranges: [Element] = []

  init(_ parts: [Element]) {
    for part in parts.sorted(by: { $0.start < $1.start }) {
      if let end = part.end, end <= part.start { continue }
      guard let last = ranges.last, last.end.map({ part.start <= $0 }) ?? true else {
        ranges.append(part)
        continue
      }
      ranges[ranges.count - 1].end = last.end.flatMap { end in part.end.map { max(end, $0) } }
    }
  }

  func intersection(_ other: RangeUnion) -> RangeUnion {
    var parts: [Element] = []
    var (left, right) = (ranges[...], other.ranges[...])
    while let one = left.first, let another = right.first {
      let endsFirst = one.end.map { end in another.end.map { end <= $0 } ?? true } ?? false
      parts.append((max(one.start, another.start), endsFirst ? one.end : another.end))
      if endsFirst { left.removeFirst() } else { right.removeFirst() }
    }
    return RangeUnion(parts)
  }

  func covers(_ start: Bytes, _ end: Bytes?) -> Bool {
    let position = firstIndexByBinarySearch(ranges.count) { ranges[$0].start <= start } - 1
    guard position >= 0 else { return false }
    guard let rangeEnd = ranges[position].end else { return true }
    guard let end else { return false }
    return start < rangeEnd && end <= rangeEnd
  }
}
