public import Base
public import NetworkModel
import Objects

/// The service table of one node, with one row for each frontend, computed from the records under
/// `/network/`.
///
///     records --> each Service's claims --> the highest-ranked claim on a frontend is its row
///
/// The cost of a change depends only on the affected Services, not on the table size. The rows
/// depend only on the records, not on the order in which they arrived.
public struct NodeServiceTable: Sendable {
  public private(set) var rows: [Frontend: VirtualService] = [:]

  /// Holds the name of the Service that is being processed, for crash reports.
  let crashContext = CrashContext()
  private var topologies: [NodeTopology]
  private let node: String
  private var services: [ServiceName: ServiceEntry] = [:]
  /// The claims by frontend. Losing claims are kept, so that the next one takes over when the
  /// winner is removed.
  private var candidatesByFrontend: [Frontend: [FrontendCandidate]] = [:]
  private var servicesWithNodePorts: Set<ServiceName> = []
  /// The Services whose rows depend on where their endpoints run.
  private var servicesByTopology: Set<ServiceName> = []
  /// The Services that exceed the limits of a `NodeTopology`.
  private var truncated: Set<ServiceName> = []
  /// The Services whose claims are out of date, each once. It is empty between calls.
  private var stale: [ServiceName] = []

  private struct ServiceEntry {
    /// Slices may come before their Service, and may outlive it.
    var record: ServiceRecord?
    var slices: [String: EndpointsRecord] = [:]
    var candidateFrontends: [Frontend] = []
    var isStale = false
  }

  public init(node: String, networks: [NodeNetworkSettings]) {
    self.node = node
    topologies = networks.map { NodeTopology(node: node, network: $0) }
  }

  var networks: [NodeNetworkSettings] { topologies.map(\.network) }

  /// Messages about the first ten Services that are too large to be served completely.
  var problems: [String] {
    truncated.sorted().prefix(10).map {
      "service \($0.namespace)/\($0.name) is too large and is only partly served; split "
        + "it into several Services. The limits are \(NodeTopology.frontendsMax) address-port pairs, "
        + "\(NodeTopology.backendsMax) endpoints summed over all pairs, and "
        + "\(NodeTopology.sourceRangesMax) source ranges"
    }
  }

  /// Applies changed records, and returns the rows that changed, each at most once.
  public mutating func apply(_ changes: [NetworkChange]) -> [ServiceTableChange] {
    // The first batch is the full list. Reserve capacity, because a growing dictionary rehashes all
    // its keys.
    if services.isEmpty {
      let expected = changes.count / 2
      services.reserveCapacity(expected)
      candidatesByFrontend.reserveCapacity(expected)
      rows.reserveCapacity(expected)
    }
    for change in changes {
      switch change {
      case .service(let name, let record):
        updateService(name) { $0.record = record }
        indexService(record, as: name)
      case .endpoints(let name, let slice, let record):
        updateService(name) { $0.slices[slice] = record }
      case .node(let name, let record):
        for index in topologies.indices
        where name == node && topologies[index].update(serviceRanges: record?.serviceRanges ?? []) {
          markStale(Set(services.keys))
        }
        for index in topologies.indices where topologies[index].update(record, ofNode: name) {
          markStale(servicesByTopology)
        }
      }
    }
    return recomputeStaleServices()
  }

  /// Sets the addresses at which node ports are served, and returns the rows that differ.
  public mutating func setHostAddresses(_ addresses: Set<IPAddress>) -> [ServiceTableChange] {
    for index in topologies.indices where topologies[index].update(hostAddresses: addresses) {
      markStale(servicesWithNodePorts.union(servicesByTopology))
    }
    return recomputeStaleServices()
  }

  // MARK: - Tracking changes

  private mutating func updateService(_ name: ServiceName, _ change: (inout ServiceEntry) -> Void) {
    func applyAndMarkStale(_ entry: inout ServiceEntry) -> Bool {
      change(&entry)
      return exchange(&entry.isStale, with: true)
    }
    let wasStale = applyAndMarkStale(&services[name, default: ServiceEntry()])
    if !wasStale { stale.append(name) }
  }

  private mutating func markStale(_ names: Set<ServiceName>) {
    for name in names.sorted() { updateService(name) { _ in } }
  }

  private mutating func indexService(_ record: ServiceRecord?, as name: ServiceName) {
    servicesWithNodePorts.remove(name)
    servicesByTopology.remove(name)
    guard let record else { return }
    if record.ports.contains(where: { $0.nodePort != nil }) { servicesWithNodePorts.insert(name) }
    let isLocal = record.internalPolicy == .local || record.externalPolicy == .local
    if isLocal || record.distribution != .anywhere { servicesByTopology.insert(name) }
  }

  // MARK: - Computing rows

  private mutating func recomputeStaleServices() -> [ServiceTableChange] {
    var touched: [Frontend] = []
    for name in exchange(&stale, with: []) {
      recomputeFrontendCandidates(of: name, touching: &touched)
    }
    var changes: [ServiceTableChange] = []
    changes.reserveCapacity(touched.count)
    for frontend in touched {
      let old = rows[frontend]
      let new = candidatesByFrontend[frontend]?.min { $0.takesPrecedenceOver($1) }?.row
      if new == nil { candidatesByFrontend[frontend] = nil }
      guard new != old else { continue }
      rows[frontend] = new
      changes.append(ServiceTableChange(frontend, old: old, new: new))
    }
    return changes
  }

  private mutating func recomputeFrontendCandidates(
    of name: ServiceName, touching touched: inout [Frontend]
  ) {
    guard var entry = services[name] else { preconditionFailure("a stale Service has an entry") }
    crashContext.set("service", name.namespace, name.name)
    defer { crashContext.clear() }
    for frontend in entry.candidateFrontends {
      candidatesByFrontend[frontend]?.removeAll { $0.service == name }
    }
    touched += entry.candidateFrontends

    var newClaims: [FrontendCandidate] = []
    truncated.remove(name)
    for topology in topologies {
      guard let record = entry.record else { break }
      var isTruncated = false
      newClaims += topology.frontendCandidates(
        of: name, record, slices: entry.slices, isTruncated: &isTruncated)
      if isTruncated { truncated.insert(name) }
    }
    for claim in newClaims { candidatesByFrontend[claim.frontend, default: []].append(claim) }
    entry.candidateFrontends = newClaims.map(\.frontend)
    touched += entry.candidateFrontends

    entry.isStale = false
    services[name] = entry.record == nil && entry.slices.isEmpty ? nil : entry
  }
}
