import NetworkModel
import Objects

/// The row that a Service wants at a frontend.
///
/// The API hands out each cluster address and node port once, but any Service may name any external
/// address. So several Services can claim one frontend.
struct FrontendClaim {
  let frontend: Frontend
  let row: VirtualService
  let service: ServiceName
  let creationSeconds: UInt64

  /// An address or port that the API handed out comes first, and then the older Service: a new
  /// external address never takes traffic from a node port, nor from an earlier Service.
  func outranks(_ other: FrontendClaim) -> Bool { rank < other.rank }

  private var rank: (Int, UInt64, ServiceName) {
    (row.kind == .externalIP ? 1 : 0, creationSeconds, service)
  }
}
