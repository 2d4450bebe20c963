import Base

/// A set of an Indexed Job's indexes, written as `0,2-4`.
public struct JobIndexes: Equatable, Sendable {
  /// The ranges are sorted, non-empty and not adjacent.
  private var ranges: [Range<Int64>] = []

  public struct ParseError: Error {
    let text: String
  }

  public init() {}

  /// Parses ascending indexes below `completions`. Errors have Kubernetes' messages.
  public init(_ text: String, completions: Int64) throws(ParseError) {
    guard !text.isEmpty else { return }
    for interval in text.split(byte: ",", omittingEmptySubsequences: false) {
      let limits = interval.split(byte: "-", omittingEmptySubsequences: false)
      guard limits.count <= 2 else {
        throw ParseError(
          text:
            "the fragment \(GoStringFormatting.quoted(String(interval))) violates the requirement that an "
            + "index interval can have at most two parts separated by '-'")
      }
      let low = try Self.parseIndex(limits[0], completions)
      let high = limits.count == 2 ? try Self.parseIndex(limits[1], completions) : low
      if limits.count == 2 { try Self.checkIncreasing(low, high) }
      if let last = ranges.last { try Self.checkIncreasing(last.upperBound - 1, low) }
      append(low..<high + 1)
    }
  }

  /// Parses the indexes of a stored Job, dropping those at or above `completions`. Invalid text
  /// gives an empty set.
  public init(stored text: String?, completions: Int64) {
    do { try self.init(text ?? "", completions: .max) } catch { self.init() }
    ranges = ranges.map { $0.clamped(to: 0..<max(0, completions)) }.filter { !$0.isEmpty }
  }

  public var count: Int64 { ranges.reduce(0) { $0 + Int64($1.count) } }

  /// As in Kubernetes, only three or more consecutive indexes are written as a range.
  public var text: String {
    ranges.map { range in
      let (first, last) = (range.lowerBound, range.upperBound - 1)
      return first == last ? "\(first)" : "\(first)\(range.count == 2 ? "," : "-")\(last)"
    }.joined(separator: ",")
  }

  public func contains(_ index: Int64) -> Bool {
    var rest = ranges[...]
    while !rest.isEmpty {
      let middle = (rest.startIndex + rest.endIndex) / 2
      if rest[middle].contains(index) { return true }
      rest = index < rest[middle].lowerBound ? rest[..<middle] : rest[(middle + 1)...]
    }
    return false
  }

  public func union(_ other: JobIndexes) -> JobIndexes { adding(ranges: other.ranges) }

  /// Returns the set with these indexes added, which may be in any order. Each must be a valid
  /// completion index.
  public func adding(_ indexes: [Int64]) -> JobIndexes {
    adding(ranges: indexes.map { $0..<$0 + 1 })
  }

  /// Returns up to `count` of the lowest indexes below `completions` that are not in the set.
  public func firstMissingIndexes(_ count: Int, completions: Int64) -> [Int64] {
    var missing: [Int64] = []
    var next: Int64 = 0
    for range in ranges + [completions..<completions] where missing.count < count {
      let gap = stride(from: next, to: min(range.lowerBound, completions), by: 1)
      missing += gap.prefix(count - missing.count)
      next = range.upperBound
    }
    return missing
  }

  private func adding(ranges others: [Range<Int64>]) -> JobIndexes {
    var sum = JobIndexes()
    for range in (ranges + others).sorted(by: { $0.lowerBound < $1.lowerBound }) {
      sum.append(range)
    }
    return sum
  }

  /// The range must not start before the last range.
  private mutating func append(_ range: Range<Int64>) {
    guard let last = ranges.last, range.lowerBound <= last.upperBound else {
      return ranges.append(range)
    }
    ranges[ranges.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
  }

  private static func checkIncreasing(_ previous: Int64, _ current: Int64) throws(ParseError) {
    guard previous >= current else { return }
    throw ParseError(text: "non-increasing order, previous: \(previous), current: \(current)")
  }

  private static func parseIndex(_ text: Substring, _ completions: Int64) throws(ParseError)
    -> Int64
  {
    let quoted = GoStringFormatting.quoted(String(text))
    guard let number = Int64(text), number >= 0 else {
      throw ParseError(text: "cannot convert string to integer for index: \(quoted)")
    }
    guard number < completions else { throw ParseError(text: "too large index: \(quoted)") }
    return number
  }
}
