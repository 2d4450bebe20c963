import Base
import Objects
import ReconcilerKit

/// A Service that is backed by a host process, such as an add-on.
///
/// `proxy` trusts only Endpoints that point to pods. An administrator can add an exception with the
/// ConfigMap `host-service.NAMESPACE.SERVICE` in `kube-system`. Its keys are the Service's port
/// names, and its values are IPv4 addresses with a port.
enum HostBackedService {
  private static let linkLocal = IPv4Range(IPv4Address(bits: 0xA9FE_0000), prefixLength: 16)

  /// Returns the host endpoint that an administrator has allowed for the Service's port, or nil.
  /// Link-local addresses, such as a cloud metadata service, are never allowed.
  static func endpoint(of service: StoredObject, at portName: String, in view: ClusterView)
    -> (address: String, port: Int)?
  {
    let exception = view[key(.configMap, of: service)]
    let parts = exception.map(CoreV1.ConfigMap.init)?.data[portName]?.split(byte: ":") ?? []
    guard parts.count == 2, let address = IPv4Address(String(parts[0])),
      let port = UInt16(parts[1]), !linkLocal.contains(address)
    else { return nil }
    return (address.description, Int(port))
  }

  /// Returns the bearer token for the Service, from the Secret with the ConfigMap's name.
  static func bearerToken(of service: StoredObject, in view: ClusterView) -> String? {
    let secret = view[key(.secret, of: service)].map(CoreV1.Secret.init)
    let token = secret?.data["token"].flatMap(Base64.decode)
    return token?.array.allSatisfy { $0 > 0x20 && $0 < 0x7F } == true ? token?.text : nil
  }

  private static func key(_ kind: Kind, of service: StoredObject) -> ObjectKey {
    ObjectKey(
      kind, namespace: "kube-system",
      name: "host-service.\(service.meta.namespace).\(service.meta.name)")
  }
}
