import Base
import Objects
import Registry

extension HistoryLog {
  /// Removes the changes up to a time. If more than `bytesMax` remain, also removes the oldest
  /// changes of the namespaces that use the most space. An object's last version is always kept.
  mutating func expireChanges(through time: WallTime, bytesMax: Int) throws(HistoryError) {
    let lastOld = index.entries.prefix { $0.time <= time }.last?.revision ?? 0
    let old = index.entries(after: 0, through: lastOld).filter {
      !unneededEntries(after: $0).isEmpty
    }
    var expired = old.flatMap(unneededEntries)
    var (common, horizons) = (manifest.commonGaps, manifest.horizons)
    if let last = old.last { common = common.prependingInitialGap(with: initialGap(at: last)) }
    let excess = manifest.bytesUsed - Self.totalBytes(of: expired) - bytesMax
    for (scope, entries) in excess > 0 ? oldestEntries(after: lastOld, freeing: excess) : [:] {
      expired += entries.flatMap(unneededEntries)
      if let last = entries.last { horizons[scope] = initialGap(at: last) }
    }
    guard !expired.isEmpty else { return }
    manifest.setGaps(common: common, horizons: horizons)
    index.remove(expired)
    try compact()
  }

  /// Returns the records that can be removed when `entry` expires: the version that it replaced,
  /// and the entry itself if it is a removal.
  private func unneededEntries(after entry: Entry) -> [Entry] {
    let replaced = index.previousVersion(entry).flatMap { $0.operation == .remove ? nil : $0 }
    return [replaced, entry.operation == .remove ? entry : nil].compactMap(\.self)
  }

  /// Returns, by namespace, the oldest entries to expire to free `excess` bytes. The largest
  /// namespaces are reduced to the same size.
  private func oldestEntries(after revision: Int64, freeing excess: Int) -> [String: [Entry]] {
    let scopes = index.objects.map { object -> String in
      if case .object(let key)? = StoreKey(object.key) { key.scope } else { "" }
    }
    let candidates = Dictionary(
      grouping: index.entries(after: revision, through: .max).filter {
        !unneededEntries(after: $0).isEmpty
      }
    ) { scopes[Int($0.object)] }
    let sizes = candidates.mapValues { Self.totalBytes(of: $0.flatMap(unneededEntries)) }
    // `level` becomes the largest per-namespace size limit that frees `excess` bytes in total.
    var (level, total) = (0, 0)
    for (rank, size) in sizes.values.sorted(by: >).enumerated() {
      total += size
      level = max(level, (total - excess) / (rank + 1))
    }
    return candidates.reduce(into: [:]) { chosen, candidate in
      var (left, last) = (sizes[candidate.key] ?? 0, Int64(0))
      for entry in candidate.value {
        guard left > level || entry.revision == last else { break }
        (left, last) = (left - Self.totalBytes(of: unneededEntries(after: entry)), entry.revision)
        chosen[candidate.key, default: []].append(entry)
      }
    }
  }

  /// Returns the gap at the start of the history after the entries up to `last` have expired.
  private func initialGap(at last: Entry) -> HistoryGap {
    let gap = manifest.commonGaps.first { $0.containsRevision(last.revision) }
    return HistoryGap(
      cause: .expired, after: 0, through: gap?.through ?? last.revision,
      start: WallTime(milliseconds: 0), end: gap?.end ?? last.time)
  }

  static func totalBytes(of entries: [Entry]) -> Int {
    entries.reduce(0) { $0 + Int($1.location.length) }
  }

  /// Removes all versions of each purged object that are older than the version that was current at
  /// the purge.
  mutating func purge(_ purges: some Sequence<PurgeRequest>) throws(HistoryError) {
    let purged = purges.filter { $0.revision <= manifest.revision }.flatMap { purge in
      index.versions(from: index.entry(of: purge.key, at: firstKnownRevision(of: purge)))
        .dropFirst()
    }
    guard !purged.isEmpty else { return }
    index.remove(purged)
    try compact()
  }

  /// Returns the revision from which a purged object's versions are kept. For a purge within a gap,
  /// this is the end of the gap, because the version that was current at the purge is unknown.
  func firstKnownRevision(of purge: PurgeRequest) -> Int64 {
    manifest.commonGaps.first { $0.cause == .missed && $0.containsRevision(purge.revision) }?
      .through ?? purge.revision
  }
}
