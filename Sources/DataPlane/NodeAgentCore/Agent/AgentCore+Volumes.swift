import Base
import EtcdAPI
import JSON
import Objects

/// Passes the orders for volumes from the store to the host, and the outcomes back.
extension AgentCore {
  /// Takes all keys of the node, as they were at one revision.
  mutating func listedVolumes(_ found: [KeyValue], _ turn: inout Turn) {
    var missing = volumes.names
    for entry in found {
      guard let name = keys.volume(orderedAt: entry.key) else { continue }
      missing.remove(name)
      orderVolume(name, entry, &turn)
    }
    for name in missing.sorted() { orderVolume(name, nil, &turn) }
  }

  /// `entry` is nil where the order's key is gone.
  mutating func orderVolume(_ name: String, _ entry: KeyValue?, _ turn: inout Turn) {
    if let entry {
      if let order = Self.order(in: entry.value) {
        volumes.take(order, for: name, revision: entry.modRevision, now: turn.now)
        guard case .use = order else { return }
        for uid in users(ofAttachment: name) { plan(uid, &turn) }
        return
      }
      turn.note("failed to parse the desired state of a volume", [["volume", name]])
    }
    volumes.withdraw(name, now: turn.now)
    reports.want(nil, at: keys.actualVolume(name), by: turn.now)
  }

  private func users(ofAttachment name: String) -> [String] {
    podUIDs.filter { uid in
      pods[uid]?.supplies.mounts.values.contains { $0.request.csi?.attachment == name } == true
    }
  }

  /// Starts the orders that are due.
  mutating func beginVolumeOrders(_ turn: inout Turn) {
    for (name, order) in volumes.begin(now: turn.now) {
      // A mount that has been requested could stage the volume again after its release.
      if order == .release, pods.values.contains(where: { $0.supplies.isMounting(name) }) {
        take(.awaitsRestart, ofVolume: name, &turn)
      } else {
        turn.effects.append(.volume(name: name, order))
      }
    }
  }

  private static func order(in value: Bytes) -> VolumeOrder? {
    try? JSONValue(parsing: value).object.flatMap(VolumeOrder.init)
  }

  mutating func take(_ outcome: VolumeOutcome, ofVolume name: String, _ turn: inout Turn) {
    if case .failed(let cause) = outcome {
      turn.note("a volume operation failed", [["volume", name], ["error", cause]])
      let remark = EventMessage.warning("VolumeConditionAbnormal", "Volume \(name): \(cause)")
      for pod in podUIDs.compactMap({ pods[$0]?.pod }) {
        let paths = pod.setup?.volumes.claimPaths.values
        guard paths?.contains(where: { $0.contains(bytes: "/volumes/\(name)/") }) == true else {
          continue
        }
        turn.effects.append(.notice(remark.notice(of: pod)))
      }
    }
    if case .ready = outcome, volumes.usable[name]?.expandedBytes != nil {
      for uid in users(ofAttachment: name) {
        pods[uid]?.supplies.measureMountsAgain()
        plan(uid, &turn)
      }
    }
    guard let revision = volumes.finish(name, with: outcome, now: turn.now) else { return }
    let report = JSONValue.object(outcome.report(answering: revision))
    reports.want(Bytes(report.text()), at: keys.actualVolume(name), by: turn.now)
  }
}
