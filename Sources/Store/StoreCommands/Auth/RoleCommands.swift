import Base
import EtcdAPI
import JSON
import StoreClient

extension StoreCommand {
  static let roleCommands: [StoreCommand] = [
    roleAdd, roleDelete, roleGet, roleList, roleGrantPermission, roleRevokePermission,
  ]

  private static let roleAdd = StoreCommand(
    "role", "add", operands: "NAME", summary: "Add a role."
  ) { (values, session) async throws(CommandFailure) in
    let name = try values.requireOneOperand("role add command requires role name as its argument")
    let response = try await session.send(AuthRoleAddRequest(name: name))
    try session.show(FormattedResponse(response, response.header, "Role \(name) created"))
  }

  private static let roleDelete = StoreCommand(
    "role", "delete", operands: "NAME", summary: "Delete a role."
  ) { (values, session) async throws(CommandFailure) in
    let name = try values.requireOneOperand(
      "role delete command requires role name as its argument")
    let response = try await session.send(AuthRoleDeleteRequest(role: name))
    try session.show(FormattedResponse(response, response.header, "Role \(name) deleted"))
  }

  private static let roleGet = StoreCommand(
    "role", "get", operands: "NAME", summary: "Print the permissions of a role."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(1, "role get command requires role name as its argument")
    try await session.showRole(values.operands[0])
  }

  private static let roleList = StoreCommand(
    "role", "list", summary: "List all roles."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "role list command requires no arguments")
    let response = try await session.send(AuthRoleListRequest())
    var output = FormattedResponse(
      response, response.header, response.roles.joined(separator: "\n"))
    output.add("Roles", names: response.roles)
    try session.show(output)
  }

  private static let roleGrantPermission = StoreCommand(
    "role", "grant-permission", operands: "ROLE read|write|readwrite KEY [END]",
    summary: "Grant a role access to a key or a range of keys.", flags: declareRangeFlags
  ) { (values, session) async throws(CommandFailure) in
    guard values.operands.count >= 3 else {
      throw CommandFailure(
        .badArguments,
        "role grant command requires role name, permission type, and key [endkey] as its argument")
    }
    let (name, kindName) = (values.operands[0], values.operands[1])
    let kinds: [AuthPermission.Kind] = [.read, .write, .readwrite]
    guard let kind = kinds.first(where: { $0.goText == kindName.uppercased() }) else {
      throw CommandFailure(
        .badArguments, "invalid permission type: \(kindName)",
        hint: "The types are read, write and readwrite.")
    }
    let (key, end) = try parseKeyRange(values.operands.dropFirst(2), values)
    let response = try await session.send(
      AuthRoleGrantPermissionRequest(
        name: name, perm: AuthPermission(permType: kind, key: key, rangeEnd: end)))
    try session.show(FormattedResponse(response, response.header, "Role \(name) updated"))
  }

  private static let roleRevokePermission = StoreCommand(
    "role", "revoke-permission", operands: "ROLE KEY [END]",
    summary: "Revoke a role's access to a key or a range of keys.", flags: declareRangeFlags
  ) { (values, session) async throws(CommandFailure) in
    guard values.operands.count >= 2 else {
      throw CommandFailure(
        .badArguments,
        "role revoke-permission command requires role name and key [endkey] as its argument")
    }
    let (name, first) = (values.operands[0], values.operands[1])
    let (key, end) = try parseKeyRange(values.operands.dropFirst(), values)
    let response = try await session.send(
      AuthRoleRevokePermissionRequest(role: name, key: key, rangeEnd: end))
    let keys = end.isEmpty ? "key \(first)" : "range \(intervalText(from: first, to: end))"
    try session.show(
      FormattedResponse(
        response, response.header, "Permission of \(keys) is revoked from role \(name)"))
  }

  @Sendable private static func declareRangeFlags(_ flags: inout FlagSet) {
    flags.declare("prefix", .boolean, help: "apply to all keys that start with the given key")
    flags.declare(
      "from-key", .boolean, help: "apply to all keys greater than or equal to the given key")
  }

  /// Returns the range of `KEY [END]`, `--prefix` and `--from-key`.
  private static func parseKeyRange(
    _ operands: ArraySlice<String>, _ values: FlagValues
  ) throws(CommandFailure) -> (key: Bytes, end: Bytes) {
    let keys = operands.map(ArgumentEncoding.decode)
    // The store has no empty key, so etcd uses the byte 0 for the start of the key space.
    let key = keys[0].isEmpty ? KeyRanges.unbounded : keys[0]
    let given = ["prefix", "from-key"].filter(values.boolean)
    guard let flag = given.first else { return (key, keys.count > 1 ? keys[1] : Bytes()) }
    guard keys.count == 1 else {
      throw CommandFailure(.badArguments, "unexpected endkey argument with --\(flag) flag")
    }
    guard given.count == 1 else {
      throw CommandFailure(.badArguments, "--from-key and --prefix flags are mutually exclusive")
    }
    return (key, flag == "prefix" ? KeyRanges.end(ofPrefix: keys[0]) : KeyRanges.unbounded)
  }
}

extension CommandSession {
  func showRole(_ name: String) async throws(CommandFailure) {
    let response = try await send(AuthRoleGetRequest(role: name))
    var lines = ["Role \(name)"]
    for (title, kind) in [("KV Read:", AuthPermission.Kind.read), ("KV Write:", .write)] {
      lines.append(title)
      if name == "root", response.perm.isEmpty { lines.append("\t[, <open ended>") }
      lines += response.perm.filter { [kind, .readwrite].contains($0.permType) }.map(\.line)
    }
    var output = FormattedResponse(response, response.header, lines.joined(separator: "\n"))
    output.json.add("perm", nonempty: response.perm.map(\.goJSON))
    for permission in response.perm {
      // etcdctl prints two spaces before the type.
      output.fields += [
        ("PermType", " " + permission.permType.goText),
        ("Key", GoStringFormatting.quoted(permission.key)),
        ("RangeEnd", GoStringFormatting.quoted(permission.rangeEnd)),
      ]
    }
    try show(output)
  }
}

private func intervalText(from key: String, to end: Bytes) -> String {
  "[\(key), " + (end == KeyRanges.unbounded ? "<open ended>" : ArgumentEncoding.encode(end) + ")")
}

extension AuthPermission {
  fileprivate var line: String {
    let first = ArgumentEncoding.encode(key)
    if rangeEnd.isEmpty { return "\t" + first }
    let isPrefix = !key.isEmpty && KeyRanges.end(ofPrefix: key) == rangeEnd
    return "\t" + intervalText(from: first, to: rangeEnd) + (isPrefix ? " (prefix \(first))" : "")
  }

  fileprivate var goJSON: JSONValue {
    var object = GoJSONObjectBuilder()
    object.add("permType", nonzero: Int64(permType.rawValue))
    object.add("key", nonempty: key)
    object.add("range_end", nonempty: rangeEnd)
    return object.value
  }
}

extension AuthPermission.Kind {
  fileprivate var goText: String {
    switch self {
    case .read: "READ"
    case .write: "WRITE"
    case .readwrite: "READWRITE"
    case .unrecognized(let number): "\(number)"
    }
  }
}
