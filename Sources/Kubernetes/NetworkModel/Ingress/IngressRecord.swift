import Base
public import JSON

/// All that a node needs to serve one Ingress. Rules and certificates share one value, so that a
/// node never has a new rule without its certificate.
public struct IngressRecord: Hashable, Sendable {
  /// The revision at which the Ingress was created. The older one keeps what two of them claim.
  public var seniority: Int64
  public var routes: [IngressRoute]
  public var certificates: [Certificate] = []
  public var redirectsToHTTPS = false
  public var ports = Ports()

  /// The contents of a TLS Secret, and the hosts that it is shown for.
  public struct Certificate: Hashable, Sendable {
    public let secret: String
    /// An empty name stands for all hosts that have no certificate of their own.
    public let hosts: [String]
    /// The chain and the key are in Base64, as the Secret has them.
    public let chain: String
    public let key: String

    public init(secret: String, hosts: [String], chain: String, key: String) {
      (self.secret, self.hosts, self.chain, self.key) = (secret, hosts, chain, key)
    }
  }

  /// The ports at which a node listens, written `80,443`.
  public struct Ports: Hashable, Sendable, LosslessStringConvertible {
    public private(set) var http: UInt16 = 80
    public private(set) var https: UInt16 = 443

    public init() {}

    public init?(_ text: String) {
      let numbers = text.split(byte: ",").map { UInt16($0) ?? 0 }
      guard numbers.count == 2, !numbers.contains(0), numbers[0] != numbers[1] else { return nil }
      (http, https) = (numbers[0], numbers[1])
    }

    public var description: String { "\(http),\(https)" }
  }

  public init(seniority: Int64, routes: [IngressRoute]) {
    (self.seniority, self.routes) = (seniority, routes)
  }

  /// Reads a stored record. Parts that make no sense count as absent.
  public init(_ json: JSONValue) {
    seniority = json["seniority"]?.int64 ?? .max
    routes = (json["routes"]?.array ?? []).compactMap(IngressRoute.init)
    certificates = (json["certificates"]?.array ?? []).map {
      Certificate(
        secret: $0["secret"]?.string ?? "",
        hosts: ($0["hosts"]?.array ?? []).compactMap(\.string).filter(IngressRoute.isHost),
        chain: $0["chain"]?.string ?? "", key: $0["key"]?.string ?? "")
    }
    redirectsToHTTPS = json["redirect"] == true
    ports = json["ports"]?.string.flatMap(Ports.init) ?? Ports()
  }

  public var json: JSONObject {
    var json = JSONObject()
    json["seniority"] = .number(JSONNumber(seniority))
    json["routes"] = .array(routes.map(\.json))
    json["certificates"] = .array(
      certificates.map {
        [
          "secret": .string($0.secret), "hosts": .array($0.hosts.map(JSONValue.string)),
          "chain": .string($0.chain), "key": .string($0.key),
        ]
      })
    json["redirect"] = .bool(redirectsToHTTPS)
    json["ports"] = .string(ports.description)
    return json
  }
}
