public import Base
public import KVStore

/// Identifies the client stream that a request came from and that its responses go to.
public struct RequestOrigin: Hashable, IntegerKey, Sendable {
  /// The connection ID, unique within the process.
  public let connection: UInt64
  public let stream: UInt32

  public init(connection: UInt64, stream: UInt32) {
    self.connection = connection
    self.stream = stream
  }

  @inlinable public var word: UInt64 { connection << 32 ^ UInt64(stream) }
}

/// The gRPC methods that a `StoreMember` serves.
public enum RPCMethod: UInt8, Sendable, CaseIterable {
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

  public var isStream: Bool { self == .watch || self == .leaseKeepAlive }

  public var isServerStream: Bool { self == .snapshot || self == .rangeStream || self == .observe }

  public var isLongLived: Bool {
    isStream || self == .lock || self == .campaign || self == .observe
  }
}

/// An event on a client's call.
public enum ClientEvent: Sendable {
  /// A unary request, or one message on a stream.
  case request(RequestOrigin, RPCMethod, ClientIdentity?, body: Bytes)
  /// The client half-closed a stream. Its pending requests still get responses.
  case halfClosed(RequestOrigin, RPCMethod)
  /// The stream was reset or its connection closed, so no response can be sent.
  case closed(RequestOrigin)
  /// The stream's send buffer is full. Send nothing more until `.writable`.
  case congested(RequestOrigin)
  case writable(RequestOrigin)
}
