import CommandKit
import EtcdAPI
import StoreClient

extension ClusterStatus {
  /// The reasons why a running cluster is not healthy, each with its fix.
  func problems(in directory: ClusterDirectory) -> [Finding] {
    var states: [(process: String, state: String)] = []
    for member in members {
      switch member.status {
      case .failure(let error): states.append((member.plan.name, "not serving: \(error)"))
      case .success(let status):
        guard status.leader == 0 else { continue }
        states.append((member.plan.name, "no leader; a majority of the store members must run"))
      }
    }
    states += apiServers.filter { $0.state != .ready }.map { ($0.plan.name, $0.state.text) }
    states += components.filter { !$0.stands }.map {
      ($0.name, $0.process == nil ? "not running" : "not in leader election")
    }
    states += nodes.filter { $0.hasHeartbeat != true || $0.notReady != nil }.map {
      ($0.name, $0.notReady.map { "not ready: \($0)" } ?? "no heartbeat")
    }
    states += network?.problems ?? []
    if let keeper, !keeper.isHealthy {
      states.append((Membership.keeper, keeper.process == nil ? "not running" : keeper.state))
    }
    states += addOns.filter { $0.process == nil }.map { ($0.name, "not running") }
    // These messages include their fixes.
    let messages = [alarms.text, unreadableKeys ?? ""].filter { !$0.isEmpty }
    return messages.map { .failed($0, fix: "") }
      + states.map {
        .failed(
          "\($0.process): \($0.state)",
          fix: "fix the error in \(directory.log(of: $0.process)), then run 'keelson up'")
      }
  }
}
