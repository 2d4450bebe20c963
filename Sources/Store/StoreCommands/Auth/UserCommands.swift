import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let userCommands: [StoreCommand] = [
    userAdd, userDelete, userGet, userList, userPassword, userGrantRole, userRevokeRole,
  ]

  private static let userAdd = StoreCommand(
    "user", "add", operands: "NAME[:PASSWORD]", summary: "Add a user.",
    flags: { flags in
      declareInteractiveFlag(&flags)
      flags.declare("new-user-password", .text, help: "password of the new user")
      flags.declare(
        "no-password", .boolean,
        help: "create a user without a password, for client certificate (CN) authentication")
    }
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(1, "user add command requires user name as its argument")
    var request = AuthUserAddRequest(name: values.operands[0])
    request.options = AuthUserAddOptions(noPassword: values.boolean("no-password"))
    if values.boolean("no-password") {
      request.password = ""
    } else if let password = values.nonEmptyText("new-user-password") {
      request.password = password
    } else if let (name, password) = request.name.split(atFirst: ":") {
      if name.isEmpty { throw CommandFailure(.badArguments, "empty user name is not allowed") }
      (request.name, request.password) = (String(name), String(password))
    } else {
      request.password = try readNewPassword(of: request.name, values, session.console)
    }
    let response = try await session.send(request)
    try session.show(FormattedResponse(response, response.header, "User \(request.name) created"))
  }

  private static let userDelete = StoreCommand(
    "user", "delete", operands: "NAME", summary: "Delete a user."
  ) { (values, session) async throws(CommandFailure) in
    let name = try values.requireOneOperand(
      "user delete command requires user name as its argument")
    let response = try await session.send(AuthUserDeleteRequest(name: name))
    try session.show(FormattedResponse(response, response.header, "User \(name) deleted"))
  }

  private static let userGet = StoreCommand(
    "user", "get", operands: "NAME", summary: "Print the roles of a user.",
    flags: { $0.declare("detail", .boolean, help: "also print the permissions of each role") }
  ) { (values, session) async throws(CommandFailure) in
    let name = try values.requireOneOperand("user get command requires user name as its argument")
    let response = try await session.send(AuthUserGetRequest(name: name))
    guard values.boolean("detail") else {
      let roles = (["Roles:"] + response.roles).joined(separator: " ")
      var output = FormattedResponse(response, response.header, "User: \(name)\n\(roles)")
      output.add("Roles", names: response.roles)
      return try session.show(output)
    }
    session.console.write(Bytes("User: \(name)\n"))
    for role in response.roles {
      session.console.write("\n")
      try await session.showRole(role)
    }
  }

  private static let userList = StoreCommand(
    "user", "list", summary: "List all users."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "user list command requires no arguments")
    let response = try await session.send(AuthUserListRequest())
    var output = FormattedResponse(
      response, response.header, response.users.joined(separator: "\n"))
    output.add("Users", names: response.users)
    try session.show(output)
  }

  private static let userPassword = StoreCommand(
    "user", "passwd", operands: "NAME", summary: "Change the password of a user.",
    flags: declareInteractiveFlag
  ) { (values, session) async throws(CommandFailure) in
    let name = try values.requireOneOperand(
      "user passwd command requires user name as its argument")
    let password = try readNewPassword(of: name, values, session.console)
    let response = try await session.send(
      AuthUserChangePasswordRequest(name: name, password: password))
    try session.show(FormattedResponse(response, response.header, "Password updated"))
  }

  private static let userGrantRole = StoreCommand(
    "user", "grant-role", operands: "USER ROLE", summary: "Grant a role to a user."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(
      2, "user grant command requires user name and role name as its argument")
    let (user, role) = (values.operands[0], values.operands[1])
    let response = try await session.send(AuthUserGrantRoleRequest(user: user, role: role))
    try session.show(
      FormattedResponse(response, response.header, "Role \(role) is granted to user \(user)"))
  }

  private static let userRevokeRole = StoreCommand(
    "user", "revoke-role", operands: "USER ROLE", summary: "Revoke a role from a user."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(
      2, "user revoke-role requires user name and role name as its argument")
    let (user, role) = (values.operands[0], values.operands[1])
    let response = try await session.send(AuthUserRevokeRoleRequest(name: user, role: role))
    try session.show(
      FormattedResponse(response, response.header, "Role \(role) is revoked from user \(user)"))
  }

  @Sendable private static func declareInteractiveFlag(_ flags: inout FlagSet) {
    flags.declare(
      "interactive", .boolean, default: "true",
      help: "prompt for the password twice; if false, read one line from standard input")
  }

  private static func readNewPassword(
    of name: String, _ values: FlagValues, _ console: CommandConsole
  ) throws(CommandFailure) -> String {
    let password = try console.readPassword("Password of \(name): ")
    if password.isEmpty { throw CommandFailure(.badArguments, "empty password") }
    guard values.boolean("interactive") else { return password }
    let confirmation = try console.readPassword("Type password of \(name) again for confirmation: ")
    guard Bytes(confirmation) == Bytes(password) else {
      throw CommandFailure(.badArguments, "given passwords are different")
    }
    return password
  }
}
