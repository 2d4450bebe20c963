public import Base
public import EtcdAPI
public import Protobuf

/// A client's request to change the membership, as the body of a command.
///
/// Only the leader knows which members are alive, so it adds the new member list or a rejection
/// before it proposes the command. It is encoded as a protobuf message: action (field 1), member
/// (2), new member list (3) or rejection (4), and replacement ID (5).
public struct MemberChange: Hashable, Sendable {
  public enum Action: UInt64, Sendable {
    case add = 1
    case remove = 2
    case update = 3
    case promote = 4
    /// Removes the member and adds a replacement with the same URLs.
    case replace = 5
  }

  public var action: Action
  /// The member's ID, with its peer URLs if it is added or updated.
  public var member: Member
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

/// The reason why a membership change was rejected. The raw values are part of the log format.
public enum MemberChangeError: UInt64, Error, Sendable {
  /// Another membership change was applied after the leader had validated this one.
  case overtaken = 1
  case notFound = 2
  case idExists = 3
  case peerURLsExist = 4
  case notEnoughStarted = 5
  /// Too few voters respond, so they would not form a quorum after the change.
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
  /// Applies the member list that the leader computed, if its version directly follows the current
  /// one. No response is written here: the member that received the request responds once Raft's
  /// configuration matches the list.
  mutating func applyMemberChange(_ command: KVCommand) throws(KVError) {
    try authorize(.administrator, command.identity)
    let change: MemberChange
    do { change = try MemberChange(decoding: command.body) } catch { throw .malformed(error) }
    switch change.decision {
    case .failure(let rejection): throw .member(rejection)
    case .success(let next):
      guard next.version == (memberList?.version ?? 0) + 1 else { throw .member(.overtaken) }
      installMemberList(next)
    }
  }

  /// Installs a member list, and drops the attributes and alarms of removed members.
  mutating func installMemberList(_ next: MemberList) {
    memberList = next
    memberAttributes.removeAll { next[$0.member] == nil }
    alarmMembers.removeAll { next.hasRemoved(NodeID($0.memberID)) }
  }
}
