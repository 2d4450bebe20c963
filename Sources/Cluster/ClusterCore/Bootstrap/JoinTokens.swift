import Base
import EtcdAPI
import JSON

/// The steps that manage the cluster's join tokens on a control plane host.
public enum JoinTokens {
  static let prefix = "/join-tokens/"

  private static let readAll = HostStep.store(.read(RangeRequest(prefix: Bytes(prefix))))

  /// Returns the tokens among the entries below `prefix`, by ID.
  static func records(in entries: [KeyValue]) -> [String: JoinTokenRecord] {
    entries.reduce(into: [:]) {
      $0[$1.key.dropFirst(prefix.utf8.count).text] = JoinTokenRecord($1.value.json)
    }
  }

  /// Creates a token, and sets `HostState.contents` to the `keelson join` command that uses it. The
  /// roles default to those of the replaced host, or else to those of a worker node.
  public static func create(
    in plan: ClusterPlan, roles: HostRoles?, ttl: Duration? = nil, replacing name: String? = nil
  ) -> HostStep {
    let readCA = HostStep.file(.readAll).then {
      .file(.read(plan.caBundlePath(.storeNodes, in: $0.directory)))
    }.then { .keys(.parseCAs($0.contents?.text ?? "")) }
    let observe: HostStep = [readCA, .keys(.generateNonce), .store(.readRecords)]
    let create = observe.then { host in
      guard let signer = host.certificates.offered.first else {
        throw CommandError("this host has no CA certificate", advice: "run 'keelson up'")
      }
      let replaced = name.flatMap { host.allHosts[$0] }
      let roles = roles ?? replaced?.roles ?? .node
      let time = ttl ?? .seconds((roles.isServer ? 2 : 24) * 3600)
      let token = JoinToken(nonce: host.nonce, fingerprint: signer.fingerprint)
      let record = JoinTokenRecord(
        digest: token.secret.sha256Digits, roles: plan.effectiveRoles(for: roles),
        expiry: host.now.later(by: time), replaced: name.map { .init(name: $0, uid: replaced?.uid) }
      )
      let save = HostStep.store(.grantLease(seconds: time.components.seconds + 1)).then {
        let put = PutRequest(
          key: Bytes(prefix + token.id), value: Bytes(record.json.text()), lease: $0.store.lease)
        return .store(.commit(TxnRequest(success: [RequestOp(request: .put(put))])))
      }
      let command =
        "keelson join \(try plan.requireMembership().host.address) \(token)"
        + (roles == .node ? "" : " --roles \(roles == .all ? "all" : roles.description)")
        + (name.map { " --name \($0.shellWord)" } ?? "")
      let warning = "the cluster has no host named \"\(name ?? "")\"; see 'keelson hosts'"
      return [
        .when(name != nil && replaced == nil, .warn(warning)), save, saveExpiry,
        // The token may be used before the cluster supervisor has opened the port.
        .network(.updateFirewall(plan, isQuiet: true)), .update { $0.contents = Bytes(command) },
      ]
    }
    return onControlPlane(plan, create)
  }

  /// Prints the tokens that have not expired.
  public static func list(in plan: ClusterPlan) -> HostStep {
    onControlPlane(plan, readAll).then { host in
      let rows = records(in: host.store.range.kvs).filter { $1.expiry > host.now }
        .sorted { $0.key < $1.key }.map { [$0, "\($1.roles)", $1.expiry.rfc3339] }
      return .output(TextTable.kubectl.text([["ID", "ROLES", "ENDS"]] + rows))
    }
  }

  public static func delete(_ id: String, in plan: ClusterPlan) -> HostStep {
    let key = Bytes(prefix + id)
    let delete = HostStep.read(key: key).then {
      guard !$0.store.range.kvs.isEmpty else {
        throw CommandError(
          "join token \"\(id)\" not found", advice: "run 'keelson token list' to see the token IDs")
      }
      return [
        .store(.commit(TxnRequest(success: [.delete(key)]))), .output("token \(id) deleted\n"),
      ]
    }
    return onControlPlane(plan, delete)
  }

  private static func onControlPlane(_ plan: ClusterPlan, _ step: HostStep) -> HostStep {
    .decide { _ in
      _ = try plan.requireMembership()
      try plan.requireControlPlane()
      return .withStore(of: plan, step)
    }
  }

  /// Records when the last token expires, for the host's firewall.
  static let saveExpiry = readAll.then { host in
    let latest = records(in: host.store.range.kvs).values.map(\.expiry.milliseconds).max() ?? 0
    return .withFilesLocked(.file(.write(host.directory.joinTokenExpiryFile, Bytes("\(latest)"))))
  }
}
