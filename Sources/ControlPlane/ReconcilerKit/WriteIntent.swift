public import Base
public import JSON
import NetworkModel
public import Objects

/// A write that a reconciler or a CLI command requests. `ObjectRegistry` converts intents to store
/// writes, and is the only writer of API objects.
public enum WriteIntent: Hashable, Sendable {
  /// Creates an object, which must have `metadata.name` or `metadata.generateName`. The registry
  /// sets the uid, the creation time and the defaults.
  case create(Kind, JSONObject)
  /// Updates everything except the status. Fails if the object has changed since `from` was read.
  case update(from: StoredObject, to: JSONObject)
  case updateStatus(from: StoredObject, to: JSONObject)
  case updateSubresource(from: StoredObject, to: JSONObject, Subresource)
  /// Binds a pod to a node and sets its PodScheduled condition.
  case bind(pod: StoredObject, node: String)
  /// Deletes an object like a DELETE request. With finalizers or a grace period, it is only marked
  /// for deletion.
  case delete(StoredObject, DeleteOptions = DeleteOptions())
  /// Writes a key that is not an API object. If `from` is nil, the key must not exist.
  case put(StoreKey, JSONObject, from: StoredObject?)
  /// Creates a key that is not an API object, with an empty value. The write is unconditional, so
  /// steps that write the same key do not conflict.
  case putMarker(StoreKey)
  /// Writes an encoded record under `/network/`. If `from` is nil, the key must not exist.
  case putRecord(NetworkRecordKey, Bytes, from: StoredObject?)
  /// Removes a key that is not an API object, or whose value is unreadable.
  case remove(StoredObject)

  public var objectKind: Kind? {
    switch self {
    case .create(let kind, _): kind
    case .update(let old, _), .updateStatus(let old, _), .updateSubresource(let old, _, _),
      .bind(let old, _), .delete(let old, _):
      old.objectKey?.kind
    case .put, .putMarker, .putRecord, .remove: nil
    }
  }

  /// A subresource other than `status`: a part of an object that is written separately.
  public enum Subresource: String, Hashable, Sendable {
    /// `spec.finalizers` of a Namespace.
    case finalize
    /// `spec.ephemeralContainers` of a Pod.
    case ephemeralContainers = "ephemeralcontainers"
    /// `resources` of a Pod's containers.
    case resize
    /// `status.conditions` of a CertificateSigningRequest.
    case approval
  }
}

/// The options of a delete (meta/v1 DeleteOptions).
public struct DeleteOptions: Hashable, Sendable {
  /// For pods, the seconds between SIGTERM and SIGKILL. If nil, the pod's own grace period applies.
  public var gracePeriodSeconds: Int64?
  /// How dependents are deleted. If nil, the object's finalizers decide, and the default is
  /// background.
  public var propagation: Propagation?
  /// The `DisruptionTarget` condition to set on a pod in the same write. Not available to API
  /// clients.
  public var disruption: PodDisruptionReason?
  /// A reconciler's own finalizer to remove in the same write. Not available to API clients.
  public var finalizerToRemove: String?

  public enum Propagation: String, Sendable {
    /// Dependents are deleted after the object.
    case background = "Background"
    /// Dependents are deleted before the object.
    case foreground = "Foreground"
    /// Dependents remain, and their owner reference is removed.
    case orphan = "Orphan"
  }

  public init(gracePeriodSeconds: Int64? = nil, propagation: Propagation? = nil) {
    self.gracePeriodSeconds = gracePeriodSeconds
    self.propagation = propagation
  }
}
