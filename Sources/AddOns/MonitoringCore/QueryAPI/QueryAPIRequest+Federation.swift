import Base
import PromQL

/// Serves `/federate`, which another Prometheus scrapes.
extension QueryAPIRequest {
  /// Writes the latest sample of each selected series in the text format.
  func federationResponse() throws -> Bytes {
    var latest: [Labels: Sample] = [:]
    let times = (now - QueryLimits.lookbackMilliseconds)...now
    try forEachSelector { matchers in
      try source.forEachSeries(matching: matchers, in: times) { labels, samples in
        if let sample = samples.last, !sample.isStale { latest[labels] = sample }
      }
    }
    var buffer = ByteBuffer()
    let families = Dictionary(grouping: latest) { $0.key[Labels.metricName] }
    for (name, members) in families.sortedByKey {
      buffer.write("# TYPE \(name) untyped\n")
      for (labels, sample) in members.sorted(by: { $0.key < $1.key }) {
        let value = GoFloat.formatGeneral(sample.value)
        buffer.write("\(name){\(Self.expositionText(labels))} \(value) \(sample.time)\n")
      }
    }
    return buffer.take()
  }

  private static func expositionText(_ labels: Labels) -> String {
    var pairs = labels.withoutName.pairs.map { "\($0.name)=\"\($0.value.escapedAsLabelValue)\"" }
    // An empty `instance` label keeps the scraping Prometheus from adding this server's address as
    // the instance.
    if labels["instance"].isEmpty { pairs.append("instance=\"\"") }
    return pairs.joined(separator: ",")
  }
}
