public import Objects
public import ReconcilerKit
import Schemas

/// The objects that bear on one question, as far as the asking user may list them.
///
/// An inquiry is given nothing else, so its answer cannot tell what the user may not read.
public struct Evidence: Sendable {
  public let subject: StoredObject
  public private(set) var view = ClusterView()
  /// The user may not list all that bears on the question, so a missing object proves nothing.
  public private(set) var isPartial = false

  /// No true answer can be given to a user who may not list these objects.
  public struct MissingPermission: Error, Equatable, Sendable {
    public let kind: Kind
    /// This is nil for the whole cluster.
    public let namespace: String?
  }

  /// Picks from a view of all objects. `mayList` gets a nil namespace for the whole cluster.
  public init(
    about subject: StoredObject, in cluster: ClusterView, mayList: (Kind, String?) -> Bool
  ) throws(MissingPermission) {
    self.subject = subject
    let own = subject.meta.namespace
    // The definitions only tell which kinds there are, which discovery tells every user.
    if subject.meta.isBeingDeleted { add(.customResourceDefinition, in: nil, from: cluster) }
    for (kind, namespace) in Explainer.requiredObjects(for: subject, types: cluster.types) {
      if mayList(kind, namespace) {
        add(kind, in: namespace, from: cluster)
        continue
      }
      isPartial = true
      let isInOwnNamespace = kind.isNamespaced && !own.isEmpty
      if isInOwnNamespace, mayList(kind, own) {
        add(kind, in: own, from: cluster)
      } else if isEssential(kind) {
        throw MissingPermission(kind: kind, namespace: isInOwnNamespace ? own : namespace)
      }
    }
    _ = view.put(subject)
  }

  private mutating func add(_ kind: Kind, in namespace: String?, from cluster: ClusterView) {
    for object in cluster.objects(kind, in: namespace) { _ = view.put(object.named(as: kind)) }
  }

  /// Tells whether the answer about the subject would be false without the objects of a kind.
  private func isEssential(_ kind: Kind) -> Bool {
    switch subject.objectKey?.kind {
    case .pod?, .node?, .persistentVolumeClaim?: false
    case .deployment?: kind == .pod || kind == .replicaSet
    case .replicaSet?, .statefulSet?, .daemonSet?, .replicationController?, .job?: kind == .pod
    case .service?: kind == .pod || kind == .endpointSlice
    default: true
    }
  }
}

extension StoredObject {
  /// Adds the kind's name, which explanations say and a custom object's key does not tell.
  public func named(as kind: Kind) -> StoredObject {
    kind.isCustom ? retyped(as: kind, json) : self
  }
}
