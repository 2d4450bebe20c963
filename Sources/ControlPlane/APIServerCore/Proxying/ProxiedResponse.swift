public import Base
public import HTTP

/// Relays a pod's response, whatever its status, and rewrites its links to point through the proxy.
public struct ProxiedResponse: UpstreamResponseConverter {
  /// An HTML page is buffered up to this size. A larger one is relayed with its links unchanged.
  static let pageBytesMax = 4 << 20

  private let links: ProxyLinkRewriter
  private let isHead: Bool
  /// The buffered response, while none of it has been relayed.
  private var buffered: APIResponse?
  private var page: [UInt8] = []

  public init(to request: ProxyRequest) {
    links = request.links
    isHead = request.method == "HEAD"
  }

  public mutating func receiveHead(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart] {
    let passed = HeaderFields(
      fields.endToEnd.map { field in
        field.name == "location"
          ? HeaderField(field.name, Bytes(links.rewrittenLink(field.value.array[...]))) : field
      })
    let isPage =
      fields["content-type"]?.text.lowercased().hasPrefix("text/html") == true
      && fields["content-encoding"] == nil && fields["content-range"] == nil && !isHead
    guard isPage || status.forbidsBody else { return [.head(status, passed)] }
    buffered = APIResponse(status, passed)
    return []
  }

  public mutating func receiveBody(_ bytes: Bytes) -> [ResponsePart] {
    guard let response = buffered else { return [.body(bytes, isLast: false)] }
    page += bytes.array
    guard page.count > Self.pageBytesMax else { return [] }
    defer { (buffered, page) = (nil, []) }
    return [.head(response.status, response.fields), .body(Bytes(page), isLast: false)]
  }

  public func receiveEnd() -> [ResponsePart] {
    guard var response = buffered else { return [.body(Bytes(), isLast: true)] }
    response.body = Bytes(links.rewrittenPage(page))
    return [.complete(response)]
  }

}
