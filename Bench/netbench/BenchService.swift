import Base
import NetworkModel
import Objects

/// A numbered Service with one TCP port, and five endpoints that no other Service has.
struct BenchService {
  static let serviceRange = "10.96.0.0/12"
  static let podRange = "10.128.0.0/9"
  static let targetPort: UInt16 = 8080

  let name: ServiceName
  let frontend: IPEndpoint
  var pods: [IPv4Address]

  init(_ number: Int) {
    name = ServiceName(namespace: "team-\(number % 100)", name: "service-\(number)")
    frontend = IPEndpoint(IPv4Address(bits: 0x0A60_0100 + UInt32(number)), port: 80)
    // Each Service has a block of eight addresses, of which the last three are spare.
    pods = (0..<5).map { IPv4Address(bits: 0x0A80_0100 + UInt32(8 * number + $0)) }
  }

  /// Replaces the first pod with a spare one, or the reverse.
  mutating func replaceOnePod() { pods[0] = IPv4Address(bits: pods[0].bits ^ 7) }

  var record: NetworkChange {
    .service(
      name,
      ServiceRecord(
        clusterIPs: [frontend.address], ports: [NamedPort(name: "http", number: frontend.port)]))
  }

  var slice: NetworkChange {
    let record = EndpointsRecord(
      ports: [NamedPort(name: "http", number: Self.targetPort)],
      endpoints: pods.map { .init(.v4($0), node: "n\($0.bits % 100)") })
    return .endpoints(name, slice: "\(name.name)-x7k2p", record)
  }

  var backends: [IPEndpoint] { pods.map { IPEndpoint($0, port: Self.targetPort) } }

  /// The text `FRONTEND BACKEND` for each endpoint, to be compared with what a tool reads back.
  var paths: [String] { backends.map { "\(frontend) \($0)" } }
}
