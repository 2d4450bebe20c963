public import Base

/// Checks that members have the same state at the same revision, like etcd's corruption check, for
/// every revision at which two members were sampled.
public struct StateHashChecker: Sendable {
  /// A hash of the history between a compaction and a revision.
  public struct HashSample: Equatable, Sendable {
    public let member: NodeID
    public let compactRevision: Int64
    public let revision: Int64
    public let hash: UInt32

    public init(member: NodeID, compactRevision: Int64, revision: Int64, hash: UInt32) {
      self.member = member
      self.compactRevision = compactRevision
      self.revision = revision
      self.hash = hash
    }
  }

  public private(set) var violations: [String] = []
  private var first: [[Int64]: HashSample] = [:]

  public init() {}

  public mutating func add(_ sample: HashSample) {
    let key = [sample.compactRevision, sample.revision]
    guard let known = first[key] else {
      first[key] = sample
      return
    }
    if known.hash != sample.hash { violations.append("two states: \(known) and \(sample)") }
  }
}
