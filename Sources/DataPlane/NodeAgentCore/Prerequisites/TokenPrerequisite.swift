import Base

/// A pod's auto-renewed service account token. It is not saved, so a restarted agent requests it.
struct TokenPrerequisite: Sendable {
  /// The newest token. It is kept while a renewal fails.
  private(set) var text: String?
  private(set) var retries = RetryState()
  private var isRequested = false
  private var renewAt: Instant?

  private static let ageMillisecondsMax: Int64 = 24 * 3_600_000
  /// The minimum age of a token at renewal, so that a wrong clock cannot cause continuous requests.
  private static let ageMillisecondsMin: Int64 = 10_000

  mutating func requestTokenIfDue(_ request: PodTokenRequest, _ context: inout PrerequisiteContext)
  {
    guard !isRequested, context.isDueElseScheduleWakeUp(retries.due ?? renewAt) else { return }
    isRequested = true
    context.commands.append(.token(request))
  }

  /// Handles a token response. As in the kubelet, a token is renewed after 80% of its lifetime or
  /// after a day. The requested lifetime applies if the API server granted a longer one.
  mutating func handle(
    _ result: Result<IssuedToken, HostOperationError>, to request: PodTokenRequest,
    at moment: ClockReading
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
