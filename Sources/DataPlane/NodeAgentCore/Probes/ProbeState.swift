import Base

/// The state of one probe, as in the kubelet's prober (worker.go): the result changes after the
/// threshold number of consecutive outcomes.
struct ProbeState: Equatable, Sendable {
  let probe: Probe
  /// Nil until a threshold is reached for the first time.
  private(set) var result: Bool?
  /// When to probe next; nil while a probe is running.
  private(set) var due: Instant?
  /// The number of consecutive equal outcomes, and whether they were successes.
  private var consecutiveCount = 0
  private var lastSucceeded = false
  /// Whether the probe was taken over from a previous agent. Its earlier successes are lost, so a
  /// single success is enough.
  private var isAdopted = false

  /// The period for a probe that has not succeeded yet, so that a fast start is detected quickly.
  private static let initialRetryPeriod = Duration.seconds(1)

  /// `waitsOnePeriod` delays the first probe by a period, as a failure may stop the container.
  init(_ probe: Probe, startedAt: Instant, waitsOnePeriod: Bool = false) {
    self.probe = probe
    let minimumDelay = waitsOnePeriod ? probe.periodSeconds : 0
    due = startedAt + .seconds(max(probe.initialDelaySeconds, minimumDelay))
  }

  /// The longest time until the result is a failure, if every probe fails.
  var failureTimeMax: Duration {
    .seconds(probe.initialDelaySeconds)
      + .seconds(probe.periodSeconds + probe.timeoutSeconds) * probe.failureThreshold
  }

  mutating func markAdoptedFromPreviousAgent() { isAdopted = true }

  mutating func assumeSuccess() { result = result ?? true }

  mutating func markStarted() { due = nil }

  /// With `retriesQuickly`, failures before the first success are retried quickly.
  mutating func handleResult(_ outcome: ProbeOrHookResult, retriesQuickly: Bool, now: Instant) {
    let period = Duration.seconds(probe.periodSeconds)
    if case .errored = outcome {
      // An error is neither a success nor a failure. The kubelet keeps running a pod whose probe
      // command is missing from its image, so such a pod must not restart forever here.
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
