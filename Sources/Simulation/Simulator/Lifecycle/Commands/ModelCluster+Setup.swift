import Base
import ClusterCore

/// Simulates `keelson init` and `keelson join`.
extension ModelCluster {
  func initialize(_ host: Int) throws -> [ModelAtomicAction] {
    try setupPlan(of: host).initSteps().mapToEffects { cluster, step in
      cluster.perform(step, on: host)
      return []
    } + [Self.startHostEffect(host)]
  }

  func join(_ host: Int, through server: Int, roles: HostRoles, replacing uid: String?) throws
    -> [ModelAtomicAction]
  {
    let joiningHost = HostRecord(name: hosts[host].name, address: hosts[host].address, roles: roles)
    var request = JoinRequest(joiningHost: joiningHost, podRange: Self.podRange)
    request.replaced = uid.map { JoinTokenRecord.ReplacedHost(name: joiningHost.name, uid: $0) }
    return try setupPlan(of: host).joinSteps().mapToEffects { [request] in
      try $0.perform($1, request, on: host, server: server)
    } + [Self.startHostEffect(host)]
  }

  private func setupPlan(of host: Int) -> HostSetupPlan {
    var plan = HostSetupPlan(directory: hosts[host].name)
    plan.existingHostName = hosts[host].files.plan?.name
    (plan.hasJoinSecret, plan.bug) = (hosts[host].files.joinSecret != nil, bug)
    return plan
  }

  private mutating func perform(_ step: HostSetupPlan.InitStep, on host: Int) {
    switch step {
    case .deleteJoinFiles: hosts[host].files = ModelHost.Files()
    case .createCAs:
      let signer = createCA(on: host)
      if hosts[host].files.caBundle == nil { hosts[host].save(ModelCABundle(signer: signer)) }
    case .savePlan:
      let plan = newRecord(for: host, roles: .all)
      hosts[host].files.plan = plan
    }
  }

  private mutating func perform(
    _ step: HostSetupPlan.JoinStep, _ request: JoinRequest, on host: Int, server: Int
  ) throws -> [ModelAtomicAction] {
    switch step {
    case .createSecret:
      let secret = nextID()
      hosts[host].files.joinSecret = secret
    case .requestAdmission: try admitJoinRequest(request, from: host, on: server)
    case .deleteKeys:
      hosts[host].files.caBundle = nil
      hosts[host].files.certificate = nil
      hosts[host].files.history = HostMembershipHistory()
    case .saveResponse:
      return hosts[host].admission.map { Self.saveCredentialsEffects($0.credentials, on: host) }
        ?? []
    case .savePlan:
      let plan = hosts[host].admission?.host
      hosts[host].files.plan = plan
    case .deleteSecret: hosts[host].files.joinSecret = nil
    }
    return []
  }

  private mutating func admitJoinRequest(_ request: JoinRequest, from host: Int, on server: Int)
    throws
  {
    let skew = hosts[host].clockOffsetMilliseconds - hosts[server].clockOffsetMilliseconds
    guard hosts[server].runsAgent, canReach(host, server), abs(skew) < 300_000 else {
      throw UnavailableError(operation: "connect to the control plane host")
    }
    let (store, secret) = (try storeIndex(for: server), hosts[host].files.joinSecret ?? 0)
    let record = try request.recordForJoiningHost(
      in: stores[store].records.list, history: updatedHostHistory(of: server, adding: store)
    ) { text in
      var digest = TraceHash()
      digest.add(Bytes(text))
      return Self.paddedUID(digest.value ^ UInt64(secret))
    }
    put(record, in: store)
    let credentials = try credentials(for: record, on: server, from: store)
    hosts[host].admission = (record, credentials)
  }

  mutating func put(_ record: HostRecord, in store: Int) {
    let writes = stores[store].records.writes(storing: record, at: now)
    stores[store].commit(writes)
  }

  mutating func newRecord(for host: Int, roles: HostRoles) -> HostRecord {
    var record = HostRecord(name: hosts[host].name, address: hosts[host].address, roles: roles)
    record.uid = Self.paddedUID(UInt64(nextID()))
    return record
  }

  private static func paddedUID(_ number: UInt64) -> String {
    let digits = String(number, radix: 16)
    return digits + String(repeating: "-", count: HostRecord.uidLength - digits.count)
  }
}
