import Base

/// The result of a `GET /readyz` request to a process.
public enum ProcessReadiness: Hashable, Sendable {
  case ready
  case notReady(String)
  case unreachable(String)

  public var text: String {
    switch self {
    case .ready: "ready"
    case .notReady(let text): "not ready: \(text.split(byte: "\n").joined(separator: "; "))"
    case .unreachable(let reason): "not serving: \(reason)"
    }
  }
}
