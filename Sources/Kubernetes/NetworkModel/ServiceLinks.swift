public import Base
public import JSON

/// The `services` member that the control plane adds to a pod for its node, which creates the
/// Service environment variables from it:
///
///     {"web": ["10.96.0.7", [80, "TCP", "http"]], "*": true}
///
/// Each Service has its address, and then the number, protocol and name of each port. If a
/// namespace has many Services, `*` tells the node to read them from `/network/` instead. It is
/// inside `services` because older control planes drop top-level members that they do not know.
public enum ServiceLinks {
  public static let member = "services"
  public static let wildcard = "*"
  /// The member of a node's report that indicates that its agent expands the wildcard.
  public static let capability = "expandsServiceLinks"
  /// A desired pod lists the Services of its namespace if there are at most this many.
  public static let listedMax = 16

  public static func keyPrefix(of namespace: String) -> Bytes {
    Bytes("/network/services/\(namespace)/")
  }

  /// Returns the entry of a Service, or nil if it has no cluster IP.
  public static func linkEntry(_ service: ServiceRecord) -> JSONValue? {
    guard let address = service.prefersIPv6 ? service.clusterIPs.last : service.clusterIPs.first
    else { return nil }
    let ports = service.ports.map { port -> JSONValue in
      let name: [JSONValue] = port.name.isEmpty ? [] : [.string(port.name)]
      return .array(
        [.number(JSONNumber(Int64(port.number))), .string(port.transport.description)] + name)
    }
    return .array([.string(address.description)] + ports)
  }
}
