public import Base
public import EtcdAPI
public import NetworkModel

/// Attracts the traffic for load balancer IPs to this node, by responding to ARP and neighbor
/// discovery requests for the addresses that it holds.
///
/// The addresses are never assigned to a device. The proxy's rules handle the packets for Service
/// ports, and the host's own servers are unreachable at these addresses. A killed or hung process
/// stops responding and leaves no state in the kernel.
public struct LoadBalancerAnnouncer: Core, Sendable {
  private let node: String
  private var links: [Link] = []
  private var records: [IPAddress: LoadBalancerAddressRecord] = [:]
  /// The load balancer IPs for which this node is a candidate announcer, sorted.
  private var bindings: [AddressBinding] = []
  private var elections: [IPAddress: AnnouncerElection] = [:]
  private var reporter: LeasedStatusReporter<LoadBalancerNodeReport>
  private var lastStoreContact: Instant?
  private var tickDue: Instant?
  private var calls: UInt64 = 0
  private var random: PRNG

  static let interval = Duration.milliseconds(125)
  /// The time after which the store counts as unreachable. It is longer than a leader election plus
  /// the client's failover to another member.
  private static let storeTimeout = Duration.seconds(15)

  public struct Link: Hashable, Sendable {
    public let index: UInt32
    let macAddress: [UInt8]
    let network: IPRange

    public init(index: UInt32, macAddress: [UInt8], network: IPRange) {
      self.index = index
      self.macAddress = macAddress
      self.network = network
    }
  }

  /// An address, and the link on which neighbors resolve it.
  public struct AddressBinding: Hashable, Sendable {
    public let address: IPAddress
    public let link: Link
  }

  public enum Event: CoreEvent, Sendable {
    case tick
    case records([IPAddress: LoadBalancerAddressRecord])
    case links([Link])
    case bgpFamilies(Set<IPFamily>)
    case frame(EthernetFrame, link: UInt32)
    case store(StoreEvent)
  }

  public enum Effect: Hashable, Sendable {
    /// Listen for heartbeats and neighbor requests for exactly these addresses.
    case listen([AddressBinding])
    case send(EthernetFrame, link: UInt32)
    case store(StoreEffect)
    case wake(Instant)
    case log(LogMessage)
  }

  public init(node: String, entropy: UInt64) {
    self.node = node
    reporter = LeasedStatusReporter(
      LoadBalancerNodeReport(), at: LoadBalancerNodeReport.storeKey(node))
    random = PRNG(seed: entropy)
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    let isTick = tickDue ?? now <= now
    if isTick {
      tickDue = now + Self.interval
      for binding in bindings { elections[binding.address]?.tick() }
    }
    for event in events { handle(event, now: now, &effects) }
    let hasChanged = updateElections(now: now, &effects)
    if isTick || hasChanged { sendHeartbeats(&effects) }
    // Respond last, because a heartbeat in this step may have made the node release an address.
    for case .frame(let frame, let link) in events {
      respondToNeighbourRequest(frame, on: link, &effects)
    }
    if let call = reporter.nextCall(now: now) {
      calls += 1
      effects.append(.store(.call(StoreCallID(calls), call)))
    }
    let times = [bindings.isEmpty ? nil : tickDue, reporter.nextDue]
    if let due = times.compactMap({ $0 }).min() { effects.append(.wake(due)) }
  }

  private mutating func handle(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    switch event {
    case .tick, .store(.delivered): break
    case .records(let all):
      (records, lastStoreContact) = (all, now)
      updateBindings(&effects)
    case .links(let all):
      links = all
      reporter.report.networks = Set(all.map(\.network)).sorted()
      updateBindings(&effects)
    case .bgpFamilies(let families): reporter.report.bgpFamilies = families
    case .frame(let frame, let index):
      guard let heartbeat = LoadBalancerHeartbeat(frame) else { return }
      for status in heartbeat.statuses where link(for: status.address)?.index == index {
        elections[status.address]?.receive(status, from: heartbeat.node)
      }
    case .store(.completed(_, let response)):
      reporter.handle(response, now: now, random: &random)
      if !reporter.isFailing { lastStoreContact = now }
    }
  }

  private mutating func updateBindings(_ effects: inout [Effect]) {
    let previous = (bindings: bindings, elections: elections)
    (bindings, elections) = ([], [:])
    for (address, record) in records.sorted(by: { $0.key < $1.key }) {
      guard record.nodes.contains(node), let link = link(for: address) else { continue }
      bindings.append(AddressBinding(address: address, link: link))
      elections[address] =
        previous.elections[address] ?? AnnouncerElection(node: node, record: record)
      elections[address]?.record = record
    }
    if bindings != previous.bindings { effects.append(.listen(bindings)) }
  }

  private func link(for address: IPAddress) -> Link? {
    links.filter { $0.network.contains(address) }.max {
      $0.network.prefixLength < $1.network.prefixLength
    }
  }

  /// Updates the elections, and returns whether an address was acquired or released.
  private mutating func updateElections(now: Instant, _ effects: inout [Effect]) -> Bool {
    let hasStore = lastStoreContact.map { now - $0 < Self.storeTimeout } ?? false
    for binding in bindings { elections[binding.address]?.updateOwnership(hasStore: hasStore) }
    let held = elections.compactMapValues(\.heldSince)
    guard held != reporter.report.held else { return false }
    for address in Set(held.keys).symmetricDifference(reporter.report.held.keys).sorted() {
      let text = "\(held[address] == nil ? "stopped" : "started") announcing a load balancer IP"
      effects.append(.log(LogMessage(text: text, fields: [["address", "\(address)"]])))
    }
    reporter.report.held = held
    return true
  }

  private func sendHeartbeats(_ effects: inout [Effect]) {
    for link in links {
      var frames: [EthernetFrame] = []
      var statuses: [LoadBalancerHeartbeat.AddressStatus] = []
      for binding in bindings where binding.link == link {
        guard let election = elections[binding.address] else { continue }
        statuses.append(
          .init(address: binding.address, term: election.record.term, isHolder: election.isHolder))
        if election.shouldAnnounce {
          frames.append(.announcement(binding.address, at: link.macAddress))
        }
      }
      frames += LoadBalancerHeartbeat(node: node, statuses: statuses).frames(from: link.macAddress)
      effects += frames.map { .send($0, link: link.index) }
    }
  }

  private func respondToNeighbourRequest(
    _ frame: EthernetFrame, on index: UInt32, _ effects: inout [Effect]
  ) {
    guard let request = NeighbourRequest(frame), elections[request.address]?.isHolder == true,
      let link = link(for: request.address), link.index == index,
      // A bridge may send the host's own request back to it.
      frame.source != link.macAddress
    else { return }
    effects.append(.send(request.response(from: link.macAddress), link: index))
  }
}

extension LoadBalancerNodeReport: LeasedStatusReport {}
