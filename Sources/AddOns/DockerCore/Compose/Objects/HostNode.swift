import Base
public import JSON

/// The node that acts as Docker's single host.
public struct HostNode: Hashable, Sendable {
  public let name: String
  public let address: String?
  /// Whether the node keeps container files, and has private subnets and shared namespaces.
  public let supportsContainerOptions: Bool

  public init(_ node: JSONValue) {
    name = node["metadata"]?["name"]?.string ?? ""
    let version = node["status"]?["nodeInfo"]?["kubeletVersion"]?.string?.cut(at: "-").tail ?? ""
    let numbers = version.split(byte: ".").compactMap { Int($0) }
    supportsContainerOptions = !numbers.lexicographicallyPrecedes([0, 1, 13])
    let addresses = node["status"]?["addresses"]?.array ?? []
    address = addresses.first { $0["type"] == "InternalIP" }?["address"]?.string
  }
}
