import Base
import Netlink
import NodeNetworkCore
import Testing

@Suite struct `An IPVS plan` {
  private static let network = NodeNetworkSettings(
    nodeAddress: IPAddress(.v4, bits: 0xC000_0201),
    clusterRange: IPRange(IPAddress(.v4, bits: 0x0AF4_0000), prefixLength: 16),
    serviceRange: IPRange(IPAddress(.v4, bits: 0x0A60_0000), prefixLength: 12))
  private static let pods = (2...5).map { port80(0x0AF4_0000 + $0) }
  private static let frontends = [0x0A60_0007, 0xC000_0201].flatMap { bits in
    IPProtocol.allCases.map { Frontend(port80(bits), $0) }
  }
  private static let start = Instant(nanoseconds: 0)

  private static func port80(_ bits: UInt32) -> IPEndpoint {
    IPEndpoint(IPAddress(.v4, bits: UInt128(bits)), port: 80)
  }

  /// A model of IPVS. It rejects the commands that the kernel rejects, and also those that change
  /// nothing.
  private struct Kernel {
    var services: [IPVSService] = []
    var destinations: IPVSPlan.Destinations = [:]

    mutating func perform(_ commands: [IPVSCommand]) throws {
      for command in commands {
        let isAccepted = accepts(command)
        try #require(isAccepted, "\(command)")
      }
    }

    private mutating func accepts(_ command: IPVSCommand) -> Bool {
      switch command {
      case .addService(let service):
        services.append(service)
        return destinations.updateValue([], forKey: service.key) == nil
      case .setService(let service):
        let before = services
        services = before.map { $0.key == service.key ? service : $0 }
        return services != before
      case .deleteService(let key):
        services.removeAll { $0.key == key }
        return destinations.removeValue(forKey: key) != nil
      case .addDestination(let key, let pod, let weight):
        return replace(pod, of: key, weight: weight) == nil && destinations[key] != nil
      case .setDestination(let key, let pod, let weight):
        return ![nil, weight].contains(replace(pod, of: key, weight: weight))
      case .deleteDestination(let key, let pod): return replace(pod, of: key, weight: nil) != nil
      }
    }

    /// Returns the previous weight.
    @discardableResult
    mutating func replace(_ pod: IPEndpoint, of key: IPVSService.Key, weight: UInt32?) -> UInt32? {
      let old = destinations[key]?.first { $0.endpoint == pod }
      destinations[key]?.removeAll { $0.endpoint == pod }
      if let weight { destinations[key]?.append(IPVSDestination(pod, weight: weight)) }
      return old?.weight
    }

    func matches(_ row: VirtualService?, at frontend: Frontend, isDrained: Bool) -> Bool {
      let key = IPVSService.Key(frontend.endpoint, frontend.transport)
      let counted = destinations[key]?.filter {
        isDrained || key.transport == .udp || $0.weight > 0
      }
      return counted.map(Set.init) == row.map { Set($0.backends.map { .init($0, weight: 1) }) }
        && services.first { $0.key == key }?.persistenceSeconds == row?.affinitySeconds
    }
  }

  @Test func `an endpoint at a broadcast address of the host is never written`() throws {
    var (plan, kernel) = (IPVSPlan(Self.network, scheduler: .rr), Kernel())
    let (frontend, broadcast) = (Self.frontends[0], Self.port80(0xC000_02FF))
    // A network of two addresses has no broadcast address (RFC 3021).
    let pair = IPRange(Self.pods[0].address, prefixLength: 31)
    plan.excludeBroadcasts(of: [IPRange(Self.network.nodeAddress, prefixLength: 24), pair])
    let sound = VirtualService(.clusterIP, backends: Self.pods)
    let odd = VirtualService(.clusterIP, backends: Self.pods + [broadcast])
    try kernel.perform(plan.synchronize([], [:], with: [frontend: odd], now: Self.start))
    #expect(kernel.matches(sound, at: frontend, isDrained: true))
    for (old, new) in [(odd, sound), (sound, odd)] {
      let commands = plan.apply([ServiceTableChange(frontend, old: old, new: new)], now: Self.start)
      #expect(commands.isEmpty)
    }
  }

  @Test(arguments: UInt64(1)...10)
  func `IPVS converges after changes, drift and restarts, and only differences are written`(
    seed: UInt64
  )
    throws
  {
    var random = PRNG(seed: seed)
    var (plan, kernel) = (IPVSPlan(Self.network, scheduler: .rr), Kernel())
    var table: [Frontend: VirtualService] = [:]
    let foreign = IPVSService(.init(Self.port80(0xCB00_7101), .tcp), scheduler: "wlc")
    try kernel.perform([.addService(foreign)])
    for _ in 0..<150 {
      var changes: [ServiceTableChange] = []
      for frontend in Self.frontends where random.randomBelow(3) == 0 {
        let row = VirtualService(
          .clusterIP, backends: Self.pods.filter { _ in random.randomBelow(2) == 0 },
          affinitySeconds: [nil, 10, 20][random.randomBelow(3)])
        let new = random.randomBelow(5) == 0 ? nil : row
        changes.append(ServiceTableChange(frontend, old: table[frontend], new: new))
        table[frontend] = new
      }
      if random.randomBelow(4) == 0 {
        let drifting = kernel.services[random.randomBelow(kernel.services.count)].key
        kernel.replace(Self.pods[0], of: drifting, weight: [nil, 0, 1, 7][random.randomBelow(4)])
        if random.randomBelow(2) == 0 {
          plan = IPVSPlan(Self.network, scheduler: [.rr, .mh][random.randomBelow(2)])
        }
        try kernel.perform(
          plan.synchronize(kernel.services, kernel.destinations, with: table, now: Self.start))
      } else {
        try kernel.perform(plan.apply(changes, now: Self.start))
      }
      if random.randomBelow(4) == 0 {
        try kernel.perform(plan.removeDrainedDestinations(kernel.destinations, now: Self.start))
        #expect(plan.nextDue == nil)
      }
      let isDrained = plan.nextDue == nil
      let wrong = Self.frontends.filter { !kernel.matches(table[$0], at: $0, isDrained: isDrained) }
      try #require(wrong == [])
    }
    try kernel.perform(IPVSPlan.removalCommands(from: kernel.services))
    #expect(kernel.services == [foreign])
  }

  @Test func `a replaced endpoint drains for at most fifteen minutes`() {
    let (frontend, old, new) = (Self.frontends[0], Self.pods[0], Self.pods[1])
    let key = IPVSService.Key(frontend.endpoint, .tcp)
    let rows = [old, new].map { VirtualService(.clusterIP, backends: [$0]) }
    var plan = IPVSPlan(Self.network, scheduler: .rr)
    let swap = plan.apply(
      [ServiceTableChange(frontend, old: rows[0], new: rows[1])], now: Self.start)
    #expect(swap == [.addDestination(key, new, weight: 1), .setDestination(key, old, weight: 0)])

    let services = [IPVSService(key, scheduler: "rr", flags: .spare)]
    let busy = [key: [IPVSDestination(old, weight: 0, connections: 1), .init(new, weight: 1)]]
    let (late, end) = (Self.start + .seconds(899), Self.start + .seconds(900))
    #expect(plan.synchronize(services, busy, with: [frontend: rows[1]], now: late) == [])
    #expect(plan.removeDrainedDestinations(busy, now: late) == [])
    #expect(plan.nextDue == end)
    #expect(plan.removeDrainedDestinations(busy, now: end) == [.deleteDestination(key, old)])
  }

  @Test func `conn_reuse_mode is enabled only on kernels where it drops no packets`() {
    let modes = ["4.19.0-27-amd64", "5.8.18", "5.9-rc1", "5.15.0-91-generic", "6.1.0\n"].map {
      IPVSSysctl.requiredSysctls(forKernel: $0).first { $0.name == "conn_reuse_mode" }?.value
    }
    #expect(modes == [0, 0, 1, 1, 1])
  }
}
