import Base
import DNS
import EventLoop
import Linux

/// Finds a cluster's client endpoints in DNS SRV records, for `--discovery-srv`.
struct ServiceDiscovery {
  private let domain: DomainName
  /// The SRV names of the endpoints with and without TLS.
  private let services: [(scheme: String, name: DomainName)]
  private let isInsecureAllowed: Bool

  private static let timeout = Duration.seconds(2)

  /// Returns nil without `--discovery-srv`.
  init?(_ values: FlagValues) throws(CommandFailure) {
    guard values.nonEmptyText("discovery-srv") != nil else { return nil }
    let suffix = values.nonEmptyText("discovery-srv-name").map { "-" + $0 } ?? ""
    guard let domain = DomainName(values.text("discovery-srv")),
      let secure = DomainName("_etcd-client-ssl\(suffix)._tcp", in: domain),
      let plain = DomainName("_etcd-client\(suffix)._tcp", in: domain)
    else { throw CommandFailure(.badArguments, "--discovery-srv is not a valid domain name") }
    self.domain = domain
    services = [("https", secure), ("http", plain)]
    isInsecureAllowed = values.boolean("insecure-discovery")
  }

  func discoverEndpoints(_ console: CommandConsole) throws(CommandFailure) -> [String] {
    let resolver = ResolverConfiguration(
      parsing: try console.readFile("/etc/resolv.conf")?.text ?? "")
    let servers = resolver.servers.compactMap { SocketHost($0) }
    var endpoints: [String] = []
    for (scheme, name) in services {
      for (target, port) in try Self.lookUpSRVRecords(
        name, at: servers.isEmpty ? [.loopbackV4] : servers)
      {
        let endpoint = "\(scheme)://\(target.labels.joined(separator: ".")):\(port)"
        // DNS is not authenticated, so a TLS endpoint is considered secure only if its name is in
        // the given domain.
        let isSecure =
          scheme == "https" && (target == domain || target.relativeName(in: domain) != nil)
        if isSecure || isInsecureAllowed {
          endpoints.append(endpoint)
        } else {
          console.writeError(
            Bytes("ignoring discovered insecure endpoint \(GoStringFormatting.quoted(endpoint))\n"))
        }
      }
    }
    guard !endpoints.isEmpty else {
      throw CommandFailure(
        .error, "no usable SRV records for \(services[0].name) or \(services[1].name)")
    }
    return endpoints
  }

  private static func lookUpSRVRecords(
    _ name: DomainName, at servers: [SocketHost]
  ) throws(CommandFailure) -> [(target: DomainName, port: UInt16)] {
    var reason = ""
    for server in servers {
      do throws(Errno) {
        let response = try querySRV(name, at: SocketAddress(server, port: 53))
        if response.flags.contains(.truncated) {
          reason = "\(server) truncated its response"
        } else if response.answer.isConclusive {
          // RFC 2782: the target "." means that the service is not available.
          return response.answer.records.compactMap(\.data.service).filter { $0.target != .root }
        } else {
          reason = "\(server) responded with \(response.answer.code)"
        }
      } catch {
        reason = "\(server): \(error)"
      }
    }
    throw CommandFailure(
      .error, "cannot look up the DNS SRV records of \(name): \(reason)",
      hint: "Use --endpoints instead.")
  }

  /// Sends an SRV query and waits for the response. Blocking is acceptable, because the thread has
  /// no other work until the endpoints are known.
  private static func querySRV(
    _ name: DomainName, at server: SocketAddress
  ) throws(Errno) -> DNSMessage {
    let query = DNSMessage(
      id: UInt16(truncatingIfNeeded: Machine.randomUInt64()), flags: .recursionDesired,
      question: Question(name, .srv), edns: DNSMessage.EDNS())
    let loop = try EventLoop()
    var result: Result<DNSMessage, Errno>?
    let port = try UDPPort(DatagramSocket.connect(to: server), loop: loop) { arrival in
      switch arrival {
      case .failure(let error): result = .failure(error)
      case .success(let (bytes, _)):
        guard let response = try? DNSMessage(decoding: bytes), response.id == query.id,
          response.question == query.question
        else { return }
        result = .success(response)
      }
    }
    defer { port.close() }
    try port.send(query.encoded(), to: server)
    _ = loop.run(atMost: timeout) { result != nil }
    return try (result ?? .failure(.timedOut)).get()
  }
}
