public import Base
public import JSON
import Objects

/// The fields of a Node that proxies use.
public struct NodeRecord: Hashable, Sendable {
  /// The addresses at which other nodes reach this node: at most one of each family, IPv4 first.
  public var addresses: [IPAddress]
  /// The node's pod CIDRs: at most one of each family, IPv4 first.
  public var podRanges: [IPRange]
  public var zone: String?
  /// The ranges of the additional ServiceCIDRs, which the node's proxy has to serve.
  public var serviceRanges: [IPRange] = []

  public static let zoneLabel = "topology.kubernetes.io/zone"
  /// The annotation with the node agent's current pod CIDRs, if they differ from `spec.podCIDRs`,
  /// which is immutable.
  public static let podRangeAnnotation = "keelson.dev/pod-cidr"

  public init(addresses: [IPAddress] = [], podRanges: [IPRange] = [], zone: String? = nil) {
    self.addresses = addresses
    self.podRanges = podRanges
    self.zone = zone
  }

  public init(_ node: JSONObject) {
    let node = CoreV1.Node(node)
    let ranked = ["InternalIP", "ExternalIP"].flatMap { type in
      node.status.addresses.filter { $0.type == type }.compactMap { IPAddress($0.address) }
    }
    let annotated = node.metadata.annotations[Self.podRangeAnnotation]?.ranges ?? []
    let specified = ([node.spec.podCIDR] + node.spec.podCIDRs).flatMap(\.ranges)
    addresses = IPFamily.allCases.compactMap { ranked.first(of: $0) }
    podRanges = IPFamily.allCases.compactMap {
      (annotated.isEmpty ? specified : annotated).first(of: $0)
    }
    zone = node.metadata.labels[Self.zoneLabel]?.nonEmpty
  }
}

/// The binary encoding. IPv6 fields and Service CIDRs come last, and a stored record may end before
/// them.
extension NodeRecord: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    addresses = try (reader.read() as IPv4Address?).map { [.v4($0)] } ?? []
    podRanges = try (reader.read() as IPv4Range?).map { [IPRange($0)] } ?? []
    zone = try reader.read()
    guard reader.hasMore else { return }
    if let address = try reader.read() as IPv6Address? { addresses.append(.v6(address)) }
    if let range = try reader.read() as IPRange? {
      guard range.family == .v6 else { throw reader.malformed }
      podRanges.append(range)
    }
    if reader.hasMore { serviceRanges = try reader.read() }
  }

  func write(to writer: inout RecordWriter) {
    writer.write(addresses.first(of: .v4)?.ipv4)
    writer.write(podRanges.first(of: .v4)?.ipv4)
    writer.write(zone)
    let (address, range) = (addresses.first(of: .v6)?.ipv6, podRanges.first(of: .v6))
    guard address != nil || range != nil || !serviceRanges.isEmpty else { return }
    writer.write(address)
    writer.write(range)
    if !serviceRanges.isEmpty { writer.write(serviceRanges) }
  }
}
