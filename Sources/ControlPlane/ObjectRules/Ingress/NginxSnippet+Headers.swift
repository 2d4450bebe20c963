import Base
import NetworkModel

extension NginxSnippet {
  /// The values with which snippets repeat what is always done for WebSocket and keep-alive.
  private static let connectionValues: Set = [
    "", "$connection_upgrade", "$http_connection", "$http_upgrade", "close", "keep-alive",
    "upgrade", "websocket",
  ]
  /// The headers that only ingress-nginx sends twice to a backend, and to `auth-url`.
  private static let backendHeaders: Set = ["connection", "host", "upgrade"]
  private static let authHeaders: Set = ["host", "x-auth-request-redirect"]
  private static let framingPrefixes = ["content-", "transfer-"]

  /// Returns whether an Ingress may set a header. Those of Keelson's own subrequests are excluded.
  static func isEditable(header name: String) -> Bool {
    RouteFilter.isEditable(header: name) && !name.lowercased().hasPrefix(bytes: "keelson-")
  }

  /// Reads a directive that changes headers. Returns false for any other.
  mutating func readHeaderDirective(_ directive: NginxDirective) throws(Problem) -> Bool {
    let arguments = directive.arguments
    guard let first = arguments.first else { return false }
    switch (directive.name, arguments.count) {
    case ("proxy_set_header", 2), ("grpc_set_header", 2):
      return try readBackendHeader(first, arguments[1], isGRPC: directive.name == "grpc_set_header")
    case ("auth_request_set", 2):
      guard context == .location || context == .auth,
        let header = arguments[1].lowercased().removingPrefix("$upstream_http_"),
        NginxVariables.name(in: arguments[1]) != nil
      else { return false }
      let name = try definedVariable(first)
      authExchange.variables.append((name, header.replacing(bytes: "_", with: "-")))
    case _ where context == .auth: return false
    case ("add_header", 2), ("add_header", 3):
      guard arguments.count == 2 || arguments[2] == "always" else { return false }
      if isEmptyContentLength(first, arguments[1]) { return true }
      guard Self.isEditable(header: first) else { return false }
      let value = try headerTemplate(arguments[1])
      addedHeaders.append(.init(name: first, value: value, always: arguments.count == 3))
    case ("more_set_headers", _), ("more_clear_headers", _):
      guard let filters = try headerFilters(of: directive, for: .response) else { return false }
      responseHeaders += filters
    case ("more_set_input_headers", _), ("more_clear_input_headers", _):
      guard let filters = try headerFilters(of: directive, for: .input) else { return false }
      inputHeaders += filters
    case ("expires", 1):
      let named: [String: Int64] = ["epoch": -1, "max": 315_360_000]
      guard let seconds = named[first] ?? NginxUnits.seconds(first) else { return false }
      responseHeaders.append(.expires(seconds: seconds))
    case ("proxy_hide_header", 1) where Self.isEditable(header: first):
      backendFilters.append(.hideHeader(first))
    case ("proxy_redirect", 1): return first == "default"
    case ("proxy_redirect", 2): return try readReplacement(.location, arguments)
    case ("proxy_cookie_path", 2): return try readReplacement(.cookiePath, arguments)
    case ("proxy_cookie_domain", 2): return try readReplacement(.cookieDomain, arguments)
    default: return false
    }
    return true
  }

  private mutating func readBackendHeader(_ name: String, _ value: String, isGRPC: Bool)
    throws(Problem) -> Bool
  {
    if context == .server { setsServerBackendHeaders = true }
    // Each location of ingress-nginx sets headers, so it inherits none from the server.
    if context == .server || isGRPC != (usesGRPC && context != .auth) { return true }
    if (context == .auth ? Self.authHeaders : Self.backendHeaders).contains(name.lowercased()) {
      replacedHeaders.insert(name.lowercased())
    }
    switch name.lowercased() {
    case "connection", "upgrade": return Self.connectionValues.contains(value.lowercased())
    case "content-length": return context == .auth && value.isEmpty
    default: guard Self.isEditable(header: name) else { return false }
    }
    let text = try headerTemplate(value)
    if context == .auth {
      authExchange.headers.append((name, text))
    } else {
      backendFilters.append(.setHeader(name, text, of: .backend))
    }
    return true
  }

  /// Returns the filters for the arguments of a directive of the headers-more module, or nil if it
  /// has an option or an invalid name.
  private func headerFilters(
    of directive: NginxDirective, for destination: RouteFilter.HeaderDestination
  ) throws(Problem) -> [RouteFilter]? {
    let clears = directive.name.contains(bytes: "clear")
    var filters: [RouteFilter] = []
    guard directive.arguments.count <= 32 else { return nil }
    for argument in directive.arguments {
      let (before, after) = argument.split(atFirst: ":") ?? (argument[...], "")
      let (name, value) = (String(before.trimmed), clears ? "" : String(after.trimmed))
      if isEmptyContentLength(name, value) { continue }
      // A wildcard must not remove the headers that frame a message.
      let prefix = name.lowercased().removingSuffix("*")
      let isSafe = prefix.map {
        value.isEmpty && $0.hasSuffix(bytes: "-") && !Self.framingPrefixes.contains($0)
      }
      guard Self.isEditable(header: name), !name.hasPrefix(bytes: "-"), isSafe != false else {
        return nil
      }
      filters.append(.setHeader(name, try headerTemplate(value), of: destination))
    }
    return filters
  }

  /// Returns whether a block declares the length of the empty response that it returns.
  private func isEmptyContentLength(_ name: String, _ value: String) -> Bool {
    context == .condition && name.lowercased() == "content-length" && value == "0"
  }

  private mutating func readReplacement(_ part: RouteFilter.ResponsePart, _ arguments: [String])
    throws(Problem) -> Bool
  {
    guard !arguments[0].hasPrefix(bytes: "~") else { return false }
    let (from, to) = (try headerTemplate(arguments[0]), try headerTemplate(arguments[1]))
    backendFilters.append(.replace(part, from: from, to: to))
    return true
  }
}
