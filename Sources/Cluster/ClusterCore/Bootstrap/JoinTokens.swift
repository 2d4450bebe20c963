import Base
public import EtcdAPI
import JSON

/// The steps that create and list the cluster's join tokens on a control plane host.
public enum JoinTokens {
  public static let prefix = "/join-tokens/"

  /// Returns the tokens among the entries below `prefix`, by ID.
  public static func records(in entries: [KeyValue]) -> [String: JoinTokenRecord] {
    entries.reduce(into: [:]) {
      $0[$1.key.dropFirst(prefix.utf8.count).text] = JoinTokenRecord($1.value.json)
    }
  }

  /// Creates a token, and sets `HostState.contents` to the `keelson join` command that uses it.
  public static func create(
    in plan: ClusterPlan, roles: HostRoles, ttl: Duration? = nil, replacing name: String? = nil
  ) -> HostStep {
    let time = ttl ?? .seconds((roles.isServer ? 2 : 24) * 3600)
    let observe = HostStep.file(.readAll).then { host in
      _ = try plan.requireMembership()
      try plan.requireControlPlane()
      return [
        HostStep.file(.read(plan.caBundlePath(.storeNodes, in: host.directory))).then {
          .keys(.parseCAs($0.contents?.text ?? ""))
        },
        .keys(.generateNonce), .store(.readRecords),
        .store(.grantLease(seconds: time.components.seconds + 1)),
      ]
    }
    let create = observe.then { host in
      guard let signer = host.certificates.offered.first, let random = Hex.decode(host.nonce) else {
        throw CommandError("this host has no CA certificate", advice: "run 'keelson up'")
      }
      let token = JoinToken(
        random: random.prefix(JoinToken.randomByteCount), fingerprint: signer.fingerprint)
      var record = JoinTokenRecord(
        digest: token.secret.sha256Digits, roles: plan.effectiveRoles(for: roles),
        expiry: WallTime(milliseconds: host.now.milliseconds + time.milliseconds))
      record.replaced = name.map { .init(name: $0, uid: host.allHosts[$0]?.uid) }
      let put = PutRequest(
        key: Bytes(prefix + token.id), value: Bytes(record.json.text()), lease: host.store.lease)
      let command =
        "keelson join \(try plan.requireMembership().host.address) \(token)"
        + (roles == .node ? "" : " --roles \(roles == .all ? "all" : roles.description)")
        + (name.map { " --name \($0.shellWord)" } ?? "")
      return [
        .store(.commit(TxnRequest(success: [RequestOp(request: .put(put))]))), saveExpiry,
        // The token may be used before the cluster supervisor has opened the port.
        .network(.updateFirewall(plan, isQuiet: true)), .update { $0.contents = Bytes(command) },
      ]
    }
    return .withStore(of: plan, create)
  }

  /// Records when the last token expires, for the host's firewall.
  static var saveExpiry: HostStep {
    HostStep.store(.read(RangeRequest(prefix: Bytes(prefix)))).then { host in
      let latest = records(in: host.store.range.kvs).values.map(\.expiry.milliseconds).max() ?? 0
      return .withFilesLocked(.file(.write(host.directory.joinTokenExpiryFile, Bytes("\(latest)"))))
    }
  }
}
