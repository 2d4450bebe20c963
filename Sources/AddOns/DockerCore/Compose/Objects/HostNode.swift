public import JSON

/// The node that stands in for Docker's one host.
public struct HostNode: Hashable, Sendable {
  public let name: String
  public let address: String?

  public init(_ node: JSONValue) {
    name = node["metadata"]?["name"]?.string ?? ""
    let addresses = node["status"]?["addresses"]?.array ?? []
    address = addresses.first { $0["type"] == "InternalIP" }?["address"]?.string
  }
}
