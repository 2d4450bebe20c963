import Base
import Objects
import PromQL

/// A pod or a Service with the annotation `prometheus.io/scrape: "true"`.
///
/// Job and label names match those of the Prometheus Helm chart, because dashboards rely on them.
struct ScrapeAnnotatedObject {
  let object: ClusterObject
  let role: DiscoveryRole
  /// Whether the object's series may set their own `namespace` and `job` labels, as those of an
  /// exporter do.
  let isTrusted: Bool

  /// The label of a namespace whose annotated objects are trusted.
  private static let trustLabel = "keelson.dev/honor-metric-labels"

  static func trustedNamespaces(in objects: ClusterObjects) -> Set<String> {
    Set(objects[.namespaces].filter { $0.labels[trustLabel] == "true" }.map(\.name))
      .union(["kube-system"])
  }

  private static let prefix = "prometheus.io/"

  static func hasScrapeAnnotation(_ object: ClusterObject) -> Bool {
    object.metadata.annotations[prefix + "scrape"]?.lowercased() == "true"
  }

  private subscript(name: String) -> String {
    object.metadata.annotations[Self.prefix + name] ?? ""
  }

  private var job: String { role == .pod ? "kubernetes-pods" : "kubernetes-service-endpoints" }

  func targets(among candidates: ScrapeCandidateFinder, interval: Duration) throws(DiscoveryError)
    -> [ScrapeTarget]
  {
    let template = try targetTemplate(interval: interval)
    var targets: [ScrapeTarget] = []
    for candidate in try selectCandidates(from: candidates.candidatesOf(object, as: role)) {
      var labels = Labels(object.labels.sorted(by: <).map { ($0.asLabelName, $1) })
      labels["job"] = job
      labels["namespace"] = object.namespace
      labels["node"] = candidate.node
      labels["pod"] = candidate.pod?.name ?? ""
      if role == .service { labels["service"] = object.name }
      if let target = try template.target(for: candidate, labels: labels) { targets.append(target) }
    }
    return targets
  }

  private func targetTemplate(interval defaultInterval: Duration) throws(DiscoveryError)
    -> TargetTemplate
  {
    let interval = try Duration.parse(
      self["interval"], of: Self.prefix + "interval", in: ScrapeSettings.intervals)
    var template = TargetTemplate(
      pool: job, settings: ScrapeSettings(interval: interval ?? defaultInterval),
      scheme: self["scheme"], path: self["path"])
    template.settings.honorsLabels = true
    template.settings.enforcedLabels = isTrusted ? [] : ["job", "namespace"]
    let start = Self.prefix + "param_"
    for (name, value) in object.annotations where name.hasPrefix(start) {
      template.parameters[String(name.dropFirst(start.count))] = [value]
    }
    return template
  }

  /// Selects the candidates with the annotated port, which is a number or a name. Without the
  /// annotation, every declared port is scraped.
  private func selectCandidates(from all: [ScrapeCandidate]) throws(DiscoveryError)
    -> [ScrapeCandidate]
  {
    let requestedPort = self["port"]
    if UInt16(requestedPort) != nil {
      var seen: Set<String> = []
      var each = all.filter { seen.insert($0.pod?.name ?? $0.address).inserted }
      for index in each.indices { each[index].port = requestedPort }
      return each
    }
    let named = all.filter {
      !$0.port.isEmpty && ["", $0.servicePortName, $0.containerPort.name].contains(requestedPort)
    }
    guard all.isEmpty || !named.isEmpty else {
      throw DiscoveryError(
        "the annotation \(Self.prefix)port is \(GoStringFormatting.quoted(requestedPort)), "
          + "which is not a port number or the name of a declared port")
    }
    return named
  }
}
