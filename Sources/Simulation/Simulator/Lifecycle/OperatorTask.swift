import Base
import ClusterCore

/// A task that the operator repeats until it succeeds. The integer payloads are host indices.
enum OperatorTask {
  case initialize(Int)
  case join(Int, through: Int, roles: HostRoles, replacing: String?)
  case up(Int)
  case down(Int)
  case reset(Int, isForced: Bool)
  case remove(String, on: Int)
  case rotate(Int)
  case replaceAuthorities(Int, copyingTo: [Int])
  case upgrade(Int)
  case rollBack(Int)
  case backUp(Int)
  case restore(Int)
  case openFirewall(Int)
  case ignoreRestore(Int)
  case reconnect(Int, to: IPv4Address)
  /// Powers on a host that was thought to be lost.
  case powerOn(Int)

  var host: Int {
    switch self {
    case .initialize(let host), .join(let host, _, _, _), .up(let host), .down(let host),
      .reset(let host, _), .remove(_, let host), .rotate(let host), .upgrade(let host),
      .rollBack(let host), .backUp(let host), .restore(let host), .reconnect(let host, _),
      .openFirewall(let host), .ignoreRestore(let host), .powerOn(let host),
      .replaceAuthorities(let host, _):
      host
    }
  }

  var isRestore: Bool { if case .restore = self { true } else { false } }

  var effect: ModelAtomicAction {
    ModelAtomicAction(self) { cluster in
      let isJoined = cluster.hosts[host].files.plan != nil
      switch self {
      case .initialize:
        return isJoined ? [ModelCluster.startHostEffect(host)] : try cluster.initialize(host)
      case .join(_, let server, let roles, let uid):
        if isJoined { return [ModelCluster.startHostEffect(host)] }
        return try cluster.join(host, through: server, roles: roles, replacing: uid)
      case .up: return [ModelCluster.startHostEffect(host)]
      case .down: cluster.hosts[host].processes = nil
      case .reset(_, let isForced): return try cluster.resetHost(host, isForced: isForced)
      case .remove(let name, _): return try cluster.removeHost(name, on: host)
      case .rotate: return try cluster.rotateCA(on: host, isRequested: true)
      case .replaceAuthorities(_, let others):
        return cluster.replaceCAs(on: host, copyingTo: others)
      case .upgrade: return try cluster.upgrade(host)
      case .rollBack: return try cluster.rollBack(host)
      case .backUp: try cluster.createBackup(on: host)
      case .restore: return try cluster.restore(on: host)
      case .reconnect(_, let address): return try cluster.reconnect(host, to: address)
      case .openFirewall:
        cluster.hosts[host].isFirewalled = false
      case .ignoreRestore:
        cluster.updateRestoreConflict(on: host) { $0.ignoreRestore(now: $1) }
        return [ModelCluster.startHostEffect(host)]
      case .powerOn:
        cluster.now = WallTime(milliseconds: cluster.now.milliseconds + 1000)
        (cluster.hosts[host].isPowered, cluster.hosts[host].isDestroyed) = (true, false)
        return [ModelCluster.startHostEffect(host, waits: false)]
      }
      return []
    }
  }
}
