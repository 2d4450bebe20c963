public import Base
public import KVStore

/// A client stream at its network loop: where a request came from and where its replies go.
public struct RequestOrigin: Hashable, IntegerKey, Sendable {
  /// Unique while the process lives.
  public let connection: UInt64
  /// The HTTP/2 stream identifier.
  public let stream: UInt32

  public init(connection: UInt64, stream: UInt32) {
    self.connection = connection
    self.stream = stream
  }

  @inlinable public var word: UInt64 { connection << 32 ^ UInt64(stream) }
}

/// The calls that the core serves.
public enum Method: UInt8, Sendable, CaseIterable {
  case range, put, deleteRange, transaction, compact
  case watch
  case leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases
  case memberList
  case alarm, status, hashKV
  case certificateRolesGet, certificateRolesApply
  case hash
  case memberAdd, memberRemove, memberUpdate, memberPromote, moveLeader
  case snapshot, defragment
  case importApply
  case rangeStream, downgrade
  case authEnable, authDisable, authStatus, authenticate
  case userAdd, userGet, userList, userDelete, userChangePassword, userGrantRole, userRevokeRole
  case roleAdd, roleGet, roleList, roleDelete, roleGrantPermission, roleRevokePermission
  case lock, unlock, campaign, proclaim, leader, observe, resign

  /// Both directions stay open and carry many messages.
  public var isStream: Bool { self == .watch || self == .leaseKeepAlive }

  /// One request has many responses.
  public var isServerStream: Bool { self == .snapshot || self == .rangeStream || self == .observe }

  /// The call may stay open for any time.
  public var isLongLived: Bool {
    isStream || self == .lock || self == .campaign || self == .observe
  }
}

/// What a client does.
public enum ClientEvent: Sendable {
  /// A unary request, or one message on a stream.
  case request(RequestOrigin, Method, ClientIdentity?, body: Bytes)
  /// The client half-closed a stream: what it asked for still gets its answers.
  case halfClosed(RequestOrigin, Method)
  /// The stream was reset or its connection is gone: nothing can be answered any more.
  case closed(RequestOrigin)
  /// The stream's unsent output passed its bound: give it no more before `.writable`.
  case congested(RequestOrigin)
  case writable(RequestOrigin)
}
