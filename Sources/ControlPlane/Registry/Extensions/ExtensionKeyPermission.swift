import Base
import Objects

/// The permission that one of Keelson's annotations, labels or variables requires.
///
/// Any writer of an object can set these names, so a name must not grant more than its permission
/// allows. `TidyTests` fails for a name in the sources that is not in `table`.
public enum ExtensionKeyPermission: Hashable, Sendable {
  /// Permission to write the object is enough, because the effect stays within what its author may
  /// already do.
  case author
  /// The name has an effect only on a cluster-scoped object. A node cannot set it on itself.
  case clusterObject
  /// The object's namespace must have this label with the value "true".
  case namespaceLabel(String)
  /// The user must be allowed to create PersistentVolumes.
  case createVolumes
  /// The name identifies an API, a controller or a finalizer, and is not a setting.
  case identifier

  static let podSharingLabel = "keelson.dev/allow-pod-sharing"
  static let execLabel = "keelson.dev/allow-exec-as-any-user"

  /// Names without a slash or an underscore have the prefix `keelson.dev/`. A name that ends with
  /// a slash stands for all names with that prefix.
  private static let table: [(permission: Self, names: String)] = [
    (
      .author,
      """
      acme-server addon allow-auth-url-from builds canary-seconds configuration copy-of copy-version
      endpoint-groups exec failed-predecessors framework hollow-exit-code hollow-run-time
      hollow-usage https-redirect image-digest image-groups image-user initial-revision keep-files
      last-complete mesh-address pipeline-step protected recover-volume reserve-files
      replica-generations
      reserved-addresses restart-on-change revert-on-failure rollout-attempt rollout-generation
      rollout-on-change scheduling-verdicts shared-name signal-on-change source-directory steering
      stop strategy task unlimited-size variable-sources watches weights container-identity
      network-names container-volumes file-owners unset-variables allow-shared-ip-namespaces
      compose.keelson.dev/ marathon.keelson.dev/ network.compose.keelson.dev/
      shared-network.compose.keelson.dev/ swarm.keelson.dev/
      allow-external-name-from KEELSON_AWAIT_ATTACH KEELSON_HOST_PORTS KEELSON_REPORT_IMAGE_VOLUMES
      """
    ),
    (
      .clusterObject,
      """
      access-log allow-exec-as-any-user allow-pod-sharing cordoned-for-reboot default-pod-security
      demo external-backup honor-metric-labels hosts ingress-ports node node-selector pod-cidr
      proxy-protocol reservable-storage size-not-enforced tests-of wireguard-public-key
      link-to linked-by defaults trusted-proxies skip-recovery deny-role-bindings
      """
    ),
    (.clusterObject, "allow-unsafe-sysctls"),
    (.namespaceLabel(podSharingLabel), "join-ipc join-network join-pid private-addresses"),
    (.namespaceLabel(DockerCompatibility.unsafeSysctlsLabel), "unsafe-sysctls"),
    (.namespaceLabel(podSharingLabel), "shared-volumes"),
    (.namespaceLabel(execLabel), "KEELSON_EXEC_ANY_USER"),
    (.createVolumes, "volume-owner"),
    (
      .identifier,
      "cloud gateway ingress load-balancer local local-volume registry v1 history.keelson.dev/"
    ),
  ]

  private static let permissions: [String: Self] = table.reduce(into: [:]) { all, row in
    for name in row.names.replacing(bytes: "\n", with: " ").split(byte: " ") {
      let isComplete = name.contains(byte: "/") || name.contains(byte: "_")
      all[(isComplete ? "" : "keelson.dev/") + name] = row.permission
    }
  }

  /// The few names that need a namespace label. Every annotation of every pod is checked, and
  /// searching these costs less than hashing.
  private static let namespaceLabels: [(name: String, isPrefix: Bool, label: String)] =
    permissions.compactMap { name, permission in
      guard case .namespaceLabel(let label) = permission else { return nil }
      return (name, name.utf8.last == UInt8(ascii: "/"), label)
    }

  /// Returns the label with which a namespace allows this name, or nil if it needs none.
  package static func namespaceLabel(for name: String) -> String? {
    namespaceLabels.first { $0.isPrefix ? name.hasPrefix(bytes: $0.name) : name == $0.name }?.label
  }

  public init?(of name: String) {
    guard
      let permission = Self.permissions[name]
        ?? name.split(atFirst: "/").flatMap({ Self.permissions[$0.before + "/"] })
    else { return nil }
    self = permission
  }
}
