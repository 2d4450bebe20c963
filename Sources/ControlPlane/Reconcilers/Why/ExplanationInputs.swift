public import Objects
public import ReconcilerKit
import Schemas

/// The objects that are relevant to one `keelson why` query, limited to those that the user may
/// list.
///
/// The explanation is built only from these, so it cannot reveal objects that the user may not
/// read.
public struct ExplanationInputs: Sendable {
  public let subject: StoredObject
  public private(set) var view = ClusterView()
  /// Whether the user may not list all relevant objects, so that a missing object proves nothing.
  public private(set) var isPartial = false

  /// The objects that the user must be allowed to list to get a correct explanation.
  public struct MissingPermission: Error, Equatable, Sendable {
    public let kind: Kind
    /// Nil for all namespaces.
    public let namespace: String?
  }

  /// Selects the inputs from a `ClusterView` that contains all objects. `mayList` receives a nil
  /// namespace for the whole cluster.
  public init(
    about subject: StoredObject, in cluster: ClusterView, mayList: (Kind, String?) -> Bool
  ) throws(MissingPermission) {
    self.subject = subject
    let own = subject.meta.namespace
    // CRDs only reveal which kinds exist, which discovery shows to every user.
    if subject.meta.isBeingDeleted { addObjects(.customResourceDefinition, in: nil, from: cluster) }
    for (kind, namespace) in ObjectStatusExplainer.requiredCollections(
      for: subject, types: cluster.types)
    {
      if mayList(kind, namespace) {
        addObjects(kind, in: namespace, from: cluster)
        continue
      }
      isPartial = true
      let isInOwnNamespace = kind.isNamespaced && !own.isEmpty
      if isInOwnNamespace, mayList(kind, own) {
        addObjects(kind, in: own, from: cluster)
      } else if isEssentialKind(kind) {
        throw MissingPermission(kind: kind, namespace: isInOwnNamespace ? own : namespace)
      }
    }
    _ = view.put(subject)
  }

  private mutating func addObjects(_ kind: Kind, in namespace: String?, from cluster: ClusterView) {
    for object in cluster.objects(kind, in: namespace) {
      _ = view.put(object.withKindName(as: kind))
    }
  }

  /// Returns whether the explanation would be wrong without the objects of a kind.
  private func isEssentialKind(_ kind: Kind) -> Bool {
    switch subject.objectKey?.kind {
    case .pod?, .node?, .persistentVolumeClaim?: false
    case .deployment?: kind == .pod || kind == .replicaSet
    case .replicaSet?, .statefulSet?, .daemonSet?, .replicationController?, .job?: kind == .pod
    case .service?: kind == .pod || kind == .endpointSlice
    case .ingress?: [.service, .pod, .endpointSlice, .event].contains(kind)
    case .networkPolicy?: kind == .pod
    // A cluster-scoped object, such as a namespace, may be waiting for objects of any kind.
    default: subject.meta.isBeingDeleted && subject.meta.namespace.isEmpty
    }
  }
}

extension StoredObject {
  /// Adds the kind's name, which explanations show but a custom object's key does not contain.
  public func withKindName(as kind: Kind) -> StoredObject {
    kind.isCustom ? withKindAndContent(as: kind, json) : self
  }
}
