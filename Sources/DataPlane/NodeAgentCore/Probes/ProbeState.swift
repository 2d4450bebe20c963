import Base

/// What the answers to one probe come to, as the kubelet's prober counts them (prober worker.go):
/// the opposite of what was true counts after so many in a row.
struct ProbeState: Equatable, Sendable {
  let probe: Probe
  /// Nil until either threshold was reached for the first time.
  private(set) var result: Bool?
  /// When to ask next; nil while an answer is waited for.
  private(set) var due: Instant?
  /// Answers of one kind in a row, and which.
  private var consecutiveCount = 0
  private var lastSucceeded = false
  /// Successes that were counted before the agent's restart are forgotten: one more is enough.
  private var isAdopted = false

  /// A probe that has not succeeded yet is asked this often, so that a quick start is seen soon.
  private static let initialRetryPeriod = Duration.seconds(1)

  /// `startedAt`: when the container began. `waitsOnePeriod`: the first failure might end the container, so
  /// that it gets a whole period before it is asked.
  init(_ probe: Probe, startedAt: Instant, waitsOnePeriod: Bool = false) {
    self.probe = probe
    let minimumDelay = waitsOnePeriod ? probe.periodSeconds : 0
    due = startedAt + .seconds(max(probe.initialDelaySeconds, minimumDelay))
  }

  /// How long it takes until the verdict is a failure, if nothing else is answered.
  var failureTimeMax: Duration {
    .seconds(probe.initialDelaySeconds)
      + .seconds(probe.periodSeconds + probe.timeoutSeconds) * probe.failureThreshold
  }

  mutating func adopt() { isAdopted = true }

  /// It is known to have succeeded, unless an answer has come since.
  mutating func assumeSuccess() { result = result ?? true }

  mutating func markStarted() { due = nil }

  /// `retriesQuickly`: failures before the first success say nothing, and the next try comes soon.
  mutating func handleResult(_ outcome: ContainerCallResult, retriesQuickly: Bool, now: Instant) {
    let period = Duration.seconds(probe.periodSeconds)
    if case .errored = outcome {
      // It counts neither way: manifests that probe with a program that their image lacks run
      // under the kubelet, and must not be restarted for ever here.
      due = now + period
      return
    }
    var isSuccess = outcome == .succeeded
    if case .warning = outcome { isSuccess = true }
    due =
      now
      + (retriesQuickly && !isSuccess && result != true
        ? min(period, Self.initialRetryPeriod) : period)
    consecutiveCount = isSuccess == lastSucceeded ? consecutiveCount + 1 : 1
    lastSucceeded = isSuccess
    let successes = isAdopted && result == nil ? 1 : probe.successThreshold
    if consecutiveCount >= (isSuccess ? successes : probe.failureThreshold) { result = isSuccess }
  }
}
