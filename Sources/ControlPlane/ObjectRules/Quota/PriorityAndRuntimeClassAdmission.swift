import Base
import JSON
import Objects
import ReconcilerKit

/// Admission of new pods by the classes that they name (plugins Priority and RuntimeClass).
public enum PriorityAndRuntimeClassAdmission {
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
  static func setPriority(_ pod: inout CoreV1.Pod, in view: ClusterView) -> WriteRejection? {
    let podName = pod.metadata.name
    var spec = pod.spec
    var className = spec.priorityClassName
    var computed: Int64 = 0
    var policy = "PreemptLowerPriority"
    if className.isEmpty {
      if let found = defaultClass(in: view) {
        className = found.metadata.name
        (computed, policy) = (found.value, found.preemptionPolicy ?? policy)
      }
    } else if let stored = view[ObjectKey(.priorityClass, name: className)] {
      let found = SchedulingV1.PriorityClass(stored)
      (computed, policy) = (found.value, found.preemptionPolicy ?? policy)
    } else if let found = system.first(where: { $0.name == className }) {
      computed = found.value
    } else {
      return .forbidden(
        .pod, name: podName, reason: "no PriorityClass with name \(className) was found")
    }
    if let given = spec.priority, given != computed {
      return .forbidden(
        .pod, name: podName,
        reason: "the integer value of priority (\(given)) must not be provided in pod spec; "
          + "priority admission controller computed \(computed) from the given PriorityClass name")
    }
    if let given = spec.preemptionPolicy, given != policy {
      return .forbidden(
        .pod, name: podName,
        reason: "the string value of PreemptionPolicy (\(given)) must not be provided in pod spec; "
          + "priority admission controller computed \(policy) from the given PriorityClass name")
    }
    (spec.priorityClassName, spec.priority, spec.preemptionPolicy) = (className, computed, policy)
    pod.spec = spec
    return nil
  }

  /// Returns the default class. If there are several, the one with the lowest value applies
  /// (getDefaultPriorityClass).
  private static func defaultClass(in view: ClusterView) -> SchedulingV1.PriorityClass? {
    view.objects(.priorityClass).map { SchedulingV1.PriorityClass($0) }.filter(\.globalDefault)
      .min { $0.value < $1.value }
  }

  // MARK: - RuntimeClass

  /// Applies the pod's RuntimeClass: its overhead, node selector and tolerations.
  static func applyRuntimeClass(_ pod: inout CoreV1.Pod, in view: ClusterView) -> WriteRejection? {
    let podName = pod.metadata.name
    func rejection(_ reason: String) -> WriteRejection {
      .forbidden(.pod, name: podName, reason: "pod rejected: \(reason)")
    }
    var spec = pod.spec
    guard let name = spec.runtimeClassName, !name.isEmpty else {
      return spec.overhead.isEmpty
        ? nil : rejection("Pod Overhead set without corresponding RuntimeClass defined Overhead")
    }
    guard let stored = view[ObjectKey(.runtimeClass, name: name)] else {
      return rejection("RuntimeClass \"\(name)\" not found")
    }
    let runtimeClass = NodeV1.RuntimeClass(stored)
    let overhead = runtimeClass.overhead?.podFixed ?? .empty
    guard spec.overhead.isEmpty || ResourceSums(spec.overhead) == ResourceSums(overhead) else {
      return rejection("Pod's Overhead doesn't match RuntimeClass's defined Overhead")
    }
    let scheduling = runtimeClass.scheduling ?? .empty
    var selector = spec.nodeSelector
    for (label, value) in scheduling.nodeSelector.entries {
      guard selector[label]?.hasSameBytes(of: value) ?? true else {
        return rejection("conflict: runtimeClass.scheduling.nodeSelector conflicts with pod")
      }
      selector[label] = value
    }
    if !overhead.isEmpty { spec.overhead = overhead }
    spec.nodeSelector = selector
    let known = Set(spec.tolerations.map(\.json))
    spec.tolerations += scheduling.tolerations.filter { !known.contains($0.json) }
    pod.spec = spec
    return nil
  }
}
