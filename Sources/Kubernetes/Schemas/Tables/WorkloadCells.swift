import Base
import JSON
import Objects

extension TableDefinition {
  static let workloads: [String: TableDefinition] = [
    "pods": TableDefinition(PodCells.columns) { PodCells($0).cells }, "deployments": deployment,
    "replicasets": replicaSet, "statefulsets": statefulSet, "daemonsets": daemonSet,
    "replicationcontrollers": replicationController, "controllerrevisions": controllerRevision,
    "podtemplates": podTemplate, "horizontalpodautoscalers": horizontalPodAutoscaler,
    "poddisruptionbudgets": podDisruptionBudget,
  ]

  private static let template: [ObjectTable.Column] = [.containers, .images, .selector]

  private static let desired = ObjectTable.Column("Desired", .integer, "Desired number of pods.")
  private static let current = ObjectTable.Column("Current", .integer, "Current number of pods.")
  private static let ready = ObjectTable.Column("Ready", .integer, "Number of ready pods.")
  private static let readyOfAll = ObjectTable.Column("Ready", "Ready pods out of the desired pods.")

  private static let deployment = TableDefinition(
    [
      .name, readyOfAll, .init("Up-to-date", "Number of pods with the latest template."),
      .init("Available", "Number of pods that have been ready for minReadySeconds."), .age,
    ] + template
  ) { row in
    [
      row.name, readyReplicasCell(row), row.statusCount("updatedReplicas"),
      row.statusCount("availableReplicas"), row.age,
    ] + templateCells(row) + [row.selector]
  }

  private static func readyReplicasCell(_ row: TableRow) -> JSONValue {
    let ready = row.status?["readyReplicas"]?.int64 ?? 0
    return .string("\(ready)/\(row.spec?["replicas"]?.int64 ?? 0)")
  }

  private static let replicaSet = TableDefinition(
    [.name, desired, current, ready, .age] + template
  ) { replicaCells($0) + [$0.selector] }

  private static let replicationController = TableDefinition(
    [.name, desired, current, ready, .age] + template
  ) { replicaCells($0) + [.string(CellListFormatter.formatLabels($0.spec?["selector"]))] }

  private static func replicaCells(_ row: TableRow) -> [JSONValue] {
    [
      row.name, row.specCount("replicas"), row.statusCount("replicas"),
      row.statusCount("readyReplicas"), row.age,
    ] + templateCells(row)
  }

  private static let statefulSet = TableDefinition([.name, readyOfAll, .age, .containers, .images])
  {
    [$0.name, readyReplicasCell($0), $0.age] + templateCells($0)
  }

  private static let daemonSet = TableDefinition(
    [
      .name, desired, current, ready,
      .init("Up-to-date", .integer, "Number of nodes that run the latest template."),
      .init("Available", .integer, "Number of nodes with an available pod."),
      .init("Node Selector", "Labels of the nodes that run the pod."), .age,
    ] + template
  ) { row in
    [
      row.name, row.statusCount("desiredNumberScheduled"),
      row.statusCount("currentNumberScheduled"), row.statusCount("numberReady"),
      row.statusCount("updatedNumberScheduled"), row.statusCount("numberAvailable"),
      .string(CellListFormatter.formatLabels(row.spec?["template"]?["spec"]?["nodeSelector"])),
      row.age,
    ] + templateCells(row) + [row.selector]
  }

  private static let controllerRevision = TableDefinition([
    .name, .init("Controller", "The object that owns the revision."),
    .init("Revision", "The revision number."), .age,
  ]) { row in
    let owner = row.object.meta.controller.map { owner in
      let group = owner.apiVersion.split(byte: "/").dropLast().first.map { ".\($0)" } ?? ""
      return "\(owner.kind.lowercased())\(group)/\(owner.name)"
    }
    return [
      row.name, CellPlaceholder.textOrNone(owner), .number(row.json["revision"]?.int64 ?? 0),
      row.age,
    ]
  }

  private static let podTemplate = TableDefinition([
    .name, .init("Containers", "Names of the template's containers."),
    .init("Images", "Images of the template's containers."),
    .init("Pod Labels", "Labels of the pods created from the template."),
  ]) { row in
    let template = row.json["template"]
    return [row.name] + containerCells(template?["spec"])
      + [.string(CellListFormatter.formatLabels(template?["metadata"]?["labels"]))]
  }

  private static let podDisruptionBudget = TableDefinition([
    .name, .init("Min Available", "Minimum number of available pods."),
    .init("Max Unavailable", "Maximum number of unavailable pods."),
    .init("Allowed Disruptions", .integer, "Number of pods that can be evicted now."), .age,
  ]) { row in
    func intOrStringCell(_ field: String) -> JSONValue {
      .string(IntOrString(json: row.spec?[field])?.description ?? "N/A")
    }
    return [
      row.name, intOrStringCell("minAvailable"), intOrStringCell("maxUnavailable"),
      row.statusCount("disruptionsAllowed"), row.age,
    ]
  }

  private static let horizontalPodAutoscaler = TableDefinition([
    .name, .init("Reference", "The object that is scaled."),
    .init("Targets", "Current and target values of the metrics."),
    .init("MinPods", "Minimum number of pods."), .init("MaxPods", "Maximum number of pods."),
    .init("Replicas", "Current number of pods."), .age,
  ]) { row in
    let target = row.spec?["scaleTargetRef"]
    let minReplicas = row.spec?["minReplicas"]?.int64.map { "\($0)" }
    return [
      row.name, .string("\(target?["kind"]?.string ?? "")/\(target?["name"]?.string ?? "")"),
      .string(MetricCells.formatMetrics(row)), .string(minReplicas ?? CellPlaceholder.unset),
      row.specCount("maxReplicas"), row.statusCount("currentReplicas"), row.age,
    ]
  }

  static func templateCells(_ row: TableRow) -> [JSONValue] {
    containerCells(row.spec?["template"]?["spec"])
  }

  static func containerCells(_ podSpec: JSONValue?) -> [JSONValue] {
    let containers = podSpec?["containers"]?.array ?? []
    return ["name", "image"].map { field in
      .string(containers.map { $0[field]?.string ?? "" }.joined(separator: ","))
    }
  }
}

/// Formats a label selector as text (meta/v1 FormatLabelSelector).
enum LabelSelectorFormatter {
  static func format(_ json: JSONValue?) -> String {
    guard let object = json?.object else { return CellPlaceholder.none }
    var terms: [(key: String, text: String)] = []
    for label in object["matchLabels"]?.object?.members ?? [] {
      terms.append((label.name, "\(label.name)=\(label.value.string ?? "")"))
    }
    for expression in object["matchExpressions"]?.array ?? [] {
      guard let key = expression["key"]?.string else { continue }
      let values = CellListFormatter.strings(expression["values"]).sorted().joined(separator: ",")
      switch expression["operator"]?.string {
      case "In": terms.append((key, "\(key) in (\(values))"))
      case "NotIn": terms.append((key, "\(key) notin (\(values))"))
      case "Exists": terms.append((key, key))
      case "DoesNotExist": terms.append((key, "!\(key)"))
      default: return "<error>"
      }
    }
    return terms.isEmpty
      ? CellPlaceholder.none : terms.sorted { $0.key < $1.key }.map(\.text).joined(separator: ",")
  }
}

/// Formats the metrics of a HorizontalPodAutoscaler: `cpu: 12%/80%`.
enum MetricCells {
  static func formatMetrics(_ row: TableRow) -> String {
    let metrics = row.spec?["metrics"]?.array ?? []
    guard !metrics.isEmpty else { return CellPlaceholder.none }
    let texts = metrics.enumerated().map { index, metric in
      formatMetric(metric, row.status?["currentMetrics"]?[index])
    }
    return CellListFormatter.truncatedList(texts, max: 2, separator: ", ")
  }

  /// Formats one metric. The status lists the current values in the same order as the spec.
  private static func formatMetric(_ metric: JSONValue, _ measured: JSONValue?) -> String {
    let type = metric["type"]?.string ?? ""
    guard let field = fields[type] else { return "<unknown type>" }
    let target = metric[field]?["target"]
    let current = measured?[field]?["current"]
    let name = metric[field]?["name"]?.string ?? ""
    let currentAverage = quantityText(current?["averageValue"]) ?? CellPlaceholder.unknown
    let targetAverage = quantityText(target?["averageValue"])
    switch type {
    case "Resource", "ContainerResource":
      if let targetAverage { return "\(name): \(currentAverage)/\(targetAverage)" }
      let percent = { (value: JSONValue?) in value?.int64.map { "\($0)%" } }
      return "\(name): \(percent(current?["averageUtilization"]) ?? CellPlaceholder.unknown)/"
        + (percent(target?["averageUtilization"]) ?? "<auto>")
    case "Pods": return "\(currentAverage)/\(targetAverage ?? "")"
    default:
      if let targetAverage { return "\(currentAverage)/\(targetAverage) (avg)" }
      let currentValue = quantityText(current?["value"]) ?? CellPlaceholder.unknown
      return "\(currentValue)/\(quantityText(target?["value"]) ?? "")"
    }
  }

  private static let fields = [
    "Resource": "resource", "ContainerResource": "containerResource", "Pods": "pods",
    "Object": "object", "External": "external",
  ]

  private static func quantityText(_ value: JSONValue?) -> String? {
    Quantity(json: value)?.description
  }
}
