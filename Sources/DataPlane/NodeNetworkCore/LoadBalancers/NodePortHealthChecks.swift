import Base
public import JSON
public import NetworkModel
public import Objects

/// Computes the response of each `healthCheckNodePort`. An external load balancer uses that port to
/// check whether this node has endpoints of a Service whose `externalTrafficPolicy` is `Local`.
public struct NodePortHealthChecks: Sendable {
  public private(set) var ports: [ServiceName: UInt16] = [:]
  /// This node's ready endpoints, by Service and slice.
  private var local: [ServiceName: [String: [IPAddress]]] = [:]
  private let node: String

  public init(node: String) {
    self.node = node
  }

  public mutating func apply(_ changes: [NetworkChange]) {
    for change in changes {
      switch change {
      case .service(let name, let record):
        ports[name] = record?.isProxied == true ? record?.healthCheckPort : nil
      case .endpoints(let name, let slice, let record):
        let own = (record?.endpoints ?? []).filter { $0.node == node && $0.state == .ready }
        var slices = local[name] ?? [:]
        slices[slice] = own.isEmpty ? nil : own.map(\.address)
        local[name] = slices.isEmpty ? nil : slices
      case .node: break
      }
    }
  }

  /// Returns the number of the Service's ready endpoints on this node. A dual-stack pod counts
  /// once.
  public func endpointCount(of service: ServiceName) -> Int {
    let addresses = Set((local[service] ?? [:]).values.joined())
    return IPFamily.allCases.map { family in addresses.count { $0.family == family } }.max() ?? 0
  }

  /// Returns the response body, in kube-proxy's format.
  public func responseBody(of service: ServiceName, isProxyReady: Bool) -> JSONValue {
    [
      "service": ["namespace": .string(service.namespace), "name": .string(service.name)],
      "localEndpoints": .number(JSONNumber(Int64(endpointCount(of: service)))),
      "serviceProxyHealthy": .bool(isProxyReady),
    ]
  }
}
