public import Base
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// A controller of an add-on, which `APIController` runs. It uses the same work keys, queue and
/// cluster view as a `Reconciler`, but writes through the API, so it cannot change several objects
/// atomically.
///
/// Its decisions must depend only on the objects, because any planned writes may be dropped or
/// interrupted. The controller's own state may hold only query responses and other data that can be
/// lost in a restart.
public protocol Controller {
  /// The collections to watch. Nothing is reconciled until all of them have been listed.
  var collections: [WatchedCollection] { get }

  /// Returns the keys to reconcile after an object was added, changed or removed. The cache already
  /// includes the change. The default implementation returns `.everything`, which is also
  /// reconciled once at startup.
  func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache)
    -> [WorkKey]

  /// Reconciles a key. It is called after an object changes, after a response arrives, and at the
  /// `wakeTime` that the key's last reconciliation returned.
  mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult

  /// Handles the response to a query that the reconciliation of `key` requested. A status other
  /// than 2xx is a failure.
  mutating func handle(_ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey)

  /// Handles the result of the writes in `ReconcileResult.plans` for one subject. `failure` is nil
  /// if all of them succeeded.
  mutating func writesFinished(for subject: String, of key: WorkKey, failure: APIFailure?)
}

extension Controller {
  public func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache)
    -> [WorkKey]
  {
    [.everything]
  }

  public func handle(_ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey) {}

  public func writesFinished(for subject: String, of key: WorkKey, failure: APIFailure?) {}
}

/// The result of reconciling one key.
public struct ReconcileResult: Equatable, Sendable {
  /// The lists of writes (plans), by the subject that they change, such as an object's path. The
  /// writes of a plan are sent in order until one fails. The plans of different subjects run
  /// concurrently.
  public var plans: [String: [APIWrite]] = [:]
  /// The queries to send. A query is not sent again while its response is outstanding.
  public var queries: [APIQuery] = []
  /// The latest time at which the key is reconciled again.
  public private(set) var wakeTime: WallTime?

  public init() {}

  public mutating func requeue(at time: WallTime) { wakeTime = min(time, wakeTime ?? time) }
}
