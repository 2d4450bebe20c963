import Base
import EtcdAPI
import KVStore

/// Releases the space of compacted history, a limited amount in each `StoreMember.step`.
extension StoreMember {
  /// The log format that introduced segments that still contain compacted records (see
  /// `LogSegment`). A member that supports only older formats cannot read a snapshot that contains
  /// them.
  private static let formatWithHoles: UInt64 = 3

  /// Whether compaction can continue. It pauses while a peer fetches the segments that it would
  /// rewrite.
  var isCompactionDue: Bool { keySpace.isCompacting && !checkpoint.isServing }

  mutating func continueCompaction() {
    if isCompactionDue {
      keySpace.continueCompaction(
        bytesMax: configuration.limits.compactionBytesPerStep,
        leavesHoles: membership.commonFormat >= Self.formatWithHoles)
      if !keySpace.hasPendingCompaction { finishCompaction() }
    }
    guard !defragmenting.isEmpty, !keySpace.hasPendingCompaction else { return }
    // etcd's Defragment response is empty.
    output.reply.items += defragmenting.map { .response($0, bytes: 0..<0) }
    defragmenting = []
  }

  /// Reports the compaction and requests a checkpoint. Until the next checkpoint, rewritten
  /// segments stay in memory and their old files stay on disk, which could take a long time in an
  /// idle store.
  private mutating func finishCompaction() {
    output.report(.compacted(revision: keySpace.compactRevision))
    let current = Set(keySpace.segments)
    if !checkpoint.stored.segments.allSatisfy(current.contains) { checkpoint.request() }
  }
}
