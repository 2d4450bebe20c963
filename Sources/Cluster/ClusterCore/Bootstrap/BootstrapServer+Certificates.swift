import Base
import EtcdAPI
import JSON
import NodeNetworkCore

/// The calls that admit a host or renew its certificates.
extension BootstrapServer {
  /// Decides from the requesting host and its token's record, if the token and the version are
  /// accepted.
  func authorizeJoin(_ decide: @escaping @Sendable (Host, JoinTokenRecord) throws -> HostStep)
    -> HostStep
  {
    .decide { _ in
      let unknown = HostList.Rejection(JoinTokenRecord.unknownTokenMessage)
      guard let joining = Host(body["host"]),
        let token = body["token"]?.string.flatMap(JoinToken.init)
      else { throw unknown }
      return HostStep.read(key: Bytes(JoinTokens.prefix + token.id)).then { host in
        let stored = host.store.range.kvs.first
        guard let record = JoinTokenRecord(stored?.value.json) else { throw unknown }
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
      .updateHost { host in
        let history = host.files.history.adding(host.records)
        let uid = history.newUID(for: joining, secret: body["hostSecret"]?.string ?? host.nonce)
        return try history.includingUnregisteredHosts(host.records.hostList).recordForJoiningHost(
          joining, as: uid, podRange: plan.nodeSettings.clusterRange,
          apiAddress: plan.membership?.apiAddress, replacing: token.replaced, hasNode: hasNode)
      }
    }
    let steps: HostStep = [
      .keys(.generateNonce), .keys(.checkPublicKeys(keys)), register, HostSettings.read,
    ]
    return steps.then { host in
      let record = host.storedHost ?? joining
      return try issue(to: record, plan, host.records.hostList, host.records.authorities).then {
        var response = $0.response.object ?? JSONObject()
        response["host"] = record.json
        response["clusterSettings"] = $0.settings?.limited(to: record.roles).json
        if isControlPlane { response["clusterKey"] = .string(try $0.files.requireClusterKey()) }
        return [
          .log("accepted a host's request to join", about: record), .respond(.object(response)),
        ]
      }
    }
  }

  func renew(_ plan: ClusterPlan) throws -> HostStep {
    let renewal = HostStep.store(.readRecords).then { host in
      let list = host.admittedHosts
      // After a restore, the store may lack the record of a node. The node then supplies it.
      let lost = Host(body["host"]).flatMap { $0.roles == .node && !list.contains($0) ? $0 : nil }
      let record = try identity.host(in: lost.map { HostList([$0]) } ?? list)
      // A node that has never reported to this store has no Node yet. That is the case if it could
      // not save the response to its last request.
      let hasConnected = host.records.reports[record.uid] != nil
      let check =
        lost == nil ? .when(hasConnected, requireNode(of: record)) : try registerAgain(record, plan)
      return [check, try issue(to: record, plan, list, host.records.authorities)]
    } orElse: { error in
      HostStep.keys(.readCAs).then { host in
        let servers = plan.membership?.servers ?? HostList()
        guard error is StoreError,
          let record = try identity.serverRecord(in: servers, history: host.files.history)
        else { throw error }
        return try issue(to: record, plan, servers, host.certificates.authorities)
      }
    }
    return [.keys(.checkPublicKeys(try publicKeys)), renewal]
  }

  private func requireNode(of record: Host) -> HostStep {
    guard record.roles == .node else { return [] }
    return .withNode(record.name) { hasNode in
      guard !hasNode else { return [] }
      throw HostList.Rejection(
        "the Node \(record.name) was deleted: run 'keelson reset', then join again")
    }
  }

  /// The certificate proves only the name and the uid of the record that the node has sent.
  private func registerAgain(_ node: Host, _ plan: ClusterPlan) throws -> HostStep {
    guard node.validationError == nil, node.address != plan.membership?.apiAddress,
      plan.nodeSettings.clusterRange.subnet(node.podRangeIndex, prefixLength: 24) != nil
    else { throw HostList.Rejection("the host's address or pod range is invalid") }
    let fields: KeyValuePairs = ["host": node.name, "address": "\(node.address)"]
    return [.registerAgain(node), .log(.info, "host registered again", fields)]
  }

  /// Signs a host's certificates, and adds the other data that it needs to reach the servers. A
  /// control plane host signs its own certificates.
  private func issue(
    to record: Host, _ localPlan: ClusterPlan, _ list: HostList, _ authorities: SharedCAs?
  ) throws -> HostStep {
    guard let authorities else {
      throw CommandError("the cluster's CA certificates are missing from the store")
    }
    let plan = localPlan.assigned(to: record)
    let validity = plan.certificateValidity.leafValidity
    return HostStep.decide { host in
      let environment = host.files.environment.ofOtherHost
      let leaves = plan.hasCAKeys ? [] : LeafCertificateSpec.all(of: plan, in: environment)
      return .keys(.issue(leaves, try publicKeys, authorities, validity: validity))
    }.then {
      .respond([
        "leaves": $0.certificates.issued.json, "authorities": authorities.json,
        "servers": list.servers.json, "api": plan.membership?.api ?? .null,
        "overlay": .string(plan.network.overlay.rawValue),
      ])
    }
  }

  private var publicKeys: HostPublicKeys {
    get throws {
      guard let key = body["publicKey"]?.string else {
        throw HostList.Rejection("the request has no publicKey")
      }
      return (key, body["dnsPublicKey"]?.string)
    }
  }
}

extension HostMembershipHistory {
  /// Derives a uid from the joining host's secret. Every host can read the uid, but only the
  /// joining host can repeat its join. The uid of a removed host is never used again.
  fileprivate func newUID(for host: Host, secret: String) -> String {
    var uid = host.name
    repeat {
      uid = String("\(uid)/\(secret)".sha256Digits.prefix(Host.uidLength))
    } while removed.contains(uid)
    return uid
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
