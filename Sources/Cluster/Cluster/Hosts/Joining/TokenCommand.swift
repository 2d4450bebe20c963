import Base
import ClusterCore
public import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import Linux
import StoreClient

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
    let name = values.nonEmptyText("replace")
    var roles = try values.roles()
    if let name {
      let hosts = try await plan.tokenStore(in: directory, loop: loop).records().allHosts(
        with: HostMembershipHistory(in: directory))
      if let host = hosts[name] {
        if !values.isGiven("roles") { roles = host.roles }
      } else {
        printError("Warning: the cluster has no host named \"\(name)\"; see 'keelson hosts'")
      }
    }
    printOutput(
      try await directory.run(
        JoinTokens.create(in: plan, roles: roles, ttl: time, replacing: name), loop: loop
      ).contents?.text ?? "")
    return 0
  }

  private static let tokenList = Command(
    "list", summary: "List join tokens, without their secrets."
  ) {
    .forClusterCommand("keelson token list")
  } runOnCluster: { _, plan, directory, loop in
    let grants = JoinTokens.records(
      in: try await plan.tokenStore(in: directory, loop: loop).client.range(
        RangeRequest(prefix: Bytes(JoinTokens.prefix))
      ).kvs)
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
    let store = try plan.tokenStore(in: directory, loop: loop)
    for id in values.operands.map({ String($0.prefix { $0 != "." }) }) {
      guard
        try await store.client.deleteRange(DeleteRangeRequest(key: Bytes(JoinTokens.prefix + id)))
          .deleted > 0
      else {
        throw CommandError(
          "join token \"\(id)\" not found",
          advice: "run 'keelson token list' to see the token IDs")
      }
      printOutput("token \(id) deleted")
    }
    return 0
  }
}

extension ClusterPlan {
  /// Returns the store of a control plane host in a multi-host cluster, which manages the tokens.
  fileprivate func tokenStore(in directory: ClusterDirectory, loop: EventLoop) throws -> HostStore {
    _ = try requireMembership()
    try requireControlPlane()
    return HostStore(try StoreClientFactory(plan: self, directory: directory, loop: loop).client())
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
