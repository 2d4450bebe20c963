import Base
import JSON
public import Objects
public import ReconcilerKit

/// Maintains the ConfigMap `extension-apiserver-authentication`, from which extension API servers
/// learn which client CAs to trust (kube-apiserver's cluster-authentication-trust controller).
///
/// It also lists the certificate and the headers with which the API servers forward user requests.
public struct AuthenticationTrustReconciler: Reconciler {
  public let name = "cluster-authentication"
  public let collections: [KeyCollection] = [.objects(.configMap), .objects(.namespace)]

  static let key = ObjectKey(
    .configMap, namespace: "kube-system", name: "extension-apiserver-authentication")
  private let info: APIServerInfo

  /// CAs that are missing from `info` are not published.
  public init(_ info: APIServerInfo) {
    self.info = info
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    let isRelevant = key == Self.key || key.kind == .namespace && key.name == Self.key.namespace
    return isRelevant ? [.object(Self.key)] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard view[ObjectKey(.namespace, name: Self.key.namespace)] != nil else { return .nothing }
    let existing = view[Self.key]
    var map = CoreV1.ConfigMap(existing?.json ?? Self.key.emptyObject)
    let data = addingMissingEntries(map.data)
    guard data != map.data, existing?.meta.isBeingDeleted != true else { return .nothing }
    map.data = data
    let object = map.json
    return .singleWrite(
      existing.map { .update(from: $0, to: object) } ?? .create(.configMap, object))
  }

  /// Entries that others added are preserved.
  private func addingMissingEntries(_ current: StringMap) -> StringMap {
    var data = current
    Self.add(certificates: info.clientCertificates, to: &data["client-ca-file"])
    guard !info.proxyCertificates.isEmpty else { return data }
    Self.add(certificates: info.proxyCertificates, to: &data["requestheader-client-ca-file"])
    let lists = [
      ("allowed-names", info.proxyNames), ("username-headers", ["X-Remote-User"]),
      ("uid-headers", ["X-Remote-Uid"]), ("group-headers", ["X-Remote-Group"]),
      ("extra-headers-prefix", ["X-Remote-Extra-"]),
    ]
    for (name, values) in lists { Self.add(values: values, to: &data["requestheader-" + name]) }
    return data
  }

  private static func add(certificates: String, to field: inout String?) {
    let current = field ?? ""
    guard !certificates.isEmpty, !current.contains(certificates) else { return }
    // Each certificate begins a line (RFC 7468, section 2).
    let separator = current.isEmpty || current.hasSuffix("\n") ? "" : "\n"
    field = current + separator + certificates
  }

  /// Adds values to a field that holds a JSON list. Any other content is replaced.
  private static func add(values: [String], to field: inout String?) {
    let current = try? JSONValue(parsing: Bytes(field ?? "")).array?.compactMap(\.string)
    let missing = values.filter { current?.contains($0) != true }
    guard current == nil || !missing.isEmpty else { return }
    field = JSONValue.strings((current ?? []) + missing).text()
  }
}
