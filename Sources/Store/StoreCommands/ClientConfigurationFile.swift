public import Base
import JSON
public import StoreClient

/// `client.json`: the endpoints and certificates that `keelson up` and `keelson store up` record
/// for the store's clients.
public struct ClientConfigurationFile: Hashable, Sendable {
  public let endpoints: [String]
  private let administrator: StoreCredentials
  /// The certificates of components, by their role.
  private var roles: [String: StoreCredentials] = [:]

  /// - Throws: a failure that names `path` and what is wrong with the document.
  public init(parsing document: Bytes, path: String) throws(CommandFailure) {
    func invalidFileError(_ reason: String) -> CommandFailure {
      CommandFailure(
        .badArguments, "\(path): \(reason)",
        hint: "Run 'keelson up' or 'keelson store up' to regenerate this file.")
    }
    let value: JSONValue
    do {
      value = try JSONValue(parsing: document)
    } catch {
      throw invalidFileError(error.description)
    }
    guard let list = value["endpoints"]?.array, !list.isEmpty else {
      throw invalidFileError("\"endpoints\" must list at least one endpoint")
    }
    endpoints = list.compactMap(\.string)
    guard endpoints.count == list.count else {
      throw invalidFileError("\"endpoints\" must be a list of strings")
    }
    let directory = path.split(atLast: "/").map { "\($0.before)/" } ?? ""
    func filePath(_ name: String, in object: JSONValue) throws(CommandFailure) -> String? {
      guard let member = object[name], !member.isNull else { return nil }
      guard let text = member.string else { throw invalidFileError("\"\(name)\" must be a path") }
      if text.isEmpty { return nil }
      return text.hasPrefix(bytes: "/") ? text : directory + text
    }
    func parseCredentials(_ object: JSONValue) throws(CommandFailure) -> StoreCredentials {
      try StoreCredentials(
        trustedCAs: filePath("cacert", in: value), certificate: filePath("cert", in: object),
        key: filePath("key", in: object))
    }
    administrator = try parseCredentials(value)
    for role in value["roles"]?.object?.members ?? [] {
      roles[role.name] = try parseCredentials(role.value)
    }
  }

  /// Returns the certificate for `role`, or the file's main certificate if it has none for it.
  public func credentials(role: String? = nil) -> StoreCredentials {
    role.flatMap { roles[$0] } ?? administrator
  }

  /// Returns the file's path: in `KEELSON_DIR`, or else in root's or the user's state directory.
  public static func path(environment: [String: String], isRoot: Bool) -> String {
    if let directory = environment["KEELSON_DIR"], !directory.isEmpty {
      return directory + "/client.json"
    }
    if isRoot { return "/var/lib/keelson/client.json" }
    return (environment["HOME"] ?? ".") + "/.keelson/client.json"
  }
}
