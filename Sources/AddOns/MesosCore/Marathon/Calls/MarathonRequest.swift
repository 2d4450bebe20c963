public import Base
public import HTTP
import JSON

/// The user, client address and API call that requested a deployment.
public struct DeploymentRequester: Equatable, Sendable {
  let user: String
  let address: String
  let method: String
  let path: String

  /// `path` must already be percent-decoded.
  public init(user: String = "", address: String = "", method: String = "", path: String = "") {
    self.user = user
    self.address = address
    self.method = method
    self.path = path
  }
}

/// An authorized Marathon API request.
public struct MarathonRequest: Sendable {
  let caller: DeploymentRequester
  let query: URLQuery
  /// The host and port by which the client reached the server.
  let authority: String
  private let body: Bytes

  public init(_ caller: DeploymentRequester, query: URLQuery, authority: String, body: Bytes) {
    self.caller = caller
    self.query = query
    self.authority = authority
    self.body = body
  }

  /// Reads a Boolean query parameter, ignoring case because the Python client sends `True`.
  func booleanParameter(_ name: String) -> Bool? { query[name].map { $0.lowercased() == "true" } }

  /// The last components of the `embed` parameters. For example, `apps.tasks`, `app.tasks` and
  /// `group.apps.tasks` all become `tasks`.
  var embedded: Set<String> {
    Set(query.values(of: "embed").compactMap { $0.split(byte: ".").last.map(String.init) })
  }

  /// Parses the JSON. As in Marathon, null means a missing field, and the last duplicate key wins.
  func parseBody() throws(MarathonError) -> JSONValue {
    let options = JSONOptions(depthMax: 64, duplicateMembers: .lastWins)
    do {
      let text = body.hasPrefix("\u{FEFF}") ? body.dropFirst(3) : body
      return try JSONValue(parsing: text, options: options).canonical
    } catch {
      throw MarathonError(.badRequest, "Invalid JSON: \(error)")
    }
  }

  func parseObjectBody() throws(MarathonError) -> JSONValue {
    let body = try parseBody()
    guard body.object != nil else { throw .invalid("/", "must be an object") }
    return body
  }
}
