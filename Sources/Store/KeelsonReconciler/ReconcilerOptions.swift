import Base
import KeelsonReconcilerCore
import KeelsonStore
import Linux

/// The settings of a reconciler. They correspond to the flags of `keelson reconcile`.
public struct ReconcilerOptions: Sendable {
  /// The prefix of the input keys, which hold the desired values.
  public var desired: String
  /// The prefix of the output keys, which hold the actual values.
  public var actual: String
  /// Whether the reconciler may overwrite and delete output keys that it did not write.
  public var adoptsKeys = false
  /// Whether the reconciler may delete most of its keys at once, instead of stopping.
  public var allowsMassDeletion = false
  /// Whether a call is cancelled when its input key changes, instead of running to its end.
  public var cancelsSupersededRuns = false
  /// Whether the reconciler is called once with all input keys as a JSON object, under the key
  /// `all`.
  public var isBatch = false
  /// With `isBatch`, how long the input keys must be unchanged before they are reconciled.
  public var debounce = Duration.milliseconds(250)
  /// The name of this host. If it is set, every host processes all keys independently, and writes
  /// under `actual` + `hostName` + "/".
  public var hostName: String?
  /// Whether the reconciler ends after it has run each key once.
  public var runsOnce = false
  /// The time that a cancelled `reconcile` or `delete` call has to finish. At most half of
  /// `leaseDuration`.
  public var gracePeriod = Duration.seconds(1)
  /// The receiver of the reconciler's log, or nil for standard error. It must not block.
  public var logHandler: (@Sendable (LogEntry) -> Void)?
  /// The maximum number of keys in progress, from 1 to 256.
  public var concurrency = 8
  /// The time after which the reconciliation of one key is cancelled and counts as failed.
  public var timeout = Duration.seconds(60)
  /// The time after which a standby replaces a leader that has crashed, from 3 seconds to 1 hour.
  public var leaseDuration = Duration.seconds(10)
  /// The interval at which unchanged keys are run again, or nil for never.
  public var resync: Duration?
  /// The IP address and port of `/metrics`, `/healthz` and `/readyz`, or nil to open no port.
  public var metricsAddress: String?

  /// One message of a reconciler's log.
  public struct LogEntry: Sendable {
    public enum Level: Sendable { case info, warning }

    public let level: Level
    public let message: String
    public let fields: [(name: String, value: String)]
  }

  /// Whether to listen on any free port if the port of `metricsAddress` is in use.
  var fallsBackToFreePort = false

  public init(desired: String, actual: String) {
    self.desired = desired
    self.actual = actual
  }

  func validatedConfiguration() throws(Store.Failure) -> PrefixReconciler.Configuration {
    func require(_ condition: Bool, _ message: String) throws(Store.Failure) {
      if !condition { throw Store.Failure(.invalidOptions, message) }
    }
    let keys: ReconcilerPrefixes
    do {
      keys = try ReconcilerPrefixes(
        desired: desired, actual: actual, isBatch: isBatch, host: hostName)
    } catch {
      throw Store.Failure(.invalidOptions, error.description)
    }
    try require((1...256).contains(concurrency), "the concurrency must be from 1 to 256")
    try require(timeout > .zero, "the timeout must be positive")
    try require(
      (.seconds(3)...(.seconds(3600))).contains(leaseDuration),
      "the lease duration must be from 3s to 1h")
    try require(resync ?? .seconds(1) >= .seconds(1), "the resync interval must be at least 1s")
    let lease = Duration.seconds(leaseDuration.components.seconds)
    try require(
      (.zero...lease / 2).contains(gracePeriod),
      "the grace period must be at most half of the lease duration, and not negative")
    try require((.zero...(.seconds(3600))).contains(debounce), "the debounce must be from 0s to 1h")
    try require(
      actual.hasSuffix(bytes: "/") || !(adoptsKeys || hostName != nil),
      "with --adopt or --every-host, the actual prefix must end with a slash")
    var configuration = PrefixReconciler.Configuration(
      keys: keys, identity: "\((try? Machine.hostName()) ?? "unknown")_\(Machine.processID)",
      entropy: Machine.randomUInt64())
    configuration.concurrency = concurrency
    configuration.timeout = timeout
    configuration.leaseSeconds = leaseDuration.components.seconds
    configuration.resync = resync
    configuration.adoptsKeys = adoptsKeys
    configuration.allowsMassDeletion = allowsMassDeletion
    configuration.cancelsSupersededRuns = cancelsSupersededRuns
    configuration.debounce = debounce
    configuration.runsOnce = runsOnce
    configuration.gracePeriod = gracePeriod
    return configuration
  }
}
