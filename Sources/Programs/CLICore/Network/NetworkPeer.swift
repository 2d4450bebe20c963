import NodeNetworkCore
import Base
import JSON
import NetworkModel
import Objects

/// One end of a connection: a pod, a node, or a host outside the cluster.
struct NetworkPeer: Sendable {
  let title: String
  let address: IPAddress
  /// It is nil outside the cluster.
  var node: String?
  /// It is nil for all but a pod with a network of its own.
  var pod: StoredObject?
  /// Policies select the party by this.
  var identity: PolicyPod?

  var connectionEnd: NetworkPolicyEvaluator.ConnectionEnd {
    NetworkPolicyEvaluator.ConnectionEnd(address, of: identity)
  }

  /// Its address is one for documentation, which no real network has (RFC 5737, RFC 3849).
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
  /// It is written as an operand of the check is: `pod/shop/web`.
  var title: String { "\(objectKey?.kind == .pod ? "pod" : "svc")/\(meta.namespace)/\(meta.name)" }
}
