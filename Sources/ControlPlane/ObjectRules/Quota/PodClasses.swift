import JSON
import Objects
import ReconcilerKit

/// Admission of new pods by the classes that they name (plugins Priority and RuntimeClass).
public enum PodClasses {
  /// The built-in priority classes, which are valid even before they are stored.
  public static let system: [(name: String, value: Int64, description: String)] = [
    (
      "system-cluster-critical", 2_000_000_000,
      "Used for system critical pods that must run in the cluster, but can be moved to another "
        + "node if necessary."
    ),
    (
      "system-node-critical", 2_000_001_000,
      "Used for system critical pods that must not be moved from their current node."
    ),
  ]

  // MARK: - Priority

  /// Sets the pod's priority and preemption policy from its class or the default class.
  static func setPriority(_ pod: inout JSONObject, in view: ClusterView) -> Rejection? {
    let podName = pod["metadata"]?["name"]?.string ?? ""
    let spec = pod["spec"]?.object ?? JSONObject()
    var className = spec["priorityClassName"]?.string ?? ""
    var computed: Int64 = 0
    var policy = "PreemptLowerPriority"
    if className.isEmpty {
      if let found = defaultClass(in: view) {
        className = found.meta.name
        computed = found.json["value"]?.int64 ?? 0
        policy = found.json["preemptionPolicy"]?.string ?? policy
      }
    } else if let found = view[ObjectKey(.priorityClass, name: className)] {
      computed = found.json["value"]?.int64 ?? 0
      policy = found.json["preemptionPolicy"]?.string ?? policy
    } else if let found = system.first(where: { $0.name == className }) {
      computed = found.value
    } else {
      return .forbidden(
        .pod, name: podName, reason: "no PriorityClass with name \(className) was found")
    }
    if let given = spec["priority"]?.int64, given != computed {
      return .forbidden(
        .pod, name: podName,
        reason: "the integer value of priority (\(given)) must not be provided in pod spec; "
          + "priority admission controller computed \(computed) from the given PriorityClass name")
    }
    if let given = spec["preemptionPolicy"]?.string, given != policy {
      return .forbidden(
        .pod, name: podName,
        reason: "the string value of PreemptionPolicy (\(given)) must not be provided in pod spec; "
          + "priority admission controller computed \(policy) from the given PriorityClass name")
    }
    pod.edit("spec") { spec in
      if !className.isEmpty { spec["priorityClassName"] = .string(className) }
      spec["priority"] = .number(computed)
      spec["preemptionPolicy"] = .string(policy)
    }
    return nil
  }

  /// Returns the default class. If there are several, the one with the lowest value applies
  /// (getDefaultPriorityClass).
  private static func defaultClass(in view: ClusterView) -> StoredObject? {
    view.objects(.priorityClass).filter { $0.json["globalDefault"]?.bool == true }
      .min { ($0.json["value"]?.int64 ?? 0) < ($1.json["value"]?.int64 ?? 0) }
  }

  // MARK: - RuntimeClass

  /// Applies the pod's RuntimeClass: its overhead, node selector and tolerations.
  static func setRuntime(_ pod: inout JSONObject, in view: ClusterView) -> Rejection? {
    let podName = pod["metadata"]?["name"]?.string ?? ""
    func rejection(_ reason: String) -> Rejection {
      .forbidden(.pod, name: podName, reason: "pod rejected: \(reason)")
    }
    guard let name = pod["spec"]?["runtimeClassName"]?.string, !name.isEmpty else {
      return pod["spec"]?["overhead"]?.object?.isEmpty == false
        ? rejection("Pod Overhead set without corresponding RuntimeClass defined Overhead") : nil
    }
    guard let found = view[ObjectKey(.runtimeClass, name: name)] else {
      return rejection("RuntimeClass \"\(name)\" not found")
    }
    let overhead = found.json["overhead"]?["podFixed"]
    if let given = pod["spec"]?["overhead"], given.object?.isEmpty == false,
      ResourceSums(given) != ResourceSums(overhead)
    {
      return rejection("Pod's Overhead doesn't match RuntimeClass's defined Overhead")
    }
    let selector = found.json["scheduling"]?["nodeSelector"]?.object?.members ?? []
    let hasConflict = selector.contains { member in
      pod["spec"]?["nodeSelector"]?[member.name].map { $0 != member.value } ?? false
    }
    if hasConflict {
      return rejection("conflict: runtimeClass.scheduling.nodeSelector conflicts with pod")
    }
    let tolerations = found.json["scheduling"]?["tolerations"]?.array ?? []
    pod.edit("spec") { spec in
      if let overhead, overhead.object?.isEmpty == false { spec["overhead"] = overhead }
      if !selector.isEmpty {
        spec.edit("nodeSelector") { for member in selector { $0[member.name] = member.value } }
      }
      let present = spec["tolerations"]?.array ?? []
      let known = Set(present)
      let missing = tolerations.filter { !known.contains($0) }
      if !missing.isEmpty { spec["tolerations"] = .array(present + missing) }
    }
    return nil
  }
}
