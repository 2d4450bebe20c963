public import Base
public import EtcdAPI
public import NetworkModel

/// Draws the traffic for load balancers' addresses to this node, by answering ARP and neighbour
/// discovery for those that it holds.
///
/// No device ever gets such an address. The proxy's rules take the packets for a Service's ports,
/// and the host's own servers stay out of reach there. A process that is killed or hangs answers no
/// more, and leaves nothing in the kernel.
public struct Announcer: Core, Sendable {
  private let node: String
  private var links: [Link] = []
  private var records: [IPAddress: BalancerRecord] = [:]
  /// The addresses for which this node is chosen, in order.
  private var posts: [Post] = []
  private var watches: [IPAddress: AddressWatch] = [:]
  private var reporter: LeasedReporter<BalancerReport>
  private var storeHeard: Instant?
  private var tickDue: Instant?
  private var calls: UInt64 = 0
  private var random: PRNG

  static let interval = Duration.milliseconds(125)
  /// This outlasts an election in the store, and the client's move to another member.
  private static let storePatience = Duration.seconds(15)

  /// An Ethernet device of the host, with one of its networks.
  public struct Link: Hashable, Sendable {
    public let index: UInt32
    let station: [UInt8]
    let network: IPRange

    public init(index: UInt32, station: [UInt8], network: IPRange) {
      self.index = index
      self.station = station
      self.network = network
    }
  }

  /// An address, and the link on which neighbours ask for it.
  public struct Post: Hashable, Sendable {
    public let address: IPAddress
    public let link: Link
  }

  public enum Event: CoreEvent, Sendable {
    case tick
    /// These are all records that the store has.
    case records([IPAddress: BalancerRecord])
    case links([Link])
    /// The IP families for which the node has an established BGP session.
    case bgpFamilies(Set<IPFamily>)
    case frame(Frame, link: UInt32)
    case store(StoreEvent)
  }

  public enum Effect: Hashable, Sendable {
    /// From now on the beats and the questions for exactly these are wanted.
    case listen([Post])
    case send(Frame, link: UInt32)
    case store(StoreEffect)
    case wake(Instant)
    case note(Note)
  }

  public init(node: String, entropy: UInt64) {
    self.node = node
    reporter = LeasedReporter(BalancerReport(), at: BalancerReport.key(node))
    random = PRNG(seed: entropy)
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let now = moment.instant
    let isTick = tickDue ?? now <= now
    if isTick {
      tickDue = now + Self.interval
      for post in posts { watches[post.address]?.tick() }
    }
    for event in events { take(event, now: now, &effects) }
    let hasMoved = decide(now: now, &effects)
    if isTick || hasMoved { speak(&effects) }
    // Answers come last, since a beat of this very step may have cost the node an address.
    for case .frame(let frame, let link) in events { answer(frame, on: link, &effects) }
    if let call = reporter.callDue(now: now) {
      calls += 1
      effects.append(.store(.call(StoreCallID(calls), call)))
    }
    let times = [posts.isEmpty ? nil : tickDue, reporter.nextDue]
    if let due = times.compactMap({ $0 }).min() { effects.append(.wake(due)) }
  }

  private mutating func take(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    switch event {
    case .tick, .store(.delivered): break
    case .records(let all):
      (records, storeHeard) = (all, now)
      takePosts(&effects)
    case .links(let all):
      links = all
      reporter.report.networks = Set(all.map(\.network)).sorted()
      takePosts(&effects)
    case .bgpFamilies(let families): reporter.report.bgpFamilies = families
    case .frame(let frame, let index):
      guard let beat = Beat(frame) else { return }
      for stand in beat.stands where link(for: stand.address)?.index == index {
        watches[stand.address]?.hear(stand, from: beat.node)
      }
    case .store(.answered(_, let answer)):
      reporter.take(answer, now: now, random: &random)
      if !reporter.isFailing { storeHeard = now }
    }
  }

  private mutating func takePosts(_ effects: inout [Effect]) {
    let former = (posts: posts, watches: watches)
    (posts, watches) = ([], [:])
    for (address, record) in records.sorted(by: { $0.key < $1.key }) {
      guard record.nodes.contains(node), let link = link(for: address) else { continue }
      posts.append(Post(address: address, link: link))
      watches[address] = former.watches[address] ?? AddressWatch(node: node, record: record)
      watches[address]?.record = record
    }
    if posts != former.posts { effects.append(.listen(posts)) }
  }

  private func link(for address: IPAddress) -> Link? {
    links.filter { $0.network.contains(address) }.max {
      $0.network.prefixLength < $1.network.prefixLength
    }
  }

  /// Returns whether an address has come or gone.
  private mutating func decide(now: Instant, _ effects: inout [Effect]) -> Bool {
    let hasStore = storeHeard.map { now - $0 < Self.storePatience } ?? false
    for post in posts { watches[post.address]?.decide(hasStore: hasStore) }
    let held = watches.compactMapValues(\.heldSince)
    guard held != reporter.report.held else { return false }
    for address in Set(held.keys).symmetricDifference(reporter.report.held.keys).sorted() {
      let text = "\(held[address] == nil ? "stopped" : "started") announcing a load balancer IP"
      effects.append(
        .note(Note(isWarning: false, text: text, fields: [["address", "\(address)"]])))
    }
    reporter.report.held = held
    return true
  }

  private func speak(_ effects: inout [Effect]) {
    for link in links {
      var frames: [Frame] = []
      var stands: [Beat.Stand] = []
      for post in posts where post.link == link {
        guard let watch = watches[post.address] else { continue }
        stands.append(.init(address: post.address, term: watch.record.term, holds: watch.holds))
        if watch.announces { frames.append(.announcing(post.address, at: link.station)) }
      }
      frames += Beat(node: node, stands: stands).frames(from: link.station)
      effects += frames.map { .send($0, link: link.index) }
    }
  }

  private func answer(_ frame: Frame, on index: UInt32, _ effects: inout [Effect]) {
    guard let question = NeighbourRequest(frame), watches[question.address]?.holds == true,
      let link = link(for: question.address), link.index == index,
      // A bridge may send the host's own question back to it.
      frame.source != link.station
    else { return }
    effects.append(.send(question.answer(from: link.station), link: index))
  }
}

extension BalancerReport: LeasedReport {}
