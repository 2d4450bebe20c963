import Base
import EtcdAPI
import JSON
import Protobuf
import StoreClient

extension StoreCommand {
  static let authCommands: [StoreCommand] = [authEnable, authDisable, authStatus]

  private static let authEnable = StoreCommand(
    "auth", "enable", summary: "Enable authentication. The user root must exist."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "auth enable command does not accept any arguments")
    try await session.withClient { (client) async throws(StoreError) in
      do throws(StoreError) {
        _ = try await client.sendAuthRequest(AuthEnableRequest())
      } catch .status(.rootRoleMissing) {
        try await client.addRoleIfMissing("root")
        _ = try await client.sendAuthRequest(AuthUserGrantRoleRequest(user: "root", role: "root"))
        _ = try await client.sendAuthRequest(AuthEnableRequest())
      }
    }
    session.console.write("Authentication Enabled\n")
  }

  private static let authDisable = StoreCommand(
    "auth", "disable", summary: "Disable authentication."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "auth disable command does not accept any arguments")
    _ = try await session.withClient { (client) async throws(StoreError) in
      try await client.sendAuthRequest(AuthDisableRequest())
    }
    session.console.write("Authentication Disabled\n")
  }

  private static let authStatus = StoreCommand(
    "auth", "status", summary: "Print whether authentication is enabled."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "auth status command does not accept any arguments")
    let response = try await session.send(AuthStatusRequest())
    var output = FormattedResponse(
      response, response.header,
      "Authentication Status: \(response.enabled)\nAuthRevision: \(response.authRevision)")
    output.json.add("enabled", ifTrue: response.enabled)
    output.json.add("authRevision", nonzero: response.authRevision)
    output.fields = [
      ("Enabled", "\(response.enabled)"), ("AuthRevision", "\(response.authRevision)"),
    ]
    try session.show(output)
  }
}

extension CommandSession {
  /// Fails before sending if the output format cannot print the response.
  func send<Request: AuthRequest>(
    _ request: Request
  ) async throws(CommandFailure) -> Request.Response {
    try rejectTableFormat()
    return try await withClient { (client) async throws(StoreError) in
      try await client.sendAuthRequest(request)
    }
  }
}

extension StoreClient {
  func addRoleIfMissing(_ name: String) async throws(StoreError) {
    do throws(StoreError) {
      _ = try await sendAuthRequest(AuthRoleAddRequest(name: name))
    } catch .status(.roleExists) {
      return
    }
  }
}
