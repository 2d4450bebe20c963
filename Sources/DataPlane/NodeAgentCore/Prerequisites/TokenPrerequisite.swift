import Base

/// One token of a pod, kept fresh. It lives in memory only: an agent that starts again asks anew.
struct TokenPrerequisite: Sendable {
  /// The newest token; it stays while its successor cannot be had.
  private(set) var text: String?
  private(set) var retries = RetryState()
  private var isRequested = false
  private var renewAt: Instant?

  private static let ageMillisecondsMax: Int64 = 24 * 3_600_000
  /// Keeps a clock that is wrong from making requests without a pause.
  private static let ageMillisecondsMin: Int64 = 10_000

  mutating func advance(_ request: PodTokenRequest, _ context: inout PrerequisiteContext) {
    guard !isRequested, context.hasReached(retries.due ?? renewAt) else { return }
    isRequested = true
    context.commands.append(.token(request))
  }

  /// A token is renewed after 80 % of its life or after a day, as by the kubelet. The life that was
  /// asked for counts where the API server gave a longer one.
  mutating func handle(
    _ result: Result<IssuedToken, HostFailure>, to request: PodTokenRequest, at moment: Moment
  ) {
    isRequested = false
    switch result {
    case .failure(let failure): retries.recordFailure(failure.message, now: moment.instant)
    case .success(let token):
      text = token.text
      retries = RetryState()
      let grantedSeconds = (token.expiry.milliseconds - moment.wall.milliseconds) / 1000
      let age = max(0, min(grantedSeconds, request.expirationSeconds)) * 800
      renewAt =
        moment.instant
        + .milliseconds(min(max(age, Self.ageMillisecondsMin), Self.ageMillisecondsMax))
    }
  }
}
