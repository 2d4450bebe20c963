import Base
import EventLoop

/// The traffic metrics of each peer, with etcd's metric names.
final class PeerMetrics {
  struct PeerCounters {
    let sentBytes: Counter
    let receivedBytes: Counter
    let sendFailures: Counter
    let roundTripSeconds: Histogram
  }

  private let registry: MetricsRegistry
  private var peers: [NodeID: PeerCounters] = [:]

  init(_ registry: MetricsRegistry) {
    self.registry = registry
  }

  subscript(id: NodeID) -> PeerCounters {
    if let existing = peers[id] { return existing }
    let metrics = PeerCounters(
      sentBytes: registry.counter(
        "etcd_network_peer_sent_bytes_total", help: "Total number of bytes sent to a peer.",
        labels: ["To": id.description]),
      receivedBytes: registry.counter(
        "etcd_network_peer_received_bytes_total",
        help: "Total number of bytes received from a peer.",
        labels: ["From": id.description]),
      sendFailures: registry.counter(
        "etcd_network_peer_sent_failures_total",
        help: "Messages dropped because the peer was not connected.",
        labels: ["To": id.description]),
      roundTripSeconds: registry.histogram(
        "etcd_network_peer_round_trip_time_seconds",
        help: "Round-trip time to a peer.", labels: ["To": id.description]))
    peers[id] = metrics
    return metrics
  }
}
