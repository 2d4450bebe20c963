public import Base

/// The recent results of TokenReviews and SubjectAccessReviews, by a digest of the review.
public struct AccessReviewCache: Sendable {
  private let lifetimes: Lifetimes
  private var entries: [Bytes: Entry] = [:]

  /// How long each kind of result is reused. The defaults are the kubelet's.
  public struct Lifetimes: Sendable {
    public var authenticated = Duration.seconds(120)
    public var allowed = Duration.seconds(300)
    /// The lifetime of a denial. It applies to rejected tokens too.
    public var denied = Duration.seconds(30)

    public init() {}
  }

  private struct Entry {
    let result: NodeAccessReview.Result
    let expiry: Instant
  }

  static let countMax = 1024

  public init(_ lifetimes: Lifetimes) {
    self.lifetimes = lifetimes
  }

  var count: Int { entries.count }

  public func result(for key: Bytes, at now: Instant) -> NodeAccessReview.Result? {
    entries[key].flatMap { $0.expiry > now ? $0.result : nil }
  }

  public mutating func add(_ result: NodeAccessReview.Result, for key: Bytes, at now: Instant) {
    let lifetime =
      switch result.kind {
      case .authenticated: lifetimes.authenticated
      case .allowed: lifetimes.allowed
      case .denied: lifetimes.denied
      }
    if entries.count == Self.countMax, entries[key] == nil {
      // Anyone can send invalid tokens, so denials must not displace other results.
      entries = entries.filter { $0.value.expiry > now && $0.value.result.kind != .denied }
      if entries.count == Self.countMax {
        let oldest = entries.min { ($0.value.expiry, $0.key) < ($1.value.expiry, $1.key) }
        guard result.kind != .denied, let oldest else { return }
        entries[oldest.key] = nil
      }
    }
    entries[key] = Entry(result: result, expiry: now + lifetime)
  }
}
