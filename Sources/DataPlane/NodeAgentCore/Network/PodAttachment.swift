public import Base
import JSON

/// The record of how a pod is connected to the network. It is written before the host is changed,
/// and contains everything needed to undo the changes, even if the node's settings change later.
public struct PodAttachment: Equatable, Sendable {
  public let pod: PodIdentity
  public let sandboxID: String
  public let ports: [PortMapping]
  /// Nil if the node uses the built-in network.
  public let chain: CNIChain?

  private static let format = "keelson.pod-attachment/1"

  public init(_ spec: SandboxSpec, sandboxID: String, chain: CNIChain?) {
    pod = spec.pod
    ports = spec.ports
    self.sandboxID = sandboxID
    self.chain = chain
  }

  public var encoded: Bytes {
    encodeStateFile(
      format: Self.format,
      [
        "namespace": .string(pod.namespace), "name": .string(pod.name), "uid": .string(pod.uid),
        "sandbox": .string(sandboxID), "ports": .array(ports.map(\.json)), "chain": chain?.json,
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    pod = PodIdentity(
      namespace: try file["namespace"].string(), name: try file["name"].string(),
      uid: try file["uid"].string())
    sandboxID = try file["sandbox"].string()
    ports = try file["ports"].requirePresent().list().map(PortMapping.init(file:))
    chain = try file.optionalMember("chain").map(CNIChain.init(file:))
  }
}
