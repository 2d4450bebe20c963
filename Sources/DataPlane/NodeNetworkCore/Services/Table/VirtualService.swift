public import Base

/// An address, protocol and port to which clients send in order to reach a Service.
public struct Frontend: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var endpoint: IPEndpoint
  public var transport: IPProtocol

  public init(_ endpoint: IPEndpoint, _ transport: IPProtocol) {
    self.endpoint = endpoint
    self.transport = transport
  }

  public var family: IPFamily { endpoint.address.family }

  public var description: String { "\(endpoint)/\(transport)" }

  public static func < (left: Self, right: Self) -> Bool {
    (left.endpoint, left.transport.rawValue) < (right.endpoint, right.transport.rawValue)
  }
}

/// One row of a node's flat table: it says where the traffic to a `Frontend` goes.
///
/// Readiness, traffic policies and topology have been applied, so the plans for IPVS and for
/// nftables know nothing of them.
public struct VirtualService: Equatable, Sendable {
  public enum Kind: Hashable, Sendable {
    /// The address lies in the service range.
    case clusterIP
    /// The address is one of the host's own. A node port has a row for each of them.
    case nodePort
    /// The address is any that is routed to this node. Its other ports must stay as they are.
    case externalIP
  }

  public var kind: Kind
  /// The endpoints that get new connections, sorted and each once. Without any, new connections
  /// are refused at once. An endpoint that leaves this list keeps its open TCP connections.
  public var backends: [IPEndpoint]
  /// Each backend's weight, 1...256. It is empty if the Service has no weights.
  public var weights: [IPEndpoint: Int] = [:]
  /// The time for which a client stays with its endpoint, 1...86,400; nil without affinity.
  public var affinitySeconds: UInt32?
  /// Tells whether endpoints see the address of a client outside the cluster, as with
  /// `externalTrafficPolicy: Local`. Otherwise they see the node's.
  public var keepsClientAddress: Bool
  /// New connections from anywhere else are dropped. Nil lets every client in.
  public var sourceRanges: [IPRange]?

  public init(
    _ kind: Kind, backends: [IPEndpoint], affinitySeconds: UInt32? = nil,
    keepsClientAddress: Bool = false
  ) {
    self.kind = kind
    self.backends = backends
    self.affinitySeconds = affinitySeconds
    self.keepsClientAddress = keepsClientAddress
  }

  func weight(of backend: IPEndpoint) -> Int { weights[backend] ?? 1 }
}

/// A row of the flat table that was added (`old` is nil), changed or removed (`new` is nil).
public struct TableChange: Equatable, Sendable {
  public var frontend: Frontend
  public var old: VirtualService?
  public var new: VirtualService?

  public init(_ frontend: Frontend, old: VirtualService?, new: VirtualService?) {
    self.frontend = frontend
    self.old = old
    self.new = new
  }
}

extension [Frontend: VirtualService] {
  /// Returns the rows by frontend. `sorted(by:)` would copy two rows for each comparison.
  func sortedRows() -> [Element] {
    var rows = Array(self)
    rows.sort { $0.key < $1.key }
    return rows
  }
}
