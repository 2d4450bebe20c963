import Base
import JSON
import Objects

/// Decides which objects are recorded, and which of their fields count as desired state.
enum HistoryContentFilter {
  /// The kinds that are not recorded, because they only describe what is running.
  static let unrecordedPlurals: Set<Bytes> = [
    "controllerrevisions", "csinodes", "csistoragecapacities", "events", "ipaddresses", "leases",
    "resourceslices", "volumeattachments",
  ]
  static let registry: Bytes = "/registry/"
  static let pods: Bytes = "pods"
  private static let jobs: Bytes = "jobs"

  /// Objects of these kinds are not recorded if they contain the given text, which shows that a
  /// controller manages them. The text cannot occur inside a JSON string, where its quotes would be
  /// escaped.
  private static let managedMarks: [Bytes: Bytes] = [
    pods: #""controller":true"#, "endpointslices": #""controller":true"#,
    "endpoints": #""endpoints.kubernetes.io/managed-by":"#,
  ]

  private static let systemFields = ["generation", "managedFields", "resourceVersion"]
  private static let statusAnnotations: Set = [
    "control-plane.alpha.kubernetes.io/leader", "deployment.kubernetes.io/desired-replicas",
    "deployment.kubernetes.io/max-replicas", "deployment.kubernetes.io/revision",
    "deployment.kubernetes.io/revision-history", "keelson.dev/reservable-storage",
    "keelson.dev/scheduling-verdicts", "deprecated.daemonset.template.generation",
  ]

  /// Returns the part of a key after `/registry/`: a plural, or the group of a custom kind.
  static func collection(of key: Bytes) -> Bytes {
    let rest = key.dropFirst(registry.count)
    return rest.prefix(rest.firstOffset { $0 == UInt8(ascii: "/") } ?? 0)
  }

  static func isManaged(_ value: Bytes, in collection: Bytes) -> Bool {
    managedMarks[collection].map(value.contains) ?? false
  }

  /// Parses a stored value. Returns an empty object if the value is not a JSON object.
  static func object(in value: Bytes) -> JSONObject {
    (try? JSONValue(parsing: value).object) ?? JSONObject()
  }

  /// Returns the object without its status and the metadata that every write changes.
  static func desiredStateFields(_ object: JSONObject) -> JSONObject {
    var declared = object.without("status")
    declared.editMember("metadata") { metadata in
      metadata.removeAll { systemFields.contains($0.name) }
      guard var annotations = metadata["annotations"]?.object else { return }
      annotations.removeAll { statusAnnotations.contains($0.name) }
      metadata["annotations"] = annotations.isEmpty ? nil : .some(.object(annotations))
    }
    return declared
  }

  static func hasPods(_ collection: Bytes) -> Bool {
    collection == jobs || WorkloadStatus.collections.contains(collection)
  }

  /// Whether a Job or a pod has finished. This is recorded although it is part of the status,
  /// because an undo needs it.
  static func isFinished(_ object: JSONObject, in collection: Bytes) -> Bool {
    if collection == pods {
      return ["Succeeded", "Failed"].contains(CoreV1.Pod(object).status.phase)
    }
    guard collection == jobs else { return false }
    return ["Complete", "Failed", "SuccessCriteriaMet", "FailureTarget"].contains(
      where: BatchV1.Job(object).status.conditions.isTrue)
  }

}
