public import Base
public import HTTP
public import JSON

/// A question to a node's agent, which answers it from the kernel and from real packets.
public struct NetworkProbe: Hashable, Sendable {
  public let node: String
  /// The question is asked in the network of this pod, or with nil in the node's.
  public let pod: NamespacedName?
  public let kind: Kind

  public init(node: String, pod: NamespacedName?, kind: Kind) {
    self.node = node
    self.pod = pod
    self.kind = kind
  }

  public enum Kind: Hashable, Sendable {
    /// The values are the name's addresses, and are none for an unknown name. It fails if no name
    /// server answers.
    case resolve(String, IPFamily)
    /// It fails if the node enforces no network policies.
    case enforcement
    /// The values are those of the endpoints to which the kernel does not lead the frontend.
    case rule(Frontend, [IPEndpoint])
    /// It fails if no route leads to the address.
    case route(IPAddress)
    /// It fails if packets are not forwarded.
    case forwarding(IPFamily)
    /// The values are the addresses and ports at which processes listen.
    case listeners(IPProtocol)
    /// It fails if no TCP connection comes about.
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
  /// This is the request's target at the agent's port.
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

  /// Reads the query of a `target`. Returns nil for one that asks nothing known.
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
