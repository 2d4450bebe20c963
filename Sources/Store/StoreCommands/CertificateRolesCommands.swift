import Base
import EtcdAPI
import JSON
import StoreClient

extension StoreCommand {
  static let certificateRolesCommands: [StoreCommand] = [rolesGet, rolesApply]

  private static let rolesGet = StoreCommand(
    "certificate-roles", "get",
    summary: "Print the roles (permissions) of client certificates as JSON."
  ) { (_, session) async throws(CommandFailure) in
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.certificateRoles()
    }
    if response.document.isEmpty {
      session.console.writeError(
        "no certificate roles are defined, so every client certificate can access every key\n")
    }
    switch session.printer.style.format {
    case .simple where response.document.isEmpty: return
    case .simple:
      let kv = KeyValue(value: response.document)
      var style = session.printer.style
      style.valueOnly = true
      var out = ByteBuffer()
      ResponsePrinter(style).renderSimple(kv, into: &out)
      session.console.write(out.take())
    case .json: session.console.write(Bytes(try response.json.goEscapedText + "\n"))
    case .fields, .table, .protobuf: throw session.printer.style.format.unsupported
    }
  }

  private static let rolesApply = StoreCommand(
    "certificate-roles", "apply", operands: "<file, or - for standard input>",
    summary: "Replace client certificate permissions from a JSON file (admin only)."
  ) { (values, session) async throws(CommandFailure) in
    let path = try values.requireOneOperand("certificate-roles apply command needs a file")
    let document = try session.readDocument(path)
    do throws(JSONError) {
      _ = try JSONValue(parsing: document)
    } catch {
      throw CommandFailure(.invalidInput, "\(path): \(error)")
    }
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.applyCertificateRoles(document: document)
    }
    session.console.write(Bytes("certificate roles applied at revision \(response.revision)\n"))
  }
}

extension CommandSession {
  fileprivate func readDocument(_ path: String) throws(CommandFailure) -> Bytes {
    if path == "-" { return console.readAll() }
    guard let document = try console.readFile(path) else {
      throw CommandFailure(.badArguments, "open \(path): no such file or directory")
    }
    return document
  }
}

extension CertificateRolesGetResponse {
  fileprivate var json: JSONValue {
    get throws(CommandFailure) {
      do throws(JSONError) {
        let roles = document.isEmpty ? .null : try JSONValue(parsing: document)
        return ["revision": .number(JSONNumber(revision)), "roles": roles]
      } catch {
        throw CommandFailure(.error, "the store's certificate roles are not valid JSON: \(error)")
      }
    }
  }
}
