public import Base
public import HTTP
import JSON
import Objects

/// The address and the credentials of the server that a `ReceiverIntegration` sends to.
public struct NotificationTarget: Sendable {
  public let url: URL
  /// The address to connect to. The monitor does not use the cluster DNS, so for a Service this is
  /// one of its endpoints.
  public let address: (host: String, port: UInt16)
  public let authorization: String?
  public let tls: ScrapeTLS
  /// The SMTP transaction for an email, or nil for an HTTP request.
  public let mail: SMTPSession?
  /// The proxy URL from `httpConfig`, which overrides the host's proxy settings.
  public let proxyURL: String?

  /// Returns nil for a direct connection, as for an email or a Service.
  public func proxy(from environment: HTTPProxySettings) throws(HTTPProxy.InvalidURLError)
    -> HTTPProxy?
  {
    if let proxyURL { return try HTTPProxy(proxyURL, variable: "httpConfig.proxyURL") }
    return mail == nil && address.host == url.host ? try environment.proxy(for: url) : nil
  }

  public func request(body: String) -> ExternalRequest {
    var fields: HeaderFields = [
      "content-type": "application/json", "user-agent": "keelson-monitor",
    ]
    if let authorization { fields.append("authorization", Bytes(authorization)) }
    return ExternalRequest("POST", url, fields: fields, body: Bytes(body))
  }

  /// Returns the target after a redirect. The TLS settings apply only to the configured host.
  public func redirected(to next: URL) -> NotificationTarget {
    let (isSameHost, port) = (next.host == url.host, next.effectivePort ?? 80)
    var settings = isSameHost ? tls : ScrapeTLS()
    if case .pem = tls.trust { settings.trust = tls.trust }
    return NotificationTarget(
      url: next, address: isSameHost && port == url.effectivePort ? address : (next.host, port),
      authorization: nil, tls: settings, mail: nil, proxyURL: proxyURL)
  }

  public enum TargetResolution: Sendable {
    case found(NotificationTarget)
    /// Search again once the collection at this path has been listed.
    case needs(path: String)
    case failed(reason: String)
  }

  /// Returns why a webhook outside the add-on's namespace must not be called, or nil if it may be.
  /// `addresses` are all the addresses that the webhook's host name resolves to.
  public static func rejectionReason(of addresses: [IPAddress]) -> String? {
    addresses.first { !$0.isOpenToAllNamespaces }.map {
      "\($0) is a local address of the monitoring host: "
        + "only an AlertmanagerConfig in the namespace keelson-monitoring may use it"
    }
  }

  public static func resolveTarget(
    _ integration: ReceiverIntegration, among objects: ClusterObjects
  )
    -> TargetResolution
  {
    let (entry, namespace) = (integration.configuration, integration.origin.namespace)
    let email: EmailMessage? = if case .email(let email) = integration.format { email } else { nil }
    let credentials = EndpointCredentials(
      of: email == nil ? entry["httpConfig"] ?? .null : entry,
      urlSecret: entry["urlSecret"] ?? entry["apiURL"], namespace: namespace, in: objects)
    if let path = objects.firstUncachedPath(credentials.paths.sorted()) {
      return .needs(path: path)
    }
    do throws(DiscoveryError) {
      var settings = ScrapeSettings(interval: .zero)
      try credentials.applyToSettings(&settings)
      // A URL may contain a token, so the message does not repeat it.
      let text = try credentials.url() ?? entry.stringAtPath("url")
      guard let url = email?.server ?? URL(scraping: text), let port = url.effectivePort else {
        throw DiscoveryError(
          "the webhook URL is invalid; use the form http[s]://HOST[:PORT]/PATH, "
            + "and put any user name and password in httpConfig.basicAuth")
      }
      let service = ServiceName(url.host, seenFrom: namespace)
      if let path = objects.firstUncachedPath(service?.paths ?? []) { return .needs(path: path) }
      let address = try service?.endpoint(for: port, among: objects) ?? (url.host, port)
      let mail = try email.map { email throws(DiscoveryError) in
        try makeSMTPSession(email, entry, credentials)
      }
      return .found(
        NotificationTarget(
          url: url, address: address, authorization: settings.authorization, tls: settings.tls,
          mail: mail, proxyURL: integration.proxyURL))
    } catch {
      return .failed(reason: error.message)
    }
  }

  private static func makeSMTPSession(
    _ email: EmailMessage, _ entry: JSONValue, _ credentials: EndpointCredentials
  ) throws(DiscoveryError) -> SMTPSession {
    let (username, password) = (entry.stringAtPath("authUsername"), try credentials.password())
    let encryption: SMTPSession.Encryption =
      email.server.port == 465 ? .implicit : entry["requireTLS"] == false ? .none : .startTLS
    guard !username.isEmpty else { return SMTPSession(email, encryption: encryption, login: nil) }
    guard let password else {
      throw DiscoveryError("authUsername requires authPassword: {name: SECRET, key: KEY}")
    }
    guard encryption != .none else {
      throw DiscoveryError("refusing to send the password without TLS; remove requireTLS: false")
    }
    return SMTPSession(
      email, encryption: encryption, login: (entry.stringAtPath("authIdentity"), username, password)
    )
  }
}

/// A host name that may be a Service's: `NAME`, `NAME.NAMESPACE` or `NAME.NAMESPACE.svc...`.
private struct ServiceName {
  private let name: Substring
  private let servicePath: String
  private let slicesPath: String

  init?(_ host: String, seenFrom own: String) {
    let parts = host.split(byte: ".")
    guard let name = parts.first, !host.contains(":"), parts.count < 3 || parts[2] == "svc" else {
      return nil
    }
    let scope = "namespaces/" + PercentEncoding.encoded(parts.count > 1 ? String(parts[1]) : own)
    self.name = name
    servicePath =
      "/api/v1/\(scope)/services?fieldSelector=" + PercentEncoding.encoded("metadata.name=\(name)")
    slicesPath =
      "/apis/discovery.k8s.io/v1/\(scope)/endpointslices?labelSelector="
      + PercentEncoding.encoded("kubernetes.io/service-name=\(name)")
  }

  var paths: [String] { [servicePath, slicesPath] }

  /// Returns a ready endpoint behind the Service's port, or nil if there is no such Service.
  func endpoint(for port: UInt16, among objects: ClusterObjects) throws(DiscoveryError)
    -> (host: String, port: UInt16)?
  {
    guard let service = objects.objects(at: servicePath)?.first else { return nil }
    let spec = CoreV1.Service(value: service.json).spec
    if !spec.externalName.isEmpty { return (spec.externalName, port) }
    let portName = spec.ports.first { $0.port == port }?.name
    for slice: DiscoveryV1.EndpointSlice in objects.typedObjects(at: slicesPath) {
      let target = slice.ports.first { ($0.name ?? "") == portName }
      let ready = slice.endpoints.first { $0.conditions.ready != false }
      if let host = ready?.addresses.first, let port = target?.port.flatMap(UInt16.init(exactly:)) {
        return (host, port)
      }
    }
    throw DiscoveryError("Service \(name) has no ready endpoint for port \(port)")
  }
}

extension ClusterObjects {
  fileprivate func firstUncachedPath(_ paths: [String]) -> String? {
    paths.first { objects(at: $0) == nil }
  }
}
