import Base
import ClusterCore

/// Simulates `keelson upgrade apply` and `keelson upgrade rollback`.
extension ModelCluster {
  func upgrade(_ host: Int) throws -> [ModelAtomicAction] {
    let version = hosts[host].installedVersion
    return try upgradePlan(of: host, to: version).steps().mapToEffects {
      try $0.perform($1, on: host, to: version)
    }
  }

  func rollBack(_ host: Int) throws -> [ModelAtomicAction] {
    guard let version = hosts[host].files.previousVersion else { return [] }
    return try upgradePlan(of: host, to: version).rollbackSteps().mapToEffects {
      try $0.perform($1, on: host, to: version)
    }
  }

  private func upgradePlan(of host: Int, to version: Int) -> UpgradePlan {
    var plan = UpgradePlan()
    (plan.isSupervised, plan.bug) = (hosts[host].runsAgent, bug)
    plan.components = hosts[host].components.map {
      UpgradePlan.Component(
        name: $0, isMember: $0 == "member",
        isOutdated: hosts[host].processes?.versions[$0] != version)
    }
    return plan
  }

  private mutating func perform(_ step: UpgradePlan.Step, on host: Int, to version: Int) throws
    -> [ModelAtomicAction]
  {
    let oldest = hosts[host].processes?.versions.values.min()
    switch step {
    case .checkMembers:
      for address in [hosts[host].address] + hosts[host].otherHosts(with: .store).map(\.address) {
        guard let server = self.host(at: address), canConnectWithTLS(host, server),
          servingStore(on: server) != nil
        else { throw UnavailableError(operation: "check the members") }
      }
    case .backUp:
      if hosts[host].roles.isServer { _ = try storeIndex(for: host) }
      hosts[host].files.backedUpVersion = oldest
    case .savePreviousVersion: hosts[host].files.previousVersion = oldest
    case .renewCertificates: return (try? renewCertificates(on: host)) ?? []
    case .writeTable: hosts[host].files.tableVersion = version
    case .replace(let name): replaceComponent(name, on: host)
    case .updateRoles:
      if hosts[host].roles.contains(.controlPlane) { _ = try storeIndex(for: host) }
    case .checkVersions, .replaceSupervisor, .labelNode: break
    }
    return []
  }

  private mutating func replaceComponent(_ component: String, on host: Int) {
    let (name, files) = (hosts[host].name, hosts[host].files)
    guard let running = hosts[host].processes?.versions[component], running != files.tableVersion
    else { return }
    checkInvariant(
      running > files.tableVersion
        || files.backedUpVersion == running && files.previousVersion == running,
      "\(name) was upgraded without a backup or without a copy of its version")
    if component == "member", let store = servingStore(on: host), stores[store].voters.count > 2 {
      checkInvariant(
        reachableVoters(of: host).count - 1 > stores[store].voters.count / 2,
        "the store lost its quorum while the member of \(name) restarted")
    }
    hosts[host].processes?.versions[component] = files.tableVersion
    if component == "agent" { restartAgent(on: host) }
  }
}
