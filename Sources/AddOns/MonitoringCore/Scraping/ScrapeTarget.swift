public import Base
public import HTTP
public import PromQL

/// A metrics endpoint that is scraped periodically.
public struct ScrapeTarget: Equatable, Sendable {
  /// The scrape pool, which identifies what defined the target, such as `podMonitor/default/web/0`.
  public let pool: String
  public let source: Source
  /// The labels for every series of the target, including `job` and `instance`.
  public let labels: Labels
  public let settings: ScrapeSettings
  /// The object that defined the target, or nil for the cluster's own targets.
  var origin: DiscoveryProblem.InvolvedObject?

  public enum Source: Hashable, Sendable, CustomStringConvertible {
    case url(URL)
    /// The API server serves the metrics at this path.
    case apiServer(path: String)
    /// The monitor itself generates the metrics, from the built-in source with this name.
    case builtIn(String)

    public var description: String {
      switch self {
      case .url(let url): url.description
      case .apiServer(let path): "https://kubernetes.default.svc" + path
      case .builtIn(let name): "keelson:" + name
      }
    }
  }

  /// The identity of a target, which does not change when only its settings do.
  public struct Identity: Hashable, Sendable {
    let source: Source
    let labels: Labels
  }

  public init(pool: String, source: Source, labels: Labels, settings: ScrapeSettings) {
    self.pool = pool
    self.source = source
    self.labels = labels
    self.settings = settings
  }

  /// Creates a static target, or returns nil if the address is neither a URL nor `HOST:PORT`. The
  /// path defaults to `/metrics`.
  public init?(job: String, address: String, settings: ScrapeSettings) {
    guard let given = URL(scraping: address.contains("://") ? address : "http://" + address),
      let url = given.path.isEmpty && given.query == nil ? URL(scraping: "\(given)/metrics") : given
    else { return nil }
    let labels: Labels = ["job": job, "instance": url.authority]
    self.init(pool: job, source: .url(url), labels: labels, settings: settings)
  }

  public var identity: Identity { Identity(source: source, labels: labels) }

  /// Returns the namespace against whose series limit a series counts. Series from the cluster's
  /// own targets count against the namespace that they describe, so that a team cannot exhaust the
  /// cluster's limit by creating many objects.
  func owningNamespace(of series: Labels) -> String {
    origin?.namespace
      ?? (series["namespace"] == "kube-system" ? SeriesCapacityQuota.cluster : series["namespace"])
  }

  /// Returns the problem to report on the object that defined the target, if the failure is an
  /// exceeded series limit.
  public func seriesLimitProblem(for failure: ScrapeFailure) -> DiscoveryProblem? {
    guard case .tooManySeries = failure, let origin else { return nil }
    return DiscoveryProblem(subject: origin, message: "\(failure)", reason: "TooManySeries")
  }

  /// Returns the labels under which an exposed series is stored, or nil if it is dropped.
  func storedLabels(for exposed: Labels) throws(ExpositionSyntaxError) -> Labels? {
    var merged = exposed
    for pair in labels.pairs {
      let own = exposed[pair.name]
      if !own.isEmpty {
        let isEnforced = settings.enforcedLabels.contains(pair.name) && own != pair.value
        if settings.honorsLabels, !isEnforced { continue }
        var name = "exported_" + pair.name
        while !merged[name].isEmpty || !labels[name].isEmpty { name = "exported_" + name }
        merged[name] = own
      }
      merged[pair.name] = pair.value
    }
    let stored: Labels?
    do { stored = try merged.relabeled(by: settings.metricRelabelings) } catch { throw .tooLong }
    guard let stored, !stored[Labels.metricName].isEmpty else { return nil }
    guard stored.byteCount <= SeriesLabelParser.bytesMax else { throw .tooLong }
    return stored
  }
}

/// The settings for scraping a target.
public struct ScrapeSettings: Equatable, Sendable {
  public var interval: Duration
  /// The timeout of a scrape. `interval` applies instead if it is shorter.
  public var timeout = Duration.seconds(10)
  /// Whether exposed labels override the target's labels. Otherwise they get the prefix
  /// `exported_`.
  public var honorsLabels = false
  /// The labels for which the target's value wins even with `honorsLabels`.
  var enforcedLabels: [String] = []
  public var honorsTimestamps = true
  /// A scrape fails if more samples than this are left after relabeling.
  public var samplesMax = ScrapeSettings.linesMax
  /// Whether the sample limits apply. They do not for a source that describes all namespaces, so
  /// that one of them cannot make its scrapes fail. The series limit still applies.
  public var limitsSamples = true
  public var metricRelabelings: [Relabeling] = []
  public var authorization: String?
  public var tls = ScrapeTLS()

  public static let intervals = Duration.seconds(1)...Duration.seconds(86_400)
  /// The maximum number of samples in a response before relabeling.
  public static let linesMax = 200_000

  public init(interval: Duration) { self.interval = interval }

  public var effectiveTimeout: Duration { min(timeout, interval) }
}

/// The TLS settings of an HTTPS scrape.
public struct ScrapeTLS: Hashable, Sendable {
  public var trust = TrustedCAs.system
  public var identity: ClientTLSIdentity?
  /// The name that the target's certificate must have, instead of the URL's host.
  public var serverName: String?

  public enum TrustedCAs: Hashable, Sendable {
    case system
    case file(String)
    case pem(Bytes)
    /// The certificate is not verified, at the user's request.
    case skipVerification
  }

  /// The monitor's own certificate and key.
  public enum ClientTLSIdentity: Hashable, Sendable {
    case files(certificate: String, key: String)
    case pem(Bytes)
  }

  public init() {}
}

extension URL {
  /// Returns nil unless the text is a URL of `http` or `https`.
  public init?(scraping text: String) {
    guard let url = try? Self(text), ["http", "https"].contains(url.scheme) else { return nil }
    self = url
  }
}
