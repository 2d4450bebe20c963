public import Base
import EtcdAPI
import JSON
import KubeClientCore
import NodeAgentCore
import Objects
import ReconcilerKit

/// An operation that replaces the data of some claims in a running cluster, on any node.
///
/// No pod uses a claim while its data is replaced, and the old data is kept. A claim that moves to
/// another node uses the old data until a single update of its PersistentVolume switches it to the
/// new data.
public struct ClaimTransfer: Sendable {
  /// A random name for this run of a command.
  private let id: String
  private let isConfirmed: Bool
  private var moves: [ClaimMove] = []

  private var users: [ClaimName] { moves.flatMap(\.users) }

  public init(id: String, isConfirmed: Bool) { (self.id, self.isConfirmed) = (id, isConfirmed) }

  /// Moves the claims that are not on the node yet, and completes an interrupted move of the
  /// others.
  public func move(_ claims: [ClaimName], to node: String) -> HostStep {
    Self.withVolumes { objects in
      let all = try ClaimMove.plan(claims, to: node, in: objects)
      var (moving, staying) = (self, self)
      (moving.moves, staying.moves) = (all.filter(\.changesNode), all.filter { !$0.changesNode })
      return [
        .when(!moving.moves.isEmpty, moving.copyData), staying.unblockScheduling(onlyOwn: false),
        .forEach(staying.moves) {
          [.report("volume", "\($0.claim) is on \(node), and pods can use it"), findCopies(of: $0)]
        },
      ]
    }
  }

  /// Replaces the data of the claims with that in a backup. If `node` is nil, they do not move.
  public func restore(
    _ claims: [ClaimName], to node: String?, from index: VolumeIndex, backup: String,
    created: WallTime
  ) -> HostStep {
    Self.withVolumes { objects in
      let saved = try claims.map { claim in
        let source = objects.boundVolume(of: claim)?.linkSource
        return try index.volumes.first { $0.name == source } ?? index.volume(of: claim, in: backup)
      }
      var transfer = self
      transfer.moves = try ClaimMove.plan(claims, to: node, in: objects)
      var (uploads, sources): ([String: [VolumeUpload]], [ClaimName: String]) = ([:], [:])
      for (move, volume) in zip(transfer.moves, saved) {
        uploads[VolumeBackup.path(ofPart: volume.part), default: []].append(upload(of: move))
        sources[move.claim] = volume.name
      }
      let names = claims.map(\.description).commaSeparated
      return [
        transfer.prepare("the restore") { pods in
          "undoes all writes to \(names) since \(created.rfc3339)"
            + (pods.isEmpty ? "" : ", and replaces the pods \(pods)")
        },
        .recovery(.uploadEntries(uploads)), transfer.switchClaims(sources: sources) { _ in [] },
      ]
    }
  }

  private static func withVolumes(_ step: @escaping @Sendable (ClusterView) throws -> HostStep)
    -> HostStep
  {
    .withPlan { plan, _ in
      .withStore(of: plan, HostStep.readVolumes().then { try step($0.store.objects) })
    }
  }

  private var copyData: HostStep {
    let copy = HostStep.decide { host in
      switchClaims(keeping: Set(host.recovery.data.keys)) { move in
        let send: HostStep = [
          .requestCopy(of: move.volume.name, on: move.source), .recovery(.upload(upload(of: move))),
        ]
        return [connect(to: move.source), send.retryingWhileNodeIsBusy]
      }
    }
    return [
      .forEach(moves, findData),
      prepare("the move") { $0.isEmpty ? nil : "stops the pods \($0) until the data is copied" },
      copy,
    ]
  }

  // MARK: - Preparation

  /// Uses the claim's data on the target node if the source node has no data or was removed. This
  /// happens after restoring a backup that was taken before the claim was moved.
  private func findData(of move: ClaimMove) -> HostStep {
    call("inspect", move, on: move.target).then { host in
      guard let data = VolumeData(host.response, on: move.target) else {
        return connect(to: move.source)
      }
      let use = HostStep.warn(
        "the data of \(move.claim) is not on \(move.source), so the PVC gets the data "
          + "that \(move.target) already has"
      ).check { $0.recovery.data[move.volume.name] = data }
      let inspectSource = call("inspect", move, on: move.source).then {
        .when(VolumeData($0.response, on: move.source) == nil, use)
      }
      return .withNode(move.source) { $0 ? inspectSource : use }
    }
  }

  /// Checks that the target nodes accept volumes and that the pods can start again. Then asks the
  /// user if `effect` returns a text for the list of the pods.
  private func prepare(_ operation: String, effect: @escaping @Sendable (String) -> String?)
    -> HostStep
  {
    let nodes = moves.map { ObjectKey(.node, name: $0.target) }
    let confirm = HostStep.readVolumes(podsOf: users, and: nodes).then { host in
      let pods = host.store.objects.pods(using: users)
      for pod in pods {
        try ClaimMove.requireRestartable(pod, after: moves, in: host.store.objects)
      }
      guard !isConfirmed, let text = effect(pods.map(\.namespacedName).commaSeparated) else {
        return []
      }
      return .data(.confirm(operation, effect: text))
    }
    return [
      .forEach(moves) { call("upload", $0, on: $0.target, ["id": id, "offset": "0"]) }, confirm,
    ]
  }

  // MARK: - Replacement

  /// Stops the pods, and switches each claim to the data that it is `keeping` or to its upload.
  /// `send` completes an upload, in which the volume has its own name or that in `sources`.
  private func switchClaims(
    keeping: Set<String> = [], sources: [ClaimName: String] = [:], send: (ClaimMove) -> HostStep
  ) -> HostStep {
    let replacesSeveral = moves.count > 1 && !moves.allSatisfy(\.changesNode)
    let isRepeated = moves.contains { $0.volume.transfer != nil }
    let steps: HostStep = [
      .update { $0.recovery.mayBeMixed = replacesSeveral && isRepeated },
      .forEach(moves) { move in move.updateVolume { $0.blockScheduling(for: id) } },
      .report("volume", "new pods wait; after an interruption, run this command again"),
      .decide { stopPods(deleted: [], deadline: $0.clock.instant) },
      .forEach(moves.filter { !keeping.contains($0.volume.name) }) { move in
        [
          explainingFailure(of: send(move), move),
          requireExclusiveUse.check { $0.recovery.mayBeMixed = replacesSeveral },
          explainingFailure(of: install(move, from: sources[move.claim] ?? move.volume.name), move),
        ]
      },
      requireExclusiveUse,
      .forEach(moves) {
        [
          attachData(of: $0),
          .when($0.changesNode && !keeping.contains($0.volume.name), discard($0)),
        ]
      },
    ]
    let warning = HostStep.warn(
      "pods that use these PVCs may stay Pending until this command succeeds")
    let unblock = unblockScheduling(onlyOwn: true).recovering { _ in warning }
    return steps.recovering { [.decide { $0.recovery.mayBeMixed ? warning : unblock }, .fail($0)] }
  }

  /// The errors of a node's agent name neither the claim nor the node.
  private func explainingFailure(of step: HostStep, _ move: ClaimMove) -> HostStep {
    step.recovering { error in
      let route = (move.changesNode ? "from \(move.source) " : "") + "to \(move.target)"
      throw CommandError(
        "cannot copy the data of the PVC \(move.claim) \(route): \(error.messageWithoutAdvice)",
        advice: (error as? any AdvisingError)?.advice.nonEmpty
          ?? "check the free space on \(move.target), and see 'keelson status'")
    }
  }

  /// Deletes the pods, and waits until their nodes have stopped them.
  private func stopPods(deleted: Set<String>, deadline: Instant) -> HostStep {
    HostStep.readPods(of: users).then { host in
      let pods = host.store.objects.pods(using: users)
      guard let first = pods.first else { return [] }
      var (deleted, deadline) = (deleted, deadline)
      let deletions = try HostStep.forEach(pods.filter { !deleted.contains($0.meta.uid) }) { pod in
        // Fail if pods keep being recreated. A pod that sets `nodeName` bypasses the scheduler, so
        // blocking the scheduling does not keep it from starting.
        deleted.insert(pod.meta.uid)
        guard deleted.count <= 3 * pods.count + 10, pod.meta.controller != nil else {
          throw CommandError(
            "new pods such as \(pod.namespacedName) are using the volume",
            advice: "scale their workload to 0, then run the command again")
        }
        let grace = pod.json["spec"]?["terminationGracePeriodSeconds"]?.int64 ?? 30
        deadline = max(deadline, host.clock.instant + .seconds(min(max(grace, 0), 86_400) + 60))
        return [delete(pod), .report("pod", "deleting \(pod.namespacedName)")]
      }
      guard host.clock.instant < deadline else {
        throw CommandError(
          "the pod \(first.namespacedName) has not stopped",
          advice: "see 'keelson why pod/\(first.meta.name) -n \(first.meta.namespace)'")
      }
      return [
        deletions, .sleep(.milliseconds(200)), stopPods(deleted: deleted, deadline: deadline),
      ]
    }
  }

  /// Does not wait for a disconnected node that a claim leaves.
  private func delete(_ pod: StoredObject) -> HostStep {
    guard let move = moves.first(where: { $0.changesNode && $0.source == pod.pod?.node }) else {
      return .delete(pod: pod, graceSeconds: nil)
    }
    return HostStep.read(key: NodeStoreKeys(node: move.source).heartbeat).then {
      .delete(pod: pod, graceSeconds: $0.store.range.kvs.isEmpty ? 0 : nil)
    }
  }

  private var requireExclusiveUse: HostStep {
    HostStep.readVolumes(podsOf: users).check { host in
      for move in moves {
        let volume = try move.currentVolume(in: host.store.objects)
        try volume.requireSchedulingBlocked(by: id)
        guard volume.node == move.source else {
          throw CommandError("another command has moved the PVC \(move.claim)")
        }
      }
      guard let pod = host.store.objects.pods(using: users).first else { return }
      throw CommandError(
        "the pod \(pod.namespacedName) has started to use the volume",
        advice: "scale its workload to 0, then run the command again")
    }
  }

  /// Creates the volume from the directory `source` of its upload, and sets older data aside.
  private func install(_ move: ClaimMove, from source: String) -> HostStep {
    let volume = move.volume
    return HostStep.decide { host in
      var parameters = ["id": id, "source": source, "capacity": "\(volume.capacityBytes)"]
      parameters["size"] = "\(host.recovery.uploadedBytes[volume.name] ?? 0)"
      parameters["unlimitedReason"] = volume.unlimitedReason
      return .request("install", volume: volume.name, parameters, node: move.target)
    }.check { host in
      guard let data = VolumeData(host.response, on: move.target) else {
        throw CommandError("the node agent sent an invalid response")
      }
      host.recovery.data[volume.name] = data
    }
  }

  private func attachData(of move: ClaimMove) -> HostStep {
    .decide { host in
      guard let data = host.recovery.data[move.volume.name] else { return [] }
      return [
        data.attach(toVolume: move.volume.name, transfer: id),
        .report("volume", "\(move.claim) is ready on \(move.target)"),
        data.checkSizeLimit(of: "\(move.claim)", previousReason: move.volume.unlimitedReason),
      ]
    }
  }

  /// Lets pods use the volumes again on their current nodes.
  private func unblockScheduling(onlyOwn: Bool) -> HostStep {
    moves.reduce([]) { earlier, move in
      earlier.finally(
        move.updateVolume {
          if let node = $0.node, !onlyOwn || $0.transfer == id { $0.assignNode(to: node) }
        })
    }
  }

  // MARK: - Old data

  private func discard(_ move: ClaimMove) -> HostStep {
    call("discard", move, on: move.source).recovering {
      .warn(
        "the old data of \(move.claim) stays in volumes/\(move.volume.name) on \(move.source): "
          + $0.messageWithoutAdvice)
    }
  }

  /// Warns about the data that an interrupted move has left on other nodes. It is not discarded,
  /// because it can be the newer data after a restore of the cluster.
  private func findCopies(of move: ClaimMove) -> HostStep {
    HostStep.store(.listObjects([.node])).then { host in
      .forEach(host.store.objects.objects(.node).map(\.meta.name).filter { $0 != move.target }) {
        node in
        let text =
          "unused data of \(move.claim) stays in volumes/\(move.volume.name) on \(node); "
          + "see \"Volumes without a claim\" in 'keelson help storage'"
        return call("inspect", move, on: node).then {
          .when(VolumeData($0.response, on: node) != nil, .warn(text))
        }.ignoringErrors
      }
    }
  }

  // MARK: - Node agents

  private func upload(of move: ClaimMove) -> VolumeUpload {
    VolumeUpload(id: id, volume: move.volume.name, node: move.target)
  }

  private func call(
    _ action: String, _ move: ClaimMove, on node: String, _ parameters: [String: String] = [:]
  ) -> HostStep {
    [connect(to: node), .request(action, volume: move.volume.name, parameters, node: node)]
  }

  /// Fails unless the node is connected and responds.
  private func connect(to node: String) -> HostStep {
    HostStep.findNode(node).then { host in
      guard host.recovery.nodes[node] == nil else { return .recovery(.checkAgent(node: node)) }
      let exists = host.store.objects[ObjectKey(.node, name: node)] != nil
      throw CommandError(exists ? "it is not connected" : "the Node does not exist")
    }.recovering { error in
      guard error is CommandError else { throw error }
      throw CommandError(
        "cannot use the node \(node): \(error.messageWithoutAdvice)",
        advice: moves.contains { $0.target == node }
          ? "start that node, or choose another one with --node"
          : "start that node; if it is lost, use 'keelson restore FILE --claim'")
    }
  }
}

extension VolumeIndex {
  /// Ignores released volumes, because they may have belonged to an earlier claim of that name.
  fileprivate func volume(of claim: ClaimName, in backup: String) throws -> Volume {
    let found = volumes.filter { $0.claim == "\(claim)" && !$0.isReleased }
    if found.count == 1 { return found[0] }
    guard found.isEmpty else {
      throw CommandError(
        "the backup \(backup) has several volumes of the PVC \(claim)", advice: "use a newer backup"
      )
    }
    let names = Array(Set(volumes.map(\.claim)).sorted().prefix(20)).commaSeparated
    throw CommandError(
      "the backup \(backup) does not contain the data of the PVC \(claim)",
      advice: volumes.isEmpty
        ? "use a backup that was taken with --volumes" : "it contains \(names)"
    )
  }
}
