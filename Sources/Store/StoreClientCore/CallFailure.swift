public import EtcdAPI

/// How one attempt at a call, or a stream, ended without an answer.
public enum CallFailure: Error, Hashable, Sendable {
  /// The member never saw the request: dialling failed, or it refused the stream unprocessed.
  case notSent(ConnectionFailure)
  /// The connection broke behind the request: whether it was carried out is not known.
  case lost(ConnectionFailure)
  /// The attempt's time is over.
  case deadline
  /// The member answered with this status.
  case status(EtcdStatus)
  /// A certificate or key file could not be used: another member would not help.
  case credentials(path: String, reason: String)
}

extension CallFailure {
  /// Whether another member should be asked next time, or the same one on another connection:
  /// behind a name or a balancer that may be another member, too.
  public var requiresFailover: Bool {
    switch self {
    case .notSent, .lost, .deadline: true
    case .status(let status): status.isUnavailable || status == .notSupportedForLearner
    case .credentials: false
    }
  }

  /// The connection error to report, given that of the earlier attempts. The last attempt of a call
  /// may have too little time to connect, which must not hide an error such as a bad certificate.
  public func cause(after earlier: ConnectionFailure?) -> ConnectionFailure? {
    switch self {
    case .notSent(let failure), .lost(let failure):
      self == .notConnected(to: failure.endpoint) ? earlier ?? failure : failure
    case .deadline, .status, .credentials: earlier
    }
  }

  /// The failure of an attempt that timed out before it had a connection.
  public static func notConnected(to endpoint: String) -> CallFailure {
    .notSent(ConnectionFailure(endpoint: endpoint, reason: "timed out while connecting"))
  }
}

extension EtcdStatus {
  /// gRPC code 14: another member, or the same one later, may do better.
  var isUnavailable: Bool { code == 14 }
}
