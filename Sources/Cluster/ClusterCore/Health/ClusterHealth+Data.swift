public import AddOnBundles
import Base
import JSON
public import KubeClientCore
public import Objects
import ReconcilerKit

/// The checks of the data that exists on one host only, and of the add-ons.
extension ClusterHealth {
  var dataFindings: [HealthFinding] {
    guard let objects = snapshot.objects else { return [] }
    let volumes = objects.objects(.persistentVolume).map(LocalVolume.init)
    return volumes.compactMap { claimWithoutHost($0, objects) }
      + snapshot.hosts.flatMap { dataWithoutClaim(on: $0, volumes) }
      + singleCAHolder
  }

  private func claimWithoutHost(_ volume: LocalVolume, _ objects: ClusterView) -> HealthFinding? {
    guard let claim = volume.claim, let parts = claim.split(atLast: "/"), let node = volume.node,
      !objects.objects(.node).contains(where: {
        [$0.meta.name, $0.meta.labels["kubernetes.io/hostname"]].contains(node)
      }),
      !snapshot.hosts.contains(where: {
        $0.name == node && $0.roles.contains(.node) || $0.nodes.contains { $0.name == node }
      })
    else { return nil }
    return HealthFinding(
      .claimWithoutHost,
      subject: OperationalProblem.objectSubject(
        "persistentvolumeclaim", namespace: String(parts.before), name: String(parts.after)),
      "the data of the PVC \(claim) is on the node \(node), which is not in the cluster",
      fix:
        "do not wipe that host: join it again as \(node), then move the data with 'keelson hosts retire \(node)'\n"
        + "if it is lost, run 'keelson restore FILE --volumes-only --claim \(claim)', or delete the PVC"
    )
  }

  private func dataWithoutClaim(on host: ObservedHost, _ volumes: [LocalVolume]) -> [HealthFinding]
  {
    guard let report = host.report else { return [] }
    let known = Set(volumes.map { [$0.node, $0.directoryName] })
    return (report.inventory?.items ?? []).filter {
      $0.kind == .volume && !$0.isNew && !known.contains([$0.detail, $0.name])
    }.map {
      HealthFinding(
        .dataWithoutClaim, severity: .info, host: host.name, subject: $0.name,
        "no PVC uses the volume \(report.directory)/nodes/\($0.detail)/volumes/\($0.name)"
          + (isSingleHost ? "" : " on \(host.name)"),
        fix:
          "attach it to a new PVC, or delete it: see \"Volumes without a claim\" in 'keelson help storage'"
      )
    }
  }

  private var singleCAHolder: [HealthFinding] {
    let holders = snapshot.hosts.filter {
      $0.roles.contains(.controlPlane)
        || $0.report?.inventory?.items.contains { $0.kind == .caKeys } == true
    }
    guard holders.count == 1, store.members.filter(\.isVoter).count >= 3, snapshot.hosts.count >= 3
    else { return [] }
    return [
      HealthFinding(
        .singleCAHolder, severity: .info, host: holders[0].name,
        "only \(holders[0].name) has the CA keys and takes backups; if it is lost, no host can be added or replaced",
        fix: "give another host the role control-plane: see 'keelson help host-changes'")
    ]
  }

  var addOnFindings: [HealthFinding] {
    snapshot.addOns.filter { $0.state == .enabled }.flatMap { record in
      [failure(of: record), record.outdatedVersionFinding].compactMap(\.self)
    }
  }

  private func failure(of record: AddOnRecord) -> HealthFinding? {
    func finding(_ reason: String, fix: String) -> HealthFinding {
      HealthFinding(
        .addOnDown, subject: record.name, "the add-on \(record.name) does not work: \(reason)",
        fix: fix)
    }
    guard record.host.isEmpty || snapshot.hosts.contains(where: { $0.name == record.host }) else {
      return finding(
        "its host \(record.host) is not in the cluster",
        fix: "run 'keelson addon enable \(record.name)' on a control plane host")
    }
    // An add-on's pods need some time after the host has started.
    guard local?.report?.uptimeSeconds ?? 0 >= 60, let objects = snapshot.objects else {
      return nil
    }
    for (address, key) in record.deployments
    where objects[key]?.json["status"]?["readyReplicas"]?.int64 ?? 0 == 0 {
      if let reason = address.unhealthyReason(of: objects[key].map { .object($0.json) }) {
        return finding(reason, fix: "run '\(address.whyCommand)'")
      }
    }
    return nil
  }

}

extension AddOnRecord {
  public var deployments: [(address: APIObjectReference, key: ObjectKey)] {
    objects.filter { $0.kind == "Deployment" }.map {
      ($0, ObjectKey(.deployment, namespace: $0.namespace ?? "", name: $0.name))
    }
  }

  /// The finding for an enabled add-on whose objects are from an earlier release.
  public var outdatedVersionFinding: HealthFinding? {
    guard state == .enabled, AddOn.all.contains(where: { $0.name == name && $0.version > version })
    else { return nil }
    return HealthFinding(
      .versionsDiffer, severity: .info, subject: name,
      "the add-on \(name) has the objects of an earlier release, so its new features do not work",
      fix: "run 'keelson addon enable \(name)'"
        + (host.isEmpty ? "" : " on \(host), after you have upgraded all hosts"))
  }
}

extension APIObjectReference {
  /// The command that explains why the object is stuck.
  public var whyCommand: String {
    "keelson why \(kind.lowercased())/\(name)" + (namespace.map { " -n \($0)" } ?? "")
  }
}
