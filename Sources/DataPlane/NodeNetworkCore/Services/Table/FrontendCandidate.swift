import NetworkModel
import Objects

/// A Service's claim to an address and port, with the forwarding rule that applies if it wins.
///
/// The API server allocates each cluster IP and node port only once, but any Service may specify
/// any external IP. Several Services can therefore claim the same frontend.
struct FrontendCandidate {
  let frontend: Frontend
  let row: VirtualService
  let service: ServiceName
  let creationSeconds: UInt64

  /// An allocated address or port wins, and then the older Service. A new external IP therefore
  /// never takes traffic from a node port or from an older Service.
  func takesPrecedenceOver(_ other: FrontendCandidate) -> Bool { rank < other.rank }

  private var rank: (Int, UInt64, ServiceName) {
    (row.kind == .externalIP ? 1 : 0, creationSeconds, service)
  }
}
