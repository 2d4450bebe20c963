import JSON
import Objects
import ReconcilerKit

/// Admission of the annotations that connect two pods directly. NetworkPolicies do not apply to
/// such a connection, so the namespace must allow it.
enum PodSharing {
  private static let label = "keelson.dev/allow-pod-sharing"
  private static let annotations =
    [ContainerControl.privateAddressesAnnotation]
    + ContainerControl.Namespace.allCases.map(\.annotation)

  /// Refuses a pod or a pod template with a new or changed annotation.
  static func check(_ object: JSONObject, _ attempt: ObjectRegistry.Attempt, in view: ClusterView)
    throws(Rejection)
  {
    guard let path = PodSecurity.podPath(in: attempt.kind) else { return }
    func values(in object: JSONObject) -> JSONValue? {
      path.reduce(JSONValue.object(object)) { $0?[$1] }?["metadata"]?["annotations"]
    }
    guard let new = values(in: object) else { return }
    for key in annotations where new[key] != nil {
      let namespace = object["metadata"]?["namespace"]?.string ?? ""
      guard view[ObjectKey(.namespace, name: namespace)]?.meta.labels[label] != "true",
        new[key] != attempt.old.flatMap({ values(in: $0.json) })?[key]
      else { continue }
      throw .forbidden(
        attempt.kind, name: object["metadata"]?["name"]?.string ?? "",
        reason: "the annotation \(key) connects pods without NetworkPolicies; an administrator can "
          + "allow it with `kubectl label --overwrite namespace \(namespace) \(label)=true`")
    }
  }
}
