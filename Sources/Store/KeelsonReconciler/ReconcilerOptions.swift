import Base
import KeelsonReconcilerCore
import KeelsonStore
import Linux

/// The settings of a reconciler. They correspond to the flags of `keelson reconcile`.
public struct ReconcilerOptions: Sendable {
  /// The prefix of the desired keys.
  public var desired: String
  /// The prefix of the actual keys. The reconciler deletes every key under it that is not desired.
  public var actual: String
  /// The maximum number of keys in progress, from 1 to 256.
  public var concurrency = 8
  /// The time after which the run of one key is cancelled and counts as failed.
  public var timeout = Duration.seconds(60)
  /// The time after which a standby replaces a leader that has crashed, from 3 seconds to 1 hour.
  public var leaseDuration = Duration.seconds(10)
  /// The interval at which unchanged keys are run again, or nil for never.
  public var resync: Duration?
  /// The IP address and port of `/metrics`, `/healthz` and `/readyz`, or nil to open no port.
  public var metricsAddress: String?

  /// Whether a free port replaces the port of `metricsAddress` if that is in use.
  var fallsBackToFreePort = false

  public init(desired: String, actual: String) {
    self.desired = desired
    self.actual = actual
  }

  /// Validates the options.
  func configuration() throws(Store.Failure) -> PrefixReconciler.Configuration {
    func require(_ condition: Bool, _ message: String) throws(Store.Failure) {
      if !condition { throw Store.Failure(.invalidOptions, message) }
    }
    let keys: ReconcilerKeys
    do {
      keys = try ReconcilerKeys(desired: desired, actual: actual)
    } catch {
      throw Store.Failure(.invalidOptions, error.description)
    }
    try require((1...256).contains(concurrency), "the concurrency must be from 1 to 256")
    try require(timeout > .zero, "the timeout must be positive")
    try require(
      (.seconds(3)...(.seconds(3600))).contains(leaseDuration),
      "the lease duration must be from 3s to 1h")
    try require(resync ?? .seconds(1) >= .seconds(1), "the resync interval must be at least 1s")
    var configuration = PrefixReconciler.Configuration(
      keys: keys, identity: "\((try? Machine.hostName()) ?? "unknown")_\(Machine.processID)",
      entropy: Machine.randomWord())
    configuration.concurrency = concurrency
    configuration.timeout = timeout
    configuration.leaseSeconds = leaseDuration.components.seconds
    configuration.resync = resync
    return configuration
  }
}
