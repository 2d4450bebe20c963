import Base
import ClusterCore
import Testing

/// Three control plane hosts on one link, with tick phases that are derived from a seed.
private struct Link {
  var isUp = [true, true, true]
  var isReady = [true, true, true]
  /// The host that is isolated in both directions, including ARP.
  var isolated: Int?
  /// The hosts that cannot receive, or cannot send, IP packets between hosts. ARP still works.
  var (inboundBlocked, outboundBlocked): (Int?, Int?)
  private(set) var everHeld: Set<Int> = []
  private(set) var moves = 0
  private var elections: [VirtualIPElection]
  private let phases: [Int]
  private var milliseconds = 0

  private static let addresses = (1...3).map { IPv4Address(bits: 0x0A00_0000 + $0) }

  init(seed: UInt64) {
    var random = PRNG(seed: seed)
    phases = (0..<3).map { _ in Int(random.next() % 20) * 10 }
    elections = Self.addresses.map {
      VirtualIPElection(localAddress: $0, isHolder: false, now: Instant(nanoseconds: 0))
    }
    advance(2000)
    (moves, everHeld) = (0, [])
  }

  var holders: [Int] { (0..<3).filter { isUp[$0] && elections[$0].isHolder } }

  private func hasQuorum(_ host: Int) -> Bool {
    let connected = (0..<3).filter {
      isUp[$0] && ![isolated, inboundBlocked, outboundBlocked].contains($0)
    }
    return connected.count >= 2 && connected.contains(host)
  }

  mutating func advance(_ time: Int) {
    for _ in 0..<time / 10 {
      milliseconds += 10
      let (now, before) = (Instant(nanoseconds: 0) + .milliseconds(milliseconds), holders)
      for host in 0..<3 where isUp[host] && milliseconds % 200 == phases[host] {
        let others = Self.addresses.filter { $0 != Self.addresses[host] }
        let claim = elections[host].tick(isReady: isReady[host], others: others, now: now)
        if elections[host].hasConflict, hasQuorum(host) {
          elections[host].confirmQuorum(startedAt: now, now: now)
        }
        for other in 0..<3
        where other != host && isUp[other] && isolated != host && isolated != other {
          if let claim, outboundBlocked != host, inboundBlocked != other {
            elections[other].receive(claim, now: now)
          }
          if elections[host].needsARPProbe, elections[other].isHolder {
            elections[host].observeOtherHolder(now: now)
          }
          let announces = claim != nil && milliseconds % 1000 == phases[host]
          if announces { elections[other].observeOtherHolder(now: now) }
        }
      }
      everHeld.formUnion(holders)
      if holders != before { moves += 1 }
    }
  }
}

@Suite struct `Election of the API address holder` {
  private static let seeds: Range<UInt64> = 0..<50

  @Test func `the virtual IP has one holder and does not move in a healthy cluster`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.advance(10_000)
      #expect(link.holders == [0] && link.moves == 0, "seed \(seed)")
    }
  }

  @Test func `the virtual IP moves once within two seconds of a host failure, and not back`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.isUp[0] = false
      link.advance(1600)
      #expect(link.holders == [1] && link.moves == 1, "seed \(seed)")
      link.isUp[1] = false
      link.advance(2000)
      #expect(link.holders == [2], "seed \(seed)")
    }
  }

  @Test func `the virtual IP moves after a long API server restart, but not a short one`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.isReady[0] = false
      link.advance(1500)
      #expect(link.holders == [0], "seed \(seed)")
      link.advance(1500)
      link.isReady[0] = true
      link.advance(5000)
      #expect(link.holders == [1], "seed \(seed)")
    }
  }

  @Test func `the virtual IP does not move while no API server is ready`() {
    var link = Link(seed: 1)
    link.isReady = [false, false, false]
    link.advance(10_000)
    #expect(link.holders == [0] && link.moves == 0)
  }

  @Test func `the virtual IP has one holder again as soon as a partition ends`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.isolated = 0
      link.advance(3000)
      #expect(link.holders == [0, 1], "seed \(seed)")
      link.isolated = nil
      link.advance(200)
      #expect(link.holders == [0], "seed \(seed)")
    }
  }

  @Test func `a host does not claim the virtual IP immediately after it was stalled`() {
    let (start, own) = (Instant(nanoseconds: 0), IPv4Address(bits: 1))
    var election = VirtualIPElection(localAddress: own, isHolder: false, now: start)
    #expect(election.tick(isReady: true, others: [], now: start + .seconds(5)) == nil)
    #expect(election.tick(isReady: true, others: [], now: start + .milliseconds(5200)) != nil)
  }

  @Test func `a host without quorum does not claim the virtual IP after a late timer`() {
    for delay in stride(from: 200, through: 2000, by: 50) {
      for late in 0..<10 {
        var now = Instant(nanoseconds: 0)
        var election = VirtualIPElection(
          localAddress: IPv4Address(bits: 1), isHolder: false, now: now)
        for tick in 0..<20 {
          now = now + .milliseconds(tick == late ? delay : 200)
          let claim = election.tick(isReady: true, others: [], now: now)
          #expect(claim == nil, "tick \(late) after \(delay) ms")
          if election.needsARPProbe { election.observeOtherHolder(now: now) }
        }
      }
    }
  }

  @Test(arguments: [200, 550, 850])
  func `a host whose timers are all late still claims and releases the virtual IP`(interval: Int) {
    var now = Instant(nanoseconds: 0)
    var election = VirtualIPElection(localAddress: IPv4Address(bits: 1), isHolder: false, now: now)
    for hasOtherHolder in [false, true, false] {
      for _ in 0..<10 {
        now = now + .milliseconds(interval)
        _ = election.tick(isReady: true, others: [], now: now)
        if hasOtherHolder { election.observeOtherHolder(now: now) }
      }
      #expect(election.isHolder == !hasOtherHolder)
    }
  }

  /// A host counts as ready for 8 seconds after it has lost the store.
  @Test(arguments: [(true, true), (true, false), (false, true)])
  func `a host without quorum releases the virtual IP and does not claim it`(
    blocksInbound: Bool, blocksOutbound: Bool
  ) {
    for seed in Self.seeds.prefix(8) {
      for victim in 0..<3 {
        var link = Link(seed: seed)
        (link.inboundBlocked, link.outboundBlocked) = (
          blocksInbound ? victim : nil, blocksOutbound ? victim : nil
        )
        link.advance(4500)
        if blocksOutbound { #expect(!link.holders.contains(victim), "seed \(seed)") }
        link.advance(3500)
        link.isReady[victim] = false
        link.advance(6000)
        let (holders, moves) = (link.holders, link.moves)
        #expect(holders.count == 1 && holders != [victim], "seed \(seed)")
        #expect(victim == 0 || link.everHeld == [0], "seed \(seed)")
        link.advance(20_000)
        (link.inboundBlocked, link.outboundBlocked, link.isReady[victim]) = (nil, nil, true)
        link.advance(5000)
        #expect(link.holders == holders && link.moves == moves, "seed \(seed)")
      }
    }
  }

  @Test func `the virtual IP has a holder while no host has quorum`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      (link.isUp, link.isReady) = ([false, false, true], [false, false, false])
      link.advance(4500)
      #expect(link.holders == [2], "seed \(seed)")
      link.advance(20_000)
      #expect(link.holders == [2] && link.moves == 1, "seed \(seed)")
    }
  }
}

@Suite struct `The schedule of the API address holder` {
  private static let (own, peer) = (IPv4Address(bits: 2), IPv4Address(bits: 1))
  private static let start = Instant(nanoseconds: 0)
  private var core = VirtualIPCore(localAddress: own, peers: [peer], isHolder: true, now: start)

  private mutating func step(_ event: VirtualIPCore.Event, at milliseconds: Int) -> [VirtualIPCore
    .Effect]
  {
    var effects: [VirtualIPCore.Effect] = []
    let moment = ClockReading(
      instant: Self.start + .milliseconds(milliseconds), wall: WallTime(milliseconds: 0))
    core.step([event], at: moment, into: &effects)
    return effects
  }

  @Test mutating func `ticks do not drift, and only one probe runs at a time`() {
    #expect(step(.tick, at: 0) == [.wake(Self.start + .milliseconds(200))])
    #expect(
      step(.tick, at: 230) == [
        .send(.init(holder: Self.own, isReady: true), to: [Self.peer]),
        .syncAddress(isHolder: true, announces: true), .probeAPIServer(checksStore: false),
        .monitorARP, .wake(Self.start + .milliseconds(400)),
      ])
    _ = step(.conflict, at: 300)
    #expect(!step(.tick, at: 400).contains(.probeAPIServer(checksStore: true)))
    _ = step(.probed(isServing: true, hasStore: false), at: 500)
    #expect(step(.tick, at: 600).contains(.probeAPIServer(checksStore: true)))
  }

  @Test mutating func `a better claim releases the address before the next tick`() {
    let effects = step(.claim(.init(holder: Self.peer, isReady: true)), at: 10)
    #expect(
      effects.prefix(2) == [
        .logChange(isHolder: false), .syncAddress(isHolder: false, announces: true),
      ])
  }
}
