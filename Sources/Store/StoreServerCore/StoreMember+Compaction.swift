import Base
import EtcdAPI
import KVStore

/// Gives back the room of what was compacted, a slice in each turn.
extension StoreMember {
  /// A member of an older format could not read a snapshot whose segments have holes.
  private static let formatWithHoles: UInt64 = 3

  /// A compaction waits while a peer fetches the segments that it would rewrite.
  var isCompactionDue: Bool { keySpace.isCompacting && checkpoint.servingTicks == 0 }

  mutating func continueCompaction() {
    if isCompactionDue {
      keySpace.compactSlice(
        bytesMax: configuration.limits.compactionBytesPerStep,
        leavesHoles: membership.commonFormat >= Self.formatWithHoles)
      if !keySpace.hasPendingCompaction { finishCompaction() }
    }
    guard !defragmenting.isEmpty, !keySpace.hasPendingCompaction else { return }
    // The response has no field that etcd fills.
    reply.items += defragmenting.map { .response($0, bytes: 0..<0) }
    defragmenting = []
  }

  /// What was rewritten lies in memory, and its old files on disk, until the next checkpoint: an
  /// idle store would wait long for that.
  private mutating func finishCompaction() {
    effects.append(.report(.compacted(revision: keySpace.compactRevision)))
    let current = Set(keySpace.segments)
    if !checkpoint.stored.segments.allSatisfy(current.contains) { checkpoint.isRequested = true }
  }
}
