import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Transport

/// A client for the `BootstrapServer` of the control plane hosts, which admits hosts and signs
/// their certificates.
struct BootstrapClient {
  let directory: ClusterDirectory
  let loop: EventLoop

  /// A bootstrap server whose CA has been verified against the CA fingerprint in a join token.
  struct PinnedServer {
    let address: IPv4Address
    fileprivate let tls: TLSContext
  }

  /// The private keys of a host's new certificates. The DNS server has its own, because it could
  /// otherwise use the host's other certificates, which are public.
  struct HostKeys {
    let host: PrivateKey
    let dns: PrivateKey

    init() throws { (host, dns) = (try .generate(), try .generate()) }
  }

  private static let timeout = Duration.seconds(10)
  /// The maximum clock difference between hosts. Certificates tolerate an hour, but leases and
  /// tokens need clocks that agree within minutes.
  private static let clockSkewMax = Duration.seconds(300)

  // MARK: - With a token

  /// Fetches the CA over an unverified connection, and accepts it only if it matches the
  /// fingerprint in the token. No secret is sent before that check.
  func discoverServer(at name: String, for token: JoinToken) async throws -> PinnedServer {
    let response = try await send(.discover, [:], to: name, try Self.unverifiedTLS())
    let offered = try Certificate.parseAll(inPEM: Bytes(response["authorities"]?.string ?? ""))
    guard
      let pinnedCA = offered.first(where: { token.matchesPinnedCA(fingerprint: $0.fingerprint) }),
      let address = response["address"]?.string.flatMap({ IPv4Address($0) })
    else {
      throw CommandError(
        "the join token does not match the CA of the cluster at \(name); the token was not sent",
        advice:
          "check the address, or run 'keelson token create' on a control plane host for a new token"
      )
    }
    // An older control plane would admit this host, because its own policy is more permissive.
    if let violation = VersionSkew.liveUpgradeViolation(
      of: "the control plane", version: response["version"]?.string ?? "unknown")
    {
      throw CommandError(violation)
    }
    let (now, serverTime) = (Machine.wallTime(), response["time"]?.int64 ?? 0)
    let skew = Self.clockSkewMax.milliseconds
    guard (now.milliseconds - skew...now.milliseconds + skew).contains(serverTime) else {
      throw CommandError(
        "this host's clock (\(now.rfc3339)) differs from the clock of \(name) by more "
          + "than five minutes",
        advice: "synchronize the clocks, for example with 'apt-get install -y systemd-timesyncd'")
    }
    let file = directory.run + "/pinned-ca.crt"
    try Files.update(file, to: try pinnedCA.pem())
    return PinnedServer(
      address: address, tls: try TLSContext(.client(trustedFile: file, protocols: ["http/1.1"])))
  }

  /// Returns the address of the control plane host that responds at `name`. It is not verified.
  func controlPlaneAddress(of name: String) async throws -> IPv4Address {
    let response = try await send(.discover, [:], to: name, try Self.unverifiedTLS())
    guard let address = response["address"]?.string.flatMap({ IPv4Address($0) }) else {
      throw CommandError("\(name) is not a control plane host")
    }
    return address
  }

  /// Requests the cluster's settings, or requests to join if `keys` is given.
  func requestJoin(
    as host: Host, by token: JoinToken, keys: HostKeys?, externalAddress: IPv4Address? = nil,
    at server: PinnedServer
  ) async throws -> JSONValue {
    let body: JSONValue = [
      "host": host.json, "token": .string("\(token)"), "version": .string(ProductVersion.text),
      "publicKey": try Self.publicKeyJSON(keys?.host),
      "dnsPublicKey": try Self.publicKeyJSON(keys?.dns), "externalAddress": externalAddress.json,
      "hostSecret": keys == nil ? .null : .string(try Files.read(directory.joinSecret).text),
    ]
    return try await send(
      keys == nil ? .settings : .join, body, to: "\(server.address)", server.tls)
  }

  // MARK: - With the host's certificate

  /// Renews all of the host's certificates with new keys, and returns the number of certificates.
  func renewCertificates(_ plan: ClusterPlan) async throws -> Int {
    try await renewCertificates(plan, replacesCAs: false).count
  }

  /// Renews the certificates, and returns their number and the server's response.
  func renewCertificates(_ plan: ClusterPlan, replacesCAs: Bool) async throws -> (
    count: Int, response: JSONValue
  ) {
    let keys = try HostKeys()
    let host = try plan.requireMembership().host
    let body: JSONValue = [
      "publicKey": try Self.publicKeyJSON(keys.host),
      "dnsPublicKey": try Self.publicKeyJSON(keys.dns), "host": host.json,
    ]
    let credentials = try await callAnyServer(.renew, body, plan)
    if replacesCAs {
      try SharedCAs(credentials["authorities"])?.save(in: directory, replacesNewer: true)
    }
    return (try save(credentials, for: keys, of: plan), credentials)
  }

  /// Returns the versions of the control plane hosts that respond.
  func controlPlaneVersions(_ plan: ClusterPlan) async throws -> [String] {
    let tls = try TLSContext(
      .client(trustedFile: plan.caBundlePath(.storeNodes, in: directory), protocols: ["http/1.1"]))
    var versions: [String] = []
    for server in plan.otherServers(with: .controlPlane) {
      do {
        let response = try await send(.discover, [:], to: "\(server.address)", tls)
        versions.append(response["version"]?.string ?? "")
      } catch is CommandError {
        // An unreachable host serves no clients, so its version does not matter.
        continue
      }
    }
    return versions
  }

  func leaveCluster(_ plan: ClusterPlan) async throws {
    _ = try await callAnyServer(.leave, [:], plan)
  }

  /// Requests a change of this host's record, and returns the response. A change of roles requires
  /// a token.
  func requestHostChange(to host: Host, token: JoinToken?, _ plan: ClusterPlan) async throws
    -> JSONValue
  {
    let body: JSONValue = [
      "host": host.json, "token": token.map { .string("\($0)") } ?? .null,
      "version": .string(ProductVersion.text),
    ]
    return try await callAnyServer(.change, body, plan)
  }

  /// Returns false if no bootstrap server responds.
  func isHostRemoved(_ plan: ClusterPlan) async -> Bool {
    (try? await callAnyServer(.registration, [:], plan))?["isRemoved"]?.bool == true
  }

  /// Saves a `join` or `renew` response, and returns the number of certificates.
  func save(_ credentials: JSONValue, for keys: HostKeys, of plan: ClusterPlan) throws -> Int {
    guard let sharedCAs = SharedCAs(credentials["authorities"]),
      let servers = HostList(credentials["servers"])
    else {
      throw CommandError(
        "cannot get this host's certificates: the control plane host sent an invalid response")
    }
    try sharedCAs.save(in: directory)
    try HostMembership.saveServers(servers, in: directory)
    let leaves = LeafCertificateSpec.all(of: plan, in: directory).compactMap { leaf in
      credentials["leaves"]?[leaf.name]?.string.map {
        (name: leaf.name, pem: Bytes($0), key: leaf.isForDNS ? keys.dns : keys.host)
      }
    }
    try directory.withFilesLocked {
      for leaf in leaves {
        let pair = CertifiedKey(certificate: try Certificate(pem: leaf.pem), key: leaf.key)
        try PKIDirectory(cluster: directory).write(pair, as: leaf.name)
      }
    }
    return leaves.count
  }

  /// Does not verify the receiver, because a `RestoreNotifier` contains no secret.
  func sendRestoreNotice(_ address: IPv4Address, _ body: JSONValue, _ plan: ClusterPlan)
    async throws
    -> JSONValue
  {
    try await send(
      .restored, body, to: "\(address)", try hostTLSContext(plan, verifiesServer: false))
  }

  /// Returns true if a control plane host of this cluster has none of this host's CAs, so that the
  /// two cannot authenticate each other. The response is not verified.
  func hasDifferentCAs(at address: IPv4Address, _ plan: ClusterPlan) async throws -> Bool {
    guard
      let response = try? await send(
        .discover, [:], to: "\(address)", try Self.unverifiedTLS(), connectTimeout: .seconds(1)),
      response["cluster"]?.string == plan.token,
      let offered = try? Certificate.parseAll(inPEM: Bytes(response["authorities"]?.string ?? ""))
    else { return false }
    let trustedCAs = try Certificate.parseAll(
      inPEM: Files.read(plan.caBundlePath(.storeNodes, in: directory)))
    return Set(offered.map(\.fingerprint)).isDisjoint(with: trustedCAs.map(\.fingerprint))
  }

  private static func unverifiedTLS() throws -> TLSContext {
    var settings = TLSSettings.client(trustedFile: nil, protocols: ["http/1.1"])
    settings.verification = .none
    return try TLSContext(settings)
  }

  private func hostTLSContext(_ plan: ClusterPlan, verifiesServer: Bool = true) throws -> TLSContext
  {
    try PKIDirectory(cluster: directory).finishInterruptedReplacement(
      of: LeafCertificateSpec.hostFile)
    let credentials = directory.credentials(LeafCertificateSpec.hostFile)
    var settings = TLSSettings.client(
      credentials, trustedFile: plan.caBundlePath(.storeNodes, in: directory),
      protocols: ["http/1.1"])
    if !verifiesServer { settings.verification = .none }
    return try CommandError.withContext(
      "cannot load this host's certificates",
      advice: "run 'keelson reset --force' on this host, then rejoin with 'keelson join'"
    ) { try TLSContext(settings) }
  }

  func callAnyServer(_ call: BootstrapMethod, _ body: JSONValue, _ plan: ClusterPlan) async throws
    -> JSONValue
  {
    let tls = try hostTLSContext(plan)
    var failures: [CommandError] = []
    for server in plan.otherServers(with: .controlPlane).shuffled() {
      do {
        return try await send(call, body, to: "\(server.address)", tls)
      } catch let failure as CommandError {
        failures.append(failure)
      }
    }
    throw CommandError(
      failures.map(\.message).sorted().joined(separator: "; "),
      cause: failures.allSatisfy { $0.cause == .connectionFailed } ? .connectionFailed : nil)
  }

  private func send(
    _ call: BootstrapMethod, _ body: JSONValue, to host: String, _ tls: TLSContext,
    connectTimeout: Duration? = nil
  ) async throws -> JSONValue {
    let endpoint = "\(host):\(HostMembership.hostAgentPort)"
    // Name resolution blocks, so it needs a worker thread.
    let workers = SocketHost(host) == nil ? try WorkerPool(threads: 1) : nil
    var settings = ChannelSettings(tls: tls, workers: workers)
    // Use a short timeout, because `up` sends the `registration` call while the cluster may be
    // down.
    settings.connectTimeout =
      connectTimeout ?? .seconds(call == .registration || call == .restored ? 1 : 3)
    let response: HTTPResponse
    do {
      response = try await HTTPClient(loop: loop, settings: settings).send(
        "POST", URL("https://" + endpoint + call.path), body: Bytes(body.text()),
        timeout: Self.timeout)
    } catch {
      throw CommandError(
        "cannot connect to the control plane host at \(endpoint): \(error)",
        advice: "check that the address is a control plane host and that the port is open; "
          + "run 'keelson status' on that host", cause: .connectionFailed)
    }
    let json = try? JSONValue(parsing: response.body)
    if response.status == .notFound, json?["error"] == "this port serves only keelson join" {
      throw CommandError(
        "the control plane host \(host) does not support the request \(call.path): "
          + "upgrade that host first")
    }
    guard response.status == .ok, let json else {
      throw CommandError(
        "the request to the control plane host \(host) failed: "
          + (json?["error"]?.string ?? "HTTP status \(response.status.rawValue)"),
        advice: response.status == .notFound ? "check that the address is a control plane host" : ""
      )
    }
    return json
  }

  private static func publicKeyJSON(_ key: PrivateKey?) throws -> JSONValue {
    try key.map { .string(try PublicKey(of: $0).pem().text) } ?? .null
  }
}
