public import Base
public import JSON
import Objects

/// Handles one request to a host agent. On a control plane host, it admits joining hosts and signs
/// their certificates.
///
/// A host sends only a public key. The contents of its certificates are derived from its record in
/// the store.
public struct BootstrapServer: Sendable {
  public let method: BootstrapMethod
  public let body: JSONValue
  public let client: Client

  /// The sender of a request.
  public struct Client: Sendable {
    public typealias Certificate = (commonName: String, organizations: [String], expiry: WallTime?)

    let address: String
    /// Nil unless the client has presented a certificate that a CA of the cluster signed.
    let certificate: Certificate?

    public init(address: String, certificate: Certificate?) {
      self.address = address
      self.certificate = certificate
    }
  }

  public static let unknownRequestMessage = "this port serves only keelson join"

  public init(_ method: BootstrapMethod, body: JSONValue, from client: Client) {
    self.method = method
    self.body = body
    self.client = client
  }

  /// Sets `HostState.response`.
  public var steps: HostStep {
    let handle = HostStep.withPlan { plan, host in
      guard plan.roles.contains(.controlPlane) || method == .restored || method == .transfer else {
        throw WrongRoleError()
      }
      return .withStore(of: plan, try respond(as: plan, host))
    }
    return handle.recovering { error in
      let fields: KeyValuePairs = [
        "call": method.rawValue, "peer": client.address, "error": error.messageWithoutAdvice,
      ]
      return HostStep.when(
        !(error is WrongRoleError), .log(.warning, "bootstrap request failed", fields)
      ).check { _ in throw error }
    }
  }

  /// Returns the HTTP status and the body for a request that has failed.
  public static func response(for error: any Error) -> (status: Int, body: JSONValue) {
    if error is WrongRoleError { return (404, ["error": "this is not a control plane host"]) }
    guard error is HostList.Rejection || error is HostChangeError else {
      return (503, ["error": .string(error.messageWithoutAdvice)])
    }
    return (403, ["error": .string("\(error)")])
  }

  private struct WrongRoleError: Error {}

  private func respond(as plan: ClusterPlan, _ host: HostState) throws -> HostStep {
    switch method {
    case .discover:
      let address = try plan.requireMembership().host.address
      return HostStep.file(.read(plan.caBundlePath(.storeNodes, in: host.directory))).then {
        .respond([
          "authorities": ($0.contents?.text).json, "address": address.json,
          "version": .string(ProductVersion.text),
          "cluster": .string(plan.token), "time": $0.now.milliseconds.json,
        ])
      }
    case .settings: return authorizeJoin { joining, _ in offerSettings(of: plan, to: joining) }
    case .join: return authorizeJoin { try admit($0, with: $1, plan) }
    case .renew: return try renew(plan)
    case .leave:
      guard let expiry = client.certificate?.expiry, host.now < expiry else {
        throw HostList.Rejection("this request requires an unexpired host certificate")
      }
      return withCaller { caller, host in
        try host.records.hostList.requireRemovableHost(of: caller.name)
        return [
          .remove(caller), .log(.info, "host left the cluster", ["host": caller.name]),
          .respond([:]),
        ]
      }
    case .change: return withCaller { caller, _ in try change(caller, plan) }
    case .registration: return try reportRegistration(host)
    case .restored:
      guard try !isCallerRemoved(host) else { return .respond(["isOtherCluster": false]) }
      return RestoreNotice.receive(body, on: plan)
    case .lockSettings:
      return withCaller { caller, _ in
        HostSettings.lock(for: caller).then { .respond(["settings": $0.settings.json]) }
      }
    case .report:
      guard let report = HostAgentReport(body) else { throw HostList.Rejection("invalid report") }
      return withCaller { caller, _ in [HostSettings.save(report, of: caller), .respond([:])] }
    case .transfer: return withCaller { try HostRetirement.serve(body, to: $0, on: plan, $1) }
    }
  }

  // MARK: - Hosts with a certificate

  var identity: HostCertificateIdentity {
    get throws {
      guard let certificate = client.certificate else {
        throw HostList.Rejection("this request requires a host certificate")
      }
      let prefix = LeafCertificateSpec.organization(ofUID: "")
      let uids = certificate.organizations.compactMap { $0.removingPrefix(prefix) }
      return HostCertificateIdentity(name: certificate.commonName, uids: uids.map { String($0) })
    }
  }

  private func withCaller(_ decide: @escaping @Sendable (Host, HostState) throws -> HostStep)
    -> HostStep
  {
    HostStep.store(.readRecords).then { try decide(try identity.host(in: $0.admittedHosts), $0) }
  }

  private func isCallerRemoved(_ host: HostState) throws -> Bool {
    try !host.files.history.removed.isDisjoint(with: identity.uids)
  }

  private func reportRegistration(_ host: HostState) throws -> HostStep {
    let age = host.files.conflict.restoreAge(at: host.now).json
    if try isCallerRemoved(host) {
      // A removed host stops permanently, but a server that a restore has replaced may have to
      // keep running.
      let isReplaced = try identity.uids.contains(
        where: host.files.preRestoreServers.contains(uid:))
      return .respond([
        "isRemoved": .bool(!isReplaced), "isReplaced": .bool(isReplaced), "restoreAgeSeconds": age,
      ])
    }
    if body["listsClaims"] == true {
      return withCaller { caller, _ in
        HostStep.store(.listObjects([.persistentVolume, .persistentVolumeClaim])).then {
          .respond(["claims": $0.store.objects.claims(onNode: caller.name).json])
        }
      }
    }
    guard body["checksMember"] == true else { return .respond(["isRemoved": false]) }
    let observe: HostStep = [.store(.readRecords), .store(.readMembers)]
    return observe.then { host in
      let hasMember = host.member(of: try identity.host(in: host.allHosts)) != nil
      return .respond(["isRemoved": false, "hasMember": .bool(hasMember), "restoreAgeSeconds": age])
    }
  }

  private func change(_ current: Host, _ plan: ClusterPlan) throws -> HostStep {
    guard let desired = Host(body["host"]),
      (desired.name, desired.uid) == (current.name, current.uid)
    else {
      throw HostList.Rejection("a host can change only its own record")
    }
    let hasToken = body["token"]?.string != nil
    // A demotion to a worker node needs no token if the host has already made that change, because
    // a restore of the store may have reverted it.
    guard
      hasToken || desired.roles == current.roles
        || desired.roles == .node && desired.generation > current.generation
    else { throw HostChangeError.tokenRequired(desired.roles) }
    // A node gets a serving certificate for its address, so it must prove that it has the address.
    if !current.roles.isServer, desired.address != current.address,
      client.address != desired.address.description
    {
      throw HostList.Rejection(
        "the request came from \(client.address), not from \(desired.address): make the new "
          + "address the source address for traffic to the control plane hosts")
    }
    let authorize = authorizeJoin { _, token in
      guard token.replaced == nil else {
        throw HostList.Rejection("a token that replaces a host cannot change roles")
      }
      return []
    }
    let change = HostStep.changeHost(to: desired, in: plan).then { host in
      let key =
        hasToken && desired.roles.contains(.controlPlane) ? try host.files.requireClusterKey() : nil
      let response: JSONValue = ["host": host.storedHost.json, "clusterKey": key.json]
      return [.log("host changed", about: desired), .respond(response)]
    }
    return [.when(hasToken, authorize), change]
  }
}

extension HostStep {
  public static func respond(_ body: JSONValue) -> HostStep { .update { $0.response = body } }

  static func log(_ text: String, about host: Host) -> HostStep {
    .log(.info, text, ["host": host.name, "address": "\(host.address)", "roles": "\(host.roles)"])
  }
}

extension HostState {
  /// The hosts in the store, without the removed ones that a restore has brought back.
  var admittedHosts: HostList {
    files.history.adding(records).excludingRemovedHosts(records.hostList)
  }
}
