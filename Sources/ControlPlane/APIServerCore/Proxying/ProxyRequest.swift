public import Base
public import HTTP

/// A request to the `proxy` subresource of a pod or a Service, as it is forwarded to the pod.
public struct ProxyRequest: Equatable, Sendable {
  public let destination: ProxyDestination
  public let method: String
  /// The path and query for the pod, exactly as the client encoded them.
  public let target: String
  /// The client's headers, without credentials and hop-by-hop headers.
  public let fields: HeaderFields
  public let body: Bytes
  let links: ProxyLinkRewriter

  /// Headers that are not forwarded. The pod must not receive credentials, and compression would
  /// prevent link rewriting. The other headers are regenerated.
  private static let droppedFields: Set<Bytes> = [
    "authorization", "accept-encoding", "host", "expect", "cookie", "x-forwarded-for",
    "x-forwarded-uri", DashboardCookie.keyField,
  ]

  /// Throws 400 for an invalid name, 404 for an unknown object, and 503 for a Service without a
  /// ready pod.
  static func handleRequest(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext,
    random: inout PRNG
  ) throws(APIStatus) -> HandlerAction {
    guard !requested.namespace.isEmpty, !requested.isWatchPath else { throw .noSuchPath }
    // HTTP/2 can carry a space, which would end the target in the pod's request line.
    guard exchange.request.target.utf8.allSatisfy({ $0 > 0x20 }) else {
      throw .badRequest("spaces and control characters in the path must be percent-encoded")
    }
    // A stale cache may return an address that now belongs to another pod.
    guard exchange.isFresh else { return .refresh }
    let destination = try ProxyDestination(requested, in: serving.view, random: &random)
    let request = exchange.request
    let (prefix, target) = splitTarget(
      request.target, afterParts: exchange.info.target.parts.count - requested.rest.count)
    let isRootless = !target.hasPrefix(bytes: "/")
    if isRootless, exchange.info.verb == .get, request.fields.upgrades.isEmpty {
      // Without the slash, a browser would resolve the page's relative links outside the proxy
      // path.
      let location = Bytes("\(prefix)/\(target)")
      return .respond(APIResponse(StatusCode(rawValue: 301), ["location": location]))
    }
    var fields = forwardedHeaders(of: request)
    if let token = destination.token { fields.append("authorization", Bytes("Bearer " + token)) }
    return .proxy(
      ProxyRequest(
        destination: destination, method: request.method,
        target: isRootless ? "/" + target : target, fields: fields, body: request.body,
        links: ProxyLinkRewriter(prefix: prefix, origins: destination.origins)))
  }

  /// Splits a target after `count` non-empty path segments.
  private static func splitTarget(_ target: String, afterParts count: Int) -> (String, String) {
    let slash = UInt8(ascii: "/")
    var rest = target.utf8[...]
    for _ in 0..<count {
      rest = rest.drop { $0 == slash }.drop { $0 != slash && $0 != UInt8(ascii: "?") }
    }
    return (
      String(decoding: target.utf8[..<rest.startIndex], as: UTF8.self),
      String(decoding: rest, as: UTF8.self)
    )
  }

  /// Returns the client's headers as a proxy forwards them.
  static func forwardedHeaders(of request: APIRequest) -> HeaderFields {
    let given = request.fields
    var fields = HeaderFields(
      given.endToEnd.filter {
        !droppedFields.contains($0.name) && !$0.name.hasPrefix("impersonate-")
      })
    // HTTP/2 may split this header, but HTTP/1.1 may not (RFC 9113 §8.2.3).
    let cookies = DashboardCookie.otherCookies(in: given)
    if !cookies.isEmpty { fields.append("cookie", Bytes(cookies.joined(separator: "; "))) }
    let clients = given.listElements("x-forwarded-for") + [request.address]
    fields.append("x-forwarded-for", Bytes(clients.joined(separator: ", ")))
    fields.append("x-forwarded-uri", Bytes(String(request.target.prefix { $0 != "?" })))
    if !given.upgrades.isEmpty {
      fields.append("connection", "Upgrade")
      fields.append("upgrade", Bytes(given.listElements("upgrade").joined(separator: ", ")))
    }
    return fields
  }
}

extension HeaderFields {
  private static let hopByHop: Set<Bytes> = [
    "connection", "proxy-connection", "keep-alive", "proxy-authenticate", "proxy-authorization",
    "te", "trailer", "transfer-encoding", "upgrade", "content-length",
  ]

  /// The fields that a proxy passes on (RFC 9110 §7.6.1). Each connection frames the body itself.
  var endToEnd: [HeaderField] {
    let named = Set(listElements("connection").map { Bytes($0.lowercased()) })
    return filter { !Self.hopByHop.contains($0.name) && !named.contains($0.name) }
  }
}
