import Base
import DNS
import EventLoop
import Linux
import NodeNetworkCore

/// Resolves a name with a pod's `hosts` and `resolv.conf`, like the C library (resolv.conf(5)). It
/// blocks, and the calling thread must be in the pod's network namespace.
struct PodNameResolver {
  let sandbox: PodSandbox
  let family: IPFamily

  private static let timeout = Duration.seconds(1)
  /// The size limit for `hosts` and `resolv.conf`, to which the pod can write.
  private static let fileBytesMax = 1 << 20

  func resolve(_ name: String) throws(Errno) -> NetworkProbe.Response {
    for line in try Files.tail(sandbox.hostsPath, bytes: Self.fileBytesMax).text.split(byte: "\n") {
      let fields = line.split(whereSeparator: \.isWhitespace).map(String.init)
      if fields.dropFirst().contains(name), IPAddress(fields[0])?.family == family {
        return NetworkProbe.Response([fields[0]])
      }
    }
    let resolver = ResolverConfiguration(
      parsing: try Files.tail(sandbox.resolverPath, bytes: Self.fileBytesMax).text)
    guard let server = resolver.servers.first.flatMap({ SocketHost($0) }) else {
      return NetworkProbe.Response(failure: "the pod's resolv.conf does not list a DNS server")
    }
    let searched = name.hasSuffix(bytes: ".") ? [] : resolver.searches.map { "\(name).\($0)" }
    let isQualified = name.count(where: { $0 == "." }) >= resolver.dotsThreshold
    let candidates = isQualified ? [name] + searched : searched + [name]
    for (index, candidate) in candidates.compactMap({ DomainName($0) }).enumerated() {
      do {
        let found = try queryAddresses(of: candidate, at: SocketAddress(server, port: 53))
        guard found.isEmpty else { return NetworkProbe.Response(found.map(\.description)) }
      } catch {
        // Report a failure only for the first name. A server that has already responded is up, and
        // is only waiting for its upstream servers.
        let reason = "the DNS server \(server) is not responding: \(error.description.lowercased())"
        return NetworkProbe.Response(failure: index > 0 ? nil : reason)
      }
    }
    return NetworkProbe.Response()
  }

  private func queryAddresses(of name: DomainName, at server: SocketAddress) throws(Errno)
    -> [IPAddress]
  {
    let loop = try EventLoop()
    var received: UDPPort.ReceiveResult?
    let port = try UDPPort(DatagramSocket.connect(to: server), loop: loop) { received = $0 }
    defer { port.close() }
    let query = DNSMessage(
      id: UInt16(truncatingIfNeeded: Machine.randomUInt64()), flags: .recursionDesired,
      question: Question(name, family == .v4 ? .a : .aaaa), edns: DNSMessage.EDNS())
    try port.send(query.encoded(), to: server)
    _ = loop.run(atMost: Self.timeout) { received != nil }
    guard let bytes = try received?.get().bytes else { throw .timedOut }
    do {
      return try DNSMessage(decoding: bytes).answer.records.compactMap(\.data.address)
    } catch {
      throw .badMessage
    }
  }
}
