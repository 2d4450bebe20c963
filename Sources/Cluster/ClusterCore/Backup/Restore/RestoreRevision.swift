public import Base

/// Chooses the first revision of a restored store.
///
/// A new host cannot know which revisions earlier restores have used. The revision therefore
/// follows the clock, at one million per second, which is faster than a store can write.
public enum RestoreRevision {
  /// The largest increase that the store accepts.
  static let increaseMax: Int64 = 1 << 50
  /// The margin above a known revision, as in `keelson store snapshot restore`.
  static let margin: Int64 = 1_000_000_000
  /// The epoch 2025-01-01, which keeps revisions below 2^53 and so exact in JSON clients.
  private static let epochMilliseconds: Int64 = 1_735_689_600_000

  /// Returns the number to add to the snapshot's revision. `current` is the revision of the store
  /// that is replaced, if it is known.
  public static func revisionBump(
    snapshot: Int64, created: WallTime, current: Int64?, now: WallTime
  ) -> Int64 {
    func maximumRevisions(since start: Int64) -> Int128 {
      (Int128(now.milliseconds) - Int128(start)) * 1000
    }
    let byAge = maximumRevisions(since: created.milliseconds)
    let increase = max(
      maximumRevisions(since: epochMilliseconds) - Int128(snapshot),
      byAge > 0 ? byAge : Int128(margin))
    guard let needed = current.map({ Int128($0) - Int128(snapshot) }), needed >= increase else {
      return Int64(min(increase, Int128(increaseMax)))
    }
    return Int64(min(needed + Int128(margin), Int128(increaseMax)))
  }
}
