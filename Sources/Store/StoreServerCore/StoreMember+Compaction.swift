import Base
import EtcdAPI
import KVStore

/// Releases the space of compacted history, one slice per step.
extension StoreMember {
  /// A member of an older format could not read a snapshot whose segments have holes.
  private static let formatWithHoles: UInt64 = 3

  /// Whether compaction can continue. It pauses while a peer fetches the segments that it would
  /// rewrite.
  var isCompactionDue: Bool { keySpace.isCompacting && !checkpoint.isServing }

  mutating func continueCompaction() {
    if isCompactionDue {
      keySpace.advanceCompaction(
        bytesMax: configuration.limits.compactionBytesPerStep,
        leavesHoles: membership.commonFormat >= Self.formatWithHoles)
      if !keySpace.hasPendingCompaction { finishCompaction() }
    }
    guard !defragmenting.isEmpty, !keySpace.hasPendingCompaction else { return }
    // etcd's Defragment response is empty.
    output.reply.items += defragmenting.map { .response($0, bytes: 0..<0) }
    defragmenting = []
  }

  /// Requests a checkpoint, because rewritten segments stay in memory and their old files on disk
  /// until the next one. An idle store would wait a long time for that.
  private mutating func finishCompaction() {
    output.report(.compacted(revision: keySpace.compactRevision))
    let current = Set(keySpace.segments)
    if !checkpoint.stored.segments.allSatisfy(current.contains) { checkpoint.request() }
  }
}
