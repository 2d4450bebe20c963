import Base
import ClusterCore
import Testing

/// Three control hosts on one link, whose ticks have phases that a seed draws.
private struct Link {
  var isUp = [true, true, true]
  var isReady = [true, true, true]
  /// This host hears nobody, and nobody hears it.
  var cutOff: Int?
  private(set) var moves = 0
  private var elections: [AddressElection]
  private let phases: [Int]
  private var milliseconds = 0

  private static let addresses = (1...3).map { IPv4Address(bits: 0x0A00_0000 + $0) }

  init(seed: UInt64) {
    var random = PRNG(seed: seed)
    phases = (0..<3).map { _ in Int(random.next() % 20) * 10 }
    elections = Self.addresses.map {
      AddressElection(own: $0, holds: false, now: Instant(nanoseconds: 0))
    }
    pass(2000)
    moves = 0
  }

  var holders: [Int] { (0..<3).filter { isUp[$0] && elections[$0].holds } }

  mutating func pass(_ time: Int) {
    for _ in 0..<time / 10 {
      milliseconds += 10
      let (now, before) = (Instant(nanoseconds: 0) + .milliseconds(milliseconds), holders)
      for host in 0..<3 where isUp[host] && milliseconds % 200 == phases[host] {
        let others = Self.addresses.filter { $0 != Self.addresses[host] }
        guard let claim = elections[host].tick(isReady: isReady[host], others: others, now: now)
        else { continue }
        for other in 0..<3 where isUp[other] && cutOff != host && cutOff != other {
          elections[other].hear(claim, now: now)
        }
      }
      if holders != before { moves += 1 }
    }
  }
}

@Suite struct `The API's address` {
  private static let seeds: Range<UInt64> = 0..<50

  @Test func `has one holder, and stays there`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.pass(10_000)
      #expect(link.holders == [0] && link.moves == 0, "seed \(seed)")
    }
  }

  @Test func `moves once when its host is lost, within two seconds, and does not move back`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.isUp[0] = false
      link.pass(1600)
      #expect(link.holders == [1] && link.moves == 1, "seed \(seed)")
      link.isUp[1] = false
      link.pass(2000)
      #expect(link.holders == [2], "seed \(seed)")
    }
  }

  @Test func `stays through a short restart of the API server, and leaves one that stays away`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.isReady[0] = false
      link.pass(1500)
      #expect(link.holders == [0], "seed \(seed)")
      link.pass(1500)
      link.isReady[0] = true
      link.pass(5000)
      #expect(link.holders == [1], "seed \(seed)")
    }
  }

  @Test func `stays where it is while no API server is ready`() {
    var link = Link(seed: 1)
    link.isReady = [false, false, false]
    link.pass(10_000)
    #expect(link.holders == [0] && link.moves == 0)
  }

  @Test func `has one holder again as soon as a partition ends`() {
    for seed in Self.seeds {
      var link = Link(seed: seed)
      link.cutOff = 0
      link.pass(3000)
      #expect(link.holders == [0, 1], "seed \(seed)")
      link.cutOff = nil
      link.pass(200)
      #expect(link.holders == [0], "seed \(seed)")
    }
  }

  @Test func `is not taken by a host that was only stalled itself`() {
    let (start, own) = (Instant(nanoseconds: 0), IPv4Address(bits: 1))
    var election = AddressElection(own: own, holds: false, now: start)
    #expect(election.tick(isReady: true, others: [], now: start + .seconds(5)) == nil)
    #expect(election.tick(isReady: true, others: [], now: start + .milliseconds(5200)) != nil)
  }
}
