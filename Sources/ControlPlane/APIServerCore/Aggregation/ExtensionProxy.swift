public import Base
public import HTTP

/// Proxies requests for an extension API to its server, on behalf of the requesting user.
enum ExtensionProxy {
  /// Returns nil for a request that does not involve an extension API.
  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, random: inout PRNG
  ) throws(APIStatus) -> HandlerAction? {
    guard !serving.extensions.apis.isEmpty else { return nil }
    let parts = exchange.info.target.parts
    let isOpenAPI = parts.count == 5 && parts.starts(with: ["openapi", "v3"])
    let apiParts = isOpenAPI ? Array(parts.dropFirst(2)) : parts
    guard apiParts.count >= 3, apiParts[0] == "apis",
      let api = serving.extensions.apis[.init(group: apiParts[1], version: apiParts[2])]
    else { return try ExtensionDiscovery.handleRequest(&exchange, serving) }
    // The server might resolve such a path differently from the one that was authorized.
    guard !parts.contains(where: { $0 == "." || $0 == ".." || $0.contains(byte: "/") }),
      exchange.request.target.utf8.allSatisfy({ $0 > 0x20 })
    else {
      throw .badRequest(
        "the request path must not contain a space, an encoded slash, or a '.' or '..' segment")
    }
    var call: ExtensionServerRequest
    do throws(APIServiceAvailability) {
      if let found = api.availability, !found.isAvailable { throw found }
      call = try api.makeCall(exchange.request.target, in: serving.view, random: &random)
    } catch {
      // The APIService condition has the details, for users who may read it.
      throw .serviceUnavailable("service unavailable: \(error.reason)")
    }
    (call.call.method, call.call.body) = (exchange.request.method, exchange.request.body)
    call.call.fields = try forwardedHeaders(of: exchange)
    return .delegate(call)
  }

  /// Returns the headers to forward, without any identity headers from the client. Some servers
  /// read `_` as `-`.
  private static func forwardedHeaders(of exchange: RequestState) throws(APIStatus) -> HeaderFields
  {
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    var fields = HeaderFields(
      ProxyRequest.forwardedHeaders(of: exchange.request).filter { field in
        !Bytes(field.name.array.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 })
          .hasPrefix("x-remote-")
      })
    if let codings = exchange.request.fields["accept-encoding"] {
      fields.append("accept-encoding", codings)
    }
    var claims = [("user", user.name)] + user.groups.map { ("group", $0) }
    if !user.uid.isEmpty { claims.append(("uid", user.uid)) }
    for extra in user.extra {
      let name = "extra-" + PercentEncoding.encoded(extra.name).lowercased()
      claims += extra.values.map { (name, $0) }
    }
    for (name, value) in claims {
      // A line break would start another header, and leading or trailing spaces would be trimmed.
      let bytes = value.utf8
      guard bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), bytes.first != 0x20, bytes.last != 0x20
      else {
        throw .badRequest(
          "cannot forward the request to the extension API server: \(GoStringFormatting.quoted(value)) in "
            + "the user's identity must not contain control characters or start or end with a space"
        )
      }
      fields.append(Bytes("x-remote-" + name), Bytes(value))
    }
    return fields
  }
}

/// Relays an extension API server's response as it arrives, whatever its status.
public struct ExtensionServerResponse: UpstreamResponseConverter {
  /// A response without a body, which is held until it ends.
  private var bodiless: APIResponse?

  public init() {}

  public mutating func receiveHead(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart] {
    let passed = HeaderFields(fields.endToEnd)
    guard status.forbidsBody else { return [.head(status, passed)] }
    bodiless = APIResponse(status, passed)
    return []
  }

  public func receiveBody(_ bytes: Bytes) -> [ResponsePart] { [.body(bytes, isLast: false)] }

  public func receiveEnd() -> [ResponsePart] {
    [bodiless.map(ResponsePart.complete) ?? .body(Bytes(), isLast: true)]
  }
}
