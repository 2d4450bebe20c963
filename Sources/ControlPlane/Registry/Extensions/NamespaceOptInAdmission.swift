import Base
import JSON
public import Objects
public import ReconcilerKit

/// Admission of the extensions that a namespace must allow with a label.
public enum NamespaceOptInAdmission {
  /// Rejects a pod or pod template with a new or changed annotation that its namespace has not
  /// allowed.
  static func checkAnnotationsAllowed(
    _ object: JSONObject, _ attempt: ObjectRegistry.WriteAttempt, in view: ClusterView
  )
    throws(WriteRejection)
  {
    guard let path = PodSecurity.podTemplateFieldPath(in: attempt.kind) else { return }
    func podAnnotations(in object: JSONObject) -> JSONObject? {
      path.reduce(JSONValue.object(object)) { $0?[$1] }?.object?.metadata.annotations.json
    }
    let namespace = object.metadata.namespace
    for annotation in podAnnotations(in: object)?.members ?? [] {
      guard let label = ExtensionKeyPermission.namespaceLabel(for: annotation.name),
        view[ObjectKey(.namespace, name: namespace)]?.meta.labels[label] != "true",
        annotation.value != attempt.old.flatMap({ podAnnotations(in: $0.json) })?[annotation.name]
      else { continue }
      let effect =
        label == ExtensionKeyPermission.podSharingLabel
        ? "connects pods without NetworkPolicies" : "allows sysctls that can affect the node"
      throw .forbidden(
        attempt.kind, name: object.metadata.name,
        reason: "the annotation \(annotation.name) \(effect); "
          + labelAdviceMessage(label, namespace))
    }
  }

  /// Rejects a new RoleBinding, except for the role `view`, in a namespace that `keelson compose`
  /// has made privileged. Nobody has decided that its other users may become root.
  static func checkRoleBindingAllowed(
    _ object: JSONObject, _ attempt: ObjectRegistry.WriteAttempt, in view: ClusterView
  ) throws(WriteRejection) {
    guard attempt.kind == .roleBinding, attempt.old == nil,
      let namespace = view[ObjectKey(.namespace, name: object.metadata.namespace)],
      namespace.meta.labels[denyBindingsLabel] == "true",
      namespace.enforcedPodSecurityLevel(in: view) == nil,
      object["roleRef"]?["kind"] != "ClusterRole" || object["roleRef"]?["name"] != "view"
    else { return }
    throw .forbidden(
      .roleBinding, name: object.metadata.name,
      reason: "the namespace allows privileged pods for its Docker services, so everyone who can "
        + "edit it can become root on the nodes; an administrator can accept that with "
        + "`kubectl label namespace \(namespace.meta.name) \(denyBindingsLabel)-`")
  }

  /// Rejects an exec command that specifies its own user if the pod sets the container's user or
  /// group, unless the namespace allows it. An admission policy may rely on those fields.
  public static func checkUserOverride(
    command: [String], inContainer name: String, of pod: StoredObject, in view: ClusterView
  ) throws(WriteRejection) {
    guard DockerCompatibility.ExecOptions(command).user != nil,
      case .namespaceLabel(let label)? = ExtensionKeyPermission(
        of: DockerCompatibility.anyUserVariable)
    else { return }
    let spec = CoreV1.Pod(pod).spec
    let setsIdentity =
      spec.securityContext?.runAsUser != nil || spec.securityContext?.runAsGroup != nil
      || spec.allContainers.filter { $0.name == name }.compactMap(\.securityContext)
        .contains { $0.runAsUser != nil || $0.runAsGroup != nil }
    let labels = view[ObjectKey(.namespace, name: pod.meta.namespace)]?.meta.labels ?? [:]
    // Allowed by default in a namespace that `keelson compose` created, because that namespace
    // belongs to the project's author.
    let isAllowed = labels[label].map { $0 == "true" } ?? (labels[projectLabel] != nil)
    guard setsIdentity, !isAllowed else { return }
    throw .forbidden(
      .pod, name: pod.meta.name,
      reason: "the container sets runAsUser or runAsGroup, so a command cannot choose its user; "
        + labelAdviceMessage(label, pod.meta.namespace))
  }

  private static let denyBindingsLabel = "keelson.dev/deny-role-bindings"
  private static let projectLabel = "compose.keelson.dev/project"

  private static func labelAdviceMessage(_ label: String, _ namespace: String) -> String {
    "an administrator can allow it with "
      + "`kubectl label --overwrite namespace \(namespace) \(label)=true`"
  }
}
