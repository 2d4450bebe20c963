public import AddOnBundles
import Base
import JSON
public import KubeClientCore
public import Objects
import ReconcilerKit

/// The checks of the data that exists on one host only, and of the add-ons.
extension ClusterHealth {
  mutating func checkData() {
    guard let objects = snapshot.objects else { return }
    let volumes = objects.objects(.persistentVolume).map(LocalVolume.init)
    checkClaims(of: volumes, nodes: objects.objects(.node).map(\.meta))
    let known = Set(volumes.map { [$0.node, $0.directoryName] })
    for host in snapshot.hosts {
      guard let report = host.report else { continue }
      for item in report.inventory?.items ?? []
      where item.kind == .volume && !item.isNew && !known.contains([item.detail, item.name]) {
        let path = "\(report.directory)/nodes/\(item.detail)/volumes/\(item.name)"
        add(
          .dataWithoutClaim, severity: .info, host: host.name, subject: item.name,
          "no PVC uses the volume \(path)\(onHost(host))",
          fix: "attach it to a new PVC, or delete it: see \"Volumes without a claim\" in "
            + "'keelson help storage'")
      }
    }
    let holders = snapshot.hosts.filter {
      $0.roles.contains(.controlPlane)
        || $0.report?.inventory?.items.contains { $0.kind == .caKeys } == true
    }
    guard holders.count == 1, store.voterCount >= 3, snapshot.hosts.count >= 3 else { return }
    add(
      .singleCAHolder, severity: .info, host: holders[0].name,
      "only \(holders[0].name) has the CA keys and takes backups; if it is lost, no host can be added or replaced",
      fix: "give another host the role control-plane: see 'keelson help host-changes'")
  }

  private mutating func checkClaims(of volumes: [LocalVolume], nodes: [ObjectMeta]) {
    var names = Set(nodes.flatMap { [$0.name, $0.labels["kubernetes.io/hostname"] ?? $0.name] })
    names.formUnion(snapshot.hosts.filter { $0.roles.contains(.node) }.map(\.name))
    names.formUnion(snapshot.hosts.flatMap(\.nodes).map(\.name))
    for volume in volumes {
      guard let claim = volume.claim, let parts = claim.split(atLast: "/"), let node = volume.node,
        !names.contains(node)
      else { continue }
      add(
        .claimWithoutHost,
        subject: OperationalProblem.objectSubject(
          "persistentvolumeclaim", namespace: String(parts.before), name: String(parts.after)),
        "the data of the PVC \(claim) is on the node \(node), which is not in the cluster",
        fix: "do not wipe that host: join it again as \(node), then move the data with "
          + "'keelson hosts retire \(node)'\nif it is lost, run "
          + "'keelson restore FILE --volumes-only --claim \(claim)', or delete the PVC")
    }
  }

  mutating func checkAddOns() {
    for record in snapshot.addOns where record.state == .enabled {
      if let (reason, fix) = failure(of: record) {
        let message = "the add-on \(record.name) does not work: \(reason)"
        add(.addOnDown, subject: record.name, message, fix: fix)
      }
      if let outdated = record.outdatedVersionFinding { allFindings.append(outdated) }
    }
  }

  private func failure(of record: AddOnRecord) -> (reason: String, fix: String)? {
    guard record.host.isEmpty || host(named: record.host) != nil else {
      let fix = "run 'keelson addon enable \(record.name)' on a control plane host"
      return ("its host \(record.host) is not in the cluster", fix)
    }
    // An add-on's pods need some time after the host has started.
    guard local?.report?.uptimeSeconds ?? 0 >= 60, let objects = snapshot.objects else {
      return nil
    }
    for (address, key) in record.deployments
    where objects[key]?.json["status"]?["readyReplicas"]?.int64 ?? 0 == 0 {
      if let reason = address.unhealthyReason(of: objects[key].map { .object($0.json) }) {
        return (reason, "run '\(address.whyCommand)'")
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
