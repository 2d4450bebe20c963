import Base
import ClusterCore
import CommandKit
import Crypto
import EtcdAPI
import EventLoop
import HTTP
import JSON
import Linux
import StoreClient
import Transport

/// The calls of a registrar. Each is a POST of JSON to `/v1/NAME`, and a refusal is `{"error":
/// TEXT}`.
enum BootstrapCall: String {
  /// Anybody gets the CA, to hold it against a token's pin.
  case discover
  /// A host with a token gets the cluster's settings, to see whether it meets them.
  case settings
  /// A host with a token gets its record, its certificates and the CAs.
  case join
  /// A host with its certificate, expired or not, gets new ones. A node that a restored store does
  /// not list is registered again.
  case renew
  /// A host with a certificate has itself removed.
  case leave

  var path: String { "/v1/" + rawValue }
}

/// Lets hosts join, and signs their certificates. Every control host's keeper has one.
///
/// A host sends only a public key. What its certificates say follows from its record in the store.
struct BootstrapServer: Sendable {
  let folder: ClusterDirectory
  let loop: EventLoop
  let logger: Logger
  /// If false, the server only reports this host's health.
  var acceptsJoins = true

  private struct Refusal: Error {
    let message: String
  }

  func answer(_ request: HTTPRequest) async -> (StatusCode, JSONValue) {
    if request.path == HealthEndpoint.path {
      return await HealthEndpoint(directory: folder, loop: loop).respond(to: request)
    }
    guard acceptsJoins else { return (.notFound, ["error": "this is not a control plane host"]) }
    guard request.method == "POST", request.path.hasPrefix("/v1/"),
      let call = BootstrapCall(rawValue: request.path.dropFirst(4).text),
      let body = try? JSONValue(parsing: request.body)
    else { return (.notFound, ["error": "this port serves only keelson join"]) }
    do {
      return (.ok, try await answer(call, body, from: request.peer.identity))
    } catch {
      let refusal = (error as? Refusal)?.message ?? (error as? HostList.Refusal)?.message
      let reason = refusal ?? (error as? CommandError)?.message ?? "\(error)"
      logger.warn(
        "bootstrap request failed",
        ["call": call.rawValue, "peer": request.peer.host, "error": reason])
      return (refusal == nil ? .serviceUnavailable : .forbidden, ["error": .string(reason)])
    }
  }

  private func answer(
    _ call: BootstrapCall, _ body: JSONValue, from peer: CertificateIdentity?
  ) async throws -> JSONValue {
    let plan = try ClusterPlan.existing(in: folder)
    let membership = try plan.requireMembership()
    let store = HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client())
    return try await store.closing {
      switch call {
      case .discover:
        return [
          "authorities": .string(try Files.read(plan.trusted(.storeNodes, in: folder)).text),
          "address": .string("\(membership.host.address)"),
          "version": .string(ProductVersion.text),
          "time": .number(JSONNumber(Machine.wallTime().milliseconds)),
        ]
      case .settings:
        _ = try await applicant(body, store)
        return ["settings": plan.settings, "api": membership.api]
      case .join: return try await join(body, plan, store)
      case .renew: return try await renew(body, from: peer, plan, store)
      case .leave:
        guard let end = peer?.notAfter, Machine.wallTime() < end else {
          throw Refusal(message: "this request requires an unexpired host certificate")
        }
        let roster = try await store.records().roster
        let host = try Self.host(of: peer, in: roster)
        try roster.checkRemoval(of: host.name)
        try await store.remove(host)
        logger.info("host left the cluster", ["host": host.name])
        return [:]
      }
    }
  }

  /// Returns the requesting host and its token's grant, if the token and the version are accepted.
  private func applicant(_ body: JSONValue, _ store: HostStore) async throws -> (Host, JoinGrant) {
    guard let host = Host(body["host"]), let token = body["token"]?.string.flatMap(JoinToken.init),
      let grant = try await store.grants()[token.id]
    else { throw Refusal(message: JoinGrant.unknown) }
    let objection =
      grant.objection(to: host.roles, digest: token.secretDigest, at: Machine.wallTime())
      ?? VersionSkew.objection(
        to: body["version"]?.string ?? "", roles: host.roles, controlPlane: ProductVersion.text)
    if let objection { throw Refusal(message: objection) }
    return (host, grant)
  }

  private func join(
    _ body: JSONValue, _ plan: ClusterPlan, _ store: HostStore
  ) async throws -> JSONValue {
    let (applicant, grant) = try await applicant(body, store)
    let key = try Self.publicKey(in: body)
    // A node gets a serving certificate for its name.
    guard
      plan.membership?.apiNames.contains(where: { $0.lowercased() == applicant.name }) != true
        || applicant.roles.contains(.controlPlane)
    else {
      throw Refusal(
        message: "\(applicant.name) is a DNS name of the API server: use a different --name")
    }
    // Every host can read the uids, but only the one that knows the secret can repeat its join.
    let secret = body["hostSecret"]?.string.map { Bytes($0) } ?? SecureRandom.bytes(32)
    let hasNode = try await store.hasNode(applicant.name)
    let host = try await store.update { records in
      let history = try HostHistory(in: folder, adding: records)
      // The uid of a removed host is never used again.
      var uid = applicant.name
      repeat {
        let digest = Digest.hash(Bytes(joining: [Bytes(uid + "/"), secret]), .sha256)
        uid = String(Hex.encode(digest).prefix(Host.uidLength))
      } while history.removed.contains(uid)
      return try history.includingMissing(records.roster).admit(
        applicant, as: uid, podRange: plan.nodeSettings.clusterRange,
        apiAddress: plan.membership?.apiAddress,
        replacing: grant.replaced, hasNode: hasNode)
    }
    let records = try await store.records()
    var answer = try papers(of: host, for: key, plan, records.roster, records.authorities)
    answer["host"] = host.json
    if host.roles.contains(.controlPlane) {
      answer["clusterKey"] = .string(try Files.read(folder.clusterKey).text)
    }
    logger.info(
      "accepted a host's request to join",
      ["host": host.name, "address": host.address, "roles": host.roles])
    return .object(answer)
  }

  private func renew(
    _ body: JSONValue, from peer: CertificateIdentity?, _ plan: ClusterPlan, _ store: HostStore
  ) async throws -> JSONValue {
    let key = try Self.publicKey(in: body)
    let records: ClusterRecords
    do throws(StoreError) {
      records = try await store.records()
    } catch {
      // The store may be waiting for this very member.
      let servers = plan.membership?.servers ?? HostList()
      guard servers[peer?.commonName ?? ""] != nil else { throw error }
      let host = try Self.host(of: peer, in: servers)
      return .object(try papers(of: host, for: key, plan, servers, try .kept(in: folder)))
    }
    let roster = try HostHistory(in: folder, adding: records).excludingRemoved(records.roster)
    if let node = Host(body["host"]), node.roles == .node, roster[node.name]?.uid != node.uid {
      // The certificate proves the name and the uid.
      _ = try Self.host(of: peer, in: HostList([node]))
      guard node.objection == nil, node.address != plan.membership?.apiAddress,
        plan.nodeSettings.clusterRange.part(node.podRangeIndex, prefixLength: 24) != nil
      else { throw Refusal(message: "the host's address or pod range is invalid") }
      try await store.registerAgain(node, historyIn: folder)
      logger.info("host registered again", ["host": node.name, "address": node.address])
      return .object(try papers(of: node, for: key, plan, roster, records.authorities))
    }
    let host = try Self.host(of: peer, in: roster)
    if host.roles == .node, try await !store.hasNode(host.name) {
      throw Refusal(
        message: "the Node \(host.name) was deleted: run 'keelson reset', then join again")
    }
    return .object(try papers(of: host, for: key, plan, roster, records.authorities))
  }

  /// Signs a host's certificates, and adds what else it needs to reach the servers. A control host
  /// signs for itself.
  private func papers(
    of host: Host, for key: PublicKey, _ own: ClusterPlan, _ roster: HostList,
    _ authorities: SharedAuthorities?
  ) throws -> JSONObject {
    guard let authorities else {
      throw CommandError("the cluster's CA certificates are missing from the store")
    }
    let signers = try authorities.signers(key: try .ofControlHost(in: folder))
    var plan = own
    plan.place(Membership(host: host, hostNetwork: IPv4Range(host.address, prefixLength: 32)))
    var leaves = JSONObject()
    for leaf in Leaf.all(of: plan, in: folder) where !host.roles.contains(.controlPlane) {
      let profile = leaf.profile(
        at: Machine.wallTime(), validity: plan.certificateTerms.leafValidity)
      leaves[leaf.name] = try signers[leaf.door].map {
        .string(try $0.issue(profile, for: key).pem().text)
      }
    }
    var papers = JSONObject()
    papers["leaves"] = .object(leaves)
    papers["authorities"] = authorities.json
    papers["servers"] = roster.servers.json
    return papers
  }

  private static func host(of peer: CertificateIdentity?, in roster: HostList) throws -> Host {
    guard let peer else { throw Refusal(message: "this request requires a host certificate") }
    guard let host = roster[peer.commonName], peer.organizations.contains(Leaf.group(of: host))
    else {
      throw Refusal(
        message: "the host \(peer.commonName) was removed: run 'keelson reset', then join again")
    }
    return host
  }

  private static func publicKey(in body: JSONValue) throws -> PublicKey {
    do {
      return try PublicKey(pem: Bytes(body["publicKey"]?.string ?? ""))
    } catch {
      throw Refusal(message: "the publicKey in the request is invalid: \(error)")
    }
  }
}

extension JoinToken {
  /// The store knows the secret only by this.
  var secretDigest: String { Hex.encode(Digest.hash(Bytes(secret), .sha256)) }
}
