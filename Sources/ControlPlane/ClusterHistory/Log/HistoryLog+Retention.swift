import Base

/// Removes old and purged versions.
extension HistoryLog {
  /// Removes the changes up to a time, and later ones until at most `bytesMax` are left. The last
  /// version of an object is kept at any age.
  mutating func expire(through time: WallTime, bytesMax: Int) throws(HistoryError) {
    var excess = manifest.bytesUsed - bytesMax
    var expired: [Entry] = []
    var last: Entry?
    for entry in index.entries {
      guard excess > 0 || entry.time <= time || entry.revision == last?.revision else { break }
      let replaced = index.previous(entry).flatMap { $0.operation == .remove ? nil : $0 }
      for case let unused? in [replaced, entry.operation == .remove ? entry : nil] {
        expired.append(unused)
        excess -= Int(unused.location.length)
        last = entry
      }
    }
    guard let last else { return }
    var horizon = HistoryGap(
      cause: .expired, after: 0, through: last.revision, start: WallTime(milliseconds: 0),
      end: last.time)
    if let gap = manifest.gaps.first(where: { $0.hides(last.revision) }) {
      (horizon.through, horizon.end) = (gap.through, gap.end)
    }
    manifest.gaps = [horizon] + manifest.gaps.filter { $0.through > horizon.through }
    index.remove(expired)
    try compact()
  }

  /// Removes the versions of these objects that had been replaced when they were purged.
  mutating func purge(_ purges: some Sequence<Purge>) throws(HistoryError) {
    let purged = purges.filter { $0.revision <= manifest.revision }.flatMap { purge in
      index.versions(from: index.entry(of: purge.key, at: limit(of: purge))).dropFirst()
    }
    guard !purged.isEmpty else { return }
    index.remove(purged)
    try compact()
  }

  /// Returns the first revision at which a purged object's state is known. In a gap, it is unknown
  /// which version was the current one.
  func limit(of purge: Purge) -> Int64 {
    manifest.gaps.first { $0.cause == .missed && $0.hides(purge.revision) }?.through
      ?? purge.revision
  }
}
