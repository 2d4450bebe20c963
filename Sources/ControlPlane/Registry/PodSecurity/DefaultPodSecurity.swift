import Base
import JSON
public import Objects
public import ReconcilerKit

/// The Pod Security level for namespaces that set none.
///
/// It is a label of the namespace `kube-system` and not a flag, because the API servers, the
/// controller managers and `keelson apply` all admit pods, and must agree.
public enum DefaultPodSecurity {
  public static let label = "keelson.dev/default-pod-security"
  static let key = ObjectKey(.namespace, name: "kube-system")

  public static func isSet(in view: ClusterView) -> Bool { level(in: view) != .privileged }

  /// An invalid value, which a stored object may have, counts as `restricted`.
  static func level(in view: ClusterView) -> SecurityStandard.Level {
    view[key]?.meta.labels[label].map { .init(rawValue: $0) ?? .restricted } ?? .privileged
  }

  /// Rejects the label if its value is invalid, or on a namespace where it would have no effect.
  static func validateDefaultLevelLabel(_ namespace: JSONObject, replacing old: StoredObject?)
    throws(WriteRejection)
  {
    let meta = ObjectMeta(of: namespace)
    guard let text = meta.labels[label], text != old?.meta.labels[label],
      meta.name != key.name || SecurityStandard.Level(rawValue: text) == nil
    else { return }
    let error = FieldError(
      path: "metadata.labels[\(label)]", type: .invalid,
      value: GoStringFormatting.goSyntax(.string(text)),
      detail: "must be one of privileged, baseline, restricted, on the namespace \(key.name)")
    throw .invalid(.namespace, name: meta.name, [error])
  }
}

extension StoredObject {
  /// Whether the default Pod Security level does not apply to this namespace. This is true for
  /// `kube-system` and the namespaces of add-ons, except `marathon` and `mesos`, which run their
  /// users' tasks.
  public var isSystemNamespace: Bool {
    meta.name == DefaultPodSecurity.key.name
      || meta.labels["keelson.dev/addon"] != nil && !["marathon", "mesos"].contains(meta.name)
  }

  /// Returns the Pod Security level that this namespace enforces, or nil if it is `privileged`.
  public func enforcedPodSecurityLevel(in view: ClusterView) -> String? {
    let level = PodSecurityLabels(of: self, in: view).enforce.level
    return level == .privileged ? nil : level.rawValue
  }
}
