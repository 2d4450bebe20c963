import DNS
import EventLoop
import NodeNetworkCore

/// The metrics of the DNS server. They use CoreDNS' names where an equivalent exists.
final class DNSMetrics {
  private let registry = MetricsRegistry()
  private let duration: Histogram
  private let cached: Gauge
  private let services: Gauge
  private var counters: [Series: Counter] = [:]

  enum Series: Hashable {
    case request(type: String, isTCP: Bool)
    case response(ResponseCode)
    case forwarded(upstream: String)
    case forwardFailed(upstream: String)
    case event(NameServer.CounterEvent)
  }

  /// All other types share one label, so that a client cannot create arbitrary series.
  private static let typeNames: [RecordType: String] = [
    .a: "A", .aaaa: "AAAA", .srv: "SRV", .ptr: "PTR", .cname: "CNAME", .txt: "TXT", .ns: "NS",
    .soa: "SOA",
  ]

  init() {
    registry.addProcessMetrics()
    duration = registry.histogram(
      "coredns_dns_request_duration_seconds", help: "Time taken to respond to a query, in seconds.")
    cached = registry.gauge("coredns_cache_entries", help: "Number of cached responses.")
    services = registry.gauge("keelson_dns_services", help: "Number of Services in the DNS index.")
  }

  func countResponse(_ response: DNSMessage, to client: DNSClient, after elapsed: Duration) {
    let type = response.question.flatMap { Self.typeNames[$0.type] } ?? "other"
    incrementCounter(.request(type: type, isTCP: client.connection != nil))
    incrementCounter(.response(response.answer.code))
    duration.observe(elapsed)
  }

  func incrementCounter(_ series: Series) {
    if let counter = counters[series] { return counter.increment() }
    counters[series] = registerCounter(series)
    counters[series]?.increment()
  }

  func render(_ server: NameServer) -> String {
    cached.set(server.cachedCount)
    services.set(server.zone.index.serviceCount)
    return registry.render()
  }

  private func registerCounter(_ series: Series) -> Counter {
    switch series {
    case .request(let type, let isTCP):
      registry.counter(
        "coredns_dns_requests_total", help: "Queries.",
        labels: ["proto": isTCP ? "tcp" : "udp", "type": type])
    case .response(let code):
      registry.counter(
        "coredns_dns_responses_total", help: "Responses.", labels: ["rcode": "\(code)"])
    case .forwarded(let upstream):
      registry.counter(
        "coredns_forward_requests_total", help: "Queries forwarded to upstream servers.",
        labels: ["to": upstream])
    case .forwardFailed(let upstream):
      registry.counter(
        "keelson_dns_forward_failures_total", help: "Forwarded queries that received no response.",
        labels: ["to": upstream])
    case .event(.cacheHit):
      registry.counter("coredns_cache_hits_total", help: "Lookups served from the cache.")
    case .event(.cacheMiss):
      registry.counter("coredns_cache_misses_total", help: "Lookups not found in the cache.")
    case .event(.droppedQuery):
      registry.counter(
        "keelson_dns_dropped_queries_total",
        help: "Queries dropped because their namespace exceeded its rate limit.")
    case .event(.overload):
      registry.counter(
        "coredns_forward_max_concurrent_rejects_total",
        help: "Lookups rejected because too many queries were pending.")
    }
  }
}
