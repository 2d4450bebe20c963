import JSON
import Objects
import ReconcilerKit
import Schemas

/// The scale subresource of a workload: its desired replicas and its pod selector.
struct WorkloadScale {
  /// The path of the replica count in the object.
  let path: MemberPath
  let replicas: Int64
  /// Nil if the object has no valid selector.
  let selector: LabelSelector?

  /// The built-in kinds that have a scale subresource.
  static let kinds: [Kind] = [.deployment, .replicaSet, .replicationController, .statefulSet]
  private static let defaultPath = MemberPath(".spec.replicas")

  /// The user-facing reason why a custom object has no scale.
  struct NoScaleError: Error {
    let message: String
  }

  /// Throws if a GET of the object's scale subresource would fail.
  init(of object: StoredObject, in view: ClusterView) throws(NoScaleError) {
    guard let kind = object.objectKey?.kind, kind.isCustom else {
      (path, selector) = (Self.defaultPath, LabelSelector(ofWorkload: object))
      replicas = AnyKind.Workload(object).spec.replicas?.asCount ?? 1
      return
    }
    guard let custom = view.types[kind]?.kind(of: object.json)?.custom,
      let paths = custom.version.scale
    else {
      throw NoScaleError(message: "\(kind.name) \"\(object.meta.name)\" has no scale subresource")
    }
    let json = custom.normalizedFromStorage(object.json)
    path = paths.specReplicas
    guard let desired = path.value(in: json) else {
      throw NoScaleError(message: "the spec replicas field \"\(path.text)\" does not exist")
    }
    replicas = min(max(desired.int64 ?? 0, 0), Int64(Int32.max))
    selector = paths.selector?.value(in: json)?.string.flatMap { text in
      text.isEmpty ? nil : try? LabelSelector(parsing: text)
    }
  }
}
