public import EtcdAPI

/// The reason why one attempt of a call or stream failed.
public enum CallFailure: Error, Hashable, Sendable {
  /// The member never processed the request, because dialing failed or it refused the stream.
  case notSent(ConnectionFailure)
  /// The connection broke after the request was sent, so its outcome is unknown.
  case lost(ConnectionFailure)
  case deadline
  case status(EtcdStatus)
  /// A certificate or key file could not be used, so trying another member would not help.
  case credentials(path: String, reason: String)
}

extension CallFailure {
  /// Whether the next attempt should use another member or a new connection. Behind a DNS name or a
  /// load balancer, a new connection may also reach another member.
  public var requiresFailover: Bool {
    switch self {
    case .notSent, .lost, .deadline: true
    case .status(let status): status.isUnavailable || status == .notSupportedForLearner
    case .credentials: false
    }
  }

  /// Returns the connection error to report. `earlier` is the error of the previous attempts. It is
  /// preferred to a connection timeout, because the last attempt may have had too little time to
  /// connect, and that must not hide an error such as a bad certificate.
  public func connectionFailureToReport(after earlier: ConnectionFailure?) -> ConnectionFailure? {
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
  /// Whether this is gRPC code 14 (Unavailable), after which a retry or another member may succeed.
  var isUnavailable: Bool { code == 14 }
}
