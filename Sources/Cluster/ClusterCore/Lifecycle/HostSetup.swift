public import Base
import JSON

/// The steps of `keelson init` and `keelson join`.
///
/// The host belongs to the cluster as soon as its `ClusterPlan` is saved. Until then the same
/// command can be repeated, and afterward `keelson up` or the host agent finishes the setup.
public enum HostSetup {
  public static func initialize(_ plan: ClusterPlan) -> HostStep {
    let create = HostStep.decide { host in
      try requireNoCluster(in: host.files)
      let joinFiles = [host.directory.serversFile, host.directory.joinSecret]
      return [
        preflight(plan, changing: nil),
        .when(host.files.joinSecret != nil, [.file(.deleteKeys), .file(.remove(joinFiles))]),
        .keys(.createCAs(plan)), .save(plan),
      ]
    }
    return [HostStart().prepare, create, HostStart().lockedSteps]
  }

  /// Saves the plan of the components that the user starts as sidecars, and issues its
  /// certificates. With `needsNetwork`, it also creates the cluster network if the host allows
  /// that.
  public static func prepareSidecars(_ plan: ClusterPlan, earlier: ClusterPlan?, needsNetwork: Bool)
    -> HostStep
  {
    @Sendable func save(_ plan: ClusterPlan) -> HostStep {
      .decide { [.file(.write($0.directory.sidecarsFile, plan.encoded)), .file(.readAll)] }
    }
    let setUp = NetworkPlanner(options: ClusterOptions(), earlier: earlier, save: save).setUp(plan)
    {
      // The proxy now maintains the routes to the pods of other hosts.
      [earlier.map { .network(.removePodRoutes($0)) } ?? [], .network(.updateFirewall($0))]
    }
    return [
      .file(.readAll), needsNetwork ? setUp : save(plan),
      .withPlan { saved, host in
        let current = host.files.environment.includingSidecars(in: saved)
        return HostCertificates(current).renew()
      },
    ]
  }

  public static func preflight(_ plan: ClusterPlan, changing old: ClusterPlan?) -> HostStep {
    [
      .network(.preflight(plan, peers: [], changing: old)),
      plan.membership.map { .network(.checkAPIPortUnused($0)) } ?? [],
    ]
  }

  public static func requireNoCluster(in files: HostFiles) throws(LifecycleError) {
    if let name = files.plan?.membership?.host.name { throw .alreadyJoined(host: name) }
    if files.plan != nil { throw .singleHostClusterExists(directory: files.directory.path) }
  }
}

/// A request to join a cluster. The host is registered only after its preflight checks have passed.
public struct HostJoin: Sendable {
  private let server: String
  private let token: JoinToken
  private let name: String
  private let roles: HostRoles
  /// Nil stands for the source address of the route to the server.
  public var address: IPv4Address?
  public var agentFlags: [String] = []
  public var externalAddress: IPv4Address??
  public var addsFirewallRules: Bool?

  public init(through server: String, token: JoinToken, name: String, roles: HostRoles) {
    self.server = server
    self.token = token
    self.name = name
    self.roles = roles
  }

  public var steps: HostStep {
    var start = HostStart()
    start.origin = .join
    let admission = BootstrapClient.discoverServer(at: server, for: token) { server in
      let observe: HostStep = [
        .report("cluster", "verified the CA of \(server) against the token"),
        .network(.readAddresses(peer: server)),
      ]
      return observe.then { host in
        let joining = try Host(
          validating: name, address: address ?? host.network.sourceAddress, roles: roles)
        return call(.settings, as: joining, at: server).then {
          try check(joining, offer: $0.response, at: server)
        }
      }
    }
    return [
      start.prepare.check { try HostSetup.requireNoCluster(in: $0.files) }, admission,
      start.lockedSteps,
    ]
  }

  private func check(_ requested: Host, offer: JSONValue, at server: IPv4Address) throws -> HostStep
  {
    var joining = requested
    // The cluster adds the control plane role to the hosts of a store.
    joining.roles = offer["roles"].flatMap(HostRoles.decode) ?? requested.roles
    return withPlan(for: joining, offer) { [joining] plan, _ in
      [
        .network(.preflight(plan, peers: [server], changing: nil)),
        .report("host", "preflight checks passed"),
        saveSecret, .keys(.generateKeys),
        call(.join, as: joining, at: server).then { try save($0.response, offer: offer) },
      ]
    }
  }

  /// Saves the secret by which the cluster recognizes a repeated join.
  private var saveSecret: HostStep {
    HostStep.keys(.generateNonce).then { host in
      .when(
        host.files.joinSecret == nil || host.bug.is(.joinReplacesSecret),
        [.file(.write(host.directory.joinSecret, Bytes(host.nonce))), .file(.readAll)])
    }
  }

  private func call(_ method: BootstrapMethod, as joining: Host, at server: IPv4Address) -> HostStep
  {
    .decide { host in
      var body = JSONObject()
      (body["host"], body["token"], body["version"]) = (
        joining.json, .string("\(token)"), .string(ProductVersion.text)
      )
      body["externalAddress"] = (externalAddress ?? nil).json
      if method == .join {
        (body["publicKey"], body["dnsPublicKey"]) = (
          host.certificates.publicKeys.host.json, host.certificates.publicKeys.dns.json
        )
        body["hostSecret"] = host.files.joinSecret.json
      }
      return .peer(
        .call(
          BootstrapCall(
            method, .object(body), to: "\(server)", trusting: host.directory.pinnedCAFile)))
    }
  }

  private func save(_ response: JSONValue, offer: JSONValue) throws -> HostStep {
    guard let record = Host(response["host"]) else {
      throw CommandError("cannot join the cluster: the control plane host sent an invalid response")
    }
    return withPlan(for: record, offer) { offered, host in
      var plan = offered
      plan.membership?.servers = HostList(response["servers"]) ?? HostList()
      let credentials: HostStep = [
        response["clusterKey"]?.string.map { .file(.write(host.directory.clusterKey, Bytes($0))) }
          ?? [],
        try BootstrapClient(plan).save(response),
      ]
      let savePlan =
        ClusterSettings(response["clusterSettings"]).map(HostSettings(plan).saveWithInitialSettings)
        ?? .save(plan)
      // An earlier attempt may have left the CAs of another cluster.
      return [
        .file(.deleteKeys),
        host.bug.is(.joinSavesPlanFirst) ? [savePlan, credentials] : [credentials, savePlan],
        .file(.remove([host.directory.joinSecret])),
        .report(
          "admitted",
          plan.nodes.isEmpty ? name : "\(name), pods \(plan.podRanges(ofNode: 0).commaList)"),
      ]
    }
  }

  private func withPlan(
    for record: Host, _ offer: JSONValue,
    _ decide: @escaping @Sendable (ClusterPlan, HostState) throws -> HostStep
  ) -> HostStep {
    .decide { _ in
      let offered = try ClusterPlan(settings: offer["settings"] ?? .null)
      return HostStep.network(.detectMembership(record, offered)).then { host in
        guard var membership = host.network.membership else { return [] }
        var plan = offered
        plan.nodeSettings.inheritAgentFlags(overriddenBy: agentFlags)
        membership.updateAPISettings(api: offer["api"])
        membership.externalAddress = externalAddress
        plan.setMembership(membership)
        if let addsFirewallRules { plan.network.addsFirewallRules = addsFirewallRules }
        return try decide(plan, host)
      }
    }
  }
}

extension Host {
  /// Creates a host from the user's flags. `address` is nil if it could not be detected.
  public init(validating name: String, address: IPv4Address?, roles: HostRoles) throws {
    guard let address else {
      throw CommandError(
        "cannot detect this host's address: there is no default route", advice: "specify --address")
    }
    self.init(name: name, address: address, roles: roles)
    if let validationError {
      throw CommandError(validationError, advice: "use a different --name or --address")
    }
  }
}

extension ClusterPlan {
  /// Returns the roles that a host gets if it asks for the given ones.
  public func effectiveRoles(for requested: HostRoles) -> HostRoles {
    isStoreCluster && requested.contains(.store) ? requested.union(.controlPlane) : requested
  }
}
