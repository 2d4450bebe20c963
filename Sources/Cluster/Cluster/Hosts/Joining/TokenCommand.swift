import Base
import ClusterCore
public import CommandKit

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
    let roles = values.isGiven("roles") ? try values.roles() : nil
    let create = JoinTokens.create(
      in: plan, roles: roles, ttl: time, replacing: values.nonEmptyText("replace"))
    printOutput(try await directory.run(create, loop: loop).contents?.text ?? "")
    return 0
  }

  private static let tokenList = Command(
    "list", summary: "List join tokens, without their secrets."
  ) {
    .forClusterCommand("keelson token list")
  } runOnCluster: { _, plan, directory, loop in
    try await directory.run(JoinTokens.list(in: plan), loop: loop)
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
    let ids = values.operands.map { String($0.prefix { $0 != "." }) }
    try await directory.run(.forEach(ids) { JoinTokens.delete($0, in: plan) }, loop: loop)
    return 0
  }
}
