public import Base
public import HTTP
public import JSON

/// A network diagnostic request to a node agent, which responds by inspecting the kernel or by
/// sending packets.
public struct NetworkProbe: Hashable, Sendable {
  public let node: String
  /// The pod in whose network namespace the probe runs, or nil for the node's namespace.
  public let pod: NamespacedName?
  public let kind: Kind

  public init(node: String, pod: NamespacedName?, kind: Kind) {
    self.node = node
    self.pod = pod
    self.kind = kind
  }

  public enum Kind: Hashable, Sendable {
    /// Resolves a name, and responds with its addresses, or with none for an unknown name. Fails if
    /// no name server responds.
    case resolve(String, IPFamily)
    /// Fails if the node does not enforce network policies.
    case enforcement
    /// Checks a Service rule, and responds with the given endpoints that it does not forward to.
    case rule(Frontend, [IPEndpoint])
    /// Fails if there is no route to the address.
    case route(IPAddress)
    /// Fails if IP forwarding is disabled.
    case forwarding(IPFamily)
    /// Responds with the addresses and ports on which processes listen.
    case listeners(IPProtocol)
    /// Fails if a TCP connection cannot be established.
    case connect(IPEndpoint)
  }

  public struct Response: Hashable, Sendable {
    public var values: [String]
    public var failure: String?

    public init(_ values: [String] = [], failure: String? = nil) {
      self.values = values
      self.failure = failure
    }

    public init(_ json: JSONValue) {
      values = (json["values"]?.array ?? []).compactMap(\.string)
      failure = json["failure"]?.string
    }

    public var json: JSONValue {
      [
        "values": .array(values.map(JSONValue.string)),
        "failure": failure.map(JSONValue.string) ?? .null,
      ]
    }
  }
}

extension NetworkProbe {
  /// The HTTP request target of this probe on the agent's port.
  public var target: String {
    let arguments: [String] =
      switch kind {
      case .resolve(let name, let family): ["resolve", "\(family)", name]
      case .enforcement: ["enforcement"]
      case .rule(let frontend, let endpoints):
        ["rule", "\(frontend.transport)"] + ([frontend.endpoint] + endpoints).map(\.description)
      case .route(let address): ["route", "\(address)"]
      case .forwarding(let family): ["forwarding", "\(family)"]
      case .listeners(let transport): ["listeners", "\(transport)"]
      case .connect(let endpoint): ["connect", "\(endpoint)"]
      }
    var query = URLQuery()
    if let pod {
      query.append("namespace", pod.namespace)
      query.append("pod", pod.name)
    }
    for argument in arguments { query.append("ask", argument) }
    return "/network/\(node)\(query.encoded)"
  }

  /// Parses the query of a `target`. Returns nil for an unknown probe kind.
  public init?(node: String, query: URLQuery) {
    let arguments = query.values(of: "ask")
    let second = arguments.dropFirst().first ?? ""
    let endpoints = arguments.dropFirst(2).compactMap(IPEndpoint.init(text:))
    let kind: Kind? =
      switch arguments.first {
      case "resolve" where arguments.count == 3:
        IPFamily(rawValue: second).map { .resolve(arguments[2], $0) }
      case "enforcement": .enforcement
      case "rule" where !endpoints.isEmpty:
        IPProtocol(second).map { .rule(Frontend(endpoints[0], $0), Array(endpoints.dropFirst())) }
      case "route": IPAddress(second).map(Kind.route)
      case "forwarding": IPFamily(rawValue: second).map(Kind.forwarding)
      case "listeners": IPProtocol(second).map(Kind.listeners)
      case "connect": IPEndpoint(text: second).map(Kind.connect)
      default: nil
      }
    guard let kind else { return nil }
    let pod = query["pod"].map { NamespacedName(namespace: query["namespace"] ?? "", name: $0) }
    self.init(node: node, pod: pod, kind: kind)
  }
}
