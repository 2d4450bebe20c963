public import Base
public import JSON
import Objects

/// The fields of a Service that proxies and DNS servers use.
public struct ServiceRecord: Hashable, Sendable {
  /// At most one of each family, IPv4 first. Headless and ExternalName Services have none.
  public var clusterIPs: [IPAddress]
  public var externalName: String?
  public var ports: [NamedPort]
  /// The `externalIPs`, and the IPs of a load balancer that forwards packets unchanged. IPv4
  /// addresses come first.
  public var externalAddresses: [IPAddress] = []
  /// The addresses of a load balancer that only clients within `sourceRanges` may use.
  public var restrictedAddresses: [IPAddress] = []
  public var sourceRanges: [IPRange] = []
  /// The port on which each node reports to a load balancer whether it has a local endpoint.
  public var healthCheckPort: UInt16?
  /// The session affinity timeout, or nil without session affinity.
  public var affinitySeconds: UInt32?
  public var internalPolicy = TrafficPolicy.cluster
  public var externalPolicy = TrafficPolicy.cluster
  public var distribution = TrafficDistribution.anywhere
  /// False if a label delegates the Service to another proxy. Its DNS names still resolve.
  public var isProxied = true
  /// The creation time, in seconds since 1970. The older Service wins an address conflict.
  public var creationSeconds: UInt64 = 0
  /// If nil, all endpoints are equally likely.
  public var weights: TrafficWeights?
  /// Whether the Service has two cluster IPs, and `spec.clusterIP` is the IPv6 one.
  public var prefersIPv6 = false
  /// The Service's names on Docker networks, or nil if networks do not restrict its name.
  public var networks: [NetworkNames]?

  public enum TrafficPolicy: UInt8, Sendable {
    case cluster = 0
    case local = 1
  }

  /// The endpoints that a node prefers, as long as one of them is ready.
  public enum TrafficDistribution: UInt8, Sendable {
    case anywhere = 0
    case sameZone = 1
    /// The node's own endpoints come first, then those of its zone.
    case sameNode = 2
  }

  public init(clusterIPs: [IPAddress] = [], externalName: String? = nil, ports: [NamedPort] = []) {
    self.clusterIPs = clusterIPs
    self.externalName = externalName
    self.ports = ports
  }

  /// Whether the Service's name resolves to its endpoints.
  public var isHeadless: Bool { clusterIPs.isEmpty && externalName == nil }
}

// MARK: - Conversion from the API object

extension ServiceRecord {
  /// Missing fields get the API's defaults. `namespaceLabels` determines the shared networks on
  /// which the Service may have names.
  public init(_ json: JSONObject, namespaceLabels: [String: String] = [:]) {
    let service = CoreV1.Service(json)
    let (meta, spec) = (service.metadata, service.spec)
    self.init(ports: spec.ports.compactMap(NamedPort.init))
    guard spec.type != "ExternalName" else {
      externalName = spec.json["externalName"]?.string
      return
    }
    let specified = ([spec.clusterIP] + spec.clusterIPs).compactMap { IPAddress($0) }
    clusterIPs = IPFamily.allCases.compactMap { specified.first(of: $0) }
    prefersIPv6 = clusterIPs.count == 2 && specified.first?.family == .v6
    externalAddresses = spec.externalIPs.compactMap { IPAddress($0) }
    if spec.type == "LoadBalancer" { readLoadBalancer(of: service) }
    externalAddresses.sort { $0.family < $1.family }
    if spec.sessionAffinity == "ClientIP" {
      let seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds
      affinitySeconds = UInt32(min(max(seconds ?? 10_800, 1), 86_400))
    }
    if spec.internalTrafficPolicy == "Local" { internalPolicy = .local }
    if spec.externalTrafficPolicy == "Local" { externalPolicy = .local }
    switch spec.trafficDistribution {
    case "PreferClose", "PreferSameZone": distribution = .sameZone
    case "PreferSameNode": distribution = .sameNode
    default: break
    }
    isProxied = ["service-proxy-name", "headless"].allSatisfy {
      meta.labels["service.kubernetes.io/\($0)"] == nil
    }
    weights = meta.annotations[TrafficWeights.annotation].flatMap(TrafficWeights.init)
    networks = NetworkNames.parse(meta, namespaceLabels: namespaceLabels)
    if let time = meta.creationTimestamp {
      creationSeconds = UInt64(clamping: time.milliseconds / 1000)
    }
  }

  private mutating func readLoadBalancer(of service: CoreV1.Service) {
    healthCheckPort = service.spec.healthCheckNodePort.portNumber
    // Read the source ranges as raw JSON, so that a non-string entry still restricts access.
    var sources = service.spec.value.arrayMember("loadBalancerSourceRanges")
    let annotation = "service.beta.kubernetes.io/load-balancer-source-ranges"
    if sources.isEmpty, let text = service.metadata.annotations.json[annotation], text != "" {
      sources = [text]
    }
    sourceRanges = Set(sources.compactMap(\.string).flatMap(\.ranges)).sorted()
    for entry in service.status.loadBalancer.ingress where entry.ipMode != "Proxy" {
      guard let address = IPAddress(entry.ip) else { continue }
      if sources.isEmpty || sourceRanges.contains(IPRange(all: address.family)) {
        externalAddresses.append(address)
      } else {
        restrictedAddresses.append(address)
        externalAddresses.removeAll { $0 == address }
      }
    }
  }
}

// MARK: - Store encoding

/// The binary encoding. The IPv6, load balancer, weight and network fields come last, and a stored
/// record may end before them.
extension ServiceRecord: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    clusterIPs = try (reader.read() as IPv4Address?).map { [.v4($0)] } ?? []
    externalName = try reader.read()
    ports = try reader.read()
    externalAddresses = try (reader.read() as [IPv4Address]).map(IPAddress.v4)
    affinitySeconds = try reader.read()
    internalPolicy = try reader.read()
    externalPolicy = try reader.read()
    distribution = try reader.read()
    isProxied = try reader.read()
    creationSeconds = try reader.read()
    guard reader.hasMore else { return }
    if let address = try reader.read() as IPv6Address? { clusterIPs.append(.v6(address)) }
    externalAddresses += try (reader.read() as [IPv6Address]).map(IPAddress.v6)
    restrictedAddresses = try reader.read()
    sourceRanges = try reader.read()
    healthCheckPort = try reader.read()
    if reader.hasMore { weights = try reader.read() }
    if reader.hasMore { prefersIPv6 = try reader.read() }
    if reader.hasMore { networks = try reader.read() }
  }

  func write(to writer: inout RecordWriter) {
    writer.write(clusterIPs.first(of: .v4)?.ipv4)
    writer.write(externalName)
    writer.write(ports)
    writer.write(externalAddresses.compactMap(\.ipv4))
    writer.write(affinitySeconds)
    writer.write(internalPolicy)
    writer.write(externalPolicy)
    writer.write(distribution)
    writer.write(isProxied)
    writer.write(creationSeconds)
    // Omit the newer fields if none is set, so that an upgrade does not rewrite most records.
    guard
      (clusterIPs + externalAddresses).first(of: .v6) != nil || !restrictedAddresses.isEmpty
        || !sourceRanges.isEmpty || healthCheckPort != nil || weights != nil || networks != nil
    else { return }
    writer.write(clusterIPs.first(of: .v6)?.ipv6)
    writer.write(externalAddresses.compactMap(\.ipv6))
    writer.write(restrictedAddresses)
    writer.write(sourceRanges)
    writer.write(healthCheckPort)
    if weights != nil || prefersIPv6 || networks != nil { writer.write(weights) }
    if prefersIPv6 || networks != nil { writer.write(prefersIPv6) }
    if networks != nil { writer.write(networks) }
  }
}

extension ServiceRecord.TrafficPolicy: RecordField {}
extension ServiceRecord.TrafficDistribution: RecordField {}
