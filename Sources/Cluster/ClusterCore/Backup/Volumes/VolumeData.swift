import Base
import EtcdAPI
public import JSON
import NodeAgentCore
import Objects
import ReconcilerKit

/// The directory on a node that has the restored or copied data of a volume.
public struct VolumeData: Sendable {
  let node: String
  let path: String
  /// The reason why the volume's size is not enforced, or nil if it is.
  let unlimitedReason: String?

  public init(node: String, path: String, unlimitedReason: String?) {
    (self.node, self.path, self.unlimitedReason) = (node, path, unlimitedReason)
  }

  /// Decodes the response of the node's agent. Returns nil if the node does not have the volume.
  public init?(_ json: JSONValue, on node: String) {
    guard let path = json["path"]?.string else { return nil }
    self.init(node: node, path: path, unlimitedReason: json["unlimitedReason"]?.string)
  }

  /// Updates a PersistentVolume to refer to this data, and deletes its pods so that they are
  /// recreated on this node. Fails if the given `ClaimTransfer` no longer blocks new pods.
  public func attach(toVolume name: String, transfer: String? = nil) -> HostStep {
    HostStep.readVolumes().transaction { host in
      guard var volume = host.store.objects.volume(named: name) else {
        return .warn(
          "the PersistentVolume \(name) does not exist; to use its data in \(path), "
            + "see \"Volumes without a claim\" in 'keelson help storage'")
      }
      if let transfer { try volume.requireSchedulingBlocked(by: transfer) }
      volume.assignNode(to: node)
      volume.setAnnotation(ProvisionedVolume.unlimitedAnnotation, to: unlimitedReason)
      volume.json.editMember("spec") { $0["local"] = ["path": .string(path)] }
      return volume.save(in: host.store.objects)
    }.then { host in
      let objects = host.store.objects
      return .forEach(objects.volume(named: name).map(objects.claims(using:)) ?? []) { claim in
        HostStep.readPods(of: [claim]).then { host in
          .forEach(host.store.objects.pods(using: [claim])) { replaceIfOutdated($0, using: claim) }
        }
      }
    }
  }

  /// Warns if the size of the claim's previous data was enforced, and that of this data is not.
  public func checkSizeLimit(of claim: String, previousReason: String?) -> HostStep {
    guard let unlimitedReason, previousReason == nil else { return [] }
    return .warn("the size of the volume of \(claim) is no longer enforced: \(unlimitedReason)")
  }

  /// Deletes a pod that uses the claim on another node or at another path, without waiting for its
  /// node. The path that a node has received for a pod never changes.
  private func replaceIfOutdated(_ pod: StoredObject, using claim: ClaimName) -> HostStep {
    let name = pod.namespacedName
    let replace: HostStep =
      pod.meta.controller == nil
      ? .warn(
        "the pod \(name) uses the volume's old location and has no controller; "
          + "delete it with 'kubectl delete --force', and create it again")
      : [
        .delete(pod: pod, graceSeconds: 0),
        .report("pod", "deleted \(name), so that its controller replaces it on \(node)"),
      ]
    guard pod.pod?.node == node else { return replace }
    let key = Bytes(joining: [NodeStoreKeys(node: node).desiredPods, Bytes(pod.meta.uid)])
    return HostStep.read(key: key).then { host in
      let volume = host.store.range.kvs.first?.value.json?["claims"]?[claim.name]
      return .when((volume?["spec"]?["local"]?["path"]?.string ?? path) != path, replace)
    }
  }
}
