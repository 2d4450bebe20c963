import Base
import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Makes the record of an Ingress from it, its Services and its Secrets. A part that is wrong
/// becomes a fault, and leaves the other parts working.
struct IngressReading {
  private(set) var record: IngressRecord
  private(set) var faults: [IngressFault] = []
  /// The reason why every route answers 503, if there is one.
  private(set) var refusal: String?
  private let namespace: String
  private let view: ClusterView
  /// Many paths or certificates can name the same large object, so each is read once.
  private var services: [String: BackendService] = [:]
  private var secretData: [String: StringMap] = [:]
  /// A lower bound on the size of `record.certificates`.
  private var certificateBytes = 0

  private static let redirect = "keelson.dev/https-redirect"
  private static let pathBytesMax = 1024
  private static let secretBytesMax = 64 << 10
  /// A transaction of the store holds three times as much.
  private static let recordBytesMax = 512 << 10

  init(_ ingress: StoredObject, in view: ClusterView) {
    (namespace, self.view) = (ingress.meta.namespace, view)
    record = IngressRecord(seniority: ingress.createRevision, routes: [])
    let spec = NetworkingV1.Ingress(ingress).spec
    let rules = spec.rules
    for rule in rules {
      for path in rule.http?.paths ?? [] { read(path, host: rule.host) }
    }
    let hosts = rules.isEmpty ? [""] : Set(rules.map(\.host)).sorted()
    if let fallback = spec.defaultBackend {
      let backend = resolve(fallback)
      record.routes += hosts.map { IngressRoute(host: $0, .rest, to: backend) }
    }
    for entry in spec.tls where certificateBytes <= Self.recordBytesMax {
      read(tls: entry, ruleHosts: hosts)
    }
    read(annotationsOf: ingress)
    if record.json.bytes.count > Self.recordBytesMax {
      (record.routes, record.certificates) = ([], [])
      faults = [
        IngressFault(
          .notServed, "its rules and certificates exceed 512 KiB; split it into several Ingresses")
      ]
    }
  }

  private mutating func read(_ entry: NetworkingV1.HTTPIngressPath, host: String) {
    let path = entry.path
    guard path.utf8.count <= Self.pathBytesMax else {
      return note(.badPath, "ignoring a path longer than \(Self.pathBytesMax) bytes: \(path)")
    }
    if path.contains(where: "*(".contains) {
      note(.badPath, "the path \(path) is matched literally, not as a pattern")
    }
    let backend = resolve(entry.backend)
    record.routes.append(
      IngressRoute(
        host: host, entry.pathType == "Exact" ? .exact(path) : .prefix(path), to: backend))
  }

  private mutating func resolve(_ backend: NetworkingV1.IngressBackend) -> IngressRoute.Backend? {
    guard let name = backend.service?.name, let target = backend.service?.port else {
      return refuse("resource backends are not supported; use a Service backend")
    }
    guard let object = view[ObjectKey(.service, namespace: namespace, name: name)] else {
      return refuse("service/\(name) does not exist in the namespace \(namespace)")
    }
    let service = services[name] ?? BackendService(object.json)
    services[name] = service
    if let refusal = service.refusal { return refuse("on service/\(name), \(refusal)") }
    guard !service.isExternalName else {
      return refuse(
        "service/\(name) has the unsupported type ExternalName; "
          + "use a Service with an EndpointSlice")
    }
    let wanted = target.name.isEmpty ? IntOrString.int(Int32(target.number)) : .string(target.name)
    guard let port = service.ports[wanted] else {
      return refuse("service/\(name) has no TCP port \(wanted); it has \(service.portList)")
    }
    let spoken = port.appProtocol?.lowercased() ?? ""
    guard !["https", "kubernetes.io/wss"].contains(spoken) else {
      return refuse(
        "service/\(name) uses TLS on that port, but an Ingress cannot specify a CA to verify it; "
          + "use a port without TLS, or a Service of type LoadBalancer")
    }
    return IngressRoute.Backend(
      service: ServiceName(namespace: namespace, name: name), port: port.name,
      scheme: ["kubernetes.io/h2c", "grpc"].contains(spoken) ? .h2c : .http)
  }

  private mutating func read(tls entry: NetworkingV1.IngressTLS, ruleHosts: [String]) {
    let name = entry.secretName
    guard !name.isEmpty else { return }
    guard let secret = view[ObjectKey(.secret, namespace: namespace, name: name)] else {
      return note(.badCertificate, "secret/\(name) does not exist in the namespace \(namespace)")
    }
    let data = secretData[name] ?? CoreV1.Secret(secret).data
    secretData[name] = data
    guard let chain = data["tls.crt"], let key = data["tls.key"],
      chain.utf8.count + key.utf8.count <= Self.secretBytesMax
    else {
      return note(
        .badCertificate, "secret/\(name) must contain tls.crt and tls.key, at most 48 KiB in total")
    }
    let hosts = entry.hosts.isEmpty ? ruleHosts : entry.hosts
    certificateBytes += hosts.reduce(chain.utf8.count + key.utf8.count) { $0 + $1.utf8.count + 1 }
    record.certificates.append(.init(secret: name, hosts: hosts, chain: chain, key: key))
  }

  private mutating func read(annotationsOf ingress: StoredObject) {
    let foreign = IngressAnnotations(of: ingress.json)
    let redirect = ingress.meta.annotations[Self.redirect]
    record.redirectsToHTTPS = redirect.map { $0.lowercased() != "false" } ?? foreign.requiresHTTPS
    if let redirect, Bool(redirect.lowercased()) == nil {
      note(.ignoredAnnotation, "\(Self.redirect) must be true or false; treating it as true")
    }
    if !foreign.ignored.isEmpty {
      note(
        .ignoredAnnotation,
        "annotations of other controllers have no effect: \(listed(foreign.ignored))")
    }
    refusal = foreign.refusal
    // Without these routes, a shorter path of another Ingress could lead to the same Service.
    if refusal != nil { record.routes = record.routes.map(Self.blocked) }
  }

  /// The route without its backend. A regular expression blocks everything below its literal start.
  private static func blocked(_ route: IngressRoute) -> IngressRoute {
    var match = route.match
    if case .prefix(let path) = match {
      var literal = path.utf8.prefix { !"*+?([{|$\\".utf8.contains($0) }
      if literal.count < path.utf8.count, literal.last == UInt8(ascii: ".") {
        literal = literal.dropLast()
      }
      match = .prefix(String(decoding: literal, as: UTF8.self))
    }
    return IngressRoute(host: route.host, match, to: nil)
  }

  private mutating func refuse(_ message: String) -> IngressRoute.Backend? {
    note(.badBackend, message)
    return nil
  }

  private mutating func note(_ reason: IngressFault.Reason, _ message: String) {
    faults.append(IngressFault(reason, message))
  }
}

/// The parts of a Service that the backends of an Ingress need.
private struct BackendService {
  let refusal: String?
  let isExternalName: Bool
  /// The TCP ports, by number and by name.
  private(set) var ports: [IntOrString: CoreV1.ServicePort] = [:]
  /// The first numbers of these ports, for a message.
  let portList: String

  init(_ service: JSONObject) {
    refusal = IngressAnnotations(of: service).refusal
    let spec = CoreV1.Service(service).spec
    isExternalName = spec.type == "ExternalName"
    let all = spec.ports.filter { $0.protocol == "TCP" || $0.protocol.isEmpty }
    for port in all.reversed() {
      ports[.int(Int32(port.port))] = port
      if !port.name.isEmpty { ports[.string(port.name)] = port }
    }
    portList = all.isEmpty ? "none" : listed(all.map { String($0.port) }).truncated()
  }
}
