import Base
import ClusterCore
import CommandKit
import Linux
import Monitoring
import MonitoringCore
import Objects

/// The flags of `keelson monitor`, and their conversion to settings.
struct MonitorFlags {
  let values: FlagValues

  static var declared: FlagSet {
    var flags = FlagSet(command: "keelson monitor")
    flags.declare("data-dir", .text, help: "directory in which to store samples (required)")
    flags.declare(
      "listen", .text, default: "127.0.0.1:9090",
      help: "comma-separated IP:PORT addresses on which to serve the Prometheus API; port 0 "
        + "selects a free port")
    flags.declare(
      "allow", .repeated,
      help: "CIDR ranges of clients that may connect, in addition to loopback and node addresses")
    flags.declare(
      "authentication", .text,
      help: "none, or token to require a Kubernetes token that may read metrics (default: token "
        + "with --kubeconfig)")
    flags.declare(
      "external-url", .text, default: "auto",
      help: "base URL for the links in alerts; auto uses the first --listen address")
    flags.declare(
      "kubeconfig", .text,
      help: "kubeconfig file of the cluster in which to discover scrape targets and rules")
    flags.declare(
      "cluster-dir", .text,
      help: "cluster directory; if set, the findings of keelson status are scraped as metrics")
    flags.declare(
      "target", .repeated, help: "metrics endpoint to scrape, as JOB=URL or JOB=HOST:PORT")
    flags.declare(
      "job-tls", .repeated,
      help: "CA bundle and optional client certificate and key for scraping a job over "
        + "HTTPS, as JOB=CA_FILE[,CERT_FILE,KEY_FILE]")
    flags.declare(
      "node-target", .repeated,
      help: "additional URL path to scrape on each node agent (Keelson's kubelet), as "
        + "JOB=PATH[,LABEL]; with LABEL, only nodes that have that label are scraped")
    flags.declare(
      "host-metrics-node", .text,
      help: "name of the only node from which to scrape host metrics, if all nodes share one host")
    flags.declare(
      "interval", .duration, default: "15s",
      help: "scrape interval for targets that do not specify one")
    flags.declare("retention", .duration, default: "336h", help: "how long to retain samples")
    flags.declare(
      "max-size", .text, default: "16Gi",
      help: "maximum size of the stored samples; the oldest samples are deleted first")
    flags.declare(
      "max-series", .integer, default: "500000", help: "maximum number of time series in memory")
    flags.declareLogLevel()
    return flags
  }

  func settings() throws(InvalidFlagError) -> MonitorSettings {
    let (directory, interval) = (values.text("data-dir"), values.duration("interval"))
    guard !directory.isEmpty else {
      throw InvalidFlagError(
        "--data-dir is required: specify the directory in which to store metrics")
    }
    guard ScrapeSettings.intervals.contains(interval) else {
      throw InvalidFlagError("--interval: expected a duration from 1s to 24h")
    }
    var settings = MonitorSettings(directory: directory, interval: interval)
    settings.clusterStatus = try clusterStatusProvider()
    let hasCluster = !values.text("kubeconfig").isEmpty
    let authentication = values.nonEmptyText("authentication") ?? (hasCluster ? "token" : "none")
    settings.requiresToken = authentication == "token"
    guard settings.requiresToken ? hasCluster : authentication == "none" else {
      throw InvalidFlagError("--authentication: expected none, or token together with --kubeconfig")
    }
    settings.limits = try storageLimits()
    settings.externalURL = try externalURL()
    settings.hostMetricsNode = values.nonEmptyText("host-metrics-node")
    settings.staticTargets = try scrapeTargets(every: interval)
    settings.nodePages = try parseJobFlag("node-target", like: "JOB=/PATH[,LABEL]") { job, text in
      let fields = Self.commaSeparatedFields(text)
      guard fields.count <= 2, text.hasPrefix(bytes: "/") else { return nil }
      return NodeMetricsEndpoint(job: job, path: fields[0], nodeLabel: fields.dropFirst().first)
    }
    settings.addresses = try Self.parseEach(
      Self.commaSeparatedFields(values.text("listen")), of: "listen", like: "127.0.0.1:9090",
      SocketAddress.init(flag:))
    settings.allowedClients = try Self.parseEach(
      values.listValue("allow"), of: "allow", like: "192.0.2.0/24"
    ) {
      IPRange($0) ?? IPAddress($0).map(IPRange.init(only:))
    }
    return settings
  }

  private func clusterStatusProvider() throws(InvalidFlagError) -> (
    @Sendable () async throws -> Bytes
  )? {
    guard let directory = values.nonEmptyText("cluster-dir") else { return nil }
    return try InvalidFlagError.withContext("cannot create a worker thread") {
      try StatusCommandRunner(directory: directory, format: .prometheus).backgroundOutputProvider()
    }
  }

  private func externalURL() throws(InvalidFlagError) -> String? {
    let text = values.text("external-url")
    if text == "auto" { return nil }
    guard text.hasPrefix("http://") || text.hasPrefix("https://") else {
      throw InvalidFlagError(
        "--external-url: expected \"auto\" or a URL such as https://metrics.example")
    }
    return text.hasSuffix(bytes: "/") ? String(text.dropLast()) : text
  }

  private func storageLimits() throws(InvalidFlagError) -> SeriesStorageLimits {
    guard let bytes = Quantity(values.text("max-size"))?.value, bytes >= 1 << 20 else {
      throw InvalidFlagError("--max-size: expected a size of at least 1Mi, such as 16Gi")
    }
    guard values.duration("retention") >= .seconds(1) else {
      throw InvalidFlagError("--retention: expected a duration of at least 1s, such as 336h")
    }
    guard (1...100_000_000).contains(values.integer("max-series")) else {
      throw InvalidFlagError("--max-series: expected a number from 1 to 100000000")
    }
    var limits = SeriesStorageLimits()
    limits.bytesMax = Int(bytes)
    limits.retention = values.duration("retention")
    limits.seriesMax = Int(values.integer("max-series"))
    return limits
  }

  private func scrapeTargets(every interval: Duration) throws(InvalidFlagError) -> [ScrapeTarget] {
    let tls = try parseJobFlag(
      "job-tls", like: "web=ca.crt or web=ca.crt,client.crt,client.key; the files must exist"
    ) { job, text in
      Self.scrapeTLSSettings(files: Self.commaSeparatedFields(text)).map {
        (job: job, settings: $0)
      }
    }
    let targets = try parseJobFlag("target", like: "web=http://127.0.0.1:8080/metrics") {
      job, address in
      var settings = ScrapeSettings(interval: interval)
      settings.tls = tls.last { $0.job == job }?.settings ?? settings.tls
      return ScrapeTarget(job: job, address: address, settings: settings)
    }
    guard Set(targets.map(\.labels)).count == targets.count else {
      throw InvalidFlagError(
        "--target: two targets have the same job name, host and port; rename one of the jobs")
    }
    return targets
  }

  private static func scrapeTLSSettings(files: [String]) -> ScrapeTLS? {
    guard [1, 3].contains(files.count), files.allSatisfy(Files.exists) else { return nil }
    var tls = ScrapeTLS()
    tls.trust = .file(files[0])
    if files.count == 3 { tls.identity = .files(certificate: files[1], key: files[2]) }
    return tls
  }

  /// Parses a repeated flag whose values start with `JOB=`. For `--target`, commas separate several
  /// targets.
  private func parseJobFlag<Item>(
    _ flag: String, like example: String, _ read: (String, String) -> Item?
  ) throws(InvalidFlagError) -> [Item] {
    let texts = flag == "target" ? values.listValue(flag) : values.repeatedValues(flag)
    return try Self.parseEach(texts, of: flag, like: example) { text in
      let parts = text.split(byte: "=", maxSplits: 1).map(String.init)
      return parts.count == 2 && !parts[0].contains("?") ? read(parts[0], parts[1]) : nil
    }
  }

  private static func parseEach<Item>(
    _ texts: [String], of flag: String, like example: String, _ read: (String) -> Item?
  ) throws(InvalidFlagError) -> [Item] {
    try texts.map { text throws(InvalidFlagError) in
      guard let item = read(text) else {
        throw InvalidFlagError("--\(flag) \(text): expected a value such as \(example)")
      }
      return item
    }
  }

  private static func commaSeparatedFields(_ text: String) -> [String] {
    text.split(byte: ",", omittingEmptySubsequences: false).map(String.init)
  }
}
