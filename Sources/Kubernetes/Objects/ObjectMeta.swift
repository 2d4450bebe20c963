public import Base
public import JSON

/// The fields of an API object's metadata (meta/v1 ObjectMeta) that reconcilers use.
///
/// Like `PodSummary` and `NodeSummary`, it is an immutable class. Reconcilers read thousands of
/// these, and a struct would be copied field by field on each access.
public final class ObjectMeta: Sendable {
  public let name: String
  public let namespace: String
  public let uid: String
  /// The number of changes to the desired state, or 0 if it is not set.
  public let generation: Int64
  public let labels: [String: String]
  public let annotations: [String: String]
  public let owners: [OwnerReference]
  public let finalizers: [String]
  public let creationTime: WallTime?
  /// Set if the object is being deleted.
  public let deletionTime: WallTime?
  public let deletionGraceSeconds: Int64?

  /// Reads the `metadata` of an object. A field of the wrong type is treated as missing.
  public init(of object: JSONObject) {
    let meta = AnyKind.Object(object).metadata
    name = meta.name
    namespace = meta.namespace
    uid = meta.uid
    generation = meta.generation
    labels = meta.labels.dictionary
    annotations = meta.annotations.dictionary
    owners = meta.ownerReferences.compactMap(OwnerReference.init)
    finalizers = meta.finalizers
    creationTime = meta.creationTimestamp
    deletionTime = meta.deletionTimestamp
    deletionGraceSeconds = meta.deletionGracePeriodSeconds
  }

  public var isBeingDeleted: Bool { deletionTime != nil }

  public var controller: OwnerReference? { owners.first(where: \.isController) }

  public func isControlled(by uid: String) -> Bool {
    owners.firstIndex(where: \.isController).map { owners[$0].uid == uid } ?? false
  }
}

/// meta/v1 OwnerReference.
public struct OwnerReference: Equatable, Sendable {
  public var apiVersion: String
  public var kind: String
  public var name: String
  public var uid: String
  public var isController: Bool
  /// Whether foreground deletion of the owner waits for this object.
  public var blocksOwnerDeletion: Bool

  public init(
    apiVersion: String, kind: String, name: String, uid: String, isController: Bool = true,
    blocksOwnerDeletion: Bool = true
  ) {
    self.apiVersion = apiVersion
    self.kind = kind
    self.name = name
    self.uid = uid
    self.isController = isController
    self.blocksOwnerDeletion = blocksOwnerDeletion
  }

  /// Returns nil for a reference without a uid.
  public init?(_ reference: MetaV1.OwnerReference) {
    guard !reference.uid.isEmpty else { return nil }
    self.init(
      apiVersion: reference.apiVersion, kind: reference.kind, name: reference.name,
      uid: reference.uid, isController: reference.controller ?? false,
      blocksOwnerDeletion: reference.blockOwnerDeletion ?? false)
  }

  public var view: MetaV1.OwnerReference {
    MetaV1.OwnerReference {
      ($0.apiVersion, $0.kind, $0.name, $0.uid) = (apiVersion, kind, name, uid)
      ($0.controller, $0.blockOwnerDeletion) = (isController, blocksOwnerDeletion)
    }
  }
}
