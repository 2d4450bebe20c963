public import Base
public import EtcdAPI
public import Protobuf

/// A client's wish to change the roster, as the body of a command.
///
/// Only the leader knows who is alive, so it adds its verdict before it proposes the command. It is
/// encoded as a protobuf message: action (field 1), member (2), new roster (3) or refusal (4), and
/// successor (5).
public struct MemberChange: Hashable, Sendable {
  public enum Action: UInt64, Sendable {
    case add = 1
    case remove = 2
    case update = 3
    case promote = 4
    /// Removes the member, and adds its successor under the same URLs.
    case replace = 5
  }

  public var action: Action
  /// The member's id; with its peer URLs where it is added or updated.
  public var member: Member
  /// The id of the member that takes the place of one that is replaced.
  public var replacementID: UInt64 = 0
  public var decision: Result<MemberList, MemberChangeError> = .failure(.overtaken)

  public init(_ action: Action, _ member: Member) {
    self.action = action
    self.member = member
  }

  public var id: NodeID { NodeID(member.id) }

  public var encoded: Bytes {
    var buffer = ByteBuffer()
    buffer.write(varint: action.rawValue, field: 1)
    buffer.write(message: member, field: 2)
    switch decision {
    case .success(let memberList): buffer.write(bytes: memberList.encoded, field: 3)
    case .failure(let rejection): buffer.write(varint: rejection.rawValue, field: 4)
    }
    if replacementID != 0 { buffer.write(varint: replacementID, field: 5) }
    return buffer.take()
  }

  public init(decoding bytes: Bytes) throws(ProtobufError) {
    self.init(.update, Member())
    var reader = ProtobufReader(bytes)
    while let field = try reader.nextField() {
      switch field.number {
      case 1: action = Action(rawValue: try reader.readUInt64(field)) ?? .update
      case 2: member = try Member(decoding: reader.readBytes(field))
      case 3: decision = .success(try MemberList(decoding: reader.readBytes(field)))
      case 4:
        decision = .failure(MemberChangeError(rawValue: try reader.readUInt64(field)) ?? .overtaken)
      case 5: replacementID = try reader.readUInt64(field)
      default: try reader.skip(field)
      }
    }
  }
}

/// Why the roster was not changed. The numbers are part of the log's format.
public enum MemberChangeError: UInt64, Error, Sendable {
  /// Another change came between the leader's verdict and its place in the log.
  case overtaken = 1
  case notFound = 2
  case idExists = 3
  case peerURLsExist = 4
  case notEnoughStarted = 5
  /// Too few of the voters answer: after the change they would be no majority.
  case unhealthy = 6
  case notLearner = 7
  case learnerNotReady = 8
  case tooManyLearners = 9
  case tooManyMembers = 10

  var status: EtcdStatus {
    switch self {
    case .overtaken:
      EtcdStatus(
        code: 9, text: "etcdserver: conflict with a concurrent membership change, try again")
    case .notFound: .memberNotFound
    case .idExists: .memberIDExists
    case .peerURLsExist: .peerURLsExist
    case .notEnoughStarted: .notEnoughStartedMembers
    case .unhealthy: .unhealthy
    case .notLearner: .memberNotLearner
    case .learnerNotReady: .learnerNotReady
    case .tooManyLearners: .tooManyLearners
    case .tooManyMembers: EtcdStatus(code: 9, text: "etcdserver: too many members in cluster")
    }
  }
}

extension KeySpace {
  /// Puts the roster of a verdict in force, if it follows the present one. The answer is empty: the
  /// member that was asked answers once Raft's configuration has followed.
  mutating func applyMemberChange(_ command: KVCommand) throws(KVError) {
    try authorize(.administrator, command.identity)
    let change: MemberChange
    do throws(ProtobufError) {
      change = try MemberChange(decoding: command.body)
    } catch {
      throw .malformed(error)
    }
    switch change.decision {
    case .failure(let rejection): throw .member(rejection)
    case .success(let next):
      guard next.version == (memberList?.version ?? 0) + 1 else { throw .member(.overtaken) }
      adopt(next)
    }
  }

  /// Takes a roster, and forgets what was known of those who are not on it.
  mutating func adopt(_ next: MemberList) {
    memberList = next
    memberAttributes.removeAll { next[$0.member] == nil }
    alarmMembers.removeAll { next.hasRemoved(NodeID($0.memberID)) }
  }
}
