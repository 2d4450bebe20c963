import Base
public import JSON
import ObjectRules
public import Objects
import ReconcilerKit
import Schemas

/// Finds the stored objects on which reconcilers must not act, because that would stop pods or
/// remove a Service's rules. Any store client can write such an object.
public enum StoredObjectCheck {
  /// The kinds whose spec is validated. Pods are too numerous, and only their owners stop them.
  private static let validatedKinds: Set<Kind> = [
    .cronJob, .daemonSet, .deployment, .job, .replicaSet, .replicationController, .service,
    .statefulSet,
  ]

  public static func applies(to kind: Kind) -> Bool {
    kind == .pod || validatedKinds.contains(kind)
  }

  /// Returns why an object is incomplete or invalid, or nil. `accepted` is an earlier version
  /// without a problem, whose spec need not be checked again.
  public static func problem(
    in object: JSONObject, at key: ObjectKey, accepted: @autoclosure () -> JSONObject? = nil
  ) -> String? {
    guard applies(to: key.kind) else { return nil }
    let (meta, spec) = (object["metadata"], object["spec"])
    guard meta?["uid"]?.string?.isEmpty == false else { return "metadata.uid: Required value" }
    guard meta?["namespace"] == .string(key.namespace) else {
      return "metadata.namespace: must be \(key.namespace), as in the key"
    }
    if key.kind == .pod {
      let containers = spec?["containers"]?.array ?? []
      let isComplete = !containers.isEmpty && containers.allSatisfy { $0["name"]?.string != nil }
      return isComplete ? nil : "spec.containers: must list containers with names"
    }
    // A deletion must be able to finish.
    guard meta?["deletionTimestamp"]?.string == nil else { return nil }
    return spec != nil && spec == accepted()?["spec"] ? nil : problem(inSpecOf: object, key.kind)
  }

  private static func problem(inSpecOf stored: JSONObject, _ kind: Kind) -> String? {
    var object = stored.without("status")
    do { try FieldTypeCheck.check(object.without("metadata"), of: kind) } catch {
      return error.message
    }
    let rules = KindRules[kind]
    rules.defaults(&object)
    if kind == .service {
      rules.completion(&object)
      if ServiceAllocations.lacksAddress(CoreV1.Service(object).spec) {
        return "spec.clusterIP: Required value"
      }
    }
    return Validation.errors(inStored: object.inSerializedForm(of: kind), rules).first?.description
  }
}

extension ClusterView {
  /// Returns the UID by which an object's dependents refer to it.
  func uidInDependents(of key: ObjectKey) -> String? {
    let owners = [Kind.replicaSet, .job, .pod].lazy.flatMap { objects($0, in: key.namespace) }
      .compactMap(\.meta.controller)
    return owners.first { $0.kind == key.kind.name && $0.name == key.name }?.uid
  }
}
