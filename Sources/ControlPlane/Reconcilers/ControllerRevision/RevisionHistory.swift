import Base
import JSON
import Objects
import ReconcilerKit

/// The ControllerRevisions of a StatefulSet or DaemonSet.
struct RevisionHistory {
  private let set: StoredObject
  /// The set's current template.
  private let template: CoreV1.PodTemplateSpec
  /// Sorted from oldest to newest.
  private let revisions: [ControllerRevision]
  /// The newest revision, if it has the set's current template.
  let updateRevision: ControllerRevision?

  init(of set: StoredObject, revisions: [StoredObject]) {
    self.set = set
    let template = AnyKind.Workload(set).spec.template
    let sorted = revisions.map { ControllerRevision($0, of: set) }.sorted {
      ($0.number, $0.object.createRevision) < ($1.number, $1.object.createRevision)
    }
    (self.template, self.revisions) = (template, sorted)
    updateRevision = sorted.last.flatMap {
      TemplateHash.equalIgnoringHash($0.template, template) ? $0 : nil
    }
  }

  subscript(label: String) -> ControllerRevision? { revisions.last { $0.label == label } }

  /// The revision that an undo has restored for the pods below a partition.
  var restored: ControllerRevision? {
    revisions.last { $0.object.meta.annotations[InitialControllerRevision.annotation] != nil }
  }

  /// Returns the revision labels whose pods need no update. Users can create revisions too, so
  /// several may have the current template.
  func upToDateRevisionLabels(among labels: Set<String>) -> Set<String> {
    labels.filter { $0 == updateRevision?.label || self[$0].map(isUpToDate) == true }
  }

  private func isUpToDate(_ revision: ControllerRevision) -> Bool {
    TemplateHash.equalIgnoringHash(revision.template, template)
  }

  /// Returns the next step toward making the current template the newest revision. An existing
  /// revision with the same template gets a new number. If the name of a new revision is in use,
  /// the collision count is incremented, which changes the name.
  func syncNewestRevisionStep(in view: ClusterView) -> WriteStep {
    let number = saturatingSum(revisions.last?.number ?? 0, 1)
    if let existing = revisions.last(where: isUpToDate)?.object {
      var renumbered = AppsV1.ControllerRevision(existing)
      renumbered.revision = number
      return WriteStep([.update(from: existing, to: renumbered.json)], guards: [.unchanged(set)])
    }
    let collisions = AnyKind.Workload(set).status.collisionCount?.asCount ?? 0
    let hash = TemplateHash.hashString(of: template.value, collisions: collisions)
    let name = ControllerRevision.revisionName(of: set, hash: hash)
    if let other = view[set.keyInSameNamespace(.controllerRevision, name)] {
      var updated = AnyKind.Workload(set)
      updated.status.collisionCount = collisions + 1
      return WriteStep([.updateStatus(from: set, to: updated.json)], guards: [.unchanged(other)])
    }
    let sorted = CoreV1.PodTemplateSpec(value: template.value.sorted)
    let revision = ControllerRevision.makeRevision(sorted, of: set, hash: hash, number: number)
    return WriteStep([.create(.controllerRevision, revision)], guards: [.unchanged(set)])
  }

  /// Deletes the oldest revisions beyond `revisionHistoryLimit`. The newest revision and those in
  /// use are retained and not counted.
  func pruneSteps(keeping labelsInUse: Set<String>) -> [WriteStep] {
    let limit = AnyKind.Workload(set).spec.revisionHistoryLimit?.asCount ?? 10
    let unused = revisions.dropLast().filter {
      !labelsInUse.contains($0.label) && !$0.object.meta.isBeingDeleted
    }
    return unused.dropLast(Int(limit)).map {
      WriteStep([.delete($0.object)], guards: [.unchanged(set)])
    }
  }
}

extension StoredObject {
  func keyInSameNamespace(_ kind: Kind, _ name: String) -> ObjectKey {
    ObjectKey(kind, namespace: objectKey?.namespace ?? "", name: name)
  }
}
