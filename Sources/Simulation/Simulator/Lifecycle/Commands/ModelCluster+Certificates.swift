import Base
import ClusterCore

extension ModelCluster {
  mutating func createCA(on host: Int) -> ModelCA {
    ModelCA(
      id: nextID(),
      lifetime: CertificateLifetime(from: time(on: host), for: certificateSettings.caValidity))
  }

  /// Returns true if the host's certificate is from its signer and is not due for renewal.
  func hasCurrentCertificate(_ host: Int) -> Bool {
    guard let certificate = hosts[host].files.certificate else { return false }
    return certificate.signer == hosts[host].files.caBundle?.signer
      && !certificate.lifetime.isDue(at: time(on: host), validity: certificateSettings.leafValidity)
  }

  /// A control plane host signs its own certificates, and other hosts request theirs.
  mutating func renewCertificates(on host: Int) throws -> [ModelEffect] {
    guard hosts[host].roles.contains(.controlPlane) else {
      return hasCurrentCertificate(host) ? [] : try requestCertificates(for: host)
    }
    guard let signer = hosts[host].files.caBundle?.signer,
      signer.lifetime.start.milliseconds - 3_600_000 <= time(on: host).milliseconds
    else { throw Unavailable(operation: "use the CA") }
    if !hasCurrentCertificate(host) {
      let certificate = issue(for: try plan(of: host), by: signer, on: host)
      hosts[host].files.certificate = certificate
    }
    return []
  }

  /// The CAs of the server at `address` replace the host's, even if those are newer.
  mutating func requestCertificates(for host: Int, from address: IPv4Address? = nil) throws
    -> [ModelEffect]
  {
    for server in bootstrapServers(of: host, at: address.map { [$0] }) {
      guard let credentials = try? renew(host, on: server) else { continue }
      // The response of a server with a wrong clock would make the host agent repeat forever.
      if credentials.certificate == hosts[host].files.certificate,
        credentials.servers == hosts[host].files.servers,
        credentials.caBundle == hosts[host].files.caBundle
      {
        return []
      }
      if address != nil { hosts[host].files.caBundle = credentials.caBundle }
      return Self.save(credentials, on: host)
    }
    throw Unavailable(operation: "renew the certificates")
  }

  private mutating func renew(_ host: Int, on server: Int) throws -> ModelHost.Credentials {
    let uid = hosts[host].files.certificate?.uid ?? ""
    let peer = HostCertificate(name: hosts[host].name, uids: [uid])
    guard let store = try? store(for: server) else {
      let files = hosts[server].files
      guard let record = try peer.server(in: files.servers, history: files.history) else {
        throw Unavailable(operation: "connect to the store")
      }
      return try credentials(for: record, on: server)
    }
    let list = history(of: server, adding: store).excludingRemoved(stores[store].records.list)
    switch try peer.renewal(
      claiming: hosts[host].files.plan, in: list, podRange: Self.podRange, apiAddress: nil)
    {
    case .register(let record):
      try register(record, on: server, in: store)
      return try credentials(for: record, on: server, from: store)
    case .issue(let record): return try credentials(for: record, on: server, from: store)
    }
  }

  /// Without a store, the server uses its own files.
  func credentials(for record: HostRecord, on server: Int, from store: Int? = nil) throws
    -> ModelHost.Credentials
  {
    let files = hosts[server].files
    guard let caBundle = store.map({ stores[$0].caBundle }) ?? files.caBundle else {
      throw Unavailable(operation: "read the CAs")
    }
    return ModelHost.Credentials(
      caBundle: caBundle,
      servers: store.map { stores[$0].records.list.servers } ?? files.servers,
      certificate: issue(for: record, by: caBundle.signer, on: server))
  }

  private func issue(for record: HostRecord, by signer: ModelCA, on host: Int) -> ModelCertificate {
    ModelCertificate(
      signer: signer, uid: record.uid,
      lifetime: CertificateLifetime(from: time(on: host), for: certificateSettings.leafValidity))
  }

  static func save(_ credentials: ModelHost.Credentials, on host: Int) -> [ModelEffect] {
    [
      .write("save the CAs") { $0.hosts[host].save(credentials.caBundle) },
      .write("save the servers") { $0.hosts[host].files.servers = credentials.servers },
      .write("save the certificate") { $0.hosts[host].files.certificate = credentials.certificate },
    ]
  }

  // MARK: - Rotation

  func rotationHosts(on host: Int, _ store: Int) -> RotationPlan.Hosts {
    let records = stores[store].records
    return RotationPlan.Hosts(
      history(of: host, adding: store).includingMissing(records.list), excluding: hosts[host].name,
      reports: records.reports, generation: stores[store].caBundle?.generation ?? 0)
  }

  /// `keelson certs rotate-ca` if `isRequested` is set, and otherwise the steps that are due.
  func rotate(on host: Int, isRequested: Bool) throws -> [ModelEffect] {
    let includesOwn = hosts[host].others(with: .store).isEmpty
    guard let current = stores[try store(for: host, includesOwn: includesOwn)].caBundle else {
      throw Unavailable(operation: "read the CAs")
    }
    let commit = ModelEffect("store the CAs") { cluster in
      let store = try cluster.store(for: host, includesOwn: includesOwn)
      guard cluster.stores[store].caBundle == current else {
        throw Unavailable(operation: "update the CAs")
      }
      var plan = RotationPlan(now: cluster.time(on: host), validity: cluster.certificateSettings)
      (plan.hosts, plan.bug) = (cluster.rotationHosts(on: host, store), cluster.bug)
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
      return Self.apply(next, on: host)
    }
    return (hosts[host].files.caBundle == current ? [] : Self.apply(current, on: host))
      + [ModelEffect("renew") { try $0.renewCertificates(on: host) }, commit]
  }

  /// `keelson certs replace-ca`, and the manual copying to other hosts that it requires.
  mutating func replaceCAs(on host: Int, copyingTo others: [Int]) -> [ModelEffect] {
    guard var next = hosts[host].files.caBundle else { return [] }
    let plan = RotationPlan(now: time(on: host), validity: certificateSettings)
    for step in plan.replacementSteps(from: next.rotationState) {
      next.apply(step, created: createCA(on: host))
    }
    if next != hosts[host].files.caBundle {
      next.generation = RestorePlan.caGeneration(after: next.generation, at: plan.now)
    }
    hasPassedRotationDeadline = false
    return Self.apply(next, on: host) + [.write("restart the agent") { $0.restartAgent(on: host) }]
      + others.map { [next] other in .write("copy the CAs") { $0.hosts[other].save(next) } }
  }

  private static func apply(_ caBundle: ModelCABundle, on host: Int) -> [ModelEffect] {
    [
      .write("save the CAs") { $0.hosts[host].save(caBundle) },
      ModelEffect("renew") { try $0.renewCertificates(on: host) },
    ]
  }
}
