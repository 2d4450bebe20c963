import Base
import Crypto
import Node

/// A certificate that a cluster needs for one side of one door.
struct Leaf {
  /// The name of its files in `pki`, such as `clients/root`.
  let name: String
  let door: Door
  let user: String
  var groups: [String] = []
  var usage = CertificateProfile.Usage.client
  var hostNames: [String] = []
  var addresses: [String] = []

  /// API servers ask agents under the name that kubeadm gives them.
  static let agentClient = "kube-apiserver-kubelet-client"
  /// A cluster without nodes gets one certificate for the port that so many hollow ones share.
  private static let hollowNodesMax = 1000
  /// Pods know the API server by these. Its Service has the first address of the range.
  private static let serviceNames = [
    "kubernetes", "kubernetes.default", "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
  ]
  private static let serviceAddress = "10.96.0.1"

  func profile(at now: WallTime, validity: Duration) -> CertificateProfile {
    CertificateProfile(
      commonName: user, organizations: groups, usage: usage, hostNames: hostNames,
      addresses: addresses, now: now, validity: validity)
  }

  /// Lists the leaves of a cluster.
  static func all(of plan: ClusterPlan, in folder: ClusterFolder) -> [Leaf] {
    let bridge = plan.activeNetwork(in: folder).map { ["\($0.layout.hostAddress)"] } ?? []
    return plan.members.flatMap { leaves(of: $0, bridge: bridge) }
      + plan.apiServers.flatMap { leaves(of: $0, bridge: bridge) }
      + plan.components.map {
        Leaf(
          name: "clients/\($0.name)", door: .storeClients, user: $0.name, groups: [$0.role.rawValue]
        )
      }
      + plan.nodes.flatMap { leaves(ofNode: $0, in: plan) }
      + (plan.nodes.isEmpty ? [hollowNodes] : []) + singles
  }

  /// Returns the certificate that a node's agent, proxy and name server show to the store.
  static func storeClient(ofNode node: String, in plan: ClusterPlan) -> Leaf {
    plan.hasNodePorts
      ? Leaf(name: "nodes/\(node)", door: .storeNodes, user: node, groups: ["node"])
      : Leaf(name: "clients/\(node)", door: .storeClients, user: node, groups: ["node"])
  }

  private static let singles = [
    Leaf(name: "clients/root", door: .storeClients, user: "root", groups: ["root"]),
    Leaf(
      name: "api/kubernetes-admin", door: .api, user: "kubernetes-admin", groups: ["system:masters"]
    ),
    Leaf(name: "api/controller-manager", door: .api, user: "system:kube-controller-manager"),
    Leaf(name: "agents/kube-apiserver", door: .agents, user: agentClient),
  ]

  private static var hollowNodes: Leaf {
    Leaf(
      name: "agents/hollow", door: .agents, user: "hollow", usage: .server,
      hostNames: (1...hollowNodesMax).map { "hollow-\($0)" })
  }

  private static func leaves(of member: ClusterPlan.Member, bridge: [String]) -> [Leaf] {
    func leaf(_ suffix: String, _ door: Door, _ usage: CertificateProfile.Usage) -> Leaf {
      Leaf(
        name: "members/\(member.name)-\(suffix)", door: door, user: member.name,
        groups: ["member"], usage: usage, hostNames: ["localhost"],
        addresses: ["127.0.0.1", "::1"] + (door == .storePeers ? [] : bridge))
    }
    return [
      leaf("peer", .storePeers, .both), leaf("server", .storeClients, .server),
      leaf("nodes", .storeNodes, .server),
    ]
  }

  private static func leaves(of server: ClusterAPIServer, bridge: [String]) -> [Leaf] {
    [
      Leaf(
        name: "clients/\(server.name)", door: .storeClients, user: server.name,
        groups: ["apiserver"]),
      Leaf(
        name: "api/\(server.name)", door: .api, user: server.name, usage: .server,
        hostNames: ["localhost"] + serviceNames,
        addresses: ["127.0.0.1", "::1", serviceAddress] + bridge),
    ]
  }

  private static func leaves(ofNode node: String, in plan: ClusterPlan) -> [Leaf] {
    [
      storeClient(ofNode: node, in: plan),
      Leaf(name: "api/\(node)", door: .api, user: "system:node:\(node)", groups: ["system:nodes"]),
      // API servers ask for the node by name, wherever its agent listens.
      Leaf(name: "agents/\(node)", door: .agents, user: node, usage: .server, hostNames: [node]),
    ]
  }
}
