import Base
import EtcdAPI
import KVStore
import Protobuf
import StoreServerCore

/// Runs timers and sends unary calls to random store members, with a callback for each.
final class ScenarioStoreClient {
  private unowned let world: SimulationWorld
  /// Keyed by timer number and by connection. Neither is iterated, so their order does not matter.
  private var timers: [Int: () -> Void] = [:]
  private var completions: [Int: (EtcdStatus) -> Void] = [:]
  private var timerCount = 0

  init(in world: SimulationWorld) {
    self.world = world
  }

  func runAfterRandomDelay(upTo milliseconds: Int, then work: @escaping () -> Void) {
    runAfter(.milliseconds(1 + world.random.randomBelow(milliseconds)), work)
  }

  private func runAfter(_ delay: Duration, _ work: @escaping () -> Void) {
    timerCount += 1
    timers[timerCount] = work
    world.queue.schedule(.script(timer: timerCount), after: delay)
  }

  /// Makes a call, and cancels it after a random timeout. Status code 14 (Unavailable) means that
  /// the outcome is unknown.
  func call(
    _ method: RPCMethod, _ request: some ProtobufMessage, as identity: ClientIdentity?,
    then completion: @escaping (EtcdStatus) -> Void
  ) {
    let connection = world.openConnection(.script, to: world.random.randomBelow(world.hosts.count))
    let origin = world.nextOrigin(on: connection)
    completions[connection] = completion
    world.sendItem(.request(origin, method, identity, body: request.encoded), on: connection)
    runAfter(.milliseconds(100 + world.random.randomBelow(1_500))) { [unowned self] in
      guard let completion = completions.removeValue(forKey: connection) else { return }
      world.sendItem(.closed(origin), on: connection)
      completion(.timedOut)
    }
  }

  func fireTimer(_ timer: Int) { timers.removeValue(forKey: timer)?() }

  func received(_ reply: SimulationWorld.Reply, on connection: Int) {
    completions.removeValue(forKey: connection)?(reply.status)
  }
}
