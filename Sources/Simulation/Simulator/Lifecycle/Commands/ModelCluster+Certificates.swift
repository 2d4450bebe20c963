import Base
import ClusterCore

extension ModelCluster {
  mutating func createCA(on host: Int) -> ModelCA {
    ModelCA(
      id: nextID(),
      lifetime: CertificateLifetime(from: time(on: host), for: certificateSettings.caValidity))
  }

  /// Returns true if the host's certificate was issued by the current signing CA and is not due for
  /// renewal.
  func hasCurrentCertificate(_ host: Int) -> Bool {
    guard let certificate = hosts[host].files.certificate else { return false }
    return certificate.signer == hosts[host].files.caBundle?.signer
      && !certificate.lifetime.isRenewalDue(
        at: time(on: host), validity: certificateSettings.leafValidity)
  }

  /// Renews due certificates. A control plane host signs its own, and other hosts request theirs.
  mutating func renewCertificates(on host: Int) throws -> [ModelAtomicAction] {
    guard hosts[host].roles.contains(.controlPlane) else {
      return hasCurrentCertificate(host) ? [] : try requestCertificates(for: host)
    }
    guard let signer = hosts[host].files.caBundle?.signer,
      signer.lifetime.start.milliseconds - 3_600_000 <= time(on: host).milliseconds
    else { throw UnavailableError(operation: "use the CA") }
    if !hasCurrentCertificate(host) {
      let certificate = issueCertificate(for: try localHostRecord(of: host), by: signer, on: host)
      hosts[host].files.certificate = certificate
    }
    return []
  }

  /// Requests certificates from a control plane host. If `address` is given, the CAs of that server
  /// replace the host's CAs, even if the host's are newer.
  mutating func requestCertificates(for host: Int, from address: IPv4Address? = nil) throws
    -> [ModelAtomicAction]
  {
    for server in bootstrapServers(of: host, at: address.map { [$0] }) {
      guard let credentials = try? renewCredentials(host, on: server) else { continue }
      // Stop if nothing has changed. Otherwise a server with a wrong clock would make the host
      // agent renew indefinitely.
      if credentials.certificate == hosts[host].files.certificate,
        credentials.servers == hosts[host].files.servers,
        credentials.caBundle == hosts[host].files.caBundle
      {
        return []
      }
      if address != nil { hosts[host].files.caBundle = credentials.caBundle }
      return Self.saveCredentialsEffects(credentials, on: host)
    }
    throw UnavailableError(operation: "renew the certificates")
  }

  private mutating func renewCredentials(_ host: Int, on server: Int) throws
    -> ModelHost.Credentials
  {
    let uid = hosts[host].files.certificate?.uid ?? ""
    let peer = HostCertificateIdentity(name: hosts[host].name, uids: [uid])
    guard let store = try? storeIndex(for: server) else {
      let files = hosts[server].files
      guard let record = try peer.serverRecord(in: files.servers, history: files.history) else {
        throw UnavailableError(operation: "connect to the store")
      }
      return try credentials(for: record, on: server)
    }
    let list = updatedHostHistory(of: server, adding: store).excludingRemovedHosts(
      stores[store].records.list)
    switch try peer.decideRenewal(
      claiming: hosts[host].files.plan, in: list, podRange: Self.podRange, apiAddress: nil)
    {
    case .register(let record):
      try register(record, on: server, in: store)
      return try credentials(for: record, on: server, from: store)
    case .issue(let record): return try credentials(for: record, on: server, from: store)
    }
  }

  /// Returns the credentials that `server` issues to a host. If `store` is nil, the CAs and the
  /// server list come from the server's own files.
  func credentials(for record: HostRecord, on server: Int, from store: Int? = nil) throws
    -> ModelHost.Credentials
  {
    let files = hosts[server].files
    guard let caBundle = store.map({ stores[$0].caBundle }) ?? files.caBundle else {
      throw UnavailableError(operation: "read the CAs")
    }
    return ModelHost.Credentials(
      caBundle: caBundle, servers: store.map { stores[$0].records.list.servers } ?? files.servers,
      certificate: issueCertificate(for: record, by: caBundle.signer, on: server))
  }

  private func issueCertificate(for record: HostRecord, by signer: ModelCA, on host: Int)
    -> ModelCertificate
  {
    ModelCertificate(
      signer: signer, uid: record.uid,
      lifetime: CertificateLifetime(from: time(on: host), for: certificateSettings.leafValidity))
  }

  static func saveCredentialsEffects(_ credentials: ModelHost.Credentials, on host: Int)
    -> [ModelAtomicAction]
  {
    [
      .withoutFollowUps("save the CAs") { $0.hosts[host].save(credentials.caBundle) },
      .withoutFollowUps("save the servers") { $0.hosts[host].files.servers = credentials.servers },
      .withoutFollowUps("save the certificate") {
        $0.hosts[host].files.certificate = credentials.certificate
      },
    ]
  }

  // MARK: - Rotation

  func hostsReportingRotation(on host: Int, _ store: Int) -> CARotationPlan.HostRotationProgress {
    let records = stores[store].records
    return CARotationPlan.HostRotationProgress(
      updatedHostHistory(of: host, adding: store).includingUnregisteredHosts(records.list),
      excluding: hosts[host].name,
      reports: records.reports, generation: stores[store].caBundle?.generation ?? 0)
  }

  /// Simulates `keelson certs rotate-ca` if `isRequested` is set. Otherwise performs the automatic
  /// CA rotation steps that are due.
  func rotateCA(on host: Int, isRequested: Bool) throws -> [ModelAtomicAction] {
    let includesOwn = hosts[host].otherHosts(with: .store).isEmpty
    guard let current = stores[try storeIndex(for: host, includesOwn: includesOwn)].caBundle else {
      throw UnavailableError(operation: "read the CAs")
    }
    let commit = ModelAtomicAction("store the CAs") { cluster in
      let store = try cluster.storeIndex(for: host, includesOwn: includesOwn)
      guard cluster.stores[store].caBundle == current else {
        throw UnavailableError(operation: "update the CAs")
      }
      var plan = CARotationPlan(now: cluster.time(on: host), validity: cluster.certificateSettings)
      (plan.hosts, plan.bug) = (cluster.hostsReportingRotation(on: host, store), cluster.bug)
      var next = current
      for step in try plan.steps(from: current.rotationState, isRequested: isRequested) {
        next.apply(step, created: cluster.createCA(on: host))
      }
      guard next != current else { return [] }
      if !isRequested, next.signer != current.signer, !plan.hosts.pending.isEmpty {
        cluster.hasPassedRotationDeadline = true
      }
      next.generation += 1
      cluster.stores[store].caBundle = next
      return Self.applyCABundleEffects(next, on: host)
    }
    return
      (hosts[host].files.caBundle == current ? [] : Self.applyCABundleEffects(current, on: host))
      + [ModelAtomicAction("renew") { try $0.renewCertificates(on: host) }, commit]
  }

  /// Simulates `keelson certs replace-ca`, and the manual copying of the new CAs to other hosts.
  mutating func replaceCAs(on host: Int, copyingTo others: [Int]) -> [ModelAtomicAction] {
    guard var next = hosts[host].files.caBundle else { return [] }
    let plan = CARotationPlan(now: time(on: host), validity: certificateSettings)
    for step in plan.replacementSteps(from: next.rotationState) {
      next.apply(step, created: createCA(on: host))
    }
    if next != hosts[host].files.caBundle {
      next.generation = RestorePlan.caGeneration(after: next.generation, at: plan.now)
    }
    hasPassedRotationDeadline = false
    return Self.applyCABundleEffects(next, on: host) + [
      .withoutFollowUps("restart the agent") { $0.restartAgent(on: host) }
    ]
      + others.map { [next] other in
        .withoutFollowUps("copy the CAs") { $0.hosts[other].save(next) }
      }
  }

  private static func applyCABundleEffects(_ caBundle: ModelCABundle, on host: Int)
    -> [ModelAtomicAction]
  {
    [
      .withoutFollowUps("save the CAs") { $0.hosts[host].save(caBundle) },
      ModelAtomicAction("renew") { try $0.renewCertificates(on: host) },
    ]
  }
}
