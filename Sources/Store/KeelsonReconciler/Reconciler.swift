@_exported public import KeelsonStore

/// The logic of a reconciler: it turns the desired value of a key into its actual value.
///
/// Keelson lists and watches the desired prefix, elects a leader among the running copies, calls
/// these methods, and writes the results under the actual prefix. A test calls them directly.
///
/// Both methods must be idempotent, because a key is run again after a failure and by each new
/// leader. Different keys run concurrently, but one key never does. The task is cancelled at the
/// timeout and when leadership ends; it should then return within the grace period.
public protocol Reconciler: ContextReconciler {
  /// Applies a desired value and returns the actual value, of at most 1 MiB. `key` does not
  /// include the prefix. If this throws, the actual value stays and the key is retried.
  func reconcile(key: String, desired: [UInt8]) async throws -> [UInt8]

  /// Cleans up after a key that is no longer desired. If this returns, the output key is deleted.
  /// It may be called for a key that `reconcile` never completed.
  func delete(key: String) async throws
}

/// A `Reconciler` whose methods also receive a `ReconcileContext`.
public protocol ContextReconciler: Sendable {
  func reconcile(key: String, desired: [UInt8], context: inout ReconcileContext) async throws
    -> [UInt8]

  func delete(key: String, context: ReconcileContext) async throws
}

extension Reconciler {
  public func reconcile(key: String, desired: [UInt8], context: inout ReconcileContext) async throws
    -> [UInt8]
  {
    try await reconcile(key: key, desired: desired)
  }

  public func delete(key: String, context: ReconcileContext) async throws {
    try await delete(key: key)
  }
}

/// The context of one call to `reconcile` or `delete`.
public struct ReconcileContext: Sendable {
  /// The revision of the desired value. For a deletion, a revision at which the key did not exist.
  public var revision: Int64 = 0
  /// A number that is larger for each later leader. Another system can use it to reject a request
  /// of a former leader.
  public var fencingToken: Int64 = 0
  /// The desired value of the last successful run.
  public var previousValue: [UInt8]?
  /// The current actual value.
  public var previousOutput: [UInt8]?
  /// Set this to run the key again after a delay, even if it does not change.
  public var requeueAfter: Duration?

  public init() {}
}
