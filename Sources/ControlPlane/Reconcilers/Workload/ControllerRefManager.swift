import JSON
import Objects
import ReconcilerKit

/// Determines the objects that an owner controls: those that have it as their controller and match
/// its selector. Matching objects without a controller are adopted, and owned ones that no longer
/// match are released (kube-controller-manager's ControllerRefManager).
struct ControllerRefManager {
  /// The owned objects in key order, including those that `steps` adopts.
  private(set) var owned: [StoredObject] = []
  /// The adoptions and releases, which are independent of each other.
  private(set) var steps: [WriteStep] = []

  /// `isIncluded` filters the objects, for example to skip terminal pods. A caller that has already
  /// looked up the owner's objects passes them as `controlled`.
  init(
    _ kind: Kind, by owner: StoredObject, matching selector: LabelSelector, in view: ClusterView,
    controlled: [StoredObject]? = nil, where isIncluded: (StoredObject) -> Bool = { _ in true }
  ) {
    guard let ownerKey = owner.objectKey, !owner.meta.uid.isEmpty else { return }
    for object in controlled ?? view.controlledObjects(kind, by: owner) where isIncluded(object) {
      if selector.matches(object.meta.labels) {
        owned.append(object)
      } else {
        steps.append(
          WriteStep([
            .update(from: object, to: object.json.removingReference(owner: owner.meta.uid))
          ]))
      }
    }
    var adopted: [StoredObject] = []
    for object in view.objectsWithoutController(kind, in: ownerKey.namespace, matching: selector)
    where !object.meta.isBeingDeleted && isIncluded(object) {
      adopted.append(object)
      // The guard prevents an adoption by an owner that is being deleted.
      let json = object.json.addingReference(owner: .controller(owner, ownerKey))
      steps.append(WriteStep([.update(from: object, to: json)], guards: [.unchanged(owner)]))
    }
    if !adopted.isEmpty {
      owned += adopted
      owned.sort { $0.meta.name < $1.meta.name }
    }
  }

}

extension ClusterView {
  func controlledObjects(_ kind: Kind, by owner: StoredObject) -> [StoredObject] {
    let (namespace, uid) = (owner.objectKey?.namespace, owner.meta.uid)
    return dependents(of: uid).filter { object in
      guard case .object(let key) = object.key else { return false }
      return key.kind == kind && key.namespace == namespace && object.meta.isControlled(by: uid)
    }
  }

  /// Returns the controller of an object, if it has this kind and is in the object's namespace.
  func controller(of object: StoredObject, _ kind: Kind) -> StoredObject? {
    guard let reference = object.meta.controller, reference.kind == kind.name,
      let owner = self.object(uid: reference.uid), let ownerKey = owner.objectKey,
      ownerKey.kind == kind, ownerKey.namespace == object.objectKey?.namespace
    else { return nil }
    return owner
  }
}

extension OwnerReference {
  /// Returns a controller reference for a new or adopted object (metav1.NewControllerRef).
  static func controller(_ owner: StoredObject, _ key: ObjectKey) -> OwnerReference {
    OwnerReference(
      apiVersion: key.kind.apiVersion, kind: key.kind.name, name: key.name, uid: owner.meta.uid)
  }
}

extension StoredObject {
  /// The `ownerReferences` of a new object that this one controls.
  var controllerReferences: [MetaV1.OwnerReference] {
    objectKey.map { [OwnerReference.controller(self, $0).view] } ?? []
  }
}

extension JSONObject {
  func removingReference(owner uid: String) -> JSONObject {
    var object = AnyKind.Object(self)
    object.metadata.ownerReferences.removeAll { $0.uid == uid }
    return object.json
  }

  /// Returns the object with exactly one reference to an owner.
  func addingReference(owner: OwnerReference) -> JSONObject {
    var object = AnyKind.Object(removingReference(owner: owner.uid))
    object.metadata.ownerReferences.append(owner.view)
    return object.json
  }
}
