import Base

/// One token of a pod, kept fresh. It lives in memory only: an agent that starts again asks anew.
struct TokenPrerequisite: Sendable {
  /// The newest token; it stays while its successor cannot be had.
  private(set) var text: String?
  private(set) var retries = Retries()
  private var isAsked = false
  private var renewAt: Instant?

  private static let ageMillisecondsMax: Int64 = 24 * 3_600_000
  /// Keeps a clock that is wrong from making requests without a pause.
  private static let ageMillisecondsMin: Int64 = 10_000

  mutating func advance(_ request: TokenRequest, _ turn: inout PrerequisiteStep) {
    guard !isAsked, turn.hasReached(retries.due ?? renewAt) else { return }
    isAsked = true
    turn.commands.append(.token(request))
  }

  /// A token is renewed after 80 % of its life or after a day, as by the kubelet. The life that was
  /// asked for counts where the API server gave a longer one.
  mutating func take(
    _ answer: Result<AccountToken, HostFailure>, to request: TokenRequest, at moment: Moment
  ) {
    isAsked = false
    switch answer {
    case .failure(let failure): retries.failed(failure.message, now: moment.instant)
    case .success(let token):
      text = token.text
      retries = Retries()
      let given = (token.expiry.milliseconds - moment.wall.milliseconds) / 1000
      let age = max(0, min(given, request.lifeSeconds)) * 800
      renewAt =
        moment.instant
        + .milliseconds(min(max(age, Self.ageMillisecondsMin), Self.ageMillisecondsMax))
    }
  }
}
