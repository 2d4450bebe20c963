import Base
import JSON
public import Objects
public import ReconcilerKit

/// Keeps the ConfigMap `extension-apiserver-authentication`, by which API servers of others know
/// whose client certificates are good (kube-apiserver's cluster-authentication-trust controller).
///
/// It also says by which certificate and which fields the API servers pass a user's request on.
public struct AuthenticationTrustReconciler: Reconciler {
  public let name = "cluster-authentication"
  public let electsLeader = true
  public let collections: [Collection] = [.objects(.configMap), .objects(.namespace)]

  static let key = ObjectKey(
    .configMap, namespace: "kube-system", name: "extension-apiserver-authentication")
  private let facts: APIServerFacts

  /// Nothing is published of an authority that the facts do not have.
  public init(_ facts: APIServerFacts) {
    self.facts = facts
  }

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let key = (new ?? old)?.objectKey else { return [] }
    let isConcerned = key == Self.key || key.kind == .namespace && key.name == Self.key.namespace
    return isConcerned ? [.object(Self.key)] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard view[ObjectKey(.namespace, name: Self.key.namespace)] != nil else { return .nothing }
    let present = view[Self.key]
    var map = CoreV1.ConfigMap(present?.json ?? Self.key.emptyObject)
    let data = completed(map.data)
    guard data != map.data, present?.meta.isBeingDeleted != true else { return .nothing }
    map.data = data
    let object = map.json
    return Plan([
      Step([present.map { .update(from: $0, to: object) } ?? .create(.configMap, object)])
    ])
  }

  /// What others have added is good too, and stays.
  private func completed(_ said: StringMap) -> StringMap {
    var data = said
    Self.add(certificates: facts.clientCertificates, to: &data["client-ca-file"])
    guard !facts.proxyCertificates.isEmpty else { return data }
    Self.add(certificates: facts.proxyCertificates, to: &data["requestheader-client-ca-file"])
    let lists = [
      ("allowed-names", facts.proxyNames), ("username-headers", ["X-Remote-User"]),
      ("uid-headers", ["X-Remote-Uid"]), ("group-headers", ["X-Remote-Group"]),
      ("extra-headers-prefix", ["X-Remote-Extra-"]),
    ]
    for (name, words) in lists { Self.add(words: words, to: &data["requestheader-" + name]) }
    return data
  }

  private static func add(certificates: String, to field: inout String?) {
    let said = field ?? ""
    guard !certificates.isEmpty, !said.contains(certificates) else { return }
    // Each certificate begins a line (RFC 7468, section 2).
    let joint = said.isEmpty || said.hasSuffix("\n") ? "" : "\n"
    field = said + joint + certificates
  }

  /// The field holds a list as a text of JSON. Anything else in it is replaced.
  private static func add(words: [String], to field: inout String?) {
    let said = try? JSONValue(parsing: Bytes(field ?? "")).array?.compactMap(\.string)
    let missing = words.filter { said?.contains($0) != true }
    guard said == nil || !missing.isEmpty else { return }
    field = JSONValue.strings((said ?? []) + missing).text()
  }
}
