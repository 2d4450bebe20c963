public import NodeNetworkCore
import Base
import JSON
import NetworkModel
public import Objects

/// Traces the path of one connection, and stops at the first stage that blocks it.
///
///     name --> service --> policy --> rule --> route --> process --> packets
///
/// A trace also stops when it needs a probe's response, and is restarted once that is available.
public struct NetworkTrace: Sendable {
  let snapshot: NetworkSnapshot
  let request: NetworkTraceRequest
  private let responses: [NetworkProbe: NetworkProbe.Response]
  private var passed: [Finding] = []

  public enum Stage: String, Sendable {
    case pod, name, service, policy, rule, route, process, packets
  }

  public struct Finding: Equatable, Sendable {
    public let stage: Stage
    public let text: String
    /// The object for which `keelson why` has more details.
    public var about: ObjectKey?
  }

  public enum Outcome: Sendable {
    case needs(NetworkProbe)
    /// `failure` is nil if the connection succeeds.
    case finished(passed: [Finding], failure: Finding?)
  }

  enum TraceInterruption: Error {
    case needsProbe(NetworkProbe)
    case failure(Finding)

    init(_ stage: Stage, _ text: String, about object: StoredObject? = nil) {
      self = .failure(Finding(stage: stage, text: text, about: object?.objectKey))
    }
  }

  /// The resolved path of a connection.
  struct ConnectionPath {
    let client: NetworkPeer
    /// The address and port that the client connects to.
    let destination: IPEndpoint
    var servers: [(party: NetworkPeer, port: UInt16)]
    /// For a Service, the node that selects the endpoint, and the service table row that it uses.
    var entry: (node: String, row: VirtualService)?
  }

  /// The maximum number of a Service's endpoints that are probed. Policies are checked for all of
  /// them.
  static let probedMax = 10

  public static func run(
    _ request: NetworkTraceRequest, in snapshot: NetworkSnapshot,
    responses: [NetworkProbe: NetworkProbe.Response]
  ) -> Outcome {
    var trace = NetworkTrace(snapshot: snapshot, request: request, responses: responses)
    do throws(TraceInterruption) {
      let path = try trace.connectionPath(from: try trace.resolveClient())
      try trace.checkPolicies(on: path)
      try trace.probeServiceRule(of: path)
      try trace.probeRoutes(of: path)
      try trace.probeListeningPorts(of: path)
      try trace.sendTestPackets(on: path)
      return .finished(passed: trace.passed, failure: nil)
    } catch {
      switch error {
      case .needsProbe(let probe): return .needs(probe)
      case .failure(let finding): return .finished(passed: trace.passed, failure: finding)
      }
    }
  }

  mutating func recordPassedCheck(_ stage: Stage, _ text: String) {
    passed.append(Finding(stage: stage, text: text))
  }

  func probe(
    _ kind: NetworkProbe.Kind, on node: String, in pod: StoredObject? = nil
  ) throws(TraceInterruption) -> NetworkProbe.Response {
    let name = pod.map { NamespacedName(namespace: $0.meta.namespace, name: $0.meta.name) }
    let probe = NetworkProbe(node: node, pod: name, kind: kind)
    guard let response = responses[probe] else { throw .needsProbe(probe) }
    return response
  }

  // MARK: - Source and destination

  /// The IP family. Unless the user specified one, it is a Service's primary family, or otherwise
  /// IPv4.
  var family: IPFamily {
    let name: NamespacedName? =
      switch request.target {
      case .service(let name): name
      case .name(let name): serviceName(in: name)
      case .pod, .address: nil
      }
    let service = name.flatMap { snapshot.object(.service, $0) }
    let first = service?.json["spec"]?["ipFamilies"]?[0]?.string.flatMap(IPFamily.init)
    return request.family ?? first ?? .v4
  }

  private func resolveClient() throws(TraceInterruption) -> NetworkPeer {
    switch request.client {
    case .address(let address): snapshot.peer(at: address)
    case .outside: NetworkPeer.external(family)
    case .pod(let name): try peer(ofPod: name)
    }
  }

  private func peer(ofPod name: NamespacedName) throws(TraceInterruption) -> NetworkPeer {
    guard let pod = snapshot.object(.pod, name) else {
      throw TraceInterruption(.pod, "pod \(name.name) not found in namespace \(name.namespace)")
    }
    guard pod.json["status"]?["phase"] == "Running" else {
      throw TraceInterruption(.pod, "\(pod.title) is not running", about: pod)
    }
    guard let address = PolicyPod.addresses(inStatusOf: pod.json).first(of: family) else {
      throw TraceInterruption(.pod, "\(pod.title) has no \(family) address")
    }
    return NetworkPeer(pod: pod, at: address)
  }

  private mutating func connectionPath(from client: NetworkPeer) throws(TraceInterruption)
    -> ConnectionPath
  {
    switch request.target {
    case .address(let address): return try connectionPath(from: client, to: address)
    case .pod(let name): return try connectionPath(from: client, to: try peer(ofPod: name))
    case .name(let name):
      return try connectionPath(from: client, to: try resolve(name, for: client))
    case .service(let name):
      guard let service = snapshot.object(.service, name) else {
        throw TraceInterruption(
          .service, "Service \(name.name) not found in namespace \(name.namespace)")
      }
      return try connectionPath(from: client, to: service)
    }
  }

  func connectionPath(from client: NetworkPeer, to server: NetworkPeer) throws(TraceInterruption)
    -> ConnectionPath
  {
    if case .outside = request.client, server.pod != nil {
      throw TraceInterruption(
        .route,
        "the IP of \(server.title) is reachable only from pods, nodes and the networks in "
          + "--trusted-cidr; expose it with a Service or a hostPort")
    }
    let declared = (server.pod?.json["spec"]?["containers"]?.array ?? [])
      .flatMap { $0["ports"]?.array ?? [] }
      .first { $0["protocol"]?.string ?? "TCP" == request.transport.description }
    guard
      let port = request.port ?? declared?["containerPort"]?.int64.flatMap(UInt16.init(exactly:))
    else {
      throw TraceInterruption(
        .process, "\(server.title) declares no \(request.transport) port; add :PORT to its name")
    }
    return ConnectionPath(
      client: client, destination: IPEndpoint(server.address, port: port), servers: [(server, port)]
    )
  }
}
