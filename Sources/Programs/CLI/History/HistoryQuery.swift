import APIServerCore
import Base
import ClusterCore
import CommandKit
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import Transport

/// A request to the API server's cluster history, the log of changes to objects.
struct HistoryQuery: Sendable {
  let client: APIClient
  var parameters: [String: String] = [:]

  static let pointHelp = "a duration before now (90m, 2d), a time (20:30 or RFC 3339) or a revision"

  /// Converts a local time, such as `20:30` or `2026-12-31 20:30`, to an absolute time, because the
  /// server may have another time zone. Returns any other text, such as a revision or a duration,
  /// unchanged.
  static func normalizedTimeArgument(_ text: String) throws -> String {
    let shape = String(
      decoding: text.utf8.map { $0.isDigit ? UInt8(ascii: "0") : $0 }, as: UTF8.self)
    guard ["0:00", "00:00", "00:00:00"].contains(shape.removingPrefix("0000-00-00 ") ?? shape)
    else { return text }
    guard let output = try Process.output(of: "/bin/date", ["-d", text, "+%s"]),
      let seconds = output.text.removingSuffix("\n").flatMap({ Int64($0) })
    else { throw InvalidFlagError("\(text) is not a valid local time") }
    return WallTime(milliseconds: seconds * 1000).rfc3339
  }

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
    return try JSONValue(response: response.body, status: Int(response.status.rawValue))
  }
}

extension HistoryQuery {
  /// Reads the operands, the namespace, and the flags that are passed on as they are.
  init(_ values: FlagValues, passing flags: [String], loop: EventLoop) throws {
    let words = values.operands.flatMap { $0.split(byte: "/", omittingEmptySubsequences: false) }
    guard words.count <= 2, !words.contains("") else {
      throw InvalidFlagError("expected KIND or one KIND/NAME, such as deployment/web")
    }
    client = try values.historyClient(loop: loop)
    for flag in flags + ["namespace"] where values.isGiven(flag) {
      // Reject an empty value, so that an unset shell variable does not widen the scope of an undo.
      guard let text = values.nonEmptyText(flag) else {
        throw InvalidFlagError("--\(flag) must not be empty")
      }
      parameters[flag] =
        ["since", "until", "from", "to"].contains(flag)
        ? try Self.normalizedTimeArgument(text) : text
    }
    parameters["resource"] = words.first.map(String.init)
    parameters["name"] = words.dropFirst().first.map(String.init)
    if values.boolean("all-namespaces"), isOfOneObject || values.isGiven("namespace") {
      throw InvalidFlagError("-A cannot be combined with -n or with the name of an object")
    }
    if isOfOneObject { parameters["namespace"] = values.selectedNamespace(of: client) }
  }
}

extension FlagValues {
  func historyClient(loop: EventLoop) throws -> APIClient {
    try apiClient(bodyBytesMax: 512 << 20, loop: loop)
  }
}

extension FlagSet {
  /// Returns the flags that `history`, `diff`, `blame` and `undo` share.
  static func historyFlags(_ command: String, operands: String) -> FlagSet {
    var flags = FlagSet(command: "keelson \(command)", operands: operands)
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace (default: for KIND/NAME, that of the kubeconfig context; otherwise all)")
    flags.declare("all-namespaces", letter: "A", .boolean, help: "select objects in all namespaces")
    flags.declareReportOutputFlag()
    flags.declareAPIAccessFlags()
    return flags
  }
}
