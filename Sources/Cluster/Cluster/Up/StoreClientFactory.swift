import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import StoreClient

/// Creates this host's store clients, with administrator credentials, or with node credentials on a
/// worker node.
struct StoreClientFactory {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  /// The client URLs to use instead of the cluster's members.
  var endpoints: [String]?

  func client(_ endpoints: [String]? = nil, timeout: Duration = .seconds(5)) throws -> StoreClient {
    let access = plan.storeAccess(in: directory)
    return try StoreClient(
      endpoints: endpoints ?? self.endpoints ?? access.endpoints, credentials: access.credentials,
      options: StoreClientOptions(requestTimeout: timeout), loop: loop)
  }

  /// Runs `body` with a new client, and closes the client afterward.
  func withStore<Value>(
    _ endpoints: [String]? = nil, timeout: Duration = .seconds(5),
    _ body: (HostStore) async throws -> Value
  ) async throws -> Value {
    let store = HostStore(try client(endpoints, timeout: timeout))
    return try await store.runAndClose { try await body(store) }
  }
}

extension ClusterPlan {
  fileprivate func storeAccess(
    in directory: ClusterDirectory
  ) -> (endpoints: [String], credentials: StoreCredentials) {
    let leaf =
      roles.isServer
      ? LeafCertificateSpec.root : LeafCertificateSpec.storeClientSpec(ofNode: nodes[0], in: self)
    let credentials = StoreCredentials(
      trustedCAs: caBundlePath(leaf.domain, in: directory),
      certificate: directory.certificateFile(leaf.name), key: directory.privateKeyFile(leaf.name))
    return (roles.isServer ? endpoints : storeEndpointsForNodes(from: .loopback), credentials)
  }

  /// Returns the contents of `client.json`, which other commands on this host read to connect to
  /// the store.
  func clientFileContents(directory: ClusterDirectory) -> Bytes {
    let (endpoints, credentials) = storeAccess(in: directory)
    var roles = JSONObject()
    for role in ClusterComponent.Role.allCases {
      guard let leaf = LeafCertificateSpec.sidecarSpec(role, in: self) else { continue }
      roles[role.rawValue] = [
        "cert": .string(directory.certificateFile(leaf.name)),
        "key": .string(directory.privateKeyFile(leaf.name)),
      ]
    }
    let value: JSONValue = [
      "endpoints": .array(endpoints.map { .string($0) }),
      "cacert": .string(credentials.trustedCAs ?? ""),
      "cert": .string(credentials.certificate ?? ""), "key": .string(credentials.key ?? ""),
      "roles": .object(roles),
    ]
    return Bytes(value.text(.indented) + "\n")
  }
}
