import Base
import EtcdAPI
import NodeNetworkCore
import Testing

@Suite struct `The state machine that enforces network policies on a node` {
  private var core = PolicyCore(nameServers: [], entropy: 1)
  private var now = Instant(nanoseconds: 0)
  private var cache: Bytes?
  private let addresses = ["10.0.0.1", "fd00::1"].compactMap { IPAddress($0) }
  private let denyAll = KeyValue(key: "/network/policy/policies/x/p", value: #"{"spec":{}}"#)

  /// Returns the kernel commands and the admissions as strings.
  private mutating func step(_ events: PolicyCore.Event..., after seconds: Int = 0) -> [String] {
    now = now + .seconds(seconds)
    var effects: [PolicyCore.Effect] = []
    core.step(events, at: ClockReading(instant: now, wall: .init(milliseconds: 0)), into: &effects)
    for case .save(let contents) in effects { cache = contents }
    return effects.flatMap { effect -> [String] in
      switch effect {
      case .write(let commands):
        commands.map { "\($0) \("\($1)".prefix(while: \.isLetter))" }.sorted()
      case .admit(let uid, let rejection): ["\(rejection == nil ? "admit" : "refuse") \(uid)"]
      case .store, .save, .wake, .log: []
      }
    }
  }

  private func list(_ values: KeyValue...) -> PolicyCore.Event {
    let page = RangeResponse(header: ResponseHeader(revision: 5), kvs: values)
    return .store(.completed(StoreCallID(1), .range(page)))
  }

  /// Attaches a pod that is named after its namespace.
  private mutating func attach(_ name: String, at addresses: [IPAddress]) -> [String] {
    let text = Bytes(#"{"metadata":{"namespace":"\#(name)"}}"#)
    return step(.podUpdated(uid: name, text), .attached(uid: name, addresses))
  }

  @Test mutating func `the kernel is not changed while no policy selects a local pod`() {
    #expect(step(.start(tables: []), list(denyAll)) == [])
    #expect(attach("y", at: addresses) == ["admit y"])
  }

  @Test
  mutating func `a pod may start only once its policies are in the IPv4 and IPv6 kernel tables`() {
    _ = step(.start(tables: []))
    #expect(attach("x", at: addresses) == [])
    #expect(step(list(denyAll)) == ["IPv4 synchronize", "IPv6 synchronize"])
    #expect(step(.done([.v4: .current, .v6: .failed("busy")])) == ["IPv6 synchronize"])
    #expect(step(.done([.v6: .current])) == ["admit x"])
    #expect(step(.addressesChanged(uid: "x", [])) == ["IPv4 remove", "IPv6 remove"])
  }

  @Test
  mutating func `if the kernel rejects the rules, only pods that a policy selects cannot start`() {
    _ = step(.start(tables: []), list(denyAll))
    #expect(attach("x", at: [addresses[0]]) == ["IPv4 synchronize"])
    _ = step(.done([.v4: .failed("no")]))
    #expect(step(.done([.v4: .failed("no")])) == ["refuse x"])
    #expect(attach("y", at: [addresses[0].advanced(by: 1)]) == ["admit y"])
    #expect(step(.tick, after: 1) == ["IPv4 synchronize"])
    _ = step(.done([.v4: .current]))
    #expect(attach("x", at: [addresses[0]]) == ["admit x"])
    #expect(step(.tick, after: 10) == ["IPv4 check"])
    #expect(step(.done([.v4: .mayHaveDrifted])) == ["IPv4 synchronize"])
  }

  @Test
  mutating func `without the store, existing kernel rules are kept and new pods cannot start`() {
    _ = step(.addressesChanged(uid: "x", addresses), .start(tables: [.v4]))
    #expect(attach("x", at: addresses) == ["admit x"])
    #expect(attach("y", at: [addresses[0].advanced(by: 1)]) == [])
    #expect(step(.tick, after: 3) == ["refuse y"])
    #expect(step(list()) == ["IPv4 remove"])
  }

  @Test mutating func `a policy that is missing from a relist is removed`() {
    _ = step(.start(tables: []), list(denyAll))
    _ = attach("x", at: [addresses[0]])
    _ = step(.done([.v4: .current]), .store(.delivered(StoreWatchID(2), .compacted(oldest: 8))))
    #expect(step(list()) == ["IPv4 remove"])
  }

  @Test mutating func `after a reboot without the store, pods are isolated using the disk cache`()
    throws
  {
    let peer = KeyValue(key: "/network/policy/pods/x/peer", value: #"{"addresses":["10.0.9.9"]}"#)
    _ = step(.start(tables: []), list(denyAll, peer))
    let saved = try #require(cache)
    #expect(!saved.text.contains("10.0.9.9"))
    core = PolicyCore(nameServers: [], entropy: 1)
    _ = step(.start(tables: []), .cached(saved))
    #expect(attach("x", at: [addresses[0]]) == [])
    #expect(step(.tick, after: 3) == ["IPv4 synchronize"])
    #expect(step(.done([.v4: .current])) == ["admit x"])
    #expect(step(list()) == ["IPv4 remove"] && cache == nil)
  }

  @Test mutating func `no pod starts if the disk cache is corrupt`() throws {
    _ = step(.start(tables: []), list(denyAll))
    let saved = try #require(cache)
    core = PolicyCore(nameServers: [], entropy: 1)
    _ = step(.start(tables: []), .cached(saved.prefix(saved.count - 1)))
    _ = attach("x", at: [addresses[0]])
    #expect(step(.tick, after: 3) == ["refuse x"])
  }
}
