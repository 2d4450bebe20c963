import Base
import EtcdAPI
import JSON
import Objects

/// Passes volume operations from the store to the host, and reports their results.
extension AgentCore {
  /// Handles a list of all the node's keys at one revision.
  mutating func handleVolumeList(_ found: [KeyValue], _ context: inout StepContext) {
    var missing = volumes.names
    for entry in found {
      guard let name = keys.volumeName(forKey: entry.key) else { continue }
      missing.remove(name)
      updateVolume(name, entry, &context)
    }
    for name in missing.sorted() { updateVolume(name, nil, &context) }
  }

  /// `entry` is nil if the key was deleted.
  mutating func updateVolume(_ name: String, _ entry: KeyValue?, _ context: inout StepContext) {
    if let entry {
      if let operation = try? JSONValue(parsing: entry.value).object.flatMap(
        DesiredVolumeState.init)
      {
        volumes.set(operation, for: name, revision: entry.modRevision, now: context.now)
        guard case .use = operation else { return }
        for uid in consumerPodUIDs(ofAttachment: name) { planPod(uid, &context) }
        return
      }
      context.log("failed to parse the desired state of a volume", [["volume", name]])
    }
    volumes.remove(name, now: context.now)
    reports.setDesiredValue(nil, at: keys.actualVolumeKey(name), by: context.now)
  }

  private func consumerPodUIDs(ofAttachment name: String) -> [String] {
    podUIDs.filter { uid in
      pods[uid]?.prerequisites.mounts.values.contains { $0.request.csi?.attachment == name } == true
    }
  }

  mutating func startVolumeOperations(_ context: inout StepContext) {
    for (name, operation) in volumes.startDueOperations(now: context.now) {
      // Postpone the release while a mount is in progress, because that mount could stage the
      // volume again afterwards.
      if operation == .release, pods.values.contains(where: { $0.prerequisites.isMounting(name) }) {
        handle(.awaitsRestart, ofVolume: name, &context)
      } else {
        context.effects.append(.volume(name: name, operation))
      }
    }
  }

  mutating func handle(
    _ outcome: VolumeOperationResult, ofVolume name: String, _ context: inout StepContext
  ) {
    if case .failed(let cause) = outcome {
      context.log("a volume operation failed", [["volume", name], ["error", cause]])
      let warning = EventMessage.warning("VolumeConditionAbnormal", "Volume \(name): \(cause)")
      for pod in podUIDs.compactMap({ pods[$0]?.pod }) {
        let paths = pod.ociConfiguration?.volumes.claimPaths.values
        guard paths?.contains(where: { $0.contains(bytes: "/volumes/\(name)/") }) == true else {
          continue
        }
        context.effects.append(.recordEvent(warning.eventRecord(of: pod)))
      }
    }
    if case .ready = outcome, volumes.usable[name]?.expandedBytes != nil {
      for uid in consumerPodUIDs(ofAttachment: name) {
        pods[uid]?.prerequisites.refreshMountUsage()
        planPod(uid, &context)
      }
    }
    guard let revision = volumes.finishOperation(name, with: outcome, now: context.now) else {
      return
    }
    let report = outcome.makeReport(forRevision: revision)
    reports.setDesiredValue(report.bytes, at: keys.actualVolumeKey(name), by: context.now)
  }
}
