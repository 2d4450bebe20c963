import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import JSON
import Linux
import NodeNetworkCore
import StoreClient
import Transport

/// The calls of a bootstrap server. Each is a JSON POST to `/v1/NAME`, and an error is `{"error":
/// TEXT}`.
enum BootstrapMethod: String {
  /// Returns the CA to any client. The client verifies it against the fingerprint in its join
  /// token.
  case discover
  /// Returns the cluster's settings to a host with a token, for its preflight checks.
  case settings
  /// Registers a host with a token, and returns its `Host` record, its certificates and the CAs.
  case join
  /// Issues new certificates to a host with a certificate, even an expired one. Registers a node
  /// again if a restored store does not list it.
  case renew
  /// Removes the calling host, which must have a certificate.
  case leave
  /// Changes the address of a host with a certificate. Changing its roles also requires a token.
  case change
  /// Reports whether a host with a certificate was removed, and whether the store has its member.
  case registration
  /// Delivers a `RestoreNotifier` from a host with a certificate. Every host accepts this call.
  case restored
  /// Returns the cluster settings to a host with a certificate, if it may apply them now.
  case lockSettings = "lock-settings"
  /// Stores the `HostAgentReport` of a host with a certificate, and releases the settings lock.
  case report

  var path: String { "/v1/" + rawValue }
}

/// Admits joining hosts and signs their certificates. It runs in the host agent of every control
/// plane host.
///
/// A host sends only a public key. The contents of its certificates are derived from its record in
/// the store.
struct BootstrapServer: Sendable {
  let directory: ClusterDirectory
  let loop: EventLoop
  let logger: Logger
  /// If false, the server only reports this host's health.
  var acceptsJoins = true

  fileprivate struct Rejection: Error {
    let message: String
  }

  func respond(_ request: HTTPRequest) async -> (StatusCode, JSONValue) {
    if request.path == HealthEndpoint.path {
      return await HealthEndpoint(directory: directory, loop: loop).respond(to: request)
    }
    guard acceptsJoins || request.path == Bytes(BootstrapMethod.restored.path) else {
      return (.notFound, ["error": "this is not a control plane host"])
    }
    guard request.method == "POST", request.path.hasPrefix("/v1/"),
      let call = BootstrapMethod(rawValue: request.path.dropFirst(4).text),
      let body = try? JSONValue(parsing: request.body)
    else { return (.notFound, ["error": "this port serves only keelson join"]) }
    do { return (.ok, try await handle(call, body, from: request.peer)) } catch {
      let rejection =
        (error as? Rejection)?.message ?? (error as? HostList.Rejection)?.message
        ?? (error as? HostChangeError)?.description
      let reason = rejection ?? error.messageWithoutAdvice
      logger.warn(
        "bootstrap request failed",
        ["call": call.rawValue, "peer": request.peer.host, "error": reason])
      return (rejection == nil ? .serviceUnavailable : .forbidden, ["error": .string(reason)])
    }
  }

  private func handle(
    _ call: BootstrapMethod, _ body: JSONValue, from client: HTTPPeer
  ) async throws -> JSONValue {
    let peer = client.identity
    let plan = try ClusterPlan.readExisting(in: directory)
    let membership = try plan.requireMembership()
    return try await StoreClientFactory(plan: plan, directory: directory, loop: loop).withStore {
      store in
      switch call {
      case .discover:
        return [
          "authorities": .string(
            try Files.read(plan.caBundlePath(.storeNodes, in: directory)).text),
          "address": .string("\(membership.host.address)"),
          "version": .string(ProductVersion.text), "cluster": .string(plan.token),
          "time": .number(JSONNumber(Machine.wallTime().milliseconds)),
        ]
      case .settings:
        let (host, _) = try await authorizeJoin(body, store)
        if let address = body["externalAddress"]?.string.flatMap({ IPv4Address($0) }) {
          let others = try await store.records().hostList.hosts.filter { $0.name != host.name }
          try await store.requireUnused(externalAddress: address, by: others)
        }
        var offered = plan
        offered.setSettingValues(
          try await store.records().settings?.decrypted(in: directory).values ?? [:])
        return ["settings": offered.settings, "api": membership.api]
      case .join: return try await handleJoin(body, plan, store)
      case .renew: return try await handleRenewal(body, from: peer, plan, store)
      case .leave:
        guard let expiry = peer?.notAfter, Machine.wallTime() < expiry else {
          throw Rejection(message: "this request requires an unexpired host certificate")
        }
        let host = try await registeredHost(of: peer, store)
        try await store.records().hostList.requireRemovableHost(of: host.name)
        try await store.remove(host)
        logger.info("host left the cluster", ["host": host.name])
        return [:]
      case .change: return try await handleHostChange(body, from: client, plan, store)
      case .registration:
        return try await handleRegistration(body, of: try HostCertificateIdentity(peer), store)
      case .restored:
        guard try !isRemoved(try HostCertificateIdentity(peer)) else {
          return ["isOtherCluster": false]
        }
        let notice = RestoreNotifier(directory: directory, loop: loop)
        return ["isOtherCluster": .bool(try await notice.handleNotice(body, logger: logger))]
      case .lockSettings:
        let host = try await registeredHost(of: peer, store)
        return [
          "settings": try await store.lockSettings(for: host, keyIn: directory)?.json ?? .null
        ]
      case .report:
        guard let report = HostAgentReport(body) else { throw Rejection(message: "invalid report") }
        try await store.save(report, of: try await registeredHost(of: peer, store))
        return [:]
      }
    }
  }

  private func registeredHost(of peer: CertificateIdentity?, _ store: HostStore) async throws
    -> Host
  {
    let records = try await store.records()
    let hosts = try HostMembershipHistory(in: directory, adding: records).excludingRemovedHosts(
      records.hostList)
    return try HostCertificateIdentity(peer).host(in: hosts)
  }

  private func isRemoved(_ peer: HostCertificateIdentity) throws -> Bool {
    try !HostMembershipHistory(in: directory).removed.isDisjoint(with: peer.uids)
  }

  private func handleRegistration(
    _ body: JSONValue, of peer: HostCertificateIdentity, _ store: HostStore
  )
    async throws -> JSONValue
  {
    let age = try RestoreConflict(in: directory).restoreAge(at: Machine.wallTime()).json
    if try isRemoved(peer) {
      // Distinguish the two cases: a removed host stops permanently, but a server that was replaced
      // by a restore may have to keep running.
      let isReplaced = peer.uids.contains(
        where: try PreRestoreServers(in: directory).contains(uid:))
      return [
        "isRemoved": .bool(!isReplaced), "isReplaced": .bool(isReplaced), "restoreAgeSeconds": age,
      ]
    }
    guard body["checksMember"]?.bool == true else { return ["isRemoved": false] }
    let host = try peer.host(in: try await store.records().allHosts(historyIn: directory))
    return [
      "isRemoved": false, "hasMember": .bool(try await store.memberPlan(for: host).entry != nil),
      "restoreAgeSeconds": age,
    ]
  }

  private func handleHostChange(
    _ body: JSONValue, from client: HTTPPeer, _ plan: ClusterPlan, _ store: HostStore
  ) async throws -> JSONValue {
    let current = try await registeredHost(of: client.identity, store)
    guard let desired = Host(body["host"]),
      (desired.name, desired.uid) == (current.name, current.uid)
    else { throw Rejection(message: "a host can change only its own record") }
    let hasToken = body["token"]?.string != nil
    if hasToken {
      guard try await authorizeJoin(body, store).1.replaced == nil else {
        throw Rejection(message: "a token that replaces a host cannot change roles")
      }
    } else if desired.roles != current.roles {
      // Allow a demotion to a worker node without a token if the host has already made that change,
      // because a restore of the store may have reverted it.
      guard desired.roles == .node, desired.generation > current.generation else {
        throw HostChangeError.tokenRequired(desired.roles)
      }
    }
    // A node gets a serving certificate for its address, so it must prove that it has the address.
    if !current.roles.isServer, desired.address != current.address,
      client.host != desired.address.description
    {
      throw Rejection(
        message: "the request came from \(client.host), not from \(desired.address): make the new "
          + "address the source address for traffic to the control plane hosts")
    }
    let host = try await store.changeHost(to: desired, in: plan, historyIn: directory, loop: loop)
    logger.info("host changed", ["host": host.name, "address": host.address, "roles": host.roles])
    guard hasToken, host.roles.contains(.controlPlane) else { return ["host": host.json] }
    return ["host": host.json, "clusterKey": .string(try Files.read(directory.clusterKey).text)]
  }

  /// Returns the requesting host and its token's grant, if the token and the version are accepted.
  private func authorizeJoin(_ body: JSONValue, _ store: HostStore) async throws -> (
    Host, JoinTokenRecord
  ) {
    guard let host = Host(body["host"]), let token = body["token"]?.string.flatMap(JoinToken.init),
      let grant = try await store.joinTokenRecords()[token.id]
    else { throw Rejection(message: JoinTokenRecord.unknownTokenMessage) }
    let version = body["version"]?.string ?? ""
    let validationError =
      grant.rejectionReason(to: host.roles, digest: token.secretDigest, at: Machine.wallTime())
      ?? VersionSkew.skewViolation(
        to: version, roles: host.roles, controlPlane: ProductVersion.text)
    if let validationError { throw Rejection(message: validationError) }
    return (host, grant)
  }

  private func handleJoin(
    _ body: JSONValue, _ plan: ClusterPlan, _ store: HostStore
  ) async throws -> JSONValue {
    let (joiningHost, grant) = try await authorizeJoin(body, store)
    let keys = try Self.publicKeys(in: body)
    // Reject a name of the API servers, because the node would get a serving certificate for it.
    guard
      plan.membership?.apiNames.contains(where: { $0.lowercased() == joiningHost.name }) != true
        || joiningHost.roles.contains(.controlPlane)
    else {
      throw Rejection(
        message: "\(joiningHost.name) is a DNS name of the API server: use a different --name")
    }
    let secret = body["hostSecret"]?.string.map { Bytes($0) } ?? SecureRandom.bytes(32)
    var request = JoinRequest(joiningHost: joiningHost, podRange: plan.nodeSettings.clusterRange)
    (request.apiAddress, request.replaced) = (plan.membership?.apiAddress, grant.replaced)
    request.hasNode = try await store.hasNode(joiningHost.name)
    let host = try await store.updateHost { records in
      try request.recordForJoiningHost(
        in: records.hostList, history: HostMembershipHistory(in: directory, adding: records)
      ) {
        Hex.encode(Digest.hash(Bytes(joining: [Bytes($0 + "/"), secret]), .sha256))
      }
    }
    let records = try await store.records()
    var response = try issueCredentials(
      of: host, for: keys, plan, records.hostList, records.authorities)
    response["host"] = host.json
    let settings = try records.settings?.decrypted(in: directory)
    response["clusterSettings"] = settings?.limited(to: host.roles).json
    if host.roles.contains(.controlPlane) {
      response["clusterKey"] = .string(try Files.read(directory.clusterKey).text)
    }
    logger.info(
      "accepted a host's request to join",
      ["host": host.name, "address": host.address, "roles": host.roles])
    return .object(response)
  }

  private func handleRenewal(
    _ body: JSONValue, from peer: CertificateIdentity?, _ plan: ClusterPlan, _ store: HostStore
  ) async throws -> JSONValue {
    let keys = try Self.publicKeys(in: body)
    let records: ClusterRecords
    do throws(StoreError) {
      records = try await store.records()
    } catch {
      let servers = plan.membership?.servers ?? HostList()
      guard
        let host = try HostCertificateIdentity(peer).serverRecord(
          in: servers, history: HostMembershipHistory(in: directory))
      else { throw error }
      return .object(
        try issueCredentials(of: host, for: keys, plan, servers, try .load(in: directory)))
    }
    let hostList = try HostMembershipHistory(in: directory, adding: records).excludingRemovedHosts(
      records.hostList)
    switch try HostCertificateIdentity(peer).decideRenewal(
      claiming: Host(body["host"]), in: hostList, podRange: plan.nodeSettings.clusterRange,
      apiAddress: plan.membership?.apiAddress)
    {
    case .register(let node):
      try await store.registerAgain(node, historyIn: directory)
      logger.info("host registered again", ["host": node.name, "address": node.address])
      return .object(try issueCredentials(of: node, for: keys, plan, hostList, records.authorities))
    case .issue(let host):
      if host.roles == .node, try await !store.hasNode(host.name) {
        throw Rejection(
          message: "the Node \(host.name) was deleted: run 'keelson reset', then join again")
      }
      return .object(try issueCredentials(of: host, for: keys, plan, hostList, records.authorities))
    }
  }

  /// Signs a host's certificates, and adds the other data that it needs to reach the servers. A
  /// control plane host signs its own certificates.
  private func issueCredentials(
    of host: Host, for keys: PublicKeys, _ localPlan: ClusterPlan, _ hostList: HostList,
    _ sharedCAs: SharedCAs?
  ) throws -> JSONObject {
    guard let sharedCAs else {
      throw CommandError("the cluster's CA certificates are missing from the store")
    }
    let signers = try sharedCAs.signingCAs(key: try .requireClusterKey(in: directory))
    var plan = localPlan
    var membership = HostMembership(
      host: host, hostNetwork: IPv4Range(host.address, prefixLength: 32))
    membership.updateAPISettings(api: localPlan.membership?.api)
    plan.setMembership(membership)
    var leaves = JSONObject()
    for leaf in LeafCertificateSpec.all(of: plan, in: directory)
    where !host.roles.contains(.controlPlane) {
      guard let key = leaf.isForDNS ? keys.dns : keys.host else { continue }
      let profile = leaf.profile(
        at: Machine.wallTime(), validity: plan.certificateValidity.leafValidity)
      leaves[leaf.name] = try signers[leaf.domain].map {
        .string(try $0.issue(profile, for: key).pem().text)
      }
    }
    var credentials = JSONObject()
    credentials["leaves"] = .object(leaves)
    credentials["authorities"] = sharedCAs.json
    credentials["servers"] = hostList.servers.json
    credentials["api"] = membership.api
    credentials["overlay"] = .string(localPlan.network.overlay.rawValue)
    return credentials
  }

  private typealias PublicKeys = (host: PublicKey, dns: PublicKey?)

  private static func publicKeys(in body: JSONValue) throws -> PublicKeys {
    do {
      return (
        try PublicKey(pem: Bytes(body["publicKey"]?.string ?? "")),
        try body["dnsPublicKey"]?.string.map { try PublicKey(pem: Bytes($0)) }
      )
    } catch {
      throw Rejection(message: "the publicKey in the request is invalid: \(error)")
    }
  }
}

extension HostCertificateIdentity {
  fileprivate init(_ peer: CertificateIdentity?) throws {
    guard let peer else {
      throw BootstrapServer.Rejection(message: "this request requires a host certificate")
    }
    let uids = peer.organizations.compactMap {
      $0.removingPrefix(LeafCertificateSpec.organization(ofUID: ""))
    }
    self.init(name: peer.commonName, uids: uids.map { String($0) })
  }
}

extension JoinToken {
  /// The hash of the secret. The store holds only this hash.
  var secretDigest: String { Hex.encode(Digest.hash(Bytes(secret), .sha256)) }
}
