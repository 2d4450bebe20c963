import APIServerCore
import Base
import CommandKit
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Transport

/// A request to the history of an API server.
struct HistoryQuery: Sendable {
  let client: APIClient
  var parameters: [String: String] = [:]

  static let pointHelp = "a duration before now (90m, 2d), an RFC 3339 time or a revision"

  var isOfOneObject: Bool { parameters["name"] != nil }

  func send(_ route: HistoryRequest.Route, timeout: Duration = .seconds(60)) async throws
    -> JSONValue
  {
    let query = parameters.sorted(by: <).map { "\($0)=\(PercentEncoding.encoded($1))" }
    let target = "\(HistoryRequest.root)/\(route.rawValue)?\(query.joined(separator: "&"))"
    let response = try await client.send(route == .purge ? "POST" : "GET", target, timeout: timeout)
    guard
      response.status != .notFound || !response.body.contains(Bytes(APIStatus.noSuchPath.message))
    else {
      throw CommandError(
        "this API server does not have the cluster history",
        advice: "upgrade the cluster; see 'keelson help upgrades'")
    }
    return try JSONValue(answer: response.body, status: Int(response.status.rawValue))
  }
}

extension HistoryQuery {
  /// Reads the operands, the namespace, and the flags that are passed on as they are.
  init(_ values: FlagValues, passing flags: [String], loop: EventLoop) throws {
    let words = values.operands.flatMap { $0.split(byte: "/", omittingEmptySubsequences: false) }
    guard words.count <= 2, !words.contains("") else {
      throw BadFlag("expected KIND or one KIND/NAME, such as deployment/web")
    }
    client = try values.historyClient(loop: loop)
    for flag in flags + ["namespace"] where values.isGiven(flag) {
      // An unset shell variable must not widen an undo.
      guard let text = values.givenText(flag) else { throw BadFlag("--\(flag) must not be empty") }
      parameters[flag] = text
    }
    parameters["resource"] = words.first.map(String.init)
    parameters["name"] = words.dropFirst().first.map(String.init)
    if values.boolean("all-namespaces"), isOfOneObject || values.isGiven("namespace") {
      throw BadFlag("-A cannot be combined with -n or with the name of an object")
    }
    if isOfOneObject { parameters["namespace"] = values.reportedNamespace(of: client) }
  }
}

extension FlagValues {
  func historyClient(loop: EventLoop) throws -> APIClient {
    try apiClient(bodyBytesMax: 512 << 20, loop: loop)
  }
}

extension FlagSet {
  /// Returns the flags that `history`, `diff`, `blame` and `undo` share.
  static func ofHistory(_ command: String, operands: String) -> FlagSet {
    var flags = FlagSet(command: "keelson \(command)", operands: operands)
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace (default: for KIND/NAME, that of the kubeconfig context; otherwise all)")
    flags.declare("all-namespaces", letter: "A", .boolean, help: "select objects in all namespaces")
    flags.declareReportOutput()
    flags.declareAPIAccess()
    return flags
  }
}
