import JSON
import Objects
import ReconcilerKit

/// Which objects an owner controls: those that name it as their controller and that its selector
/// matches. Matching ones that nobody controls are adopted, own ones that match no longer are
/// released (kube-controller-manager's ControllerRefManager).
struct ControllerRefManager {
  /// In the order of their keys; with those whose adoption is among the steps.
  private(set) var owned: [StoredObject] = []
  /// Adoptions and releases; none relies on another.
  private(set) var steps: [Step] = []

  /// `isIncluded` leaves out what is of no concern, such as ended pods. An owner that has
  /// looked up its objects already passes them as `controlled`.
  init(
    _ kind: Kind, by owner: StoredObject, matching selector: LabelSelector, in view: ClusterView,
    controlled: [StoredObject]? = nil, where isIncluded: (StoredObject) -> Bool = { _ in true }
  ) {
    guard let ownerKey = owner.objectKey, !owner.meta.uid.isEmpty else { return }
    for object in controlled ?? Self.controlled(kind, by: owner, in: view) where isIncluded(object)
    {
      if selector.matches(object.meta.labels) {
        owned.append(object)
      } else {
        steps.append(Step([.update(from: object, to: object.json.without(owner: owner.meta.uid))]))
      }
    }
    var adopted: [StoredObject] = []
    for object in view.uncontrolled(kind, in: ownerKey.namespace, matching: selector)
    where !object.meta.isBeingDeleted && isIncluded(object) {
      adopted.append(object)
      // An owner that is being deleted meanwhile adopts nobody.
      steps.append(
        Step(
          [.update(from: object, to: object.json.adding(owner: .controller(owner, ownerKey)))],
          guards: [.unchanged(owner)]))
    }
    if !adopted.isEmpty {
      owned += adopted
      owned.sort { $0.meta.name < $1.meta.name }
    }
  }

  /// The objects of a kind, in the owner's namespace, whose controller the owner is.
  static func controlled(
    _ kind: Kind, by owner: StoredObject, in view: ClusterView
  ) -> [StoredObject] {
    let (namespace, uid) = (owner.objectKey?.namespace, owner.meta.uid)
    return view.dependents(of: uid).filter { object in
      guard case .object(let key) = object.key else { return false }
      return key.kind == kind && key.namespace == namespace && object.meta.isControlled(by: uid)
    }
  }

  /// The controller of an object, where it is of this kind and in the object's namespace.
  static func controller(
    of object: StoredObject, _ kind: Kind, in view: ClusterView
  ) -> StoredObject? {
    guard let reference = object.meta.controller, reference.kind == kind.name,
      let owner = view.object(uid: reference.uid), let ownerKey = owner.objectKey,
      ownerKey.kind == kind, ownerKey.namespace == object.objectKey?.namespace
    else { return nil }
    return owner
  }
}

extension OwnerReference {
  /// As the controller of a new or adopted object (metav1.NewControllerRef).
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
  /// Returns the object without an owner.
  func without(owner uid: String) -> JSONObject {
    var object = AnyKind.Object(self)
    object.metadata.ownerReferences.removeAll { $0.uid == uid }
    return object.json
  }

  /// Returns the object with exactly one reference to an owner.
  func adding(owner: OwnerReference) -> JSONObject {
    var object = AnyKind.Object(without(owner: owner.uid))
    object.metadata.ownerReferences.append(owner.view)
    return object.json
  }
}
