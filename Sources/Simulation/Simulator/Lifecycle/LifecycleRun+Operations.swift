import Base
import ClusterCore

/// An operation on a healthy cluster. Starting one adds tasks for the simulated operator.
enum LifecycleOperation: CaseIterable {
  case join, leave, loseHost, replaceHost, loseMemberData, rotate, upgrade, wait, backUp
  case restoreOnNewHost, restoreInPlace, trialRestore
}

extension LifecycleRun {
  mutating func startCluster() {
    cluster.certificateSettings.leafValidity = .seconds(86_400) * random.pick([90, 365, 365, 730])
    cluster.certificateSettings.caValidity =
      cluster.certificateSettings.leafValidity * (4 + random.randomBelow(3))
    cluster.hasSingleCA = random.oneIn(5)
    cluster.hasAPIAddress = random.oneIn(2)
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
      guard expected.count < 6 else { return }
      let choices: [HostRoles] = [.all, .all, .all, .node, .node, .store, .controlPlane]
      let host = addHost()
      expected.append(host)
      tasks = [.join(host, through: control, roles: random.pick(choices), replacing: nil)]
    case .leave:
      guard let other, !hasStoreRole(other) || expectedHosts(with: .store).count > 1 else { return }
      expected.removeAll { $0 == other }
      tasks = [.reset(other, isForced: false)]
    case .loseHost:
      guard let mayFail else { return }
      destroyHost(mayFail)
      tasks = [.remove(cluster.hosts[mayFail].name, on: control)]
    case .replaceHost:
      guard let mayFail, let old = cluster.hosts[mayFail].files.plan else { return }
      destroyHost(mayFail)
      cluster.hosts.append(ModelHost(name: old.name, address: old.address))
      let host = cluster.hosts.count - 1
      expected.append(host)
      tasks = [.join(host, through: control, roles: old.roles, replacing: old.uid)]
    case .loseMemberData:
      guard let mayFail, hasStoreRole(mayFail) else { return }
      (cluster.hosts[mayFail].processes, cluster.hosts[mayFail].files.member) = (nil, nil)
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
    for host in expected { cluster.hosts[host].installedVersion = version }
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
    guard let end = cluster.hosts[expected[0]].files.caBundle?.signer.lifetime.end else { return }
    let time = cluster.now.milliseconds + day * Int64(30 + random.randomBelow(1500))
    cluster.now = max(cluster.now, WallTime(milliseconds: min(time, end.milliseconds - 30 * day)))
    guard random.oneIn(2) else { return }
    for host in expected { powerOff(host) }
  }

  // MARK: - Restores

  /// Returns the backup, unless the signing CA has changed since then or is overdue for rotation.
  /// The manual says that hosts must join again if the CAs were rotated after the backup.
  private func usableBackup(_ control: Int) -> ModelBackup? {
    guard let signer = cluster.hosts[control].files.caBundle?.signer,
      cluster.backup?.store.caBundle?.signer == signer,
      !signer.lifetime.isRenewalOverdue(at: cluster.now)
    else { return nil }
    return cluster.backup
  }

  /// Restores the backup on a new host behind a firewall while the original cluster keeps running,
  /// and then opens the firewall.
  private mutating func startTrialRestore() {
    let host = addHost()
    (trialHost, cluster.hosts[host].isFirewalled, cluster.hosts[host].isTrial) = (host, true, true)
    cluster.now = WallTime(milliseconds: cluster.now.milliseconds + 60_000)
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
    let removed = backup.store.records.list.hosts.filter { record in
      !record.roles.isServer && !nodes.contains { cluster.hosts[$0].files.plan?.uid == record.uid }
    }
    let returning = servers.filter { server in
      cluster.hosts[server].files.plan.map(backup.files.servers.contains) == true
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

  private mutating func discardStoresForRestore(for backup: ModelBackup) {
    (firstCurrentStore, acknowledged) = (cluster.stores.count, backup.store.userValue)
    // A restore takes time.
    cluster.now = WallTime(milliseconds: cluster.now.milliseconds + 60_000)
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
    cluster.hosts.append(ModelHost(name: "h\(index)", address: address))
    return index
  }

  mutating func destroyHost(_ host: Int) {
    powerOff(host)
    cluster.hosts[host].isDestroyed = true
    expected.removeAll { $0 == host }
  }
}
