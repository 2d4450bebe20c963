public import AddOnBundles
import Base
import JSON
public import KubeClientCore
public import Objects
import ReconcilerKit

/// The checks of the data that exists on one host only, and of the add-ons.
extension ClusterHealth {
  mutating func checkData() {
    for name in snapshot.retiringHosts {
      add(
        .hostRetiring, severity: .info, host: name, "the retirement of \(name) has not finished",
        fix: "if 'keelson hosts retire \(name)' is not running, run it again, or add --cancel")
    }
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
      guard let claim = volume.claim, let parts = claim.split(atLast: "/"), let node = volume.node
      else { continue }
      let subject = OperationalProblem.objectSubject(
        "persistentvolumeclaim", namespace: String(parts.before), name: String(parts.after))
      let restore = "keelson restore FILE --claim \(claim)"
      if !names.contains(node) {
        add(
          .claimWithoutHost, subject: subject,
          "the data of the PVC \(claim) is on the node \(node), which is not in the cluster",
          fix: "do not wipe that host: join it again as \(node), then move the data with "
            + "'keelson hosts retire \(node)'\nif it is lost, run '\(restore) --node NODE', or "
            + "delete the PVC")
      } else if volume.isBlocked {
        add(
          .claimMoving, subject: subject,
          "no pod can use the PVC \(claim), because its move or restore has not finished",
          fix: "if that command is not running, run it again, or cancel it with 'keelson hosts "
            + "move-claim \(claim) --node \(node)'")
      } else if isMissing(volume, on: node) {
        add(
          .claimWithoutData, subject: subject,
          "the data of the PVC \(claim) is missing from its node \(node)",
          fix: "mount the disk that has volumes/\(volume.directoryName)\nif it is lost, run "
            + "'\(restore)', or delete the PVC")
      }
    }
  }

  private func isMissing(_ volume: LocalVolume, on node: String) -> Bool {
    let host = snapshot.hosts.first { $0.name == node || $0.nodes.contains { $0.name == node } }
    // The report may be older than a new volume.
    guard let report = host?.report, let inventory = report.inventory,
      let provisioned = volume.provisioned, now.seconds(since: provisioned) > 10
    else { return false }
    return !inventory.contains(.init(.volume, volume.directoryName, detail: node))
  }

  /// Finds the faults that a host does not see itself: a deleted Node, and the failure of an agent
  /// that runs as a sidecar.
  mutating func checkNodeObjects() {
    guard let objects = snapshot.objects else { return }
    // A node needs some time after its host has started.
    for host in snapshot.hosts where host.report?.uptimeSeconds ?? 0 >= 20 {
      for node in host.nodes
      where node.hasHeartbeat && objects[ObjectKey(.node, name: node.name)] == nil {
        add(
          .nodeNotReady, host: host.name, subject: node.name,
          "the Node \(node.name) does not exist, although its agent is running",
          fix: "if it was deleted, run 'keelson up --restart'\(onHost(host))")
      }
      guard !isSingleHost, !host.roles.contains(.node), host.nodes.isEmpty,
        objects[ObjectKey(.node, name: host.name)]?.node?.isReady == false
      else { continue }
      add(
        .nodeNotReady, host: host.name, subject: host.name, "node \(host.name) is not ready",
        fix: "start its sidecars on that host: see 'keelson help sidecars'\nif it is no longer "
          + "needed, run 'kubectl delete node \(host.name)'")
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
