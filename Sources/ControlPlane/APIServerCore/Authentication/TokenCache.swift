import Base
import Objects

/// Tokens whose signature was found good lately, so that a token costs one check and not one for
/// each request. Bounded in number and in time: a key that is trusted no more is forgotten with it.
struct TokenCache: Sendable {
  static let countMax = 4096
  static let lifetime = Duration.seconds(300)

  enum Claims: Sendable {
    case expiring(ServiceAccountClaims)
    case secret(SecretTokenClaims)
  }

  private struct Entry: Sendable {
    let claims: Claims
    let until: Instant
  }

  private var entries: [ExactString: Entry] = [:]
  /// Oldest first: entries end in the order in which they came.
  private var order = Deque<(token: String, until: Instant)>()

  var count: Int { entries.count }

  subscript(token: String) -> Claims? { entries[ExactString(token)]?.claims }

  /// A token whose signature is good. Claims that are not a service account's are kept out.
  mutating func put(_ token: String, claims bytes: Bytes, now: Instant) {
    let claims =
      ServiceAccountClaims(bytes).map(Claims.expiring)
      ?? SecretTokenClaims(bytes).map(Claims.secret)
    guard let claims, entries[ExactString(token)] == nil else { return }
    if entries.count == Self.countMax { removeFirst() }
    let until = now + Self.lifetime
    entries[ExactString(token)] = Entry(claims: claims, until: until)
    order.append((token, until))
  }

  /// Forgets what is too old.
  mutating func removeExpired(_ now: Instant) {
    guard !order.isEmpty else { return }
    while let first = order.first, first.until <= now { removeFirst() }
  }

  private mutating func removeFirst() {
    if let first = order.popFirst() { entries[ExactString(first.token)] = nil }
  }
}
