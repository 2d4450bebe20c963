public import Base
public import EtcdAPI
public import Protobuf

/// The members that the cluster should have, with their peer URLs.
///
/// This is the desired state. The leader reconciles the actual state, Raft's configuration, with
/// it. It is encoded as a protobuf message: the version (field 1), members (2) and removed members
/// (3).
public struct MemberList: Hashable, Sendable {
  /// The number of changes. Version 0 is the initial membership.
  public var version: UInt64
  /// The members, sorted by ID and without client URLs. A name is empty until its member has
  /// published it.
  public var members: [Member]
  /// The removed members, whose IDs are never reused. Their URLs are retained because a member may
  /// be needed to commit its own removal.
  public var removed: [Member]

  public init(version: UInt64 = 0, members: [Member] = [], removed: [Member] = []) {
    self.version = version
    self.members = members.sorted { $0.id < $1.id }
    self.removed = removed
  }

  public subscript(id: NodeID) -> Member? { members.first { $0.id == id.value } }

  public func hasRemoved(_ id: NodeID) -> Bool { removed.contains { $0.id == id.value } }

  /// The members that should be voters.
  public var voters: [NodeID] { members.filter { !$0.isLearner }.map { NodeID($0.id) } }

  public var encoded: Bytes {
    var buffer = ByteBuffer()
    buffer.write(varint: version, field: 1)
    for member in members { buffer.write(message: member, field: 2) }
    for member in removed { buffer.write(message: member, field: 3) }
    return buffer.take()
  }

  public init(decoding bytes: Bytes) throws(ProtobufError) {
    var (version, members, removed) = (UInt64(0), [Member](), [Member]())
    var reader = ProtobufReader(bytes)
    while let field = try reader.nextField() {
      switch field.number {
      // Limit the version, so that incrementing it cannot overflow.
      case 1: version = min(try reader.readUInt64(field), 1 << 62)
      case 2: members.append(try Member(decoding: reader.readBytes(field)))
      case 3: removed.append(try Member(decoding: reader.readBytes(field)))
      default: try reader.skip(field)
      }
    }
    self.init(version: version, members: members, removed: removed)
  }
}
