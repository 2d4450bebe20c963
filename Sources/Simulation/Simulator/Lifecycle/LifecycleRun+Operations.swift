import Base
import ClusterCore
import Objects

/// An operation on a healthy cluster. Starting one adds tasks for the simulated operator.
enum LifecycleOperation: CaseIterable {
  case join, leave, retire, loseHost, replaceHost, loseMemberData, rotate, upgrade, wait, backUp
  case restoreOnNewHost, restoreInPlace, trialRestore
}

extension LifecycleRun {
  mutating func startCluster() {
    settings.certificateValidity.leafValidity = .seconds(86_400) * random.pick([90, 365, 365, 730])
    settings.certificateValidity.caValidity =
      settings.certificateValidity.leafValidity * (4 + random.randomBelow(3))
    settings.hasSingleCA = random.oneIn(5)
    hasAPIAddress = random.oneIn(2)
    let host = addHost()
    (expected, tasks) = ([host], [.initialize(host)])
  }

  /// Sets the operator's tasks for an operation, unless it is impossible in this cluster.
  mutating func start(_ operation: LifecycleOperation) {
    guard let control = randomElement(expectedHosts(with: .controlPlane)) else { return }
    let other = randomElement(expected.filter { $0 != control })
    let hasSpareMember = expectedHosts(with: .store).count >= 3
    let mayFail = other.flatMap { hasSpareMember || !hasStoreRole($0) ? $0 : nil }
    switch operation {
    case .join:
      guard expected.count < 5 else { return }
      let choices: [HostRoles] = [.all, .all, .all, .node, .node, .store, .controlPlane]
      let host = addHost()
      expected.append(host)
      tasks = [.join(host, through: control, roles: random.pick(choices), replaces: false)]
    case .leave, .retire:
      guard let other, !hasStoreRole(other) || expectedHosts(with: .store).count > 1 else { return }
      expected.removeAll { $0 == other }
      if !expectedHosts(with: .node).isEmpty {
        createData(on: other)
      } else {
        forgetData(on: other)
      }
      tasks =
        (operation == .retire ? [.retire(cluster.hosts[other].name, on: control)] : []) + [
          .reset(other)
        ]
    case .loseHost:
      guard let mayFail else { return }
      destroyHost(mayFail)
      tasks = [.remove(cluster.hosts[mayFail].name, on: control)]
    case .replaceHost:
      guard let mayFail, let old = cluster.hosts[mayFail].record else { return }
      destroyHost(mayFail)
      cluster.hosts.append(SimulatedMachine(name: old.name, address: old.address))
      let host = cluster.hosts.count - 1
      expected.append(host)
      tasks = [.join(host, through: control, roles: old.roles, replaces: true)]
    case .loseMemberData:
      guard let mayFail, hasStoreRole(mayFail) else { return }
      powerOff(mayFail)
      (cluster.hosts[mayFail].disk.member, cluster.hosts[mayFail].isPowered) = (nil, true)
      tasks = [.up(mayFail)]
    case .rotate: tasks = Array(repeating: .rotate(control), count: 1 + random.randomBelow(3))
    case .upgrade: startUpgrade()
    case .wait: jumpClocksForward()
    case .backUp: tasks = [.backUp(control)]
    case .restoreOnNewHost: startRestoreOnNewHost(control)
    case .trialRestore: if usableBackup(control) != nil { startTrialRestore() }
    case .restoreInPlace: if hasStoreRole(control) { startRestoreInPlace(on: control) }
    }
  }

  private mutating func startUpgrade() {
    let version = cluster.nextID()
    for host in expected { cluster.hosts[host].disk.build = version }
    let servers = expected.filter { cluster.hosts[$0].roles.isServer }
    tasks = (servers + expected.filter { !servers.contains($0) }).map { .upgrade($0) }
    if let host = randomElement(expected), random.oneIn(2) {
      tasks += [.rollBack(host), .upgrade(host)]
    }
  }

  /// Advances all clocks, as after a long power failure. The jump ends before the CAs expire,
  /// because the manual says that a cluster does not recover from that.
  private mutating func jumpClocksForward() {
    let day: Int64 = 86_400_000
    guard
      let end = cluster.bundle(of: cluster.hosts[expected[0]].disk.authorities)?.signer.lifetime.end
    else { return }
    let time = cluster.clock.wall.milliseconds + day * Int64(30 + random.randomBelow(1500))
    cluster.clock.wall = max(
      cluster.clock.wall, WallTime(milliseconds: min(time, end.milliseconds - 30 * day)))
    guard random.oneIn(2) else { return }
    for host in expected { powerOff(host) }
  }

  // MARK: - Restores

  /// Returns the backup, unless the signing CA has changed since then or is overdue for rotation.
  /// The manual says that hosts must join again if the CAs were rotated after the backup.
  private func usableBackup(_ control: Int) -> SimulatedBackup? {
    guard let signer = cluster.bundle(of: cluster.hosts[control].disk.authorities)?.signer,
      cluster.bundle(of: cluster.backup?.store.records.authorities)?.signer == signer,
      !signer.lifetime.isRenewalOverdue(at: cluster.clock.wall)
    else { return nil }
    return cluster.backup
  }

  /// Restores the backup on a new host behind a firewall while the original cluster keeps running,
  /// and then opens the firewall.
  private mutating func startTrialRestore() {
    let host = addHost()
    (trialHost, cluster.hosts[host].isFirewalled, cluster.hosts[host].isTrial) = (host, true, true)
    cluster.advanceTime(by: .seconds(180))
    firstRestoredStore = cluster.stores.count
    tasks = [.restore(host), .openFirewall(host)]
  }

  private mutating func startRestoreOnNewHost(_ control: Int) {
    guard let backup = usableBackup(control) else { return }
    let servers = expected.filter { cluster.hosts[$0].roles.isServer }
    for server in servers { destroyHost(server) }
    let (nodes, host) = (expected, addHost())
    let address = cluster.hosts[host].address
    discardStoresForRestore(for: backup)
    expected.append(host)
    // The manual says to repeat the removals that happened after the backup.
    let removed = backup.store.records.hostList.hosts.filter { record in
      !record.roles.isServer && !nodes.contains { cluster.hosts[$0].record?.uid == record.uid }
    }
    let returning = servers.filter { server in
      cluster.hosts[server].record.map {
        backup.disk.decoded.plan?.membership?.servers.contains($0) == true
      } == true
        && random.randomBool(Probability(2, in: 3))
    }
    tasks =
      [.restore(host)] + removed.map { .remove($0.name, on: host) }
      + returning.map { .powerOn($0) } + nodes.map { .reconnect($0, to: address) }
  }

  private mutating func startRestoreInPlace(on host: Int) {
    guard let backup = cluster.backup else { return }
    let others = expectedHosts(with: .store).filter { $0 != host }
    discardStoresForRestore(for: backup)
    tasks =
      others.map { .down($0) } + [.restore(host)]
      + others.map { .reconnect($0, to: cluster.hosts[host].address) }
  }

  private mutating func discardStoresForRestore(for backup: SimulatedBackup) {
    (firstCurrentStore, acknowledged) = (cluster.stores.count, backup.store.userValue)
    // The store no longer knows where the volumes are.
    for host in cluster.hosts.indices { forgetData(on: host) }
    // A restore takes time.
    cluster.advanceTime(by: .seconds(180))
    firstRestoredStore = cluster.stores.count
  }

  // MARK: - Data

  /// May give a node a volume and an image that no other host has.
  private mutating func createData(on host: Int) {
    guard cluster.hosts[host].roles.contains(.node), let store = cluster.connectedStore(of: host)
    else { return }
    if random.oneIn(2) {
      let name = "pvc-\(cluster.nextID())"
      cluster.addVolume(name, on: host, in: store)
      data.insert(name)
    }
    if random.oneIn(2) {
      let name = "image-\(cluster.nextID())"
      cluster.hosts[host].disk.inventory.append(.init(.image, name))
      data.insert(name)
    }
  }

  /// Deletes a host's volumes and images, as a user would who no longer needs them.
  private mutating func forgetData(on host: Int) {
    for item in exchange(&cluster.hosts[host].disk.inventory, with: [])
    where data.remove(item.name) != nil && item.kind == .volume {
      for store in cluster.stores.indices {
        cluster.stores[store].set(
          StoreKey.object(ObjectKey(.persistentVolume, name: item.name)).bytes, to: nil)
      }
    }
  }

  // MARK: - Hosts

  func expectedHosts(with role: HostRoles) -> [Int] {
    expected.filter { cluster.hosts[$0].roles.contains(role) }
  }

  mutating func randomElement<Choice>(_ choices: [Choice]) -> Choice? {
    choices.isEmpty ? nil : random.pick(choices)
  }

  private func hasStoreRole(_ host: Int) -> Bool { cluster.hosts[host].roles.contains(.store) }

  private mutating func addHost() -> Int {
    let index = cluster.hosts.count
    let address = IPv4Address(bits: 0x0A00_0001 + UInt32(index))
    cluster.hosts.append(SimulatedMachine(name: "h\(index)", address: address))
    return index
  }

  mutating func destroyHost(_ host: Int) {
    forgetData(on: host)
    powerOff(host)
    cluster.hosts[host].isDestroyed = true
    expected.removeAll { $0 == host }
  }
}
