import Base
public import JSON
import Objects

/// Restores the revision that the pods below a partition were running when their StatefulSet was
/// deleted.
///
/// A recreated StatefulSet has no status, so it would otherwise start those pods with its newest
/// template.
public enum InitialControllerRevision {
  /// The annotation that marks the revision to treat as current until the status has a current
  /// revision.
  static let annotation = "keelson.dev/initial-revision"

  /// Returns a ControllerRevision without an owner for an earlier version of a StatefulSet.
  public static func makeRevisionJSON(named name: String, of earlier: JSONObject) -> JSONObject {
    let set = AppsV1.StatefulSet(earlier)
    var revision = AppsV1.ControllerRevision.empty
    revision.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace) = (name, set.metadata.namespace)
      $0.labels = set.spec.template.metadata.labels
      $0.annotations[annotation] = "true"
    }
    (revision.data, revision.revision) = (ControllerRevision.revisionData(to: set.spec.template), 1)
    return revision.json
  }
}
