import Base
import JSON

/// The calls of a host to the `BootstrapServer` of the control plane hosts, which admits hosts and
/// signs their certificates.
struct BootstrapClient: Sendable {
  let plan: ClusterPlan

  /// The maximum clock difference between hosts. Certificates tolerate an hour, but leases and
  /// tokens need clocks that agree within minutes.
  private static let clockSkewMax = Duration.seconds(300)

  init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  // MARK: - Without a certificate

  /// Fetches the CA over an unverified connection, and pins it only if it matches the fingerprint
  /// in the token. No secret is sent before that check.
  static func discoverServer(
    at name: String, for token: JoinToken,
    _ decide: @escaping @Sendable (IPv4Address) throws -> HostStep
  ) -> HostStep {
    let offer = discover(name).then { .keys(.parseCAs($0.response["authorities"]?.string ?? "")) }
    return offer.then { host in
      let (response, offered) = (host.response, host.certificates.offered)
      guard
        let pinned = offered.first(where: { token.matchesPinnedCA(fingerprint: $0.fingerprint) }),
        let address = response["address"].flatMap(IPv4Address.decode)
      else {
        throw CommandError(
          "the join token does not match the CA of the cluster at \(name); the token was not sent",
          advice:
            "check the address, or run 'keelson token create' on a control plane host for a new token"
        )
      }
      // An older control plane would admit this host, because its own policy is more permissive.
      let version = response["version"]?.string ?? "unknown"
      if let violation = VersionSkew.liveUpgradeViolation(of: "the control plane", version: version)
      {
        throw CommandError(violation)
      }
      let (now, skew) = (host.now.milliseconds, clockSkewMax.milliseconds)
      guard (now - skew...now + skew).contains(response["time"]?.int64 ?? 0) else {
        throw CommandError(
          "this host's clock (\(host.now.rfc3339)) differs from the clock of \(name) by more than five minutes",
          advice: "synchronize the clocks, for example with 'apt-get install -y systemd-timesyncd'")
      }
      return [.file(.write(host.directory.pinnedCAFile, pinned.pem)), try decide(address)]
    }
  }

  /// Decides from the address of the control plane host that responds at `name`. It is not
  /// verified.
  static func findControlPlaneHost(
    at name: String, _ decide: @escaping @Sendable (IPv4Address) throws -> HostStep
  ) -> HostStep {
    discover(name).then {
      guard let address = $0.response["address"].flatMap(IPv4Address.decode) else {
        throw CommandError("\(name) is not a control plane host")
      }
      return try decide(address)
    }
  }

  /// Fails if this host's version cannot work with a control plane host. An unreachable one serves
  /// no clients, so its version does not matter.
  var checkControlPlaneVersions: HostStep {
    .decide { host in
      let trusted = plan.caBundlePath(.storeNodes, in: host.directory)
      return .forEach(plan.otherServers(with: .controlPlane)) { server in
        Self.discover("\(server.address)", trusting: trusted).then {
          let violation = VersionSkew.skewViolation(
            to: ProductVersion.text, roles: plan.roles,
            controlPlane: $0.response["version"]?.string ?? "")
          if let violation { throw CommandError(violation) }
          return []
        } orElse: { _ in
          []
        }
      }
    }
  }

  private static func discover(_ name: String, trusting file: String? = nil) -> HostStep {
    .peer(.call(BootstrapCall(.discover, to: name, trusting: file)))
  }

  // MARK: - With the host's certificate

  /// Renews all of the host's certificates with new keys. With `replacesCAs`, the server's CAs
  /// replace this host's even if their generation is lower.
  func renewCertificates(replacesCAs: Bool = false) -> HostStep {
    HostStep.keys(.generateKeys).then { host in
      let keys = host.certificates.publicKeys
      let body: JSONValue = [
        "publicKey": keys.host.json, "dnsPublicKey": keys.dns.json,
        "host": try plan.requireMembership().host.json,
      ]
      return callAnyServer(.renew, body).then { try save($0.response, replacesCAs: replacesCAs) }
    }
  }

  /// Saves a `join` or `renew` response.
  func save(_ credentials: JSONValue, replacesCAs: Bool = false) throws -> HostStep {
    guard let authorities = SharedCAs(credentials["authorities"]),
      let servers = HostList(credentials["servers"])
    else {
      throw CommandError(
        "cannot get this host's certificates: the control plane host sent an invalid response")
    }
    let leaves = credentials["leaves"].flatMap([String: String].decode) ?? [:]
    return [
      .keys(.saveCAs(authorities, replacesNewer: replacesCAs)), .save(servers: servers),
      HostStep.keys(.saveLeaves(plan, leaves)).check {
        $0.certificates.outcome.issuedCount = leaves.count
      },
    ]
  }

  /// Requests a change of this host's record. A change of roles requires a token.
  func requestChange(to record: Host, token: JoinToken?) -> HostStep {
    let (token, version) = (token?.description, ProductVersion.text)
    return callAnyServer(
      .change, ["host": record.json, "token": token.json, "version": version.json])
  }

  /// Tries the other control plane hosts in turn. The first one varies, to spread the load.
  func callAnyServer(_ method: BootstrapMethod, _ body: JSONValue) -> HostStep {
    @Sendable func attempt(
      _ servers: ArraySlice<Host>, trusting file: String, after failures: [CommandError]
    ) throws -> HostStep {
      guard let server = servers.first else {
        throw CommandError(
          failures.isEmpty
            ? "no other control plane host is known"
            : failures.map(\.message).sorted().joined(separator: "; "),
          cause: failures.allSatisfy { $0.cause == .connectionFailed } ? .connectionFailed : nil)
      }
      var call = BootstrapCall(method, body, to: "\(server.address)", trusting: file)
      call.isAuthenticated = true
      return HostStep.peer(.call(call)).recovering { error in
        guard let failure = error as? CommandError, failure.cause != .unusableCredentials else {
          throw error
        }
        return try attempt(servers.dropFirst(), trusting: file, after: failures + [failure])
      }
    }
    return .decide { host in
      let servers = plan.otherServers(with: .controlPlane)
      let first = Int(host.now.milliseconds.magnitude % UInt64(max(1, servers.count)))
      return try attempt(
        servers[first...] + servers[..<first],
        trusting: plan.caBundlePath(.storeNodes, in: host.directory), after: [])
    }
  }
}
