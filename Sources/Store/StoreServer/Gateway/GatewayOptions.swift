import Base
import HTTP
import StoreServerCore

/// The flags for HTTP requests on the client port: the JSON gateway, CORS and allowed hosts.
struct GatewayOptions: Equatable, Sendable {
  let isEnabled: Bool
  /// `--cors`; nil allows every origin.
  private let origins: [Bytes]?
  /// `--host-whitelist`, which is empty by default; nil allows every host.
  private let hosts: [Bytes]?
  /// The host names of the member's client URLs.
  private let ownHosts: [Bytes]

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "enable-grpc-gateway", .boolean, default: "true",
      help: "serve the etcd API as JSON over HTTP, under the path /v3/")
    flags.declare(
      "cors", .text,
      help: "comma-separated origins whose web pages may send requests, or * (default: none)"
    )
    flags.declare(
      "host-whitelist", .text,
      help: "comma-separated host names allowed in the Host header of non-TLS requests, or * "
        + "(default for /v3/: IP addresses, localhost and the hosts of the client URLs)")
  }

  init(_ values: FlagValues, urls: [MemberURL]) throws(ConfigurationError) {
    isEnabled = values.boolean("enable-grpc-gateway")
    ownHosts = ["localhost"] + urls.map { Bytes($0.host.lowercased()) }
    let access = AccessOptions(values: values)
    func listFlagValue(_ flag: String) throws(ConfigurationError) -> [String]? {
      let items = try access.listFlagValue(flag).map {
        $0.replacing(bytes: " ", with: "").lowercased()
      }
      return items.contains("*") ? nil : items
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

  /// Whether a request without TLS may have this `Host` header. DNS rebinding needs a name that the
  /// attacker controls. By default, probes and scrapers may use any name, because they get no keys.
  func allows(authority: Bytes, isForGateway: Bool) -> Bool {
    guard let hosts else { return true }
    let host = Self.host(in: authority)
    guard hosts.isEmpty else { return hosts.contains(host) }
    return !isForGateway || host.isEmpty || ownHosts.contains(host) || IPAddress(host.text) != nil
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

  /// Whether a request's `Origin` may use the gateway. CORS headers are not enough, because
  /// browsers send simple POST requests and open WebSockets without them.
  func allowsOrigin(of request: HeaderFields, authority: Bytes) -> Bool {
    guard let origins, let origin = request["origin"] else { return true }
    // WebSocket libraries send the server's own URL, at which the store serves no page.
    let isOwn = ["http://", "https://"].contains { Bytes(joining: [$0, authority]) == origin }
    return isOwn || origins.contains(origin)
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
