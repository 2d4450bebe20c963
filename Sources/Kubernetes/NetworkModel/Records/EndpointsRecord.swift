public import Base
public import JSON
import Objects

/// The fields of an EndpointSlice that proxies and DNS servers use.
public struct EndpointsRecord: Hashable, Sendable {
  /// Every endpoint of the slice listens on all of these ports.
  public var ports: [NamedPort]
  public var endpoints: [Endpoint]

  /// The label by which a slice names its Service.
  public static let serviceLabel = "kubernetes.io/service-name"
  /// The slice annotation that lists the group of each endpoint, in order and separated by commas.
  public static let groupsAnnotation = "keelson.dev/endpoint-groups"

  public struct Endpoint: Hashable, Sendable {
    public var address: IPAddress
    public var state: State
    public var node: String?
    public var zone: String?
    public var hostname: String?
    /// The pod's traffic group: its value for the label that the Service's `TrafficWeights` names.
    public var group: String?

    public init(
      _ address: IPAddress, state: State = .ready, node: String? = nil, zone: String? = nil,
      hostname: String? = nil
    ) {
      self.address = address
      self.state = state
      self.node = node
      self.zone = zone
      self.hostname = hostname
    }
  }

  /// The state of an endpoint. An endpoint in neither state gets no traffic and no DNS name, so it
  /// is omitted from the record.
  public enum State: UInt8, Sendable {
    /// The endpoint is ready. With `publishNotReadyAddresses`, the slice marks every pod as ready.
    case ready = 0
    /// Terminating but still serving. It has no DNS name, and is used only if none is ready.
    case terminating = 1
  }

  public init(ports: [NamedPort], endpoints: [Endpoint]) {
    self.ports = ports
    self.endpoints = endpoints
  }
}

// MARK: - Conversion from the API object

extension EndpointsRecord {
  /// Missing fields get the API's defaults.
  public init(_ slice: JSONObject) {
    let slice = DiscoveryV1.EndpointSlice(slice)
    ports = slice.ports.compactMap { NamedPort(CoreV1.ServicePort($0.json)) }
    // Groups are matched by index, so elements that are not objects must be counted.
    let listed = slice.addressType == "FQDN" ? [] : slice.value.arrayMember("endpoints")
    let groups = (slice.metadata.annotations[Self.groupsAnnotation] ?? "")
      .split(byte: ",", omittingEmptySubsequences: false)
    endpoints = listed.enumerated().compactMap { index, json in
      var endpoint = Endpoint(DiscoveryV1.Endpoint(value: json))
      if index < groups.count, !groups[index].isEmpty { endpoint?.group = String(groups[index]) }
      return endpoint
    }
  }
}

extension EndpointsRecord.Endpoint {
  fileprivate init?(_ endpoint: DiscoveryV1.Endpoint) {
    let conditions = endpoint.conditions
    let isReady = conditions.ready != false
    guard isReady || conditions.serving != false && conditions.terminating == true,
      // The API defines no meaning for additional addresses.
      let address = endpoint.addresses.first.flatMap({ IPAddress($0) })
    else { return nil }
    self.init(
      address, state: isReady ? .ready : .terminating, node: endpoint.nodeName?.nonEmpty,
      zone: endpoint.zone?.nonEmpty, hostname: endpoint.hostname?.nonEmpty)
  }
}

// MARK: - Store encoding

/// The binary encoding. The groups come last, and a stored record may end before them.
extension EndpointsRecord: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    ports = try reader.read()
    endpoints = try reader.read()
    guard reader.hasMore else { return }
    let groups: [String?] = try reader.read()
    for (index, group) in zip(endpoints.indices, groups) { endpoints[index].group = group }
  }

  func write(to writer: inout RecordWriter) {
    writer.write(ports)
    writer.write(endpoints)
    guard endpoints.contains(where: { $0.group != nil }) else { return }
    writer.write(endpoints.map(\.group))
  }
}

extension EndpointsRecord.Endpoint: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    address = try reader.read()
    state = try reader.read()
    node = try reader.read()
    zone = try reader.read()
    hostname = try reader.read()
  }

  func write(to writer: inout RecordWriter) {
    writer.write(address)
    writer.write(state)
    writer.write(node)
    writer.write(zone)
    writer.write(hostname)
  }
}

extension EndpointsRecord.State: RecordField {}
