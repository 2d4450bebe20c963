/// A group of endpoints with its own CA. A certificate is accepted only in its own trust domain.
public enum TrustDomain: String, CaseIterable, Sendable {
  case storePeers = "peer-ca"
  case storeClients = "client-ca"
  case storeNodes = "node-ca"
  case api = "api-ca"
  case agents = "agent-ca"
  /// The single trust domain of `--pki=simple`. Servers then distinguish clients by their roles.
  case common = "ca"

  /// The name of the CA's files in `pki`.
  public var caName: String { rawValue }

  public var title: String {
    switch self {
    case .storePeers: "store peers"
    case .storeClients: "store clients"
    case .storeNodes: "store nodes"
    case .api: "api"
    case .agents: "agents"
    case .common: "all"
    }
  }
}

extension ClusterPlan {
  public var domains: [TrustDomain] {
    TrustDomain.allCases.filter { ($0 == .common) == hasSingleCA }
  }

  public func effectiveDomain(for kind: TrustDomain) -> TrustDomain { hasSingleCA ? .common : kind }

  public func caBundlePath(_ kind: TrustDomain, in directory: ClusterDirectory) -> String {
    directory.certificateFile(effectiveDomain(for: kind).caName)
  }
}
