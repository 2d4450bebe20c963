public import Base
import Objects

/// Renders the state of a cluster's objects as metrics, with the names of kube-state-metrics.
public struct StateMetrics {
  private var page = ByteBuffer()
  /// The name prefix and the identifying labels of the series that follow.
  private var prefix = ""
  private var identity: Pairs = []

  typealias Pairs = [(String, String)]

  /// Longer label values are truncated, because one oversized series would fail the entire scrape.
  private static let labelScalarsMax = 512

  /// Unless `showsNames` is set, Services, Ingresses and the kinds of `isMetadataOnly` can only be
  /// counted. Secrets are never named, because the role `view` may query metrics but not list them.
  public static func renderMetrics(of objects: ClusterObjects, showsNames: Bool = false) -> Bytes {
    var state = StateMetrics()
    objects.typedObjects(of: .namespaces).forEach { state.add(namespace: $0) }
    objects.typedObjects(of: .nodes).forEach { state.add(node: $0) }
    objects.typedObjects(of: .pods).forEach { state.add(pod: $0) }
    objects.typedObjects(of: .deployments).forEach { state.add(deployment: $0) }
    objects.typedObjects(of: .replicaSets).forEach { state.add(replicaSet: $0) }
    objects.typedObjects(of: .statefulSets).forEach { state.add(statefulSet: $0) }
    objects.typedObjects(of: .daemonSets).forEach { state.add(daemonSet: $0) }
    objects.typedObjects(of: .jobs).forEach { state.add(job: $0) }
    objects.typedObjects(of: .cronJobs).forEach { state.add(cronJob: $0) }
    objects.typedObjects(of: .autoscalers).forEach { state.add(autoscaler: $0) }
    objects.typedObjects(of: .disruptionBudgets).forEach { state.add(disruptionBudget: $0) }
    objects.typedObjects(of: .quotas).forEach { state.add(quota: $0) }
    objects.typedObjects(of: .claims).forEach { state.add(claim: $0) }
    objects.typedObjects(of: .volumes).forEach { state.add(volume: $0) }
    if showsNames {
      objects.typedObjects(of: .services).forEach { state.add(service: $0) }
      objects.typedObjects(of: .ingresses).forEach { state.add(ingress: $0) }
      objects.typedObjects(of: .endpoints).forEach { state.add(endpoints: $0) }
    } else {
      state.addIdentities(objects[.services], kind: "service", byName: false)
      state.addIdentities(objects[.ingresses], kind: "ingress", byName: false)
      state.addIdentities(objects[.endpoints], kind: "endpoint", byName: false)
    }
    state.addIdentities(objects[.configMaps], kind: "configmap", byName: showsNames)
    state.addIdentities(objects[.secrets], kind: "secret", byName: false)
    state.addIdentities(
      objects[.networkPolicies], kind: "networkpolicy", series: "labels", byName: showsNames)
    return state.page.take()
  }

  /// Adds series that only identify each object, by its name or by its UID.
  private mutating func addIdentities(
    _ objects: [ClusterObject], kind: String, series: String = "info", byName: Bool
  ) {
    for object in objects {
      let label = byName ? (kind, object.name) : ("uid", object.metadata.uid)
      beginObject(object.metadata, kind: kind, identity: [("namespace", object.namespace), label])
      addSeries(series)
    }
  }

  /// Starts the series of one object, and adds its creation time.
  mutating func beginObject(_ metadata: MetaV1.ObjectMeta, kind: String, identity: Pairs) {
    prefix = "kube_\(kind)"
    self.identity = identity
    addSeries("created", time: metadata.creationTimestamp)
  }

  /// Starts the series of an object whose name is in a label named after its kind.
  mutating func beginObject(_ metadata: MetaV1.ObjectMeta, kind: String) {
    beginObject(
      metadata, kind: kind, identity: [("namespace", metadata.namespace), (kind, metadata.name)])
  }

  /// Adds the series `kube_KIND_NAME`, or `kube_KIND` for an empty name.
  mutating func addSeries(_ name: String, _ labels: Pairs = [], value: Double = 1) {
    page.write(name.isEmpty ? "\(prefix){" : "\(prefix)_\(name){")
    for (name, text) in identity + labels where !text.isEmpty {
      let isShort = text.utf8.count <= Self.labelScalarsMax
      let shown = isShort ? text : String(text.unicodeScalars.prefix(Self.labelScalarsMax))
      page.write("\(name)=\"\(shown.escapedAsLabelValue)\",")
    }
    page.write("} \(value)\n")
  }

  mutating func addSeries(_ name: String, _ labels: Pairs = [], isTrue: Bool) {
    addSeries(name, labels, value: isTrue ? 1 : 0)
  }

  /// Adds a count. A missing count is 0, because the API omits zero counts.
  mutating func addSeries(_ name: String, _ labels: Pairs = [], count: Int64?) {
    addSeries(name, labels, value: Double(count ?? 0))
  }

  /// Adds the time in seconds since 1970, if there is one.
  mutating func addSeries(_ name: String, _ labels: Pairs = [], time: WallTime?) {
    if let time { addSeries(name, labels, value: Double(time.milliseconds / 1000)) }
  }

  /// Adds a series for each choice. The one that matches the label's value is 1, and the others are
  /// 0.
  mutating func addStateSetSeries(
    _ name: String, _ labels: Pairs = [], label: (name: String, value: String),
    among choices: [String]
  ) {
    for choice in choices {
      addSeries(name, labels + [(label.name, choice)], isTrue: choice == label.value)
    }
  }

  /// Adds a quantity such as `250m` or `1Gi`, if there is one.
  mutating func addSeries(_ name: String, _ labels: Pairs = [], quantity: Quantity?) {
    guard let quantity else { return }
    let fitsInThousandths = quantity.value < Int64.max / 1000
    let value = fitsInThousandths ? Double(quantity.milliValue) / 1000 : Double(quantity.value)
    addSeries(name, labels, value: value)
  }

  mutating func add(_ name: String, _ labels: Pairs = [], resources: ResourceList) {
    for (resource, quantity) in resources.entries {
      let isBytes = ["memory", "ephemeral-storage", "hugepages-"].contains {
        resource.hasPrefix($0)
      }
      let unit = resource == "cpu" ? "core" : isBytes ? "byte" : "integer"
      addSeries(
        name, labels + [("resource", resource.asLabelName), ("unit", unit)], quantity: quantity)
    }
  }

  private static let conditionStatuses = ["true", "false", "unknown"]

  /// Adds the status of one condition, if the object has it.
  mutating func add(_ name: String, condition: Condition?) {
    guard let condition else { return }
    addStateSetSeries(
      name, label: ("condition", condition.status.lowercased()), among: Self.conditionStatuses)
  }

  mutating func add(conditions: [Condition]) {
    for condition in conditions {
      addStateSetSeries(
        "status_condition", [("condition", condition.type)],
        label: ("status", condition.status.lowercased()), among: Self.conditionStatuses)
    }
  }

  mutating func add(owners: [MetaV1.OwnerReference]) {
    if owners.isEmpty { addSeries("owner") }
    for owner in owners {
      let isController = ("owner_is_controller", "\(owner.controller ?? false)")
      addSeries("owner", [("owner_kind", owner.kind), ("owner_name", owner.name), isController])
    }
  }
}
