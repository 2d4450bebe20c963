public import Protobuf

/// The reason why a store request failed.
public enum StoreError: Error, Hashable, Sendable {
  /// A member returned this gRPC status, with etcd's message.
  case status(EtcdStatus)
  /// There was no response within the timeout. A write may have been applied, or may still be.
  case timedOut(cause: ConnectionFailure?)
  /// The connection broke during a write, which may have been applied.
  case outcomeUnknown(ConnectionFailure)
  /// A watch needs a revision that was compacted, either at its start or because it fell behind.
  /// `oldest` is the first revision that can still be watched.
  case compacted(oldest: Int64)
  case watchCanceled(reason: String)
  /// A renewal found the lease expired or revoked.
  case leaseExpired
  case malformedResponse(ProtobufError)
  case endpoint(EndpointError)
  /// A certificate or key file could not be used.
  case credentials(path: String, reason: String)
  case cancelled
}

/// A description of a connection failure. It is meant for display, not for control flow.
public struct ConnectionFailure: Error, Hashable, Sendable {
  /// The endpoint as the user wrote it.
  public let endpoint: String
  public let reason: String

  public init(endpoint: String, reason: String) {
    self.endpoint = endpoint
    self.reason = reason
  }
}

extension StoreError: CustomStringConvertible {
  /// The message, worded as in etcdctl.
  public var description: String {
    switch self {
    case .status(let status): status.text
    case .timedOut: EtcdStatus.deadlineExceeded.text
    case .outcomeUnknown(let failure): failure.description
    case .compacted: EtcdStatus.compacted.text
    case .watchCanceled(let reason): reason
    case .leaseExpired: EtcdStatus.leaseNotFound.text
    case .malformedResponse(let error): "the response is not a valid etcd message: \(error)"
    case .endpoint(let error): error.description
    case .credentials(let path, let reason):
      path.isEmpty ? "cannot set up TLS: \(reason)" : "open \(path): \(reason)"
    case .cancelled: "context canceled"
    }
  }
}

extension ConnectionFailure: CustomStringConvertible {
  public var description: String { "\(endpoint): \(reason)" }
}
