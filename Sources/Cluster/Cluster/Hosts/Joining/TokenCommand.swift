import Base
import ClusterCore
public import CommandKit
import Cryptography
import EventLoop
import Linux

extension Command {
  public static let token = Command(
    CommandTable(
      program: "keelson token",
      summary: "Create, list and revoke the tokens that hosts use to join.",
      rows: [tokenCreate, tokenList, tokenDelete], defaultVerb: "list"),
    name: "token")

  private static let tokenCreate = Command(
    "create", summary: "Create a join token and print the keelson join command."
  ) {
    var flags = FlagSet.forClusterCommand("keelson token create")
    flags.declare(
      "roles", .text, default: "node",
      help: "roles allowed for hosts that join with this token: \"all\", or a "
        + "comma-separated list of store, control-plane and node")
    flags.declare(
      "ttl", .duration,
      help: "time until the token expires (default 24h, or 2h if --roles includes store or "
        + "control-plane)")
    flags.declare(
      "replace", .text,
      help: "name of an existing host that the joining host replaces; the token then works only "
        + "once, and --roles defaults to that host's roles")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let time = values.isGiven("ttl") ? values.duration("ttl") : nil
    guard time.map((.seconds(1)...Duration.seconds(8760 * 3600)).contains) != false else {
      throw InvalidFlagError("--ttl: must be between 1s and 8760h")
    }
    let tokens = JoinTokenIssuer(plan: plan, directory: directory, loop: loop)
    let name = values.nonEmptyText("replace")
    var roles = try values.roles()
    if let name {
      let hosts = try await tokens.makeHostStore().records().allHosts(historyIn: directory)
      if let host = hosts[name] {
        if !values.isGiven("roles") { roles = host.roles }
      } else {
        printError("Warning: the cluster has no host named \"\(name)\"; see 'keelson hosts'")
      }
    }
    printOutput(try await tokens.createJoinCommand(roles: roles, ttl: time, replacing: name))
    return 0
  }

  private static let tokenList = Command(
    "list", summary: "List join tokens, without their secrets."
  ) {
    .forClusterCommand("keelson token list")
  } runOnCluster: { _, plan, directory, loop in
    let tokens = JoinTokenIssuer(plan: plan, directory: directory, loop: loop)
    let grants = try await tokens.makeHostStore().joinTokenRecords()
    let rows = grants.filter { $1.expiry > Machine.wallTime() }.sorted { $0.key < $1.key }
      .map { [$0, "\($1.roles)", $1.expiry.rfc3339] }
    printOutput(TextTable.kubectl.text([["ID", "ROLES", "ENDS"]] + rows), terminator: "")
    return 0
  }

  private static let tokenDelete = Command(
    "delete", summary: "Revoke join tokens; hosts that already joined are not affected."
  ) {
    .forClusterCommand("keelson token delete", operands: "ID|TOKEN...")
  } runOnCluster: { values, plan, directory, loop in
    guard !values.operands.isEmpty else {
      throw InvalidFlagError("expected one or more token IDs; run 'keelson token list' to see them")
    }
    let store = try JoinTokenIssuer(plan: plan, directory: directory, loop: loop).makeHostStore()
    for id in values.operands.map({ String($0.prefix { $0 != "." }) }) {
      guard try await store.removeJoinTokenRecord(id: id) else {
        throw CommandError(
          "join token \"\(id)\" not found",
          advice: "run 'keelson token list' to see the token IDs")
      }
      printOutput("token \(id) deleted")
    }
    return 0
  }
}

/// Creates and manages the cluster's join tokens on a control plane host.
struct JoinTokenIssuer {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  func makeHostStore() throws -> HostStore {
    _ = try plan.requireMembership()
    try plan.requireControlPlane()
    return HostStore(try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
  }

  /// Creates a token, and returns the `keelson join` command that uses it.
  func createJoinCommand(
    roles: HostRoles, ttl requestedTTL: Duration? = nil, replacing name: String? = nil
  )
    async throws -> String
  {
    let time = requestedTTL ?? .seconds((roles.isServer ? 2 : 24) * 3600)
    let (store, membership) = (try makeHostStore(), try plan.requireMembership())
    let ca = try Certificate(pem: try Files.read(plan.caBundlePath(.storeNodes, in: directory)))
    let token = JoinToken(
      random: SecureRandom.bytes(JoinToken.randomByteCount), fingerprint: ca.fingerprint)
    let end = WallTime(milliseconds: Machine.wallTime().milliseconds + time.milliseconds)
    try await store.runAndClose {
      var grant = JoinTokenRecord(digest: token.secretDigest, roles: roles, expiry: end)
      if let name {
        grant.replaced = .init(
          name: name, uid: try await store.records().allHosts(historyIn: directory)[name]?.uid)
      }
      try await store.addJoinTokenRecord(grant, id: token.id, seconds: time.components.seconds + 1)
      try await JoinTokenExpiryFile(directory).update(from: store)
    }
    // The token may be used before the cluster supervisor has opened the port.
    HostFirewall(plan: plan, directory: directory).synchronize(steps: nil)
    let flag = roles == .node ? "" : " --roles \(roles == .all ? "all" : roles.description)"
    return "keelson join \(membership.host.address) \(token)" + flag
      + (name.map { " --name \($0.shellWord)" } ?? "")
  }
}

extension JoinToken {
  init(in text: String) throws {
    let words = text.split(whereSeparator: \.isWhitespace)
    guard let token = words.compactMap({ JoinToken(String($0)) }).last else {
      throw CommandError(
        "cannot get a join token: 'keelson token create' on the control plane host did not print one"
      )
    }
    self = token
  }
}
