public import Base
import StoreServerCore

/// The handshake message of a peer connection. The dialer sends its own ID and the one that it
/// expects. The acceptor responds with its own ID, and accepts or rejects the connection.
public struct PeerHandshake: Equatable, Sendable {
  public enum HandshakeStatus: UInt16, Hashable, Sendable, CaseIterable {
    case accepted = 0
    /// The acceptor belongs to another cluster.
    case otherCluster = 1
    /// The acceptor is not the member that the dialer expected.
    case otherMember = 2
    /// The dialer is not a member of the acceptor's cluster.
    case unknownMember = 3
    /// The dialer was removed from the acceptor's cluster.
    case removed = 4
  }

  public let cluster: UInt64
  public let from: NodeID
  public let to: NodeID
  /// The acceptor's decision. A dialer always sends `.accepted`.
  public let status: HandshakeStatus

  public init(cluster: UInt64, from: NodeID, to: NodeID, verdict: HandshakeStatus = .accepted) {
    self.cluster = cluster
    self.from = from
    self.to = to
    self.status = verdict
  }

  /// Returns the handshake of a process that is not a member yet, or that requests a replacement
  /// for its former member ID. The response is followed by the member list.
  static func memberListQuery(replacing former: MemberIdentity?) -> PeerHandshake {
    PeerHandshake(cluster: former?.cluster ?? 0, from: former?.member ?? NodeID(0), to: NodeID(0))
  }

  var isMemberListQuery: Bool { to == NodeID(0) }

  /// "KEELPEER", which distinguishes a peer from a client that connects by mistake.
  static let magic: UInt64 = 0x5245_4550_4C45_454B
  public static let version: UInt16 = 1
  public static let encodedBytes = 36

  public var encoded: Bytes {
    var buffer = ByteBuffer(capacity: Self.encodedBytes)
    buffer.write(littleEndian: Self.magic)
    buffer.write(littleEndian: Self.version)
    buffer.write(littleEndian: status.rawValue)
    buffer.write(littleEndian: cluster)
    buffer.write(littleEndian: from.value)
    buffer.write(littleEndian: to.value)
    return buffer.take()
  }

  public init(decoding payload: Bytes) throws(PeerFramingError) {
    guard payload.count == Self.encodedBytes else { throw .malformedHello }
    var reader = ByteReader(payload)
    do {
      guard try reader.readInteger(littleEndian: UInt64.self) == Self.magic else {
        throw PeerFramingError.badMagic
      }
      let version = try reader.readInteger(littleEndian: UInt16.self)
      guard version == Self.version else { throw PeerFramingError.unknownVersion(version) }
      let verdict = HandshakeStatus(rawValue: try reader.readInteger(littleEndian: UInt16.self))
      guard let verdict else { throw PeerFramingError.malformedHello }
      self.status = verdict
      cluster = try reader.readInteger(littleEndian: UInt64.self)
      from = NodeID(try reader.readInteger(littleEndian: UInt64.self))
      to = NodeID(try reader.readInteger(littleEndian: UInt64.self))
    } catch {
      throw error as? PeerFramingError ?? .malformedHello
    }
  }

  public func handshakeStatus(
    by local: NodeID, of cluster: UInt64, members: [NodeID], removed: [NodeID] = []
  ) -> HandshakeStatus {
    if self.cluster != cluster { return .otherCluster }
    if to != local { return .otherMember }
    if removed.contains(from) { return .removed }
    return members.contains(from) && from != local ? .accepted : .unknownMember
  }
}

extension PeerHandshake.HandshakeStatus: CustomStringConvertible {
  /// The text that the accepting member logs for this status.
  public var description: String {
    switch self {
    case .accepted: "the peer is a member of this cluster"
    case .otherCluster: "the peer belongs to another cluster"
    case .otherMember: "the peer expected a different member at this address"
    case .unknownMember: "the peer is not in the member list"
    case .removed: "the peer was removed from the cluster"
    }
  }
}
