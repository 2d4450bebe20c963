import Base
public import JSON
public import Objects
public import ReconcilerKit

/// Admission by the LimitRanges of a namespace (plugin LimitRanger): default requests and limits
/// for pods, and their allowed ranges.
public enum LimitRanges {
  private static func limits(
    of type: String, in namespace: String, _ view: ClusterView
  ) -> [JSONObject] {
    view.objects(.limitRange, in: namespace).flatMap { range in
      (range.json["spec"]?["limits"]?.array ?? []).compactMap(\.object)
        .filter { $0["type"]?.string == type }
    }
  }

  // MARK: - Defaults

  /// Sets the default requests and limits on each container of a new pod.
  static func applyDefaults(_ pod: inout JSONObject, in view: ClusterView) {
    let namespace = pod["metadata"]?["namespace"]?.string ?? ""
    let limits = limits(of: "Container", in: namespace, view)
    guard !limits.isEmpty else { return }
    var notes: [String] = []
    // The notes become an annotation. Validation rejects the pod long before they reach this size.
    var bytesLeft = 512 << 10
    for limit in limits {
      for (list, prefix) in [("containers", "container"), ("initContainers", "init container")] {
        pod.edit("spec") { spec in
          guard let containers = spec[list]?.array else { return }
          spec[list] = .array(
            containers.map { element in
              guard bytesLeft > 0, var container = element.object else { return element }
              let added = applyDefaults(&container, limit, prefix)
              for note in added { bytesLeft -= note.utf8.count }
              notes += added
              return .object(container)
            })
        }
      }
    }
    guard !notes.isEmpty else { return }
    pod.edit("metadata") { meta in
      meta.edit("annotations") {
        $0["kubernetes.io/limit-ranger"] = .string(
          "LimitRanger plugin set: " + notes.joined(separator: "; "))
      }
    }
  }

  /// Sets the defaults on one container, and returns descriptions of them for the annotation.
  private static func applyDefaults(
    _ container: inout JSONObject, _ limit: JSONObject, _ prefix: String
  ) -> [String] {
    let name = container["name"]?.string ?? ""
    var notes: [String] = []
    for (field, source, label) in [
      ("requests", "defaultRequest", "request"), ("limits", "default", "limit"),
    ] {
      let defaults = limit[source]?.object?.members ?? []
      let missing = defaults.filter { container["resources"]?[field]?[$0.name] == nil }
      guard !missing.isEmpty else { continue }
      container.edit("resources") { resources in
        resources.edit(field) { amounts in
          for member in missing { amounts[member.name] = member.value }
        }
      }
      let names = missing.map(\.name).sorted().joined(separator: ", ")
      notes.append("\(names) \(label) for \(prefix) \(name)")
    }
    return notes
  }

  // MARK: - Bounds

  /// Returns why a new pod or a claim violates the limits, or nil if it does not.
  public static func violation(
    about object: JSONObject, of kind: Kind, in view: ClusterView
  ) -> String? {
    let namespace = object["metadata"]?["namespace"]?.string ?? ""
    var violations: [String] = []
    if kind == .pod {
      for limit in limits(of: "Container", in: namespace, view) {
        for list in ["containers", "initContainers"] {
          for container in object["spec"]?[list]?.array ?? [] where violations.count < 256 {
            violations += bounds(
              limit, requests: ResourceSums(container["resources"]?["requests"]),
              limits: ResourceSums(container["resources"]?["limits"]))
          }
        }
      }
      let ofPods = limits(of: "Pod", in: namespace, view)
      if !ofPods.isEmpty {
        let sums = PodSums(object["spec"])
        for limit in ofPods {
          violations += bounds(limit, requests: sums.requests, limits: sums.limits)
        }
      }
    } else if kind == .persistentVolumeClaim {
      let requests = ResourceSums(object["spec"]?["resources"]?["requests"])
      for limit in limits(of: "PersistentVolumeClaim", in: namespace, view) {
        violations += claimBounds(limit, requests)
      }
    }
    switch violations.count {
    case 0: return nil
    case 1: return violations[0]
    default: return "[\(violations.joined(separator: ", "))]"
    }
  }

  private static func bounds(
    _ limit: JSONObject, requests: ResourceSums, limits: ResourceSums
  ) -> [String] {
    let type = limit["type"]?.string ?? ""
    var violations: [String] = []
    each("min", of: limit) { name, bound in
      violations += checkMinimum(
        "minimum \(name) usage per \(type) is \(bound)", bound, requests[name], limits[name])
    }
    each("max", of: limit) { name, bound in
      violations += checkMaximum(
        "maximum \(name) usage per \(type) is \(bound)", bound, requests[name], limits[name])
    }
    each("maxLimitRequestRatio", of: limit) { name, bound in
      violations += ratio(
        "\(name) max limit to request ratio per \(type) is \(bound)", bound, requests[name],
        limits[name])
    }
    return violations
  }

  private static func each(
    _ field: String, of limit: JSONObject, _ body: (String, Quantity) -> Void
  ) {
    let sums = ResourceSums(limit[field])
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

  private static func ratio(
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
    return ["\(rule), but provided ratio is \(sixDigits(provided))"]
  }

  /// Formats a value like Go's `%f`. Values of 1e13 or more are formatted as `+Inf`.
  private static func sixDigits(_ value: Double) -> String {
    guard value.isFinite, value < 1e13 else { return "+Inf" }
    let millionths = UInt64((value * 1_000_000).rounded(.toNearestOrEven))
    let fraction = String(millionths % 1_000_000)
    let zeros = String(repeating: "0", count: 6 - fraction.utf8.count)
    return "\(millionths / 1_000_000).\(zeros)\(fraction)"
  }

  private static func claimBounds(_ limit: JSONObject, _ requests: ResourceSums) -> [String] {
    var violations: [String] = []
    each("min", of: limit) { name, bound in
      violations += checkMinimum(
        "minimum \(name) usage per PersistentVolumeClaim is \(bound)", bound, requests[name], nil)
    }
    each("max", of: limit) { name, bound in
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
