import AddOnBundles
import Base
import EtcdAPI
import ImageStoreCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit

/// The steps of `keelson hosts retire`. Each follows from the cluster's state, so repeating the
/// command continues an interrupted one.
public struct RetirementRequest: Sendable {
  private let plan: ClusterPlan
  private let name: String
  /// The node that receives the volumes and the images. Nil selects one.
  public var node: String?
  /// How long the pods may take to move.
  public var drainTimeout = Duration.seconds(600)

  public init(_ name: String, on plan: ClusterPlan) {
    self.name = name
    self.plan = plan
  }

  public var steps: HostStep {
    let observe = HostStep.store(.readRecords).then { host in
      guard host.allHosts[name] != nil else {
        throw CommandError("host \"\(name)\" not found", advice: "see 'keelson hosts'")
      }
      return [
        .peer(.fetchHealth(plan, host.allHosts.hosts)),
        .store(.listObjects([.node, .persistentVolume, .persistentVolumeClaim, .pod])),
      ]
    }
    let check = HostStep.file(.readAll).check { _ in
      _ = try plan.requireMembership()
      try plan.requireControlPlane()
    }
    return [check, .withStore(of: plan, observe.then { try retire($0) })]
  }

  /// Stops the recipients' copying, and uncordons the node. Data that has moved stays where it is.
  public var cancellation: HostStep {
    let cancel = HostStep.store(.readRecords).then { host in
      guard let uid = host.records.hostList[name]?.uid, host.records.retirements[uid] != nil else {
        throw CommandError("\(name) is not being retired", advice: "see 'keelson hosts'")
      }
      // An interrupted move keeps the pods from starting, until a move to the current node.
      let unblock = HostStep.listClaims.then { host in
        let blocked = host.store.objects.objects(.persistentVolume).map(LocalVolume.init)
          .filter { $0.node == name && $0.isBlocked }.compactMap(\.claim)
        return .when(!blocked.isEmpty, .data(.moveClaims(blocked, toNode: name)))
      }
      return [
        setCordon(false), unblock,
        .store(
          .commit(TxnRequest(success: [.delete(Bytes(ClusterRecords.retirementsPrefix + uid))]))),
        .output(
          "The retirement of \(name) is canceled. To check its add-ons, run 'keelson addon list'.\n"
        ),
      ]
    }
    return [
      HostStep.file(.readAll).check { _ in try plan.requireControlPlane() },
      .withStore(of: plan, cancel),
    ]
  }

  private func setCordon(_ isOn: Bool) -> HostStep {
    .updateObject(ObjectKey(.node, name: name)) {
      $0.editMember("spec") { $0["unschedulable"] = isOn ? true : nil }
    }
  }

  private func retire(_ host: HostState) throws -> HostStep {
    let hosts = host.allHosts
    let record = try hosts.requireRemovableHost(of: name)
    guard host.reports[name] != nil else {
      throw CommandError(
        "cannot retire \(name), because it does not respond",
        advice: "start it; if it is lost, run 'keelson hosts remove \(name)'")
    }
    let inventory = try host.inventory(of: name)
    let retirement = try chooseRecipients(for: record, inventory, host)
    let target = retirement.node.isEmpty ? HostInventory() : try host.inventory(of: retirement.node)
    try HostRetirement.requireNoOverwrite(
      of: target, on: retirement.node,
      by: retirement.missingItems(of: inventory, on: retirement.node, which: target))
    try requireQuorum(without: record, host)
    // A host without the node role has a Node if it runs the agent as a sidecar.
    let hasNode = host.store.objects[ObjectKey(.node, name: name)] != nil
    // After a failed move, the pods can start only on this node.
    let move = moveClaims(retirement, record).recovering {
      [setCordon(false).ignoringErrors, .fail($0)]
    }
    let isResumed = host.records.retirements[record.uid] != nil
    // The member of this host stops when it is removed.
    let others = hosts.servers.hosts(with: .store, excluding: name).map {
      ClusterPlan.Member(of: $0).clientURL(at: $0.address)
    }
    return [
      .when(
        !isResumed, .data(.confirm("the retirement", effect: describe(retirement, inventory, host)))
      ),
      save(retirement, of: record),
      setCordon(true),
      .report("host \(name)", "is retiring; after an interruption, run this command again"),
      awaitCopies(of: [.image], retirement, record), move,
      awaitCopies(of: [.addOn, .backup], retirement, record),
      .when(
        hasNode,
        [.data(.evictPods(ofNode: name, timeout: drainTimeout)), .report("pods", "evicted")]),
      // A pod may have created data until it stopped.
      move, awaitCopies(of: [.image, .addOn, .backup], retirement, record),
      .withStore(of: plan, at: others, HostRemoval.remove(record)),
      .output("To delete its keys and store data, run 'keelson reset' on \(name).\n"),
    ]
  }

  /// Fails if another retirement has begun since the recipients were chosen, and conflicts with it.
  private func save(_ retirement: HostRetirement, of record: Host) -> HostStep {
    HostStep.store(.readRecords).transaction { host in
      try requireNotRecipient(host)
      for other in host.allHosts.hosts
      where retirement.recipients.contains(other.name) && host.records.retirements[other.uid] != nil
      {
        throw CommandError("\(other.name) is being retired too", advice: "run this command again")
      }
      return .store(
        .commit(
          host.records.transaction([
            .put(ClusterRecords.retirementsPrefix + record.uid, retirement.json)
          ])))
    }
  }

  private func requireNotRecipient(_ host: HostState) throws {
    for source in host.allHosts.hosts
    where host.records.retirements[source.uid]?.recipients.contains(name) == true {
      throw CommandError(
        "\(name) is receiving the data of \(source.name)",
        advice: "first run 'keelson hosts retire \(source.name)'")
    }
  }

  private var noNodeError: CommandError {
    CommandError(
      "cannot retire \(name): no other node can receive its volumes and images",
      advice: "join or uncordon another node first")
  }

  private static func isRegistry(_ claim: String) -> Bool {
    claim.hasPrefix(bytes: "\(AddOn.registrySecret.namespace ?? "")/")
  }

  private func chooseRecipients(for record: Host, _ inventory: HostInventory, _ host: HostState)
    throws
    -> HostRetirement
  {
    let earlier = host.records.retirements[record.uid]
    let candidates = host.allHosts.hosts.filter {
      $0.name != name && host.reports[$0.name] != nil && host.records.retirements[$0.uid] == nil
        && ($0.isServing || !$0.roles.isServer)
    }
    let nodes = candidates.filter { candidate in
      host.store.objects[ObjectKey(.node, name: candidate.name)].map {
        $0.json["spec"]?["unschedulable"] != true
      } == true
    }
    if let node, !nodes.contains(where: { $0.name == node }) {
      throw CommandError(
        "the node \(node) cannot receive the data of \(name)",
        advice: "choose another running node that is not cordoned: "
          + nodes.map(\.name).commaSeparated)
    }
    try requireNotRecipient(host)
    // Keep the recipients of an interrupted run.
    func best(of hosts: [Host], preferring preferred: [String?]) -> String? {
      func rank(_ candidate: Host) -> (Int, Int, Int64) {
        let space = host.reports[candidate.name]?.disks.map(\.availableBytes).min() ?? 0
        return (
          preferred.firstIndex(of: candidate.name) ?? preferred.count,
          nodes.contains(candidate) ? 0 : 1, -(space >> 30)
        )
      }
      return hosts.min { rank($0) < rank($1) }?.name
    }
    let claims = host.store.objects.claims(onNode: name)
    var retirement = HostRetirement()
    retirement.node = best(of: nodes, preferring: [node, earlier?.node]) ?? ""
    if retirement.node.isEmpty,
      !claims.isEmpty || inventory.items.contains(where: { $0.kind == .image })
    {
      throw noNodeError
    }
    // The registry's pod and volume must be on the host of its add-on.
    let hasRegistry = claims.contains(where: Self.isRegistry)
    let servers = (hasRegistry ? nodes : candidates).filter { $0.roles.contains(.controlPlane) }
    guard
      let controlPlane = best(of: servers, preferring: [earlier?.controlPlane, retirement.node])
    else {
      throw CommandError(
        "cannot retire \(name): no other control plane host "
          + (hasRegistry ? "has a node that can run the registry" : "responds"),
        advice: "see 'keelson status'")
    }
    retirement.controlPlane = controlPlane
    retirement.sharedImages = sharedImages(in: inventory, host.store.objects)
    if !retirement.sharedImages.isEmpty {
      retirement.otherNodes = nodes.map(\.name).filter { $0 != retirement.node }
    }
    return retirement
  }

  /// Returns the host's own images that are used by pods that no volume ties to one node.
  private func sharedImages(in inventory: HostInventory, _ objects: ClusterView) -> [String] {
    let claims = objects.claims(onNode: name)
    let used = objects.evictablePods(onNode: name)
      .filter { !$0.claimNames.contains { claims.contains($0.description) } }
      .flatMap { pod in
        ["initContainers", "containers"].flatMap { pod.json["spec"]?[$0]?.array ?? [] }
      }
      .compactMap { try? ImageReference($0["image"]?.string ?? "") }
    return inventory.items.filter { item in
      item.kind == .image && (try? ImageReference(item.name)).map(used.contains) == true
    }.map(\.name)
  }

  /// Fails now, before anything moves, if the store would reject the removal of the member.
  private func requireQuorum(without record: Host, _ host: HostState) throws {
    let others = host.allHosts.servers.hosts(with: .store, excluding: name)
    let down = others.filter { host.reports[$0.name] == nil }.map(\.name)
    guard record.roles.contains(.store), others.count - down.count <= others.count / 2 else {
      return
    }
    throw CommandError(
      "cannot retire \(name), because the store would lose its quorum",
      advice: "first start or remove the hosts \(down.commaSeparated)")
  }

  private func describe(_ retirement: HostRetirement, _ inventory: HostInventory, _ host: HostState)
    -> String
  {
    let view = host.store.objects
    func names(_ kind: HostInventory.Kind) -> [String] {
      inventory.items.filter { $0.kind == kind }.map(\.name)
    }
    let bound = Set(
      view.objects(.persistentVolume).map(LocalVolume.init).filter {
        $0.claim != nil && $0.node == name
      }.map(\.name))
    let pods = view.evictablePods(onNode: name)
    let parts: [(action: String, names: [String], detail: String)] = [
      ("moves the PVCs", view.claims(onNode: name), " to \(retirement.node)"),
      ("copies the images", names(.image), " to \(retirement.node)"),
      (
        "also copies", retirement.otherNodes.isEmpty ? [] : retirement.sharedImages,
        " to the other nodes"
      ),
      ("moves the add-ons", names(.addOn), " to \(retirement.controlPlane)"),
      (
        "copies the backups", names(.backup).isEmpty ? [] : ["(\(names(.backup).count))"],
        " to \(retirement.controlPlane)"
      ),
      (
        "restarts the pods", pods.filter { $0.meta.controller != nil }.map(\.namespacedName),
        " on other nodes"
      ),
      (
        "deletes the pods", pods.filter { $0.meta.controller == nil }.map(\.namespacedName),
        ", which have no controller"
      ),
      (
        "leaves the volumes", names(.volume).filter { !bound.contains($0) },
        " on its disk, because they have no PVC"
      ),
    ]
    let steps = parts.filter { !$0.names.isEmpty }.map {
      "\($0.action) \($0.names.abbreviated)\($0.detail)"
    }
    return (steps + ["removes \(name) from the cluster"]).joined(separator: "; ")
  }

  private func moveClaims(_ retirement: HostRetirement, _ record: Host) -> HostStep {
    HostStep.store(.listObjects([.persistentVolume, .persistentVolumeClaim, .pod])).then { host in
      // The claims of one pod move together, and other pods keep running meanwhile.
      let claims = Set(host.store.objects.claims(onNode: name))
      var groups: [Set<String>] = claims.sorted().map { [$0] }
      for pod in host.store.objects.objects(.pod) where pod.pod?.isTerminal == false {
        let used = claims.intersection(
          (pod.pod?.claims ?? []).map { "\(pod.meta.namespace)/\($0)" })
        guard used.count > 1 else { continue }
        groups =
          groups.filter { $0.isDisjoint(with: used) } + [
            groups.filter { !$0.isDisjoint(with: used) }.reduce(used) { $0.union($1) }
          ]
      }
      guard groups.isEmpty || !retirement.node.isEmpty else { throw noNodeError }
      // Other pods may need the registry to start on their new node.
      let registry = groups.filter { $0.contains(where: Self.isRegistry) }
      return [
        .forEach(registry) {
          [
            awaitRegistryStop(retirement, record),
            .data(.moveClaims($0.sorted(), toNode: retirement.controlPlane)),
          ]
        },
        .forEach(groups.filter { !registry.contains($0) }) {
          .data(.moveClaims($0.sorted(), toNode: retirement.node))
        },
      ]
    }
  }

  /// Waits until the recipient has taken the registry add-on over, which ends its pod on this node.
  private func awaitRegistryStop(_ retirement: HostRetirement, _ record: Host) -> HostStep {
    let prefix = Bytes("/registry/pods/\(AddOn.registrySecret.namespace ?? "")/")
    return awaitRecipients(retirement, record, observing: .store(.readObjects([], below: [prefix])))
    {
      $0.store.objects.evictablePods(onNode: name).isEmpty ? nil : "the registry"
    }
  }

  /// Waits until `pending` returns nil. Copies may take long, so only a failure ends the wait.
  private func awaitRecipients(
    _ retirement: HostRetirement, _ record: Host, observing step: HostStep,
    while pending: @escaping @Sendable (HostState) throws -> String?
  ) -> HostStep {
    let names = retirement.recipients
    let observe = HostStep.decide { host in
      let recipients = names.compactMap { host.records.hostList[$0] }
      return [.store(.readRecords), .peer(.fetchHealth(plan, [record] + recipients)), step]
    }
    return observe.repeating(within: .seconds(7 * 86_400), every: .milliseconds(500)) { host in
      guard host.records.retirements[record.uid] != nil else {
        throw CommandError("the retirement of \(name) was canceled")
      }
      for name in [name] + names {
        guard let report = host.reports[name] else {
          throw CommandError(
            "\(name) does not respond", advice: "start it, then run this command again")
        }
        guard
          let problem = report.problems.first(where: {
            $0.problem.message.hasPrefix(bytes: "cannot " + HostRetirement.jobName)
          })
        else { continue }
        throw CommandError(
          "\(name) \(problem.problem.message)",
          advice: problem.problem.fix + "; then run this command again")
      }
      return try pending(host)
    } orElse: {
      throw CommandError(
        "timed out waiting for the copy of \($0)", advice: "run this command again")
    }
  }

  /// Waits until the recipients' host agents have the items of these kinds.
  private func awaitCopies(
    of kinds: Set<HostInventory.Kind>, _ retirement: HostRetirement, _ record: Host
  ) -> HostStep {
    awaitRecipients(retirement, record, observing: .readAddOnRecords) { host in
      let source = try host.inventory(of: name)
      if retirement.node.isEmpty, source.items.contains(where: { $0.kind == .image }) {
        throw noNodeError
      }
      let missing = try retirement.recipients.flatMap {
        retirement.missingItems(
          of: source, on: $0, which: try host.inventory(of: $0))
      }
      let addOn = host.addOnRecords.first {
        kinds.contains(.addOn)
          && ($0.host == name && $0.state == .enabled
            || $0.state == .enabling && [name, retirement.controlPlane].contains($0.host))
      }
      guard !host.bug.is(.retirementSkipsCopies) else { return nil }
      return missing.first { kinds.contains($0.kind) && $0.kind != .addOn }?.name ?? addOn?.name
    }
  }
}

extension HostState {
  /// Returns the inventory in a host's health report. A missing one does not mean that it has no
  /// data.
  fileprivate func inventory(of name: String) throws -> HostInventory {
    guard let inventory = reports[name]?.inventory else {
      throw CommandError(
        "\(name) does not list its data",
        advice: "upgrade that host, and check its disk with 'keelson doctor'")
    }
    return inventory
  }
}
