import Base

/// What the answers to one probe come to, as the kubelet's prober counts them (prober worker.go):
/// the opposite of what was true counts after so many in a row.
struct ProbeState: Equatable, Sendable {
  let probe: Probe
  /// Nil until either threshold was reached for the first time.
  private(set) var verdict: Bool?
  /// When to ask next; nil while an answer is waited for.
  private(set) var due: Instant?
  /// Answers of one kind in a row, and which.
  private var run = 0
  private var last = false
  /// Successes that were counted before the agent's restart are forgotten: one more is enough.
  private var isAdopted = false

  /// A probe that has not succeeded yet is asked this often, so that a quick start is seen soon.
  private static let eagerPeriod = Duration.seconds(1)

  /// `begun`: when the container began. `isPatient`: the first failure might end the container, so
  /// that it gets a whole period before it is asked.
  init(_ probe: Probe, begun: Instant, isPatient: Bool = false) {
    self.probe = probe
    let least = isPatient ? probe.periodSeconds : 0
    due = begun + .seconds(max(probe.initialDelaySeconds, least))
  }

  /// How long it takes until the verdict is a failure, if nothing else is answered.
  var longestWait: Duration {
    .seconds(probe.initialDelaySeconds)
      + .seconds(probe.periodSeconds + probe.timeoutSeconds) * probe.failureThreshold
  }

  mutating func adopt() { isAdopted = true }

  /// It is known to have succeeded, unless an answer has come since.
  mutating func assumeSuccess() { verdict = verdict ?? true }

  mutating func asked() { due = nil }

  /// `isEager`: failures before the first success say nothing, and the next try comes soon.
  mutating func answered(_ outcome: CallOutcome, isEager: Bool, now: Instant) {
    let period = Duration.seconds(probe.periodSeconds)
    if case .errored = outcome {
      // It counts neither way: manifests that probe with a program that their image lacks run
      // under the kubelet, and must not be restarted for ever here.
      due = now + period
      return
    }
    var isSuccess = outcome == .succeeded
    if case .warning = outcome { isSuccess = true }
    due = now + (isEager && !isSuccess && verdict != true ? min(period, Self.eagerPeriod) : period)
    run = isSuccess == last ? run + 1 : 1
    last = isSuccess
    let successes = isAdopted && verdict == nil ? 1 : probe.successThreshold
    if run >= (isSuccess ? successes : probe.failureThreshold) { verdict = isSuccess }
  }
}
