import Base
import EventLoop
import Linux
import NodeAgentCore
import NodeNetworkCore
import StoreClient

/// Runs a `PolicyCore` beside the agent's core, and holds a pod's address back from that until the
/// pod's network policies are in the kernel. Every verb is for the loop's thread.
final class PolicyEnforcer {
  private let host: CoreHost<PolicyCore>
  private let caller: StoreCaller
  private let logger: Logger
  private let kernels: [PolicyKernel]
  private var waiting: [String: (HostFailure?) -> Void] = [:]

  init(_ configuration: AgentConfiguration, client: StoreClient, loop: EventLoop, logger: Logger) {
    let nameServers = configuration.network.clusterDNS.compactMap { IPAddress($0) }
    let host = CoreHost(
      PolicyCore(nameServers: nameServers, entropy: Machine.randomWord()), on: loop)
    self.host = host
    self.logger = logger
    caller = StoreCaller(client: client, logger: logger) { host.take(.store($0)) }
    kernels = IPFamily.allCases.map { PolicyKernel($0, nodeFolder: configuration.folder) }
    host.carryOut { [weak self] in self?.perform($0) }
  }

  /// Takes the pods that an earlier life has left, each with the addresses that it has.
  func start(with pods: [(pod: KeptPod, addresses: [String])]) {
    for (pod, addresses) in pods {
      host.take(.described(uid: pod.uid, pod.desired.value))
      host.take(.addressed(uid: pod.uid, addresses.compactMap { IPAddress($0) }))
    }
    host.take(.start(tables: kernels.filter(\.mayHaveTable).map(\.family)))
  }

  /// Learns of the node's pods from what the agent has done for them.
  func observe(_ effect: AgentCore.Effect) {
    if case .runtime(.keep(let uid, let desired)) = effect {
      host.take(.described(uid: uid, desired.value))
    } else if case .runtime(.forget(let uid)) = effect {
      host.take(.described(uid: uid, nil))
    } else if case .supply(let uid, .host(.remove(.network))) = effect {
      host.take(.addressed(uid: uid, []))
    }
  }

  /// Runs `body` once the pod may start, or with the reason why it may not.
  func admit(_ uid: String, at addresses: [String], then body: @escaping (HostFailure?) -> Void) {
    guard !addresses.isEmpty else { return body(nil) }
    waiting[uid] = body
    host.take(.attached(uid: uid, addresses.compactMap { IPAddress($0) }))
  }

  /// The table stays, so the policies go on holding.
  func close() {
    host.close()
    caller.close()
  }

  private func perform(_ effect: PolicyCore.Effect) {
    switch effect {
    case .store(let effect): caller.perform(effect)
    case .write(let orders):
      var outcomes: [IPFamily: PolicyCore.Outcome] = [:]
      for kernel in kernels { outcomes[kernel.family] = orders[kernel.family].map(kernel.carryOut) }
      host.take(.done(outcomes))
    case .admit(let uid, let refusal):
      waiting.removeValue(forKey: uid)?(refusal.map { HostFailure($0) })
    case .wake(let due): host.wake(at: due)
    case .note(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    }
  }
}
