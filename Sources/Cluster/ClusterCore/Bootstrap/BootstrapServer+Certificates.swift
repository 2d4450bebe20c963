import Base
import EtcdAPI
import JSON
import NodeNetworkCore

/// The calls that admit a host or renew its certificates.
extension BootstrapServer {
  /// Decides from the requesting host and its token's record, if the token and the version are
  /// accepted.
  func authorizeJoin(
    _ plan: ClusterPlan, _ decide: @escaping @Sendable (Host, JoinTokenRecord) throws -> HostStep
  ) -> HostStep {
    .decide { _ in
      guard let joining = Host(body["host"]),
        let token = body["token"]?.string.flatMap(JoinToken.init)
      else {
        throw HostList.Rejection(JoinTokenRecord.unknownTokenMessage)
      }
      return HostStep.read(key: Bytes(JoinTokens.prefix + token.id)).then { host in
        guard let record = JoinTokenRecord(host.store.range.kvs.first?.value.json) else {
          throw HostList.Rejection(JoinTokenRecord.unknownTokenMessage)
        }
        let reason =
          record.rejectionReason(to: joining.roles, digest: token.secret.sha256Digits, at: host.now)
          ?? VersionSkew.skewViolation(
            to: body["version"]?.string ?? "", roles: joining.roles,
            controlPlane: ProductVersion.text)
        if let reason { throw HostList.Rejection(reason) }
        return try decide(joining, record)
      }
    }
  }

  func offerSettings(of plan: ClusterPlan, to joining: Host) -> HostStep {
    let check = HostSettings.read.then { host in
      let others = host.records.hostList.hosts.filter { $0.name != joining.name }
      return body["externalAddress"].flatMap(IPv4Address.decode).map {
        .requireUnused(externalAddress: $0, by: others)
      } ?? []
    }
    return check.then { host in
      var offered = plan
      offered.setSettingValues(host.settings?.values ?? [:])
      // A host that replaces another keeps that host's roles.
      let roles =
        host.records.hostList[joining.name]?.roles == joining.roles
        ? joining.roles : plan.effectiveRoles(for: joining.roles)
      return .respond([
        "settings": offered.settings, "api": plan.membership?.api ?? .null, "roles": roles.json,
      ])
    }
  }

  func admit(_ joining: Host, with token: JoinTokenRecord, _ plan: ClusterPlan) throws -> HostStep {
    let keys = try publicKeys
    let isControlPlane = joining.roles.contains(.controlPlane)
    // A node would get a serving certificate for its name.
    guard
      isControlPlane
        || plan.membership?.apiNames.contains(where: { $0.lowercased() == joining.name }) != true
    else {
      throw HostList.Rejection(
        "\(joining.name) is a DNS name of the API server: use a different --name")
    }
    let register = HostStep.withNode(joining.name) { hasNode in
      var request = JoinRequest(joiningHost: joining, podRange: plan.nodeSettings.clusterRange)
      (request.apiAddress, request.replaced, request.hasNode) = (
        plan.membership?.apiAddress, token.replaced, hasNode
      )
      return .updateHost { [request] host in
        let secret = body["hostSecret"]?.string ?? host.nonce
        return try request.recordForJoiningHost(
          in: host.records.hostList, history: host.files.history.adding(host.records)
        ) {
          "\($0)/\(secret)".sha256Digits
        }
      }
    }
    let steps: HostStep = [
      .keys(.generateNonce), .keys(.checkPublicKeys(keys)), register, HostSettings.read,
    ]
    return steps.then { host in
      let record = host.storedHost ?? joining
      return try issue(to: record, keys, plan, host.records.hostList, host.records.authorities).then
      { host in
        var response = host.response.object ?? JSONObject()
        (response["host"], response["clusterSettings"]) = (
          record.json, host.settings?.limited(to: record.roles).json
        )
        if isControlPlane { response["clusterKey"] = .string(try host.files.requireClusterKey()) }
        return [
          .log(
            .info, "accepted a host's request to join",
            ["host": record.name, "address": "\(record.address)", "roles": "\(record.roles)"]),
          .respond(.object(response)),
        ]
      }
    }
  }

  public func renew(_ plan: ClusterPlan) throws -> HostStep {
    let keys = try publicKeys
    let renewal = HostStep.store(.readRecords).then { host in
      let list = host.files.history.adding(host.records).excludingRemovedHosts(
        host.records.hostList)
      let authorities = host.records.authorities
      switch try identity.decideRenewal(
        claiming: Host(body["host"]), in: list, podRange: plan.nodeSettings.clusterRange,
        apiAddress: plan.membership?.apiAddress)
      {
      case .register(let node):
        return [
          .registerAgain(node),
          .log(.info, "host registered again", ["host": node.name, "address": "\(node.address)"]),
          try issue(to: node, keys, plan, list, authorities),
        ]
      case .issue(let record):
        let requireNode = HostStep.withNode(record.name) { hasNode in
          guard !hasNode else { return [] }
          throw HostList.Rejection(
            "the Node \(record.name) was deleted: run 'keelson reset', then join again")
        }
        return [
          .when(record.roles == .node, requireNode),
          try issue(to: record, keys, plan, list, authorities),
        ]
      }
    } orElse: { error in
      HostStep.keys(.readCAs).then { host in
        let servers = plan.membership?.servers ?? HostList()
        guard error is StoreError,
          let record = try identity.serverRecord(in: servers, history: host.files.history)
        else { throw error }
        return try issue(to: record, keys, plan, servers, host.certificates.authorities)
      }
    }
    return [.keys(.checkPublicKeys(keys)), renewal]
  }

  /// Signs a host's certificates, and adds the other data that it needs to reach the servers. A
  /// control plane host signs its own certificates.
  private func issue(
    to record: Host, _ keys: HostPublicKeys, _ localPlan: ClusterPlan, _ list: HostList,
    _ authorities: SharedCAs?
  ) throws -> HostStep {
    guard let authorities else {
      throw CommandError("the cluster's CA certificates are missing from the store")
    }
    let plan = localPlan.assigned(to: record)
    let sign = HostStep.decide { host in
      let leaves =
        plan.hasCAKeys
        ? [] : LeafCertificateSpec.all(of: plan, in: host.files.environment.ofOtherHost)
      return .keys(
        .issue(leaves, keys, authorities, validity: plan.certificateValidity.leafValidity))
    }
    return sign.then {
      .respond([
        "leaves": $0.certificates.issued.json, "authorities": authorities.json,
        "servers": list.servers.json,
        "api": plan.membership?.api ?? .null, "overlay": .string(plan.network.overlay.rawValue),
      ])
    }
  }

  private var publicKeys: HostPublicKeys {
    get throws {
      guard let key = body["publicKey"]?.string else {
        throw HostList.Rejection("the request has no publicKey")
      }
      return HostPublicKeys(host: key, dns: body["dnsPublicKey"]?.string)
    }
  }
}

extension ClusterPlan {
  /// Returns the plan of another host with this cluster's settings.
  public func assigned(to record: Host) -> ClusterPlan {
    var other = HostMembership(
      host: record, hostNetwork: IPv4Range(record.address, prefixLength: 32))
    other.updateAPISettings(api: membership?.api)
    var plan = self
    plan.setMembership(other)
    return plan
  }
}
