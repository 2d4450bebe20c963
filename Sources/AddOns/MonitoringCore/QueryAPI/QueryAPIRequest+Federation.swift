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
    for (name, members) in families.sorted(by: { $0.key < $1.key }) {
      buffer.write("# TYPE \(name) untyped\n")
      for (labels, sample) in members.sorted(by: { $0.key < $1.key }) {
        buffer.write(
          "\(name){\(Self.expositionText(labels))} \(GoFloat.general(sample.value)) \(sample.time)\n"
        )
      }
    }
    return buffer.take()
  }

  private static func expositionText(_ labels: Labels) -> String {
    let escapes: [Unicode.Scalar: String] = ["\\": #"\\"#, "\"": #"\""#, "\n": #"\n"#]
    var pairs = labels.withoutName.pairs.map { pair in
      let value = pair.value.unicodeScalars.map { escapes[$0] ?? String($0) }.joined()
      return "\(pair.name)=\"\(value)\""
    }
    // An empty `instance` label keeps the scraping Prometheus from adding this server's address as
    // the instance.
    if labels["instance"].isEmpty { pairs.append("instance=\"\"") }
    return pairs.joined(separator: ",")
  }
}
