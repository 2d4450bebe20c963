import Base

extension S3Request {
  /// The number of attempts for an endpoint that has never responded. It is low because such an
  /// endpoint is probably misconfigured, and the user is waiting.
  private static let firstContactAttemptsMax = 5
  private static let retryPeriod = Duration.seconds(300)
  private static let backoff = Backoff(first: .milliseconds(250), longest: .seconds(8))

  /// Sends the request, and repeats it after temporary failures. Progress resets the limits.
  public func send(to endpoint: String) -> HostStep {
    .decide { attempt(endpoint, failures: 0, since: $0.clock.instant) }
  }

  private func attempt(_ endpoint: String, failures: Int, since: Instant) -> HostStep {
    HostStep.data(.sendToS3(self)).recovering { error in
      guard let failure = error as? S3Failure else { throw error }
      // An earlier attempt may have completed the upload, but lost its response. The verification
      // of the object shows whether it has.
      if method == "POST", failure.code == "NoSuchUpload" { return [] }
      return .decide { host in
        let now = host.clock.instant
        let (failures, since) = failure.hasProgressed ? (1, now) : (failures + 1, since)
        guard failure.isTemporary, now - since < Self.retryPeriod,
          failure.retryAfter <= Self.retryPeriod,
          failure.hasResponded || failures < Self.firstContactAttemptsMax
        else { throw failure }
        var random = PRNG(seed: UInt64(truncatingIfNeeded: host.now.milliseconds))
        let delay = Self.backoff.delay(afterFailures: failures, random: &random)
        let warning = HostStep.warn("requests to \(endpoint) are failing; retrying for 5 minutes")
        return [
          .when(failures == Self.firstContactAttemptsMax, warning),
          .sleep(max(delay, failure.retryAfter)),
          attempt(endpoint, failures: failures, since: since),
        ]
      }
    }
  }
}
