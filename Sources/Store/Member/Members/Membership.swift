public import Base
public import EtcdAPI
public import KVStore
import Protobuf
import Raft

/// Holds one member's view of the cluster's membership, and the changes that are under way.
///
///     client --> leader's verdict --> roster (replicated) --> leader --> Raft's configuration
///                                        \--> every member's peers, which it keeps on its disk
struct Membership {
  /// The configuration that was applied last. It is empty at a member that has just joined.
  var configuration: ClusterConfiguration
  /// The newest roster that this member has applied or heard of, with the names that it knows.
  var known: Roster
  /// These peers were last handed to the server, by the effect `peers` or at the start.
  var peers = Peers()
  /// Something was applied or heard from which other peers, or another configuration, may follow.
  var isChanged = true
  /// This member was removed, and is no longer needed for that.
  var isDismissed = false
  var awaited: [AwaitedChange] = []
  var liveness = PeerLiveness()
}

/// The members that this one talks to.
public struct Peers: Hashable, Sendable {
  /// The newest roster that is known. With it the member finds its peers at its next start.
  public var roster = Roster()
  /// Those that are removed, but still count in Raft's configuration.
  var leaving: [Member] = []
  /// Those that are removed for good. Whoever comes under such an id is told so.
  public var dismissed: [NodeID] = []

  /// Everybody that frames go to and come from, this member included.
  public var members: [Member] { roster.members + leaving }
}

/// A client's call that is answered once the cluster has followed it.
struct AwaitedChange {
  enum Goal {
    case change(MemberChange)
    case leader(NodeID)
  }

  let origin: RequestOrigin
  let goal: Goal
  let deadline: Instant
}

/// Which peers a leader hears from.
struct PeerLiveness {
  /// Raft forgets this at each check of its quorum. Looked up only.
  private var heard: [NodeID: Instant] = [:]
  /// Their connections broke, and nothing has come from them since.
  private var lost: [NodeID] = []

  mutating func note(_ progress: [PeerProgress], at now: Instant) {
    for peer in progress where peer.isActive { heard[peer.id] = now }
  }

  mutating func disconnected(_ peer: NodeID) {
    if !lost.contains(peer) { lost.append(peer) }
  }

  mutating func received(from peer: NodeID) {
    if !lost.isEmpty { lost.removeAll { $0 == peer } }
  }

  func isAlive(_ peer: PeerProgress, since: Instant) -> Bool {
    !lost.contains(peer.id) && (peer.isActive || heard[peer.id].map { $0 >= since } ?? false)
  }
}

/// Each member publishes this record about itself. It is etcd's `Member` message with one more
/// field, which the first release skips.
struct MemberRecord: Equatable {
  var member = Member()
  /// The newest format of the log that the member knows.
  var format: UInt64 = 1

  private static let formatField: UInt32 = 100

  var encoded: Bytes {
    var buffer = ByteBuffer()
    member.encode(into: &buffer)
    if format > 1 { buffer.write(varint: format, field: Self.formatField) }
    return buffer.take()
  }
}

extension MemberRecord {
  /// Fails for a record of a later version that this one cannot read.
  init?(decoding bytes: Bytes) {
    do throws(ProtobufError) {
      self.init(member: try Member(decoding: bytes))
      var reader = ProtobufReader(bytes)
      while let field = try reader.nextField() {
        if field.number == Self.formatField {
          format = try reader.readUInt64(field)
        } else {
          try reader.skip(field)
        }
      }
    } catch {
      return nil
    }
  }
}
