import Base
import EtcdAPI
import StoreClientCore

extension SimulatedClient {
  /// Creates a client for a component, which talks to the store through effects and events.
  ///
  /// If `host` is given, the client uses only that host's member, and its watches are never
  /// delayed. Otherwise it uses any available member.
  convenience init(
    world: SimulationWorld, host: Int? = nil, random: PRNG, deliver: @escaping (StoreEvent) -> Void
  ) {
    var random = random
    let hosts = host.map { [$0] } ?? Array(world.hosts.indices)
    let setting = Options(
      hosts: hosts, first: random.randomBelow(hosts.count),
      requestTimeout: .milliseconds(4_000 + random.randomBelow(3_000)), streamsLag: host == nil)
    self.init(world: world, setting, random: random) { deliver(StoreEvent($0)) }
  }

  func perform(_ effect: StoreEffect) { handle(ClientCore.Event(effect)) }
}
