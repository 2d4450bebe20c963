import Base
import JSON
import Objects
import ReconcilerKit

extension ObjectStatusExplainer {
  /// `followsPods` is false if a pod's explanation led here, which prevents a cycle.
  func explain(claim: VolumeClaim, followsPods: Bool) -> StatusExplanation {
    let (title, volume) = (claim.object.title, "persistentvolume/\(claim.volumeName)")
    switch claim.phase {
    case "Bound":
      if let cause = explainNodeFailure(of: claim) {
        return cause.prependingEffect("\(title) is bound to \(volume), but is unavailable")
      }
      if claim.needsExpansion {
        return explainPendingResize(of: claim).prependingEffect(
          "\(title) is bound to \(volume), but has not been resized to \(claim.request)")
      }
      let report = latestVolumeProblem(of: claim.object).map {
        ", but its node has reported: \($0)"
      }
      return StatusExplanation("\(title) is bound to \(volume)" + (report ?? ""))
    case "Lost":
      return StatusExplanation(
        "\(title) is lost", "\(volume) was deleted or is bound to another PVC")
    default:
      return explainBindingBlocker(to: claim, followsPods: followsPods).prependingEffect(
        "\(title) is Pending")
    }
  }

  private func explainPendingResize(of claim: VolumeClaim) -> StatusExplanation {
    if claim.status.conditions["FileSystemResizePending"] != nil {
      return StatusExplanation(
        "its file system is resized when a pod starts", suggestion: "restart the pod that uses it")
    }
    return StatusExplanation(
      newestWarningMessage(about: claim.object) ?? "its provisioner has not finished the resize")
  }

  /// Explains why the node that has a claim's local volume does not work.
  private func explainNodeFailure(of claim: VolumeClaim) -> StatusExplanation? {
    let terms = view[claim.volumeKey]?.json["spec"]?["nodeAffinity"]?["required"]?[
      "nodeSelectorTerms"]
    let term = terms?.array?.count == 1 ? terms?[0] : nil
    let requirement = term?["matchFields"]?[0] ?? term?["matchExpressions"]?[0]
    guard let names = requirement?["values"]?.array, names.count == 1, let node = names[0].string,
      ["metadata.name", "kubernetes.io/hostname"].contains(requirement?["key"]?.string),
      var cause = explainProblem(ofNode: node)
    else { return nil }
    cause.suggestion =
      "the data is only on that node, so start it again; if it is lost, restore the claim with "
      + "'keelson restore FILE --volumes-only' (see 'keelson help volume-backups')"
    return cause
  }

  /// Returns the latest problem that a node has reported for a claim's volume.
  func latestVolumeProblem(of claim: StoredObject) -> String? {
    newestWarningMessage(about: claim, reasons: ["VolumeConditionAbnormal"])
  }

  private func explainBindingBlocker(to claim: VolumeClaim, followsPods: Bool) -> StatusExplanation
  {
    let notRunning = explainMissingLeader(
      of: "persistentvolume-binder", waitingSince: claim.meta.creationTime)
    if isPartial {
      return notRunning
        ?? StatusExplanation(newestWarningMessage(about: claim.object) ?? "it has no volume yet")
    }
    let unbound = notRunning ?? StatusExplanation("it is about to be bound")
    guard claim.volumeName.isEmpty else {
      let title = "persistentvolume/\(claim.volumeName)"
      guard let volume = PersistentVolume(view[claim.volumeKey]) else {
        return StatusExplanation("it requests \(title), which does not exist")
      }
      let classes = [claim.className, volume.className].map { $0 ?? "" }
      if volume.isFree, classes[0] != classes[1] {
        return StatusExplanation(
          "its StorageClass is \"\(classes[0])\", but \(title) has \"\(classes[1])\"",
          suggestion: "recreate the PVC with storageClassName: \"\(classes[1])\"")
      }
      return newestWarningMessage(about: claim.object).map { StatusExplanation($0) } ?? unbound
    }
    let storage = claim.storageClass(in: view)
    let hasMatch =
      claim.reservedVolume(in: view) != nil
      || !claim.matchingVolumes(among: PersistentVolume.unreservedVolumes(in: view)).isEmpty
        && (storage?.provisions != true || !LocalVolumeRequest.isInProgress(for: claim, in: view))
    guard hasMatch || storage?.provisions == true else {
      return explainMissingVolume(for: claim, storage)
    }
    if storage?.waitsForConsumer == true, claim.selectedNode == nil {
      guard let pod = view.members(of: .users(ofClaim: claim.key)).first(where: \.isActivePod)
      else {
        if !hasMatch, let storage, storage.provisioner == LocalProvisioner.identity,
          let reason = LocalVolumeRequest(claim: claim, storage: storage).unsupportedFeature
        {
          return StatusExplanation(reason)
        }
        return StatusExplanation(
          "its StorageClass waits for the first consumer, and no pod uses the PVC",
          suggestion: "create a pod that uses it")
      }
      if pod.pod?.node.isEmpty == false {
        return StatusExplanation(
          "\(pod.title) sets nodeName and bypasses the scheduler, so no volume was requested",
          suggestion: "use nodeSelector instead of nodeName in that pod")
      }
      return followsPods ? explain(pod: pod) : unbound
    }
    guard let storage, !hasMatch else { return unbound }
    guard storage.provisioner == LocalProvisioner.identity else {
      let failure = newestWarningMessage(about: claim.object, reasons: ["ProvisioningFailed"])
      return StatusExplanation(
        "the provisioner \(storage.provisioner) has not created a volume for it"
          + (failure.map { ": \($0)" } ?? ""),
        suggestion: "start that provisioner, or use a StorageClass with the provisioner "
          + LocalProvisioner.identity)
    }
    return claim.selectedNode.flatMap(explainProblem(ofNode:)) ?? notRunning
      ?? StatusExplanation(
        newestWarningMessage(about: claim.object) ?? "its volume is being provisioned")
  }

  private func explainMissingVolume(for claim: VolumeClaim, _ storage: StorageClass?)
    -> StatusExplanation
  {
    if let name = claim.className, !name.isEmpty, storage == nil,
      !PersistentVolume.unreservedVolumes(in: view).contains(where: { $0.className == name })
    {
      let names = view.objects(.storageClass).map(\.meta.name).sorted()
      return StatusExplanation(
        "the StorageClass \(name) does not exist, and no available volume has that class",
        suggestion: "create the StorageClass"
          + (names.isEmpty ? "" : ", or recreate the PVC with the class \(names[0])"))
    }
    var explanation = StatusExplanation(
      "no available PersistentVolume matches it, and no StorageClass provisions one",
      suggestion:
        "create a PersistentVolume of \(claim.request) with the same class and access modes")
    let rows = PersistentVolume.unreservedVolumes(in: view).map {
      [$0.name, $0.mismatchMessage(with: claim) ?? "the PVC's selector does not match"]
    }
    if !rows.isEmpty { explanation.table = [["FREE VOLUME", "VERDICT"]] + rows }
    return explanation
  }
}
