public import CommandKit

/// A kind of port with a CA of its own. A certificate is accepted only in its own trust domain.
public enum TrustDomain: String, CaseIterable, Sendable {
  case storePeers = "peer-ca"
  case storeClients = "client-ca"
  case storeNodes = "node-ca"
  case api = "api-ca"
  case agents = "agent-ca"
  /// Under `--pki=simple` it stands for all others, and the ports tell their clients by their
  /// roles.
  case common = "ca"

  /// The name of the authority's files in `pki`.
  var caName: String { rawValue }

  var title: String {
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
  /// The trust domains that have an authority in this cluster.
  var domains: [TrustDomain] { TrustDomain.allCases.filter { ($0 == .common) == hasSingleCA } }

  /// Returns the trust domain whose authority serves this one.
  func domain(for kind: TrustDomain) -> TrustDomain { hasSingleCA ? .common : kind }

  /// Returns the file of the authorities that are trusted at a trust domain.
  public func caBundlePath(_ kind: TrustDomain, in directory: ClusterDirectory) -> String {
    directory.certificate(domain(for: kind).caName)
  }
}
