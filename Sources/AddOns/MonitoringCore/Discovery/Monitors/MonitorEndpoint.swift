import JSON
import Objects
import PromQL

/// One endpoint of a PodMonitor or a ServiceMonitor. Its targets get the labels that
/// prometheus-operator would give them.
struct MonitorEndpoint {
  let monitor: ClusterObject
  let role: DiscoveryRole
  let json: JSONValue
  private let index: Int
  private let defaultInterval: Duration

  static func endpoints(of monitor: ClusterObject, role: DiscoveryRole, interval: Duration)
    -> [MonitorEndpoint]
  {
    monitor.spec.arrayAtPath(endpointsFieldName(role)).enumerated().map {
      MonitorEndpoint(monitor: monitor, role: role, json: $1, index: $0, defaultInterval: interval)
    }
  }

  private static func endpointsFieldName(_ role: DiscoveryRole) -> String {
    role == .pod ? "podMetricsEndpoints" : "endpoints"
  }

  /// The endpoint's field path in the monitor, such as `spec.endpoints[0]`.
  var field: String { "spec.\(Self.endpointsFieldName(role))[\(index)]" }

  func targets(among candidates: ScrapeCandidateFinder, credentials: EndpointCredentials)
    throws(DiscoveryError) -> [ScrapeTarget]
  {
    var template = try targetTemplate()
    try credentials.applyToSettings(&template.settings)
    let all = try selectObjects(from: candidates.objects(role)).flatMap {
      candidates.candidatesOf($0, as: role)
    }
    let chosen = all.filter(matchesPort)
    guard all.isEmpty || !chosen.isEmpty else {
      throw DiscoveryError(
        "port \"\(portName)\" not found in any \(role.kind) that matches the selector")
    }
    return try chosen.map { candidate throws(DiscoveryError) in
      try template.target(for: candidate, labels: labels(of: candidate))
    }.compactMap(\.self)
  }

  // MARK: - Selection

  private func selectObjects(from objects: [ClusterObject]) throws(DiscoveryError)
    -> [ClusterObject]
  {
    let selector: LabelSelector
    do {
      selector = try LabelSelector(json: monitor.spec["selector"])
    } catch {
      throw DiscoveryError("spec.selector: \(error)")
    }
    let isEverywhere = monitor.spec["namespaceSelector"]?["any"]?.bool == true
    let named = monitor.spec.arrayAtPath("namespaceSelector", "matchNames").compactMap(\.string)
    let namespaces = named.isEmpty ? [monitor.namespace] : named
    return objects.filter {
      (isEverywhere || namespaces.contains($0.namespace)) && selector.matches($0.labels)
    }
  }

  /// The name or number of the port, or an empty string for all ports.
  private var portName: String {
    ["port", "portNumber", "targetPort"].map { json.stringAtPath($0) }.first { !$0.isEmpty } ?? ""
  }

  private func matchesPort(_ candidate: ScrapeCandidate) -> Bool {
    if role == .service, !json.stringAtPath("port").isEmpty {
      return candidate.servicePortName == portName
    }
    return ["", candidate.port, candidate.containerPort.name].contains(portName)
  }

  private func labels(of candidate: ScrapeCandidate) -> Labels {
    var labels: Labels = [
      "namespace": candidate.namespace, "service": candidate.service?.name ?? "",
      "pod": candidate.pod?.name ?? "", "container": candidate.container.name, "endpoint": portName,
    ]
    if let target = candidate.endpoint.targetRef, target.kind == "Node" {
      labels["node"] = target.name
    }
    for (list, object) in [("targetLabels", candidate.service), ("podTargetLabels", candidate.pod)]
    {
      for name in monitor.spec.arrayAtPath(list).compactMap(\.string) {
        if let value = object?.labels[name] { labels[name.asLabelName] = value }
      }
    }
    let job =
      (candidate.service ?? candidate.pod)?.labels[monitor.spec.stringAtPath("jobLabel")] ?? ""
    labels["job"] = job.isEmpty ? candidate.service?.name ?? monitor.key : job
    return labels
  }

  // MARK: - Settings

  private func targetTemplate() throws(DiscoveryError) -> TargetTemplate {
    var template = TargetTemplate(
      pool: "\(role.rawValue)Monitor/\(monitor.key)/\(index)", settings: try scrapeSettings(),
      scheme: json.stringAtPath("scheme"), path: json.stringAtPath("path"))
    template.relabelings = try Relabeling.parseList("relabelings", in: json)
    for member in json["params"]?.object?.members ?? [] {
      template.parameters[member.name] = member.value.array?.compactMap(\.string)
    }
    return template
  }

  private func scrapeSettings() throws(DiscoveryError) -> ScrapeSettings {
    let intervals = ScrapeSettings.intervals
    let interval = try Duration.parse(json.stringAtPath("interval"), of: "interval", in: intervals)
    let timeout = try Duration.parse(
      json.stringAtPath("scrapeTimeout"), of: "scrapeTimeout",
      in: .milliseconds(1)...intervals.upperBound)
    var settings = ScrapeSettings(interval: interval ?? defaultInterval)
    settings.timeout = timeout ?? settings.timeout
    settings.honorsLabels = json["honorLabels"]?.bool ?? false
    settings.honorsTimestamps = json["honorTimestamps"]?.bool ?? true
    settings.metricRelabelings = try Relabeling.parseList("metricRelabelings", in: json)
    if let limit = monitor.spec["sampleLimit"]?.int64, limit > 0 {
      settings.samplesMax = Int(limit)
    }
    return settings
  }

  // MARK: - Unsupported fields

  private static let specFields: Set = [
    "selector", "namespaceSelector", "jobLabel", "targetLabels", "podTargetLabels", "sampleLimit",
  ]
  private static let endpointFields: Set = [
    "port", "portNumber", "targetPort", "scheme", "path", "params", "interval", "scrapeTimeout",
    "honorLabels", "honorTimestamps", "relabelings", "metricRelabelings", "basicAuth",
    "authorization", "bearerTokenSecret", "tlsConfig",
  ]
  private static let tlsFields: Set = [
    "ca", "cert", "keySecret", "serverName", "insecureSkipVerify",
  ]

  /// The paths of the unsupported fields. The first endpoint includes those of the whole `spec`.
  var unsupportedFields: [String] {
    func fieldPathsOther(than known: Set<String>, in object: JSONValue?, at path: String)
      -> [String]
    {
      let names = (object?.object?.members ?? []).map(\.name)
      return names.filter { !known.contains($0) }.map { "\(path).\($0)" }
    }
    let specFields = Self.specFields.union([Self.endpointsFieldName(role)])
    return (index == 0 ? fieldPathsOther(than: specFields, in: monitor.spec, at: "spec") : [])
      + fieldPathsOther(than: Self.endpointFields, in: json, at: field)
      + fieldPathsOther(than: Self.tlsFields, in: json["tlsConfig"], at: field + ".tlsConfig")
  }
}
