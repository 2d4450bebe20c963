import JSON
public import Objects
public import ReconcilerKit

/// Maintains the service account `default` in every namespace, for pods that specify none
/// (kube-controller-manager's serviceaccount controller).
public struct ServiceAccountReconciler: Reconciler {
  public let name = "serviceaccount"
  public let collections: [KeyCollection] = [.objects(.namespace), .objects(.serviceAccount)]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    RequiredNamespaceObject.affectedNamespaceKeys(
      of: .serviceAccount, named: "default", old: old, new: new)
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let namespace = RequiredNamespaceObject.activeNamespace(key, in: view) else {
      return .nothing
    }
    let account = ObjectKey(.serviceAccount, namespace: namespace, name: "default")
    guard view[account] == nil else { return .nothing }
    return .singleWrite(.create(.serviceAccount, account.emptyObject))
  }
}

/// Maintains the ConfigMap `kube-root-ca.crt` in every namespace, with which pods verify the API
/// server (kube-controller-manager's root-ca-certificate-publisher).
public struct RootCertificatePublisher: Reconciler {
  public let name = "root-ca-certificate-publisher"
  public let collections: [KeyCollection] = [.objects(.namespace), .objects(.configMap)]

  private static let configMapName = PodConfigSources.rootCertificates
  private static let descriptionAnnotation = "kubernetes.io/description"
  private static let descriptionText =
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal "
    + "endpoints such as the internal service IP or kubernetes.default.svc. No other usage is "
    + "guaranteed across distributions of Kubernetes clusters."
  private let certificates: String

  /// `certificates` is the PEM CA bundle of the API servers. If it is empty, nothing is published.
  public init(certificates: String) {
    self.certificates = certificates
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    RequiredNamespaceObject.affectedNamespaceKeys(
      of: .configMap, named: Self.configMapName, old: old, new: new)
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard !certificates.isEmpty,
      let namespace = RequiredNamespaceObject.activeNamespace(key, in: view)
    else { return .nothing }
    let key = ObjectKey(.configMap, namespace: namespace, name: Self.configMapName)
    let old = view[key]
    let stored = old?.json
    var map = CoreV1.ConfigMap(stored ?? key.emptyObject)
    map.data = StringMap(["ca.crt": certificates])
    if (old?.meta.annotations[Self.descriptionAnnotation] ?? "").isEmpty {
      map.metadata.annotations[Self.descriptionAnnotation] = Self.descriptionText
    }
    let object = map.json
    guard let old else { return .singleWrite(.create(.configMap, object)) }
    guard object != stored, !old.meta.isBeingDeleted else { return .nothing }
    return .singleWrite(.update(from: old, to: object))
  }
}

/// Shared logic for objects that every namespace must have.
private enum RequiredNamespaceObject {
  static func affectedNamespaceKeys(
    of kind: Kind, named name: String, old: StoredObject?, new: StoredObject?
  ) -> [WorkKey] {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .namespace { return [.object(key)] }
    guard key.kind == kind, key.name == name else { return [] }
    return [.object(ObjectKey(.namespace, name: key.namespace))]
  }

  /// Returns the name of the key's namespace, unless it is missing or being deleted.
  static func activeNamespace(_ key: WorkKey, in view: ClusterView) -> String? {
    guard case .key(.object(let key)) = key, key.kind == .namespace, let namespace = view[key],
      !namespace.meta.isBeingDeleted
    else { return nil }
    return key.name
  }
}
