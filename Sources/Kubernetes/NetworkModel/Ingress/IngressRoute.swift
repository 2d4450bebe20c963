import JSON
public import Objects

/// One rule of an Ingress, or its default backend for one host.
///
/// Names end up in haproxy's configuration. The API has checked them, and a node checks them again
/// when it reads a route, so that its safety rests on nobody else.
public struct IngressRoute: Hashable, Sendable {
  /// This is a name, a wildcard such as `*.example.com`, or empty for every host.
  public let host: String
  public let match: Match
  /// This is nil where the Ingress names something that cannot be served.
  public let backend: Backend?

  public enum Match: Hashable, Sendable {
    case exact(String)
    case prefix(String)
    /// The route takes the requests that no rule matches.
    case rest
  }

  /// One port of a Service.
  public struct Backend: Hashable, Sendable {
    public let service: ServiceName
    /// EndpointSlices know the port by this name. A Service's only port may have an empty one.
    public let port: String
    public let scheme: Scheme

    public init(service: ServiceName, port: String, scheme: Scheme = .http) {
      (self.service, self.port, self.scheme) = (service, port, scheme)
    }
  }

  /// The protocol that a backend's endpoints speak.
  public enum Scheme: String, Sendable {
    case http, h2c
  }

  public init(host: String, _ match: Match, to backend: Backend?) {
    (self.host, self.match, self.backend) = (host, match, backend)
  }

  init?(_ json: JSONValue) {
    guard let host = json["host"]?.string, Self.isHost(host) else { return nil }
    self.host = host
    match =
      json["exact"]?.string.map(Match.exact) ?? json["prefix"]?.string.map(Match.prefix) ?? .rest
    let names = (json["backend"]?.array ?? []).compactMap(\.string)
    if names.count == 4, names.allSatisfy(Self.isName), let scheme = Scheme(rawValue: names[3]) {
      backend = Backend(
        service: ServiceName(namespace: names[0], name: names[1]), port: names[2], scheme: scheme)
    } else {
      backend = nil
    }
  }

  var json: JSONValue {
    var json = JSONObject()
    json["host"] = .string(host)
    switch match {
    case .exact(let path): json["exact"] = .string(path)
    case .prefix(let path): json["prefix"] = .string(path)
    case .rest: break
    }
    json["backend"] = backend.map {
      let names = [$0.service.namespace, $0.service.name, $0.port, $0.scheme.rawValue]
      return .array(names.map(JSONValue.string))
    }
    return .object(json)
  }

  static func isHost(_ text: String) -> Bool {
    isName(text.hasPrefix("*.") ? String(text.dropFirst(2)) : text)
  }

  private static let nameBytes = Set("abcdefghijklmnopqrstuvwxyz0123456789-.".utf8)

  private static func isName(_ text: String) -> Bool {
    text.utf8.count <= 253 && text.utf8.allSatisfy(nameBytes.contains)
  }
}
