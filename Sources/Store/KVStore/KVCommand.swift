public import Base

/// A request that changes the replicated state, as stored in the log.
public struct KVCommand: Hashable, Sendable {
  /// The raw values are part of the log format.
  public enum Kind: UInt8, Sendable, CaseIterable {
    case put = 1
    case deleteRange = 2
    case transaction = 3
    case compact = 4
    case leaseGrant = 5
    case leaseRevoke = 6
    /// Body: a LeaseKeepAliveRequest.
    case leaseRenew = 7
    case alarm = 8
    /// Body: the certificate roles' JSON document.
    case certificateRoles = 9
    /// Body: an encoded member record (names, peer and client URLs) that a member publishes about
    /// itself.
    case memberAttributes = 10
    /// Body: an AlarmRequest that a member proposes for itself (NOSPACE). No client sends it, so
    /// permissions are not checked.
    case memberAlarm = 11
    /// Body: a `MemberChange`.
    case memberChange = 12
    /// Body: an ImportRequest.
    case importing = 13
    /// Body: an `AuthChange`.
    case auth = 14

    /// The newest log format that this binary supports. Format 2 added the member list. Format 3
    /// added segments that still contain compacted records (holes), the exchange of
    /// `DiskWatermark`s between members, and imports. Format 4 added users.
    public static let newestFormat: UInt64 = 4

    /// The log format that introduced this kind of command. A member stops if it reads an unknown
    /// kind, so a command must not be proposed until every member has published support for its
    /// format.
    public var format: UInt64 {
      self == .auth ? 4 : self == .importing ? 3 : self == .memberChange ? 2 : 1
    }
  }

  public var kind: Kind
  /// The member whose client waits for the response, and that member's request number.
  public var origin: NodeID
  public var request: UInt64
  /// Nil if the client had neither a certificate nor a token.
  public var identity: ClientIdentity?
  /// The etcd request message as received, never re-encoded.
  public var body: Bytes

  public init(kind: Kind, origin: NodeID, request: UInt64, identity: ClientIdentity?, body: Bytes) {
    self.kind = kind
    self.origin = origin
    self.request = request
    self.identity = identity
    self.body = body
  }
}

/// The payload of one log entry: a batch of commands with the leader's timestamp.
public struct CommandBatch: Hashable, Sendable {
  /// The cluster time in milliseconds. It never decreases along the log, and does not advance
  /// without a leader.
  public var clusterMilliseconds: UInt64
  /// The leader's wall-clock time, used only for the history.
  public var wallTime: WallTime
  public var commands: [KVCommand]

  public init(clusterMilliseconds: UInt64, wallTime: WallTime, commands: [KVCommand]) {
    self.clusterMilliseconds = clusterMilliseconds
    self.wallTime = wallTime
    self.commands = commands
  }
}
