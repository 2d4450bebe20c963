import Base
import HTTP
import NetworkModel

extension NginxSnippet {
  /// Reads a `location` of a `server-snippet` that has `proxy_pass` with a literal URL. Returns
  /// false if it is not supported.
  mutating func readProxyLocation(_ arguments: [String], _ block: [NginxDirective])
    throws(Problem) -> Bool
  {
    let passes = block.filter { $0.name == "proxy_pass" }
    // The location would inherit the `proxy_set_header` directives of the server.
    guard passes.count == 1, passes[0].arguments.count == 1, let path = arguments.last,
      RouteFilter.isHeaderValue(path), !setsServerBackendHeaders
    else { return false }
    let text = passes[0].arguments[0]
    guard !text.contains(byte: "$"), !text.contains(bytes: "//unix:"),
      RouteFilter.isHeaderValue(text), let url = try? URL(text),
      ["http", "https"].contains(url.scheme), url.query == nil, IngressRoute.isValidHost(url.host)
    else { return false }
    var inner = NginxSnippet(.serverLocation, variables: variables)
    (inner.allowsBreak, inner.annotations) = (true, annotations)
    try inner.read(block.filter { $0.name != "proxy_pass" })
    ignored.formUnion(inner.ignored)
    if !inner.retryConditions.isEmpty { ignored.insert("proxy_next_upstream") }
    guard let bytes = NginxUnits.bytes(inner.annotations["proxy-body-size"] ?? "1m") else {
      return false
    }
    let seconds = inner.annotations["proxy-read-timeout"].flatMap { Int64($0) } ?? 60
    var filters = inner.declarations + (bytes > 0 ? [.bodyLimit(bytes: bytes)] : [])
    filters += inner.rewrites
    if !url.path.isEmpty {
      // The URL's path replaces that of the location, which nginx therefore requires to be literal.
      guard !arguments[0].hasPrefix(bytes: "~"), !path.contains(byte: "\\") else { return false }
      filters.append(
        .rewrite(matching: #"^\Q\#(path)\E([\s\S]*)"#, to: url.path + "$1", status: nil))
    }
    filters += inner.inputHeaders + inner.addressFilters
    filters += [
      .setHeader("host", url.authority, of: .backend), .tlsServerName(url.host),
      .timeout(milliseconds: max(seconds, 1) * 1000),
    ]
    filters += inner.backendFilters
    if block.allSatisfy({ $0.name != "proxy_redirect" || $0.arguments == ["default"] }) {
      let (from, to) = url.path.isEmpty ? (text + "/", "/") : (text, path)
      filters.append(.replace(.location, from: from, to: "$scheme://$http_host" + to))
    }
    let origin = "\(url.scheme)://\(url.authority)"
    proxyTargets[origin] = url
    return readLocation(arguments, filters: [.proxyPass(origin: origin, filters: filters)])
  }
}
