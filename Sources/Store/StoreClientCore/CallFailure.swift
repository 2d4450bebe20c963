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
  public var blamesMember: Bool {
    switch self {
    case .notSent, .lost, .deadline: true
    case .status(let status): status.isUnavailable
    case .credentials: false
    }
  }

  var connection: ConnectionFailure? {
    switch self {
    case .notSent(let failure), .lost(let failure): failure
    case .deadline, .status, .credentials: nil
    }
  }
}

extension EtcdStatus {
  /// gRPC code 14: another member, or the same one later, may do better.
  var isUnavailable: Bool { code == 14 }
}
