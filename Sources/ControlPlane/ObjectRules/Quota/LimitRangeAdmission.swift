import Base
public import JSON
public import Objects
public import ReconcilerKit

/// Admission by the LimitRanges of a namespace (plugin LimitRanger): default requests and limits
/// for pods, and their allowed ranges.
public enum LimitRangeAdmission {
  private static func limitItems(
    of type: String, in namespace: String, _ view: ClusterView
  ) -> [CoreV1.LimitRangeItem] {
    view.objects(.limitRange, in: namespace).flatMap { CoreV1.LimitRange($0).spec.limits }
      .filter { $0.type == type }
  }

  // MARK: - Defaults

  static func applyDefaults(_ pod: inout CoreV1.Pod, in view: ClusterView) {
    let limits = limitItems(of: "Container", in: pod.metadata.namespace, view)
    guard !limits.isEmpty else { return }
    var notes: [String] = []
    // The descriptions of the applied defaults become an annotation. Validation rejects the pod
    // long before they reach this size.
    var bytesLeft = 512 << 10
    let lists = [
      (\CoreV1.Pod.spec.containers, "container"), (\.spec.initContainers, "init container"),
    ]
    for limit in limits {
      for (list, prefix) in lists {
        pod.editEach(of: list) { container in
          guard bytesLeft > 0 else { return }
          let added = applyDefaults(&container, limit, prefix)
          for note in added { bytesLeft -= note.utf8.count }
          notes += added
        }
      }
    }
    guard !notes.isEmpty else { return }
    pod.metadata.annotations["kubernetes.io/limit-ranger"] =
      "LimitRanger plugin set: " + notes.joined(separator: "; ")
  }

  /// Sets the defaults on one container, and returns descriptions of them for the annotation.
  private static func applyDefaults(
    _ container: inout CoreV1.Container, _ limit: CoreV1.LimitRangeItem, _ prefix: String
  ) -> [String] {
    var resources = container.resources
    let notes = [
      (names: resources.requests.addMissing(from: limit.defaultRequest), label: "request"),
      (names: resources.limits.addMissing(from: limit.default), label: "limit"),
    ].filter { !$0.names.isEmpty }.map { names, label in
      "\(names.sorted().joined(separator: ", ")) \(label) for \(prefix) \(container.name)"
    }
    if !notes.isEmpty { container.resources = resources }
    return notes
  }

  // MARK: - Bounds

  /// Returns why a new pod or a claim violates the limits, or nil if it does not.
  public static func violation(
    about object: JSONObject, of kind: Kind, in view: ClusterView
  ) -> String? {
    let namespace = object.metadata.namespace
    var violations: [String] = []
    if kind == .pod {
      let spec = CoreV1.Pod(object).spec
      for limit in limitItems(of: "Container", in: namespace, view) {
        for container in spec.containers + spec.initContainers where violations.count < 256 {
          violations += boundViolations(
            limit, requests: ResourceSums(container.resources.requests),
            limits: ResourceSums(container.resources.limits))
        }
      }
      let ofPods = limitItems(of: "Pod", in: namespace, view)
      if !ofPods.isEmpty {
        let sums = PodResourceTotals(spec)
        for limit in ofPods {
          violations += boundViolations(limit, requests: sums.requests, limits: sums.limits)
        }
      }
    } else if kind == .persistentVolumeClaim {
      let requests = ResourceSums(CoreV1.PersistentVolumeClaim(object).spec.resources.requests)
      for limit in limitItems(of: "PersistentVolumeClaim", in: namespace, view) {
        violations += claimViolations(limit, requests)
      }
    }
    return violations.count > 1 ? "[\(violations.joined(separator: ", "))]" : violations.first
  }

  private static func boundViolations(
    _ limit: CoreV1.LimitRangeItem, requests: ResourceSums, limits: ResourceSums
  ) -> [String] {
    let type = limit.type
    var violations: [String] = []
    forEachBound(in: limit.min) { name, bound in
      violations += checkMinimum(
        "minimum \(name) usage per \(type) is \(bound)", bound, requests[name], limits[name])
    }
    forEachBound(in: limit.max) { name, bound in
      violations += checkMaximum(
        "maximum \(name) usage per \(type) is \(bound)", bound, requests[name], limits[name])
    }
    forEachBound(in: limit.maxLimitRequestRatio) { name, bound in
      violations += checkRatio(
        "\(name) max limit to request ratio per \(type) is \(bound)", bound, requests[name],
        limits[name])
    }
    return violations
  }

  private static func forEachBound(in bounds: ResourceList, _ body: (String, Quantity) -> Void) {
    let sums = ResourceSums(bounds)
    for name in sums.names { body(name, sums[name] ?? .zero) }
  }

  private static func checkMinimum(
    _ rule: String, _ bound: Quantity, _ request: Quantity?, _ limit: Quantity?
  ) -> [String] {
    guard let request else { return ["\(rule).  No request is specified"] }
    if request < bound { return ["\(rule), but request is \(request)"] }
    if let limit, limit < bound { return ["\(rule), but limit is \(limit)"] }
    return []
  }

  private static func checkMaximum(
    _ rule: String, _ bound: Quantity, _ request: Quantity?, _ limit: Quantity?
  ) -> [String] {
    guard let limit else { return ["\(rule).  No limit is specified"] }
    if limit > bound { return ["\(rule), but limit is \(limit)"] }
    if let request, request > bound { return ["\(rule), but request is \(request)"] }
    return []
  }

  private static func checkRatio(
    _ rule: String, _ bound: Quantity, _ request: Quantity?, _ limit: Quantity?
  ) -> [String] {
    guard let request, !request.isZero else {
      return ["\(rule), but no request is specified or request is 0"]
    }
    guard let limit, !limit.isZero else {
      return ["\(rule), but no limit is specified or limit is 0"]
    }
    let provided = Double(limit.milliValue) / Double(request.milliValue)
    guard provided > Double(bound.milliValue) / 1000 else { return [] }
    return ["\(rule), but provided ratio is \(formatSixDecimals(provided))"]
  }

  /// Formats a value like Go's `%f`. Values of 1e13 or more are formatted as `+Inf`.
  private static func formatSixDecimals(_ value: Double) -> String {
    guard value.isFinite, value < 1e13 else { return "+Inf" }
    let millionths = UInt64((value * 1_000_000).rounded(.toNearestOrEven))
    let fraction = String(millionths % 1_000_000)
    let zeros = String(repeating: "0", count: 6 - fraction.utf8.count)
    return "\(millionths / 1_000_000).\(zeros)\(fraction)"
  }

  private static func claimViolations(_ limit: CoreV1.LimitRangeItem, _ requests: ResourceSums)
    -> [String]
  {
    var violations: [String] = []
    forEachBound(in: limit.min) { name, bound in
      violations += checkMinimum(
        "minimum \(name) usage per PersistentVolumeClaim is \(bound)", bound, requests[name], nil)
    }
    forEachBound(in: limit.max) { name, bound in
      let rule = "maximum \(name) usage per PersistentVolumeClaim is \(bound)"
      guard let request = requests[name] else {
        violations.append("\(rule).  No request is specified")
        return
      }
      if request > bound { violations.append("\(rule), but request is \(request)") }
    }
    return violations
  }
}
