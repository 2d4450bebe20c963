import Base

/// Checks that members have the same state at the same revision, like etcd's corruption check, for
/// every revision at which two members were sampled.
struct StateHashChecker: Sendable {
  /// A hash of the history between a compaction and a revision.
  struct HashSample: Equatable, Sendable {
    let member: NodeID
    let compactRevision: Int64
    let revision: Int64
    let hash: UInt32

  }

  private(set) var violations: [String] = []
  private var first: [[Int64]: HashSample] = [:]

  mutating func add(_ sample: HashSample) {
    let key = [sample.compactRevision, sample.revision]
    guard let known = first[key] else {
      first[key] = sample
      return
    }
    if known.hash != sample.hash { violations.append("two states: \(known) and \(sample)") }
  }
}
