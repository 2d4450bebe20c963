import Base
import JSON
import Objects
import ReconcilerKit

/// Adds a copy of every local volume in the cluster to a backup archive. A volume that cannot be
/// copied is recorded in the index, and does not prevent the backup of the others.
///
///     volumes/<part>.tar   the volumes that one node copied at the same point in time
///     volumes/index.json   the `VolumeIndex`
public struct VolumeBackup: Sendable {
  /// The nodes of this host if it is stopped. Their volumes are read without a node agent.
  private let stoppedNodes: [String]
  private let reportsSteps: Bool

  public static let indexPath = BackupFormat.volumesPrefix + "index.json"

  public static func path(ofPart part: Int) -> String { "\(BackupFormat.volumesPrefix)\(part).tar" }

  public init(stoppedNodes: [String], reportsSteps: Bool) {
    (self.stoppedNodes, self.reportsSteps) = (stoppedNodes, reportsSteps)
  }

  /// Copies the volumes, and sets `recovery.index`.
  public var steps: HostStep {
    HostStep.store(.readObjects([], below: [Kind.persistentVolume.collection.prefix])).then {
      host in
      let volumes = host.store.objects.objects(.persistentVolume).map(ProvisionedVolume.init)
      let entries = volumes.compactMap { $0.indexEntry(failures: &host.recovery.index.failures) }
      let nodes = Set(entries.map(\.node)).sorted()
      return [
        .forEach(nodes, HostStep.findNode),
        .forEach(nodes) { node in copy(entries.filter { $0.node == node }) },
        .update { $0.recovery.index.recordOmissions(among: volumes) },
      ]
    }
  }

  /// Copies the remaining volumes of one node.
  private func copy(_ volumes: [VolumeIndex.Volume]) -> HostStep {
    guard let first = volumes.first else { return [] }
    let isStopped = stoppedNodes.contains(first.node)
    let checkNode = HostStep.decide { host in
      guard host.recovery.nodes[first.node] == nil else {
        return .recovery(.checkAgent(node: first.node))
      }
      throw CommandError("the node is not connected to the cluster")
    }
    return HostStep.when(!isStopped, checkNode).then { host in
      // Include failed copies in the entry number, because each leaves an incomplete entry in the
      // archive, whose number must not be reused.
      let part = host.recovery.index.volumes.count + host.recovery.index.failures.count + 1
      let entry = Self.path(ofPart: part)
      let download: HostStep = [
        .when(!isStopped, .requestCopy(of: first.name, on: first.node)),
        .recovery(.backUp(first, entry: entry, isNodeStopped: isStopped)),
      ]
      return download.retryingWhileNodeIsBusy.then { host in
        let names = host.recovery.copiedVolumes
        return [
          .forEach(volumes.filter { names.contains($0.name) }) { record($0, inPart: part) },
          copy(volumes.filter { !names.contains($0.name) }),
        ]
      } orElse: { error in
        [try skip(first, because: error), copy(Array(volumes.dropFirst()))]
      }
    } orElse: { error in
      try .forEach(volumes) { try skip($0, because: error) }
    }
  }

  private func record(_ volume: VolumeIndex.Volume, inPart part: Int) -> HostStep {
    .decide { host in
      var copied = volume
      copied.part = part
      host.recovery.index.volumes.append(copied)
      return .when(reportsSteps, .report("volume", "copied \(volume.claim) from \(volume.node)"))
    }
  }

  /// Throws any error that is not the node's, such as a failed write of the archive.
  private func skip(_ volume: VolumeIndex.Volume, because error: any Error) throws -> HostStep {
    guard error is CommandError || error is NodeBusyError else { throw error }
    let message = "cannot copy \(volume.name) on \(volume.node): \(error)"
    return [
      .update { $0.recovery.index.failures[volume.name] = message },
      .when(reportsSteps, .report("volume", "skipped \(volume.claim): \(message)")),
    ]
  }
}

extension VolumeIndex {
  /// Lists the claims of the volumes that no backup covers. A released volume still has its data.
  fileprivate mutating func recordOmissions(among all: [ProvisionedVolume]) {
    var (failed, foreign): ([String], [String]) = ([], [])
    for volume in all {
      if volume.object.meta.annotations[OmittedVolumes.annotation] == "true" {
        failures[volume.name] = nil
      } else if failures[volume.name] != nil {
        failed.append(volume.claim?.description ?? volume.name)
      } else if volume.node == nil, volume.linkSource == nil, let claim = volume.claim {
        foreign.append(claim.description)
      }
    }
    omittedClaims = failed.sorted() + foreign.sorted()
  }
}

extension ProvisionedVolume {
  /// Returns nil for a volume that is not copied, such as one whose node is deleting its data.
  fileprivate func indexEntry(failures: inout [String: String]) -> VolumeIndex.Volume? {
    let isReleased = json["status"]?["phase"] == "Released"
    guard let node, !isReleased || json["spec"]?["persistentVolumeReclaimPolicy"] != "Delete" else {
      return nil
    }
    var entry = VolumeIndex.Volume(
      name: name, node: node, claim: claim?.description ?? "", capacityBytes: capacityBytes,
      unlimitedReason: unlimitedReason)
    entry?.isReleased = isReleased
    if entry == nil { failures[name] = "the node or the capacity of \(name) is invalid" }
    return entry
  }
}
