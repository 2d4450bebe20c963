/// A kind of port, with an authority of its own. A certificate opens its own door and no other.
enum Door: String, CaseIterable, Sendable {
  case storePeers = "peer-ca"
  case storeClients = "client-ca"
  case storeNodes = "node-ca"
  case api = "api-ca"
  case agents = "agent-ca"

  /// The name of the authority's files in `pki`.
  var authority: String { rawValue }

  var title: String {
    switch self {
    case .storePeers: "store peers"
    case .storeClients: "store clients"
    case .storeNodes: "store nodes"
    case .api: "api"
    case .agents: "agents"
    }
  }
}
