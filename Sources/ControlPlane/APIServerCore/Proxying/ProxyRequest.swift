public import Base
public import HTTP

/// A request to the subresource `proxy` of a pod or a Service, as it is passed on to the pod.
public struct ProxyRequest: Equatable, Sendable {
  public let destination: ProxyDestination
  public let method: String
  /// Path and query at the pod, spelled as the client spelled them.
  public let target: String
  /// The client's fields, without its credentials and those that concern one connection.
  public let fields: HeaderFields
  public let body: Bytes
  let links: ProxyLinks

  /// The pod must not learn these credentials. It is not offered compression, because the links
  /// in its pages have to be read. The other fields are made anew.
  private static let droppedFields: Set<Bytes> = [
    "authorization", "accept-encoding", "host", "expect", "cookie", "x-forwarded-for",
    "x-forwarded-uri", DashboardCookie.keyField,
  ]

  /// Decides about a request that the client is authorized to make. The answer is 400 for a name
  /// that cannot be read, 404 for an unknown object, and 503 for a Service without a ready pod.
  static func verdict(
    _ exchange: Exchange, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext,
    random: inout PRNG
  ) throws(APIStatus) -> HandlerAction {
    guard !requested.namespace.isEmpty, !requested.isWatchPath else { throw .noSuchPath }
    // HTTP/2 can carry a space, which would end the target in the pod's request line.
    guard exchange.request.target.utf8.allSatisfy({ $0 > 0x20 }) else {
      throw .badRequest("spaces and control characters in the path must be percent-encoded")
    }
    // An old view may give an address that is another pod's by now.
    guard exchange.isFresh else { return .refresh }
    let destination = try ProxyDestination(requested, in: serving.view, random: &random)
    let request = exchange.request
    let (prefix, target) = split(
      request.target, afterParts: exchange.info.target.parts.count - requested.rest.count)
    let isRootless = !target.hasPrefix(bytes: "/")
    if isRootless, exchange.info.verb == .get, request.fields.upgrades.isEmpty {
      // Without the slash, a browser would resolve the page's relative links beside the proxy.
      let location = Bytes("\(prefix)/\(target)")
      return .respond(APIResponse(StatusCode(rawValue: 301), ["location": location]))
    }
    var fields = fields(of: request)
    if let token = destination.token { fields.append("authorization", Bytes("Bearer " + token)) }
    return .proxy(
      ProxyRequest(
        destination: destination, method: request.method,
        target: isRootless ? "/" + target : target, fields: fields, body: request.body,
        links: ProxyLinks(prefix: prefix, origins: destination.origins)))
  }

  /// Cuts a target behind that many parts of its path, not counting empty ones.
  private static func split(_ target: String, afterParts count: Int) -> (String, String) {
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

  /// Returns the client's fields as a proxy passes them on.
  static func fields(of request: APIRequest) -> HeaderFields {
    let given = request.fields
    var fields = HeaderFields(
      given.endToEnd.filter {
        !droppedFields.contains($0.name) && !$0.name.hasPrefix("impersonate-")
      })
    // HTTP/2 may divide this field, and HTTP/1.1 may not (RFC 9113 §8.2.3).
    let cookies = DashboardCookie.others(in: given)
    if !cookies.isEmpty { fields.append("cookie", Bytes(cookies.joined(separator: "; "))) }
    let clients = given.list("x-forwarded-for") + [request.address]
    fields.append("x-forwarded-for", Bytes(clients.joined(separator: ", ")))
    fields.append("x-forwarded-uri", Bytes(String(request.target.prefix { $0 != "?" })))
    if !given.upgrades.isEmpty {
      fields.append("connection", "Upgrade")
      fields.append("upgrade", Bytes(given.list("upgrade").joined(separator: ", ")))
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
    let named = Set(list("connection").map { Bytes($0.lowercased()) })
    return filter { !Self.hopByHop.contains($0.name) && !named.contains($0.name) }
  }
}
