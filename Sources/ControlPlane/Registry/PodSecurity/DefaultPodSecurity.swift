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
  /// The label with which a namespace sets its own level.
  public static let enforceLabel = PodSecurityLabels.prefix + "enforce"
  public static let key = ObjectKey(.namespace, name: "kube-system")
  /// The namespaces of the components and add-ons whose own pods need access to their host.
  static let exemptNamespaces = [key.name, "keelson-offers", "keelson-registry"]

  /// Whether the cluster has a default level, which may be `privileged`.
  public static func isChosen(in view: ClusterView) -> Bool { view[key]?.meta.labels[label] != nil }

  public static func restrictsPods(in view: ClusterView) -> Bool { level(in: view) != .privileged }

  /// Returns the end of a rejection message, with the command that exempts the namespace.
  static func exemptionAdvice(for namespace: String) -> String {
    "; an administrator can allow it, and thereby let everyone who can edit the namespace become "
      + "root on the nodes, with `kubectl label namespace \(namespace) \(enforceLabel)=privileged`"
  }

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
  /// Whether the default Pod Security level applies to this namespace.
  var usesDefaultPodSecurity: Bool {
    meta.labels[DefaultPodSecurity.enforceLabel] == nil
      && !DefaultPodSecurity.exemptNamespaces.contains(meta.name)
  }

  /// Returns the Pod Security level that this namespace enforces, or nil if it is `privileged`.
  public func enforcedPodSecurityLevel(in view: ClusterView) -> String? {
    let level = PodSecurityLabels(of: self, in: view).enforce.level
    return level == .privileged ? nil : level.rawValue
  }
}
