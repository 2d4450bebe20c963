import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let leaseCommands: [StoreCommand] = [
    leaseGrant, leaseRevoke, leaseTimeToLive, leaseList, leaseKeepAlive,
  ]

  private static let leaseGrant = StoreCommand(
    "lease", "grant", operands: "<ttl in seconds>", summary: "Create a lease."
  ) { (values, session) async throws(CommandFailure) in
    let text = try values.requireOneOperand("lease grant command needs TTL argument")
    guard let ttl = Int64(text) else {
      throw CommandFailure(
        .badArguments, "bad TTL (\(GoStringFormatting.parseIntErrorMessage(text)))")
    }
    try session.checkLeaseOutputFormat()
    let response = try await session.callWrappingError(prefix: "failed to grant lease") {
      (client) async throws(StoreError) in try await client.leaseGrant(ttl: ttl)
    }
    try session.show(response, using: session.printer.render)
  }

  private static let leaseRevoke = StoreCommand(
    "lease", "revoke", operands: "<lease ID>", summary: "Revoke a lease and delete its keys."
  ) { (values, session) async throws(CommandFailure) in
    let text = try values.requireOneOperand("lease revoke command needs 1 argument")
    let id = try parseLeaseID(text)
    try session.checkLeaseOutputFormat()
    let response = try await session.callWrappingError(prefix: "failed to revoke lease") {
      (client) async throws(StoreError) in try await client.leaseRevoke(id: id)
    }
    try session.writeOutput { (out) throws(CommandFailure) in
      try session.printer.render(response, id: id, into: &out)
    }
  }

  private static let leaseTimeToLive = StoreCommand(
    "lease", "timetolive", operands: "<lease ID>",
    summary: "Show the remaining time to live (TTL) of a lease.",
    flags: { $0.declare("keys", .boolean, help: "also list the keys attached to the lease") }
  ) { (values, session) async throws(CommandFailure) in
    let text = try values.requireOneOperand("lease timetolive command needs lease ID as argument")
    let (id, withKeys) = (try parseLeaseID(text), values.boolean("keys"))
    let response = try await session.withClient(failingWith: .badConnection) {
      (client) async throws(StoreError) in try await client.leaseTimeToLive(id: id, keys: withKeys)
    }
    try session.writeOutput { (out) throws(CommandFailure) in
      try session.printer.render(response, withKeys: withKeys, into: &out)
    }
  }

  private static let leaseList = StoreCommand(
    "lease", "list", summary: "List all active leases."
  ) { (_, session) async throws(CommandFailure) in
    let response = try await session.withClient(failingWith: .badConnection) {
      (client) async throws(StoreError) in try await client.leases()
    }
    try session.show(response, using: session.printer.render)
  }

  private static let leaseKeepAlive = StoreCommand(
    "lease", "keep-alive", operands: "<lease ID>", summary: "Renew a lease until interrupted.",
    flags: { $0.declare("once", .boolean, help: "renew the lease once and exit") }
  ) { (values, session) async throws(CommandFailure) in
    let text = try values.requireOneOperand("lease keep-alive command needs lease ID as argument")
    let id = try parseLeaseID(text)
    try session.checkLeaseOutputFormat()
    if values.boolean("once") {
      let response = try await session.withClient(failingWith: .badConnection) {
        (client) async throws(StoreError) in try await client.keepAliveOnce(id: id)
      }
      try session.show(response, using: session.printer.render)
    } else {
      try await session.keepLeaseAlive(id)
    }
  }

  private static func parseLeaseID(_ text: String) throws(CommandFailure) -> Int64 {
    guard let id = Int64(text, radix: 16) else {
      throw CommandFailure(
        .badArguments,
        "bad lease ID arg (\(GoStringFormatting.parseIntErrorMessage(text))), expecting ID in Hex")
    }
    return id
  }
}

extension CommandSession {
  fileprivate func checkLeaseOutputFormat() throws(CommandFailure) {
    switch printer.style.format {
    case .simple, .json, .fields: break
    case .table, .protobuf: throw printer.style.format.unsupported
    }
  }

  /// Like `withClient`, but wraps the store's error message in etcdctl's prefix.
  fileprivate func callWrappingError<Response>(
    prefix: String, _ body: (StoreClient) async throws(StoreError) -> Response
  ) async throws(CommandFailure) -> Response {
    do { return try await withClient(body) } catch {
      throw CommandFailure(error.code, "\(prefix) (\(error.message))", hint: error.hint)
    }
  }

  fileprivate func keepLeaseAlive(_ id: Int64) async throws(CommandFailure) {
    do throws(StoreError) {
      for try await response in try console.connect(configuration).keepAlive(id: id) {
        do throws(CommandFailure) {
          try show(response, using: printer.render)
        } catch {
          console.writeError(Bytes(error.text))
        }
      }
    } catch .leaseExpired {
      console.write(Bytes("lease \(GoStringFormatting.paddedHex(id)) expired or revoked.\n"))
    } catch {
      throw CommandFailure(error)
    }
  }
}
