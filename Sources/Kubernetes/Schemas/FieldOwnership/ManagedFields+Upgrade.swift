public import JSON
import Objects

extension ManagedFields {
  /// A live object whose fields that a client-side apply wrote are the applier's: else what its
  /// manifest no longer has would stay for ever (kubectl's csaupgrade). The same object where
  /// nobody applied it so.
  public static func upgraded(_ live: JSONObject, to manager: FieldManager) -> JSONObject {
    guard var managed = try? ManagedFields(live["metadata"]?["managedFields"]) else { return live }
    // `kubectl apply` without --server-side writes the last-applied annotation together with the
    // manifest's fields: the manager that owns the annotation owns these, too.
    let annotationPath = FieldSet(
      path: [.field("metadata"), .field("annotations"), .field(LastApplied.annotation)])
    let owned = managed.entries.filter { entry in
      entry.manager.operation == .update && entry.manager.subresource.isEmpty
        && !entry.fields.intersection(annotationPath).isEmpty
    }
    guard !owned.isEmpty else { return live }
    managed.entries.removeAll { entry in
      owned.contains { $0.manager.sharesEntry(with: entry.manager) }
    }
    let fields = owned.reduce(FieldSet()) { $0.union($1.fields) }.subtracting(annotationPath)
    if let entryIndex = managed.entryIndex(of: manager) {
      managed.entries[entryIndex].fields = managed.entries[entryIndex].fields.union(fields)
    } else {
      managed.entries.append(Entry(manager: manager, time: owned[0].time, fields: fields))
    }
    var object = live
    object.edit("metadata") { $0["managedFields"] = managed.json }
    return object
  }
}
