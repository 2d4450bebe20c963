public import Base
public import HTTP
import JSON

/// A deployment records which user has asked for it, from where, and by which call.
public struct Caller: Equatable, Sendable {
  let user: String
  let address: String
  let method: String
  let path: String

  /// The path is without percent-encoding.
  public init(user: String = "", address: String = "", method: String = "", path: String = "") {
    self.user = user
    self.address = address
    self.method = method
    self.path = path
  }
}

/// A request of a user who has the right to make it.
public struct MarathonRequest: Sendable {
  let caller: Caller
  let query: URLQuery
  /// The client has reached the server by this host and port.
  let authority: String
  private let body: Bytes

  public init(_ caller: Caller, query: URLQuery, authority: String, body: Bytes) {
    self.caller = caller
    self.query = query
    self.authority = authority
    self.body = body
  }

  /// Python's client writes `True`.
  func flag(_ name: String) -> Bool? { query[name].map { $0.lowercased() == "true" } }

  /// `embed=apps.tasks`, `app.tasks` and `group.apps.tasks` all give `tasks`.
  var embedded: Set<String> {
    Set(query.values(of: "embed").compactMap { $0.split(byte: ".").last.map(String.init) })
  }

  /// Reads the body. As for Marathon, a null is a missing field, and of two the last one counts.
  func json() throws(MarathonError) -> JSONValue {
    var options = JSONOptions()
    options.depthMax = 64
    options.duplicateMembers = .lastWins
    do {
      let text = body.hasPrefix("\u{FEFF}") ? body.dropFirst(3) : body
      return try JSONValue(parsing: text, options: options).canonical
    } catch {
      throw MarathonError(.badRequest, "Invalid JSON: \(error)")
    }
  }

  func object() throws(MarathonError) -> JSONValue {
    let body = try json()
    guard body.object != nil else { throw .invalid("/", "must be an object") }
    return body
  }
}
