import Base
import JSON
import Objects
import ReconcilerKit

/// Explains PersistentVolumeClaims.
extension Inquiry {
  /// `asksPods` is false where a pod has led here, so that the chain does not go round.
  func explain(claim: VolumeClaim, asksPods: Bool) -> Explanation {
    let (title, volume) = (claim.object.title, "persistentvolume/\(claim.volumeName)")
    switch claim.phase {
    case "Bound": return Explanation("\(title) is bound to \(volume)")
    case "Lost": return Explanation("\(title) is lost", "\(volume) is gone, or is another's")
    default: return obstacle(to: claim, asksPods: asksPods).causing("\(title) is Pending")
    }
  }

  private func obstacle(to claim: VolumeClaim, asksPods: Bool) -> Explanation {
    let absence = absence(of: "persistentvolume-binder", waitingSince: claim.meta.creationTime)
    if isPartial {
      return absence ?? Explanation(warning(about: claim.object) ?? "it has no volume yet")
    }
    let unbound = absence ?? Explanation("it is about to be bound")
    guard claim.volumeName.isEmpty else {
      let title = "persistentvolume/\(claim.volumeName)"
      guard let volume = PersistentVolume(view[claim.volumeKey]) else {
        return Explanation("it names \(title), which does not exist")
      }
      let classes = [claim.className, StorageClass.name(in: volume.object)].map { $0 ?? "" }
      if volume.isFree, classes[0] != classes[1] {
        return Explanation(
          "its class is \"\(classes[0])\", and that of \(title) is \"\(classes[1])\"",
          remedy: "make the claim anew with storageClassName: \"\(classes[1])\"")
      }
      return warning(about: claim.object).map { Explanation($0) } ?? unbound
    }
    let storage = claim.storageClass(in: view)
    let hasMatch =
      claim.reservedVolume(in: view) != nil
      || !claim.matches(among: PersistentVolume.free(in: view)).isEmpty
        && (storage?.provisions != true || !VolumeRequest.isUnderWay(for: claim, in: view))
    guard hasMatch || storage?.provisions == true else { return lackOfVolume(for: claim, storage) }
    if storage?.waitsForConsumer == true, claim.selectedNode == nil {
      guard let pod = view.members(of: .users(ofClaim: claim.key)).first(where: \.isActivePod)
      else {
        return Explanation(
          "its class makes a volume only for a pod, and no pod uses it", remedy: "create that pod")
      }
      if pod.pod?.node.isEmpty == false {
        return Explanation(
          "\(pod.title) has passed by the scheduler, which alone asks for volumes",
          remedy: "give that pod a nodeSelector instead of its nodeName")
      }
      return asksPods ? explain(pod: pod) : unbound
    }
    guard let storage, !hasMatch else { return unbound }
    guard storage.provisioner == LocalProvisioner.identity else {
      return Explanation(
        "the provisioner \(storage.provisioner) has made no volume for it",
        remedy: "start that provisioner, or use a class with \(LocalProvisioner.identity)")
    }
    return claim.selectedNode.flatMap(trouble(ofNode:)) ?? absence
      ?? Explanation(warning(about: claim.object) ?? "its volume is being made")
  }

  private func lackOfVolume(for claim: VolumeClaim, _ storage: StorageClass?) -> Explanation {
    if let name = claim.className, !name.isEmpty, storage == nil,
      !PersistentVolume.free(in: view).contains(where: { StorageClass.name(in: $0.object) == name })
    {
      let names = view.objects(.storageClass).map(\.meta.name).sorted()
      return Explanation(
        "there is neither a storage class \(name) nor a free volume of it",
        remedy: "create one" + (names.isEmpty ? "" : ", or make the claim anew with \(names[0])"))
    }
    var explanation = Explanation(
      "no free volume suits it, and no class makes one",
      remedy: "create a volume of \(claim.request) with its class and access modes")
    let rows = PersistentVolume.free(in: view).map {
      [$0.name, $0.mismatch(with: claim) ?? "the claim's selector does not match"]
    }
    if !rows.isEmpty { explanation.table = [["FREE VOLUME", "VERDICT"]] + rows }
    return explanation
  }
}
