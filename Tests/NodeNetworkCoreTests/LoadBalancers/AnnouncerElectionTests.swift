import Base
import NetworkModel
import Objects
import Testing

@testable import NodeNetworkCore

/// A model of nodes on one link with one address, and of the reconciler that updates its record.
private struct Segment {
  let address = IPAddress(.v4, bits: 0xC000_0207)
  let names: [String]
  var record: LoadBalancerAddressRecord
  var elections: [String: AnnouncerElection] = [:]
  /// The nodes whose frames are dropped, in both directions.
  var partitioned: Set<String> = []
  /// The nodes that cannot reach the store, so that their reports and records do not change.
  var withoutStore: Set<String> = []
  var reports: [String: LoadBalancerNodeReport] = [:]
  var hasReconciler = true

  init(_ names: String...) {
    self.names = names
    record = LoadBalancerAddressRecord(
      service: .init(namespace: "a", name: "b"), nodes: names, term: 1)
    run(ticks: 20)
  }

  var holders: [String] { names.filter { elections[$0]?.isHolder == true } }

  mutating func run(ticks: Int) {
    for _ in 0..<ticks {
      for name in names { tick(name) }
      if hasReconciler { record.selectNodes(address, among: reports) }
    }
  }

  private mutating func tick(_ name: String) {
    let hasStore = !withoutStore.contains(name)
    if hasStore {
      var election = elections[name] ?? AnnouncerElection(node: name, record: record)
      election.record = record
      elections[name] = record.nodes.contains(name) ? election : nil
      reports[name] = LoadBalancerNodeReport(
        held: elections[name]?.heldSince.map { [address: $0] } ?? [:])
    }
    elections[name]?.tick()
    elections[name]?.updateOwnership(hasStore: hasStore)
    guard let election = elections[name], !partitioned.contains(name) else { return }
    let stand = LoadBalancerHeartbeat.AddressStatus(
      address: address, term: election.record.term, isHolder: election.isHolder)
    for other in names where !partitioned.contains(other) {
      elections[other]?.receive(stand, from: name)
    }
  }
}

@Suite struct `Load balancer IP election` {
  private let second = Int(Duration.seconds(1) / LoadBalancerAnnouncer.interval)

  @Test func `a standby takes over the address within a second, even without the store`() {
    var segment = Segment("a", "b", "c")
    #expect(segment.holders == ["a"])
    (segment.partitioned, segment.withoutStore) = (["a"], ["a", "b", "c"])
    segment.run(ticks: second - 1)
    #expect(segment.holders == ["b"])
  }

  @Test func `the address does not move back when the failed node returns`() {
    for var segment in [Segment("a", "b"), Segment("a", "b", "c")] {
      (segment.partitioned, segment.withoutStore) = (["a"], ["a"])
      segment.run(ticks: 2 * second)
      (segment.partitioned, segment.withoutStore) = ([], [])
      segment.run(ticks: 5 * second)
      #expect(segment.holders == ["b"] && segment.record.term == 2)
    }
  }

  @Test func `a failed node that restarts before the store is updated does not retake the address`()
  {
    for var segment in [Segment("a", "b"), Segment("a", "b", "c")] {
      (segment.partitioned, segment.withoutStore, segment.hasReconciler) = (["a"], ["a"], false)
      segment.run(ticks: 2 * second)
      (segment.partitioned, segment.withoutStore, segment.elections["a"]) = ([], [], nil)
      for _ in 0..<5 * second {
        segment.run(ticks: 1)
        #expect(segment.holders == ["b"])
      }
      segment.hasReconciler = true
      segment.run(ticks: second)
      #expect(segment.holders == ["b"] && segment.record.nodes[0] == "b")
    }
  }

  @Test func `the store lists the original holder first again after its replacement restarts`() {
    var segment = Segment("a", "b")
    segment.partitioned = ["a"]
    segment.run(ticks: 2 * second)
    #expect(segment.holders == ["a", "b"] && segment.record.nodes == ["b", "a"])
    (segment.partitioned, segment.elections["b"]) = ([], nil)
    segment.run(ticks: second)
    #expect(segment.holders == ["a"] && segment.record.nodes == ["a", "b"])
  }

  @Test func `the holder keeps the address if it restarts before the standbys time out`() {
    for var segment in [Segment("a"), Segment("a", "b"), Segment("a", "b", "c")] {
      segment.elections["a"] = nil
      segment.run(ticks: 2)
      #expect(segment.holders == ["a"])
      segment.run(ticks: 2 * second)
      #expect(segment.holders == ["a"] && segment.record.term == 1)
    }
  }

  @Test func `the holder keeps the address during a store outage`() {
    for var segment in [Segment("a"), Segment("a", "b"), Segment("a", "b", "c")] {
      segment.withoutStore = ["a", "b", "c"]
      segment.run(ticks: 5 * second)
      #expect(segment.holders == ["a"])
    }
  }

  @Test(arguments: [(["a"], "b"), (["b"], "a"), (["a", "b", "c"], "a")])
  func `the node order in the store selects the holder if only heartbeats are lost`(
    partitioned: [String], holder: String
  ) {
    var segment = Segment("a", "b", "c")
    segment.partitioned = Set(partitioned)
    segment.run(ticks: 5 * second)
    #expect(segment.holders == [holder])
  }

  @Test func `two partitioned nodes that both reach the store cause only one change of holder`() {
    var segment = Segment("a", "b")
    segment.partitioned = ["a"]
    segment.run(ticks: 10 * second)
    #expect(segment.holders == ["a", "b"] && segment.record.term == 2)
  }

  @Test func `the nodes converge on one holder after random faults`() {
    for seed: UInt64 in 0..<60 {
      var random = PRNG(seed: seed)
      var segment = seed < 20 ? Segment("a", "b") : Segment("a", "b", "c", "d")
      for _ in 0..<12 {
        let node = segment.names[random.randomBelow(segment.names.count)]
        switch random.randomBelow(4) {
        case 0: segment.partitioned.formSymmetricDifference([node])
        case 1: segment.withoutStore.formSymmetricDifference([node])
        case 2: segment.elections[node] = nil
        default: segment.reports[node] = nil
        }
        segment.run(ticks: random.randomBelow(12))
      }
      (segment.partitioned, segment.withoutStore) = ([], [])
      segment.run(ticks: 2 * second)
      let settled = segment.record
      segment.run(ticks: 2 * second)
      #expect(segment.holders == [settled.nodes[0]] && segment.record == settled, "seed \(seed)")
    }
  }
}
