import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// One entry of a Gateway's `listeners`.
struct GatewayListener {
  let name: String
  let port: Int64
  let host: String
  private(set) var endpoint: IngressListener?
  private(set) var kinds: [Kind] = []
  private(set) var certificate: IngressRecord.Certificate?
  /// The hosts that this listener serves: those without a more specific listener on the same port.
  private(set) var hostPatterns = HostPatternSet()
  /// Why the Accepted condition is false. Likewise, `conflict` sets the Conflicted condition and
  /// `unresolved` the ResolvedRefs condition.
  var rejection: GatewayProblem?
  private(set) var conflict: GatewayProblem?
  private(set) var unresolved: GatewayProblem?
  private let namespace: String
  private let allowedNamespaces: JSONValue?

  init(
    _ json: JSONValue, namespace: String, reservations: HostnameReservations, in view: ClusterView
  ) {
    name = json["name"]?.string ?? ""
    port = json["port"]?.int64 ?? 0
    host = json["hostname"]?.string ?? ""
    (self.namespace, allowedNamespaces) = (namespace, json["allowedRoutes"]?["namespaces"])
    endpoint = IngressListener("\(json["protocol"]?.string?.lowercased() ?? "")-\(port)")
    guard let endpoint else {
      rejection = GatewayProblem("UnsupportedProtocol", "only HTTP and HTTPS are supported")
      return
    }
    let requestedKinds = (json["allowedRoutes"]?["kinds"]?.array ?? []).map { entry in
      GatewayAPI.routes.first {
        $0.name == entry["kind"]?.string && $0.group == entry["group"]?.string ?? $0.group
      }
    }
    kinds = GatewayAPI.routes.filter { requestedKinds.isEmpty || requestedKinds.contains($0) }
    if requestedKinds.contains(nil) {
      unresolved = GatewayProblem("InvalidRouteKinds", "only HTTPRoute and GRPCRoute are supported")
    }
    guard endpoint.usesTLS else { return }
    do { try validate(tls: json["tls"], reservations) } catch { rejection = error }
    do { certificate = try resolveCertificate(json["tls"]?["certificateRefs"]?[0], in: view) } catch
    {
      unresolved = error
    }
  }

  private func validate(tls: JSONValue?, _ reservations: HostnameReservations)
    throws(GatewayProblem)
  {
    try GatewayProblem.validateFields(tls, "tls", hasOnly: ["mode", "certificateRefs"])
    guard tls?["mode"] != "Passthrough" else { throw .unsupported("TLS passthrough") }
    guard tls?["certificateRefs"]?.array?.count ?? 0 < 2 else {
      throw .unsupported("more than one certificate in a listener")
    }
    if let conflictMessage = reservations.conflictMessage(to: host, in: [namespace]) {
      throw GatewayProblem("HostReserved", conflictMessage)
    }
  }

  private func resolveCertificate(_ reference: JSONValue?, in view: ClusterView)
    throws(GatewayProblem) -> IngressRecord.Certificate
  {
    guard let reference, let key = GatewayAPI.referencedKey(reference, of: .secret, from: namespace)
    else { throw GatewayProblem("InvalidCertificateRef", "tls.certificateRefs must name a Secret") }
    guard GatewayAPI.isReferencePermitted(key, from: GatewayAPI.gateway, in: namespace, view) else {
      throw .notPermitted(key)
    }
    do { return try IngressSecret(key, in: view).certificate(for: [host]) } catch {
      throw GatewayProblem("InvalidCertificateRef", error.message)
    }
  }

  mutating func recordConflict(with other: GatewayListener) {
    guard other.port == port, other.endpoint != nil else { return }
    if other.endpoint != endpoint || other.host == host {
      let reason = other.endpoint == endpoint ? "HostnameConflict" : "ProtocolConflict"
      conflict = GatewayProblem(reason, "the listener \(other.name) uses the same port")
    } else if HostPatternSet.patterns(matching: other.host).contains(host) {
      hostPatterns.entries[other.host] = false
    }
  }

  var problem: GatewayProblem? {
    rejection ?? conflict ?? (endpoint?.usesTLS == true && certificate == nil ? unresolved : nil)
  }

  mutating func applyNodeProblem(_ fault: IngressProblem) {
    let text = fault.message
    if fault.reason == .portUnavailable, text.hasPrefix("port \(port) ") {
      rejection = GatewayProblem("PortUnavailable", text)
    } else if let name = certificate?.secret, text.hasPrefix("secret/\(name) ") {
      (certificate, unresolved) = (nil, GatewayProblem("InvalidCertificateRef", text))
    } else if certificate != nil, fault.reason == .conflict,
      text.hasSuffix(" for \(host.isEmpty ? "*" : host)")
    {
      conflict = GatewayProblem("HostnameConflict", text)
    }
  }

  func allowsRoute(_ route: StoredObject, in view: ClusterView) -> Bool {
    guard let key = route.objectKey, kinds.contains(key.kind) else { return false }
    switch allowedNamespaces?["from"]?.string ?? "Same" {
    case "All": return true
    case "Same": return key.namespace == namespace
    case "Selector":
      guard let json = allowedNamespaces?["selector"],
        let selector = try? LabelSelector(json: json),
        let labels = view[ObjectKey(.namespace, name: key.namespace)]?.meta.labels
      else { return false }
      return selector.matches(labels)
    default: return false
    }
  }

  /// Returns the intersection of the listener's hostname with each hostname of a route.
  func matchingHostnames(of route: StoredObject) -> [String] {
    let names = (route.json["spec"]?["hostnames"]?.array ?? []).compactMap(\.string)
    return (names.isEmpty ? [""] : names).filter(IngressRoute.isValidHost).compactMap { name in
      if HostPatternSet.patterns(matching: name).contains(host) { return name }
      return HostPatternSet.patterns(matching: host).contains(name) ? host : nil
    }
  }
}
