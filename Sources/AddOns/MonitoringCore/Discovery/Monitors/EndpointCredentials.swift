import Base
import HTTP
import JSON
import Objects

/// The passwords, tokens and certificates that a scrape endpoint or a webhook reads from the
/// Secrets and ConfigMaps of its own namespace.
struct EndpointCredentials {
  private let endpoint: JSONValue
  private let objects: ClusterObjects
  private var references: [CredentialKind: Reference] = [:]

  private enum CredentialKind { case username, password, token, ca, certificate, key, url }

  private struct Reference {
    let kind: String
    let namespace: String
    let name: String
    let key: String

    /// The API path that lists only this object, so that the monitor never reads any other Secret.
    var path: String {
      "/api/v1/namespaces/\(namespace)/\(kind.lowercased())s?fieldSelector="
        + PercentEncoding.encoded("metadata.name=" + name)
    }
  }

  init(
    of json: JSONValue, urlSecret: JSONValue? = nil, namespace: String, in objects: ClusterObjects
  ) {
    func reference(_ selector: JSONValue?, kind: String = "Secret") -> Reference? {
      guard let selector, !selector.stringAtPath("name").isEmpty else { return nil }
      return Reference(
        kind: kind, namespace: namespace, name: selector.stringAtPath("name"),
        key: selector.stringAtPath("key"))
    }
    func secretOrConfigMapReference(_ choice: JSONValue?) -> Reference? {
      reference(choice?["secret"]) ?? reference(choice?["configMap"], kind: "ConfigMap")
    }
    self.endpoint = json
    self.objects = objects
    references[.url] = reference(urlSecret)
    references[.username] = reference(json["basicAuth"]?["username"])
    references[.password] = reference(json["basicAuth"]?["password"] ?? json["authPassword"])
    references[.token] =
      reference(json["authorization"]?["credentials"]) ?? reference(json["bearerTokenSecret"])
    references[.ca] = secretOrConfigMapReference(json["tlsConfig"]?["ca"])
    references[.certificate] = secretOrConfigMapReference(json["tlsConfig"]?["cert"])
    references[.key] = reference(json["tlsConfig"]?["keySecret"])
  }

  /// The collections that must be listed before `applyToSettings` is called.
  var paths: Set<String> { Set(references.values.map(\.path)) }

  func applyToSettings(_ settings: inout ScrapeSettings) throws(DiscoveryError) {
    settings.authorization = try authorizationHeader()
    let serverName = endpoint.stringAtPath("tlsConfig", "serverName")
    if !serverName.isEmpty { settings.tls.serverName = serverName }
    // The server name and the authorization are sent in request headers, where a line break would
    // allow request injection.
    let sent = [
      ("tlsConfig.serverName", serverName),
      ("the authorization token", settings.authorization ?? ""),
    ]
    for (field, text) in sent where !text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) {
      throw DiscoveryError(
        "\(field) contains a line break or another invalid character; use only printable ASCII")
    }
    if let ca = try readCredential(.ca) { settings.tls.trust = .pem(ca) }
    if endpoint["tlsConfig"]?["insecureSkipVerify"]?.bool == true {
      settings.tls.trust = .skipVerification
    }
    switch (try readCredential(.certificate), try readCredential(.key)) {
    case (let certificate?, let key?):
      settings.tls.identity = .pem(Bytes(joining: [certificate, "\n", key]))
    case (nil, nil): break
    default: throw DiscoveryError("tlsConfig.cert and tlsConfig.keySecret must be set together")
    }
  }

  func password() throws(DiscoveryError) -> String? { try readTrimmedCredential(.password) }
  func url() throws(DiscoveryError) -> String? { try readTrimmedCredential(.url) }

  private func authorizationHeader() throws(DiscoveryError) -> String? {
    if let username = try readTrimmedCredential(.username) {
      let password = try readTrimmedCredential(.password) ?? ""
      return "Basic " + Base64.encode(Bytes(username + ":" + password))
    }
    let type = endpoint.stringAtPath("authorization", "type")
    return try readTrimmedCredential(.token).map { "\(type.isEmpty ? "Bearer" : type) \($0)" }
  }

  /// Returns a value without trailing line breaks, which a Secret created from a file often has by
  /// accident.
  private func readTrimmedCredential(_ purpose: CredentialKind) throws(DiscoveryError) -> String? {
    guard var text = try readCredential(purpose)?.text else { return nil }
    while text.last?.isNewline == true { text.removeLast() }
    return text
  }

  private func readCredential(_ purpose: CredentialKind) throws(DiscoveryError) -> Bytes? {
    guard let reference = references[purpose] else { return nil }
    guard let object = objects.objects(at: reference.path)?.first else {
      throw DiscoveryError(
        "\(reference.kind) \(reference.name) not found in namespace \(reference.namespace)")
    }
    guard let text = CoreV1.ConfigMap(value: object.json).data[reference.key] else {
      throw DiscoveryError(
        "key \"\(reference.key)\" not found in \(reference.kind) \(reference.name)")
    }
    return reference.kind == "Secret" ? Base64.decode(text) : Bytes(text)
  }
}
