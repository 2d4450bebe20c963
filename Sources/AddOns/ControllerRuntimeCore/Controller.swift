public import Base
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// A reconciler of an add-on. It has the work keys, the queue and the view of a `Reconciler`, but
/// writes through the API, so no write can cover several objects. `APIController` runs it.
///
/// A decision must depend only on the objects, because any plan may be dropped or interrupted. The
/// controller's own state is only for responses and other data that a restart may lose.
public protocol Controller {
  /// The collections to watch. Nothing is reconciled until all of them have been listed.
  var collections: [FollowedCollection] { get }

  /// Returns the keys to reconcile after an object was added, changed or removed. The cache
  /// includes the change. The default is `everything`, which is also reconciled once at the start.
  func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache) -> [WorkKey]

  /// Called after a change, after a response, and at the `wakeTime` of the key's last step.
  mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult

  /// Receives the response to a query of a key's step. A status other than 2xx is a failure.
  mutating func handle(_ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey)

  /// Receives the result of a plan. The failure is nil if all its writes succeeded.
  mutating func planEnded(for subject: String, of key: WorkKey, failure: APIFailure?)
}

extension Controller {
  public func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache) -> [WorkKey] {
    [.everything]
  }

  public func handle(_ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey) {}

  public func planEnded(for subject: String, of key: WorkKey, failure: APIFailure?) {}
}

/// The result of reconciling one key.
public struct ReconcileResult: Equatable, Sendable {
  /// The writes for each subject, such as an object's path. A plan's writes are sent in order,
  /// until one fails. The plans of different subjects run concurrently.
  public var plans: [String: [APIWrite]] = [:]
  /// The queries to send. A query is not sent again while its response is outstanding.
  public var queries: [APIQuery] = []
  /// The latest time at which the key is reconciled again.
  public private(set) var wakeTime: WallTime?

  public init() {}

  public mutating func requeue(at time: WallTime) { wakeTime = min(time, wakeTime ?? time) }
}
