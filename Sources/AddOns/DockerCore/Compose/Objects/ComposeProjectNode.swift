import Base
public import JSON
import Objects

/// The node on which all containers of a project run, as they would on a single Docker host.
public struct ComposeProjectNode: Hashable, Sendable {
  public let name: String
  public let address: String?
  /// The CPU architecture, such as `amd64`.
  let architecture: String

  public init(_ node: JSONValue) {
    let node = CoreV1.Node(value: node)
    name = node.metadata.name
    architecture = node.status.nodeInfo.architecture
    address = node.status.addresses.first { $0.type == "InternalIP" }?.address
  }
}
