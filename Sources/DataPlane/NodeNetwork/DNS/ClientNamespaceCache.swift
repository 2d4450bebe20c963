import Base
import NodeNetworkCore

/// A short-lived cache of each client's namespace. It expires quickly, because pod addresses are
/// reused.
final class ClientNamespaceCache {
  private let read: (IPAddress) -> String?
  private var cache: [IPAddress: String?] = [:]
  private var expiry = Instant(nanoseconds: 0)

  private static let lifetime = Duration.seconds(1)

  init(read: @escaping (IPAddress) -> String?) {
    self.read = read
  }

  func identifyClient(_ endpoint: IPEndpoint, connection: UInt64? = nil, at now: Instant)
    -> DNSClient
  {
    if now >= expiry { (cache, expiry) = ([:], now + Self.lifetime) }
    if cache[endpoint.address] == nil { cache[endpoint.address] = .some(read(endpoint.address)) }
    return DNSClient(
      endpoint, connection: connection, namespace: cache[endpoint.address] ?? nil, receivedAt: now)
  }
}
