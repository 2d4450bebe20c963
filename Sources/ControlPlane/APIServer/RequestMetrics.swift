import APIServerCore
import Base
import EventLoop
import HTTP
import Linux
import Objects

/// The request metrics of an API server, with kube-apiserver's names
/// (apiserver/pkg/endpoints/metrics).
///
/// Use it only on the loop's thread. The registry can be rendered on any thread.
final class RequestMetrics {
  private let registry: MetricsRegistry
  private var series: [SeriesKey: Series] = [:]
  private var inFlight: [Gauge]
  private var inFlightCounts = [0, 0]
  private let longRunning: Gauge
  private var longRunningCount = 0
  var customResource: (RequestInfo.ResourceRequest) -> Resource? = { _ in nil }

  struct RequestSample {
    let method: String
    let info: RequestInfo?
    let status: StatusCode
    let arrived: Instant
    let isStreaming: Bool
  }

  /// The label values of a series. Only names that the API defines are used, so that clients cannot
  /// exhaust memory with arbitrary names.
  private struct SeriesKey: Hashable {
    let verb: RequestInfo.Verb?
    /// Nil for a non-resource path, and for a resource that is not served.
    let resource: ResourceName?
    let subresource: String
    /// Nil for a non-resource path.
    let scope: Scope?
  }

  /// The scope of a request. Kubernetes' SLOs allow more time for a wider scope.
  private enum Scope: String {
    case resource, namespace, cluster

    init(_ request: RequestInfo.ResourceRequest, verb: RequestInfo.Verb?) {
      let isOfOneObject = !request.name.isEmpty || verb == .create
      self = isOfOneObject ? .resource : request.namespace.isEmpty ? .cluster : .namespace
    }
  }

  private enum ResourceName: Hashable {
    /// A built-in resource, by object identity. This is cheaper to hash than names, and is stable
    /// because built-in resources exist until the process exits.
    case builtIn(ObjectIdentifier)
    case custom(group: String, version: String, plural: String)
  }

  /// The metrics for one set of labels, created on first use.
  private final class Series {
    let verb: String
    let group: String
    let version: String
    let resource: String
    let subresource: String
    let scope: String
    var counters: [(code: UInt16, counter: Counter)] = []
    var duration: Histogram?
    var indicator: Histogram?

    init(_ key: SeriesKey, _ request: RequestInfo.ResourceRequest?) {
      verb = key.verb.map(RequestMetrics.verbLabel) ?? "OTHER"
      let isKnown = key.resource != nil
      group = isKnown ? request?.group ?? "" : ""
      version = isKnown ? request?.version ?? "" : ""
      resource = isKnown ? request?.plural ?? "" : ""
      subresource = key.subresource
      scope = key.scope?.rawValue ?? ""
    }
  }

  /// kube-apiserver's buckets, plus finer ones below its lowest, which would contain nearly all
  /// requests.
  private static let bounds =
    [0.0005, 0.001, 0.0025]
    + [
      0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1.0, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30,
      45, 60,
    ]

  /// The SLOs are 1, 5 and 30 seconds, so Prometheus rules query exactly these buckets.
  private static let indicatorBounds = [0.001, 0.005, 0.025, 0.1, 0.4, 1, 5, 30]

  init(_ registry: MetricsRegistry) {
    self.registry = registry
    inFlight = ["readOnly", "mutating"].map { kind in
      registry.gauge(
        "apiserver_current_inflight_requests",
        help: "Number of currently used inflight request limit of this apiserver per request kind.",
        labels: ["request_kind": kind])
    }
    longRunning = registry.gauge(
      "apiserver_longrunning_requests",
      help: "Gauge of all active long-running apiserver requests: watches, logs and streams.")
  }

  func recordArrival(_ method: String) { adjustInFlight(method, 1) }

  /// Counts the request as long-running from now on.
  func recordStreaming(_ sample: RequestSample) {
    adjustInFlight(sample.method, -1)
    longRunningCount += 1
    longRunning.set(longRunningCount)
  }

  /// Records a request whose response is complete or whose client has disconnected.
  func recordFinished(_ sample: RequestSample) {
    if sample.isStreaming {
      longRunningCount -= 1
      longRunning.set(longRunningCount)
    } else {
      adjustInFlight(sample.method, -1)
    }
    let series = series(sample)
    requestCounter(series, sample.status.rawValue).increment()
    // The duration of a stream depends on the client, so it is not recorded.
    guard !sample.isStreaming else { return }
    let elapsed = Machine.now() - sample.arrived
    durationHistogram(series).observe(elapsed)
    sliHistogram(series).observe(elapsed)
  }

  private func adjustInFlight(_ method: String, _ change: Int) {
    let kind = method == "GET" || method == "HEAD" ? 0 : 1
    inFlightCounts[kind] += change
    inFlight[kind].set(inFlightCounts[kind])
  }

  private func series(_ sample: RequestSample) -> Series {
    let request = sample.info?.resource
    let resource = request.flatMap(name)
    let subresource = resource == nil ? "" : request?.subresource ?? ""
    let key = SeriesKey(
      verb: sample.info?.verb, resource: resource,
      subresource: subresource.isEmpty || Self.subresources.contains(subresource)
        ? subresource : "", scope: request.map { Scope($0, verb: sample.info?.verb) })
    if let known = series[key] { return known }
    let created = Series(key, request)
    series[key] = created
    return created
  }

  private func name(of request: RequestInfo.ResourceRequest) -> ResourceName? {
    if let resource = request.resource { return .builtIn(ObjectIdentifier(resource)) }
    guard customResource(request) != nil else { return nil }
    return .custom(group: request.group, version: request.version, plural: request.plural)
  }

  private func requestCounter(_ series: Series, _ code: UInt16) -> Counter {
    for known in series.counters where known.code == code { return known.counter }
    let counter = registry.counter(
      "apiserver_request_total",
      help: "Counter of apiserver requests broken out for each verb, group, version, resource, "
        + "subresource, and HTTP response code.",
      labels: [
        "code": String(code), "group": series.group, "resource": series.resource,
        "subresource": series.subresource, "verb": series.verb, "version": series.version,
      ])
    series.counters.append((code, counter))
    return counter
  }

  private func durationHistogram(_ series: Series) -> Histogram {
    if let known = series.duration { return known }
    let histogram = registry.histogram(
      "apiserver_request_duration_seconds",
      help: "Response latency distribution in seconds for each verb, group, version, resource "
        + "and subresource.",
      labels: [
        "group": series.group, "resource": series.resource, "subresource": series.subresource,
        "verb": series.verb, "version": series.version,
      ], bounds: Self.bounds)
    series.duration = histogram
    return histogram
  }

  /// Returns the SLI latency histogram, from which kube-prometheus computes the availability.
  private func sliHistogram(_ series: Series) -> Histogram {
    if let known = series.indicator { return known }
    let histogram = registry.histogram(
      "apiserver_request_sli_duration_seconds",
      help: "Response latency in seconds by scope, including the time in webhooks and queues.",
      labels: [
        "group": series.group, "resource": series.resource, "scope": series.scope,
        "subresource": series.subresource, "verb": series.verb, "version": series.version,
      ], bounds: Self.indicatorBounds)
    series.indicator = histogram
    return histogram
  }

  private static func verbLabel(_ verb: RequestInfo.Verb) -> String {
    switch verb {
    case .get: "GET"
    case .list: "LIST"
    case .watch: "WATCH"
    case .create, .post: "POST"
    case .update, .put: "PUT"
    case .patch: "PATCH"
    case .delete: "DELETE"
    case .deletecollection: "DELETECOLLECTION"
    case .head: "HEAD"
    case .options: "OPTIONS"
    }
  }

  private static let subresources: Set<String> = [
    "approval", "attach", "binding", "ephemeralcontainers", "eviction", "exec", "finalize", "log",
    "portforward", "proxy", "resize", "scale", "status", "token",
  ]
}
