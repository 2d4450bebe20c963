import Base
import HTTP

/// The flags for HTTP requests on the client port: the JSON gateway, CORS and allowed hosts.
struct GatewayOptions: Equatable, Sendable {
  let isEnabled: Bool
  /// `--cors`; nil allows every origin.
  private let origins: [Bytes]?
  /// `--host-whitelist`; nil allows every host.
  private let hosts: [Bytes]?

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "enable-grpc-gateway", .boolean, default: "true",
      help: "serve the etcd API as JSON over HTTP, under the path /v3/")
    flags.declare(
      "cors", .text, help: "comma-separated origins allowed for CORS requests (default: any origin)"
    )
    flags.declare(
      "host-whitelist", .text,
      help: "comma-separated host names allowed in the Host header of non-TLS requests "
        + "(default: any host name)")
  }

  init(_ values: FlagValues) throws(ConfigurationError) {
    isEnabled = values.boolean("enable-grpc-gateway")
    let access = AccessOptions(values: values)
    func listFlagValue(_ flag: String) throws(ConfigurationError) -> [String]? {
      let items = try access.listFlagValue(flag).map {
        $0.replacing(bytes: " ", with: "").lowercased()
      }
      return items.isEmpty || items.contains("*") ? nil : items
    }
    let origins = try listFlagValue("cors")
    for origin in origins ?? [] {
      let parts = origin.split(byte: "/", omittingEmptySubsequences: false)
      guard parts.count == 3, parts[0].utf8.last == UInt8(ascii: ":"), parts[1].isEmpty,
        !parts[2].isEmpty
      else {
        throw .unusable(
          access.flagNameAsGiven("cors"),
          reason: "expected * or SCHEME://HOST[:PORT], got \(origin)")
      }
    }
    self.origins = origins?.map { Bytes($0) }
    hosts = try listFlagValue("host-whitelist")?.map { Bytes($0) }
  }

  // MARK: - Hosts

  func allows(authority: Bytes) -> Bool {
    guard let hosts else { return true }
    return hosts.contains(Self.host(in: authority))
  }

  /// Returns the host of a `Host` header in lower case, without port and IPv6 brackets.
  static func host(in authority: Bytes) -> Bytes {
    let isBracketed = authority.hasPrefix("[")
    let rest = authority.dropFirst(isBracketed ? 1 : 0)
    let end = rest.firstOffset { $0 == UInt8(ascii: isBracketed ? "]" : ":") } ?? rest.count
    return Bytes(rest.prefix(end).array.map { (0x41...0x5A).contains($0) ? $0 | 0x20 : $0 })
  }

  // MARK: - CORS

  /// Returns the CORS headers for the response to a request; none if its origin is not allowed.
  func corsFields(for request: HeaderFields) -> HeaderFields {
    guard let origins else { return Self.anyOrigin }
    guard let origin = request["origin"], origins.contains(origin) else {
      return ["vary": "Origin"]
    }
    var fields = Self.corsFields(origin: origin)
    fields.append("vary", "Origin")
    return fields
  }

  /// Whether a request may open a WebSocket. Browsers do not apply CORS to those themselves.
  func allowsWebSocket(_ request: HeaderFields) -> Bool {
    guard let origins, let origin = request["origin"] else { return true }
    return origins.contains(origin)
  }

  private static let anyOrigin = corsFields(origin: "*")

  private static func corsFields(origin: Bytes) -> HeaderFields {
    [
      "access-control-allow-headers": "accept, content-type, authorization",
      "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
      "access-control-allow-origin": origin,
    ]
  }
}
