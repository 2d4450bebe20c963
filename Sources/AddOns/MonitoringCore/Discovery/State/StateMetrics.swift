public import Base
import JSON
import Objects

/// Renders the state of a cluster's objects as metrics, with the names of kube-state-metrics.
public struct StateMetrics {
  private var page = ByteBuffer()
  /// The name prefix and the identifying labels of the series that follow.
  private var prefix = ""
  private var identity: Pairs = []

  typealias Pairs = [(String, String)]

  public static func text(of objects: ClusterObjects) -> Bytes {
    var state = StateMetrics()
    for namespace in objects[.namespaces] { state.add(namespace: namespace) }
    for node in objects[.nodes] { state.add(node: node) }
    for pod in objects[.pods] { state.add(pod: pod) }
    state.addWorkloads(of: objects)
    for cronJob in objects[.cronJobs] { state.add(cronJob: cronJob) }
    for autoscaler in objects[.autoscalers] { state.add(autoscaler: autoscaler) }
    for budget in objects[.disruptionBudgets] { state.add(disruptionBudget: budget) }
    for quota in objects[.quotas] { state.add(quota: quota) }
    for claim in objects[.claims] { state.add(claim: claim) }
    for volume in objects[.volumes] { state.add(volume: volume) }
    return state.page.take()
  }

  /// Starts the series of one object, and adds its creation time.
  mutating func begin(_ object: ClusterObject, kind: String, identity: Pairs) {
    prefix = "kube_\(kind)"
    self.identity = identity
    add("created", time: object.json.text("metadata", "creationTimestamp"))
  }

  /// Starts the series of an object whose name is in a label named after its kind.
  mutating func begin(_ object: ClusterObject, kind: String) {
    begin(object, kind: kind, identity: [("namespace", object.namespace), (kind, object.name)])
  }

  /// Adds the series `kube_KIND_NAME`, or `kube_KIND` for an empty name.
  mutating func add(_ name: String, _ labels: Pairs = [], value: Double = 1) {
    page.write(name.isEmpty ? "\(prefix){" : "\(prefix)_\(name){")
    for (name, text) in identity + labels where !text.isEmpty {
      page.write("\(name)=\"\(text.escapedAsLabelValue)\",")
    }
    page.write("} \(value)\n")
  }

  mutating func add(_ name: String, _ labels: Pairs = [], isTrue: Bool) {
    add(name, labels, value: isTrue ? 1 : 0)
  }

  /// Adds a count. A missing value is 0, because the API omits zero counts.
  mutating func add(_ name: String, _ labels: Pairs = [], count: JSONValue?) {
    add(name, labels, value: Double(count?.int64 ?? 0))
  }

  /// Adds the time in seconds since 1970, if there is one.
  mutating func add(_ name: String, time text: String) {
    if let time = WallTime(rfc3339: text) { add(name, value: Double(time.milliseconds / 1000)) }
  }

  /// Adds a series for each choice. The one that matches the label's value is 1, and the others are
  /// 0.
  mutating func add(
    _ name: String, _ labels: Pairs = [], label: (name: String, value: String),
    among choices: [String]
  ) {
    for choice in choices {
      add(name, labels + [(label.name, choice)], isTrue: choice == label.value)
    }
  }

  /// Adds a quantity such as `250m` or `1Gi`, if there is one.
  mutating func add(_ name: String, _ labels: Pairs = [], quantity json: JSONValue?) {
    guard let json, let quantity = Quantity(json: json) else { return }
    let fitsInThousandths = quantity.value < Int64.max / 1000
    let value = fitsInThousandths ? Double(quantity.milliValue) / 1000 : Double(quantity.value)
    add(name, labels, value: value)
  }

  mutating func add(_ name: String, _ labels: Pairs = [], resources: JSONValue?) {
    for member in resources?.object?.members ?? [] {
      let isBytes = ["memory", "ephemeral-storage", "hugepages-"].contains {
        member.name.hasPrefix($0)
      }
      let unit = member.name == "cpu" ? "core" : isBytes ? "byte" : "integer"
      add(
        name, labels + [("resource", member.name.asLabelName), ("unit", unit)],
        quantity: member.value)
    }
  }

  static let conditionStatuses = ["true", "false", "unknown"]

  mutating func addConditions(of object: ClusterObject) {
    for condition in object.status.list("conditions") {
      add(
        "status_condition", [("condition", condition.text("type"))],
        label: ("status", condition.text("status").lowercased()), among: Self.conditionStatuses)
    }
  }

  mutating func addOwners(of object: ClusterObject) {
    let owners = object.json.list("metadata", "ownerReferences")
    if owners.isEmpty { add("owner") }
    for owner in owners {
      let isController = ("owner_is_controller", "\(owner["controller"]?.bool ?? false)")
      add(
        "owner",
        [("owner_kind", owner.text("kind")), ("owner_name", owner.text("name")), isController])
    }
  }
}
