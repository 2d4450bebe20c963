import Base
import JSON
import Objects
import ReconcilerKit

/// The attachments of one CSI volume to all nodes, and the next write for them.
struct VolumeAttachments {
  private let id: CSIVolumeID
  private let view: ClusterView
  private let now: WallTime
  private let volumes: [PersistentVolume]
  /// One entry for each node that has or needs the volume, sorted by node name.
  private let nodes: [NodeVolumeAttachment]

  init(of id: CSIVolumeID, in view: ClusterView, now: WallTime) {
    (self.id, self.view, self.now) = (id, view, now)
    let members = view.members(of: .csiVolume(id))
    volumes = members.compactMap(PersistentVolume.init)
    var users: [String: [NodeVolumeAttachment.ConsumerPod]] = [:]
    for case .desiredVolume(let node, _) in members.map(\.key) { users[node] = [] }
    for volume in volumes {
      guard let claim = volume.reservingClaim(in: view), claim.volumeName == volume.name else {
        continue
      }
      for pod in view.members(of: .users(ofClaim: claim.key)) {
        guard let info = pod.pod, !info.isTerminal, view[.actualNode(info.node)] != nil,
          view[ObjectKey(.node, name: info.node)] != nil
        else { continue }
        users[info.node, default: []].append(.init(pod: pod, claim: claim, volume: volume))
      }
    }
    nodes = users.sorted { $0.key < $1.key }.map {
      NodeVolumeAttachment(of: id, to: $0.key, users: $0.value, in: view)
    }
  }

  var plan: ReconcilePlan {
    let attachedNodes = attachedNodes
    var steps: [WriteStep] = []
    var events: [PlannedEvent] = []
    var attachingNode: String?
    for node in nodes {
      if node.phase == nil, node.isExclusive {
        if let other = attachedNodes.first(where: { $0 != node.node }) ?? attachingNode {
          events += node.waitingPodWarnings("FailedAttachVolume") {
            multiAttachMessage(over: $0, with: other)
          }
          continue
        }
        attachingNode = node.node
      }
      if let step = node.nextStep { steps.append(step) } else { events += node.failures }
    }
    guard steps.isEmpty else { return ReconcilePlan(steps, order: .independent) }
    return finishedResize.map { ReconcilePlan([$0]) } ?? .recordingEvents(events, in: view)
  }

  /// The nodes to which the volume may be attached. Another controller may have attached it.
  private var attachedNodes: [String] {
    let attachments = volumes.flatMap { view.members(of: .attachments(ofVolume: $0.name)) }
    return nodes.filter { $0.phase != nil }.map(\.node)
      + attachments.map { StorageV1.VolumeAttachment($0).spec.nodeName }
  }

  private func multiAttachMessage(over volume: String, with node: String) -> String {
    let fix =
      view[.heartbeat(node)] == nil
      ? "; that node is not responding: after you have powered it off, run 'kubectl taint node "
        + "\(node) node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'" : ""
    return "Multi-Attach error for volume \"\(volume)\" Volume is already exclusively attached to "
      + "node \(node) and can't be attached to another" + fix
  }

  /// The write that completes a resize, once every node that uses the volume has expanded it.
  private var finishedResize: WriteStep? {
    let using = nodes.filter { $0.phase == .inUse }
    guard let user = using.first?.users.first, user.expandedBytes != nil,
      using.allSatisfy(\.isApplied)
    else { return nil }
    let text =
      "MountVolume.NodeExpandVolume succeeded for volume \"\(user.volume.name)\" "
      + using.map(\.node).joined(separator: ", ")
    return WriteStep(
      [user.claim.resizeStatusIntent(capacity: user.volume.capacity, at: now)],
      guards: [.unchanged(user.volume.object)],
      event: .normal(user.claim.object, "FileSystemResizeSuccessful", text))
  }
}
