import Base
import HTTP
import JSON
import Objects
import PromQL

/// Creates scrape targets from discovered ports. As in Prometheus, the parts of the URL are first
/// represented as labels, so that relabeling can change them.
struct TargetTemplate {
  let pool: String
  var settings: ScrapeSettings
  /// The scheme and the path. Empty strings mean `http` and `/metrics`.
  var scheme = ""
  var path = ""
  var parameters: [String: [String]] = [:]
  var relabelings: [Relabeling] = []

  private static let parameterPrefix = "__param_"

  /// Returns nil if a relabeling drops the target.
  func target(for candidate: ScrapeCandidate, labels given: Labels) throws(DiscoveryError)
    -> ScrapeTarget?
  {
    var all = given
    all["__address__"] = candidate.authority
    all["__scheme__"] = scheme.isEmpty ? "http" : scheme.lowercased()
    all["__metrics_path__"] = path.isEmpty ? "/metrics" : path
    for (name, values) in parameters { all[Self.parameterPrefix + name] = values.first ?? "" }
    if !relabelings.isEmpty {
      for (name, value) in candidate.metaLabels { all[name] = value }
    }
    guard var labels = try relabeled(all) else { return nil }
    let url = try url(from: labels)
    try Self.checkAddress(url.host, belongsTo: candidate)
    if labels["instance"].isEmpty { labels["instance"] = url.authority }
    for pair in labels.pairs where pair.name.hasPrefix("__") { labels[pair.name] = "" }
    return ScrapeTarget(pool: pool, source: .url(url), labels: labels, settings: settings)
  }

  private func relabeled(_ labels: Labels) throws(DiscoveryError) -> Labels? {
    do { return try labels.relabeled(by: relabelings) } catch {
      throw DiscoveryError(error.description)
    }
  }

  private func url(from labels: Labels) throws(DiscoveryError) -> URL {
    var query = URLQuery()
    for pair in labels.pairs where pair.name.hasPrefix(Self.parameterPrefix) {
      let name = String(pair.name.dropFirst(Self.parameterPrefix.count))
      for value in [pair.value] + (parameters[name] ?? []).dropFirst() { query.append(name, value) }
    }
    let path = labels["__metrics_path__"].drop { $0 == "/" }
    let text = "\(labels["__scheme__"])://\(labels["__address__"])/\(path)\(query.encoded)"
    guard let url = URL(scraping: text) else {
      throw DiscoveryError(
        "the scrape URL \(GoStringFormatting.quoted(text)) is not a valid HTTP or HTTPS URL")
    }
    return url
  }

  /// Throws unless the address belongs to the discovered endpoint or its node. Otherwise, any user
  /// with a namespace could make the monitor connect to arbitrary addresses, including the loopback
  /// of its control plane host.
  private static func checkAddress(_ host: String, belongsTo candidate: ScrapeCandidate)
    throws(DiscoveryError)
  {
    let status = candidate.podStatus
    guard let address = IPAddress(host), [candidate.address, status.hostIP].contains(host) else {
      throw DiscoveryError(
        "the host in the __address__ label is \(host); it must be the IP address "
          + "of the endpoint or of its node")
    }
    // Pods that run as host processes have the loopback address.
    let isOwnLoopback = address.isLoopback && host == status.podIP
    guard isOwnLoopback || address.isOpenToAllNamespaces else {
      throw DiscoveryError(
        "\(host) is not an allowed address for a scrape target; "
          + "loopback, link-local, multicast and cloud metadata addresses are blocked")
    }
  }
}

extension Duration {
  /// Reads the value of a field or an annotation, and returns nil if it is empty.
  static func parse(_ text: String, of field: String, in range: ClosedRange<Duration>)
    throws(DiscoveryError) -> Duration?
  {
    guard !text.isEmpty else { return nil }
    guard let duration = Duration(goText: text), range.contains(duration) else {
      let least = range.lowerBound < .seconds(1) ? "1ms" : "1s"
      throw DiscoveryError(
        "\(field) is \(GoStringFormatting.quoted(text)): expected a duration from \(least) to 24h")
    }
    return duration
  }
}
