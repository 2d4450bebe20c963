import Base
import Objects

/// Caches recently verified tokens, so that a signature is not checked on every request. The size
/// and the lifetime are limited, so tokens of a key that is no longer trusted expire.
struct TokenCache: Sendable {
  static let countMax = 4096
  static let lifetime = Duration.seconds(300)

  enum Claims: Sendable {
    case expiring(ServiceAccountClaims)
    case secret(SecretTokenClaims)
  }

  private var entries: [ByteComparedString: Claims] = [:]
  /// The cached tokens, oldest first, which is also the order of expiry.
  private var order = Deque<(token: String, until: Instant)>()

  var count: Int { entries.count }

  subscript(token: String) -> Claims? { entries[ByteComparedString(token)] }

  /// Caches a token with a valid signature. Claims that are not a service account's are ignored.
  mutating func put(_ token: String, claims bytes: Bytes, now: Instant) {
    let claims =
      ServiceAccountClaims(bytes).map(Claims.expiring)
      ?? SecretTokenClaims(bytes).map(Claims.secret)
    guard let claims, entries[ByteComparedString(token)] == nil else { return }
    if entries.count == Self.countMax { removeFirst() }
    entries[ByteComparedString(token)] = claims
    order.append((token, now + Self.lifetime))
  }

  mutating func removeExpired(_ now: Instant) {
    guard !order.isEmpty else { return }
    while let first = order.first, first.until <= now { removeFirst() }
  }

  private mutating func removeFirst() {
    if let first = order.popFirst() { entries[ByteComparedString(first.token)] = nil }
  }
}
