import NodeNetworkCore
import Base
import JSON
import NetworkModel
import Objects

/// One end of a connection: a pod, a node, or a host outside the cluster.
struct NetworkPeer: Sendable {
  let title: String
  let address: IPAddress
  /// The peer's node, or nil outside the cluster.
  var node: String?
  /// The pod, if the peer is a pod with its own network namespace.
  var pod: StoredObject?
  /// The labels and ports by which policies select the peer.
  var identity: PolicyPod?

  var connectionEnd: NetworkPolicyEvaluator.ConnectionEnd {
    NetworkPolicyEvaluator.ConnectionEnd(address, of: identity)
  }

  /// Returns an external host. Its address is from a documentation range, which no real network
  /// uses (RFC 5737, RFC 3849).
  static func external(_ family: IPFamily) -> NetworkPeer {
    let address = IPAddress(family, bits: family == .v4 ? 0xC633_6401 : 0x2001_0DB8_FFFF << 80 | 1)
    return NetworkPeer(title: "outside", address: address)
  }
}

extension NetworkPeer {
  init(pod: StoredObject, at address: IPAddress) {
    let identity = PolicyPod(pod.json)
    self.init(
      title: pod.title, address: address, node: pod.json["spec"]?["nodeName"]?.string,
      pod: identity == nil ? nil : pod, identity: identity)
  }
}

extension StoredObject {
  /// The object's name in the syntax of the command's operands: `pod/shop/web`.
  var title: String { "\(objectKey?.kind == .pod ? "pod" : "svc")/\(meta.namespace)/\(meta.name)" }
}
