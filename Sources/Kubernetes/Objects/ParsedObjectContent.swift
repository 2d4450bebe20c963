import Base
import JSON

/// The parsed JSON of a stored object, with the decoded fields that reconcilers and requests often
/// need.
final class ParsedObjectContent: Sendable {
  /// The parsed JSON, or nil if only the text is retained.
  let tree: ObjectTree?
  let meta: ObjectMeta
  let pod: PodSummary?
  let node: NodeSummary?

  init(_ tree: ObjectTree, at key: StoreKey, keepsTree: Bool) {
    let json = tree.json
    self.tree = keepsTree ? tree : nil
    meta = ObjectMeta(of: json)
    switch key {
    case .object(let object):
      pod = object.kind == .pod ? PodSummary(tree: tree) : nil
      node = object.kind == .node ? NodeSummary(json) : nil
    case .desiredPod, .actualPod:
      pod = PodSummary(tree: tree)
      node = nil
    case .actualNode:
      pod = nil
      node = NodeSummary(json)
    case .grant, .heartbeat, .candidate, .policy, .balancer, .allocation, .actualProxy,
      .actualBalancer, .desiredIngress, .actualIngress, .desiredVolume, .actualVolume,
      .record, .drain:
      pod = nil
      node = nil
    }
  }
}
